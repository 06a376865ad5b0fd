#include "controller/format.h"

#include "common/random.h"
#include "common/strings/text.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::controller {
namespace {

class Format : public ::testing::Test {
 protected:
  MetadataResult<void> format(std::vector<std::string> directories) {
    FormatRequest request;
    request.metadata_directory = directories.front();
    request.directories = std::move(directories);
    Voter voter;
    voter.key = {1, Uuid::reserved(200)};
    request.voters = VoterSet({voter});
    return format_directories(files, request);
  }
  void put(const std::string& path, std::string_view text) { files.put(path, as_bytes(text)); }
  MetadataResult<std::string> cluster_id(const std::string& wanted = "") {
    return choose_cluster_id(files, {"/d1", "/d2"}, wanted, *random);
  }

  storage::SimulatedFileSystem files;
  std::unique_ptr<Random> random = seeded_random(5);
};

TEST_F(Format, RejectsMetadataInAnotherDirectory) {
  ASSERT_TRUE(format({"/d1", "/d2"}));
  put("/d1/__cluster_metadata-0/quorum-state", "{}");
  for (int start = 0; start < 2; ++start) {
    const auto refused = format({"/d2", "/d1"});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().message,
              "A metadata log lies in the data directory `/d1/__cluster_metadata-0` (it belongs in /d2). "
              "Restore the earlier log.dirs, in the same order, and metadata.log.dir.");
  }
  EXPECT_TRUE(format({"/d1", "/d2"}));
  EXPECT_TRUE(format({"/d1", "/d2", "/d3"})) << "a new directory at the end";
}

TEST_F(Format, RejectsPartitionDataWithoutMetadata) {
  ASSERT_TRUE(format({"/d1", "/d2"}));
  // Only the second directory exists, with the files of the first format.
  put("/d2/t-0/partition.metadata", "version: 0");
  for (int start = 0; start < 2; ++start) {
    EXPECT_FALSE(format({"/d2"}));
    EXPECT_FALSE(format({"/new", "/d2"}));
  }
  put("/d4/recovery-point-offset-checkpoint", "0\n0\n");
  EXPECT_FALSE(format({"/new", "/d4"}));
  EXPECT_TRUE(format({"/new", "/d3"}));
  put("/d5/__cluster_metadata-0/partition.metadata", "version: 0");
  EXPECT_TRUE(format({"/d5"})) << "the first start was interrupted";
}

TEST_F(Format, ClusterIdComesFromReadableDirectory) {
  put("/d1/meta.properties", "cluster.id=one\n");
  put("/d2/meta.properties", "cluster.id=one\n");
  files.fail_reads_of("/d1/");
  EXPECT_EQ(cluster_id(), "one");
  files.fail_reads_of("/meta.properties");
  EXPECT_FALSE(cluster_id()) << "no new id while a directory is unreadable";
  EXPECT_EQ(cluster_id("one"), "one");
}

}  // namespace
}  // namespace barnabas::controller
