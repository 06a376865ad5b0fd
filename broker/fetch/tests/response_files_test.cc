#include "broker/partition/response_files.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/fetch/fetch_reader.h"
#include "broker/tests/support/partition_world.h"

namespace barnabas::broker {
namespace {

class FilesOfResponses : public ::testing::Test {
 protected:
  static constexpr std::int32_t kPartitions = 24;
  // Two batches fit into the room for copies.
  const std::string value = std::string(ResponseRoom::kCopyBytes * 2 / 5, 'x');

  FilesOfResponses() {
    limits.files = files;
    world.create_topic("wide", kPartitions);
    for (std::int32_t number = 0; number < kPartitions; ++number) append(number, value);
  }
  void append(std::int32_t number, const std::string& text) {
    const Buffer batch = testing::batch_of({text}, 0);
    EXPECT_TRUE((*world.partitions->find("wide", number))->append(batch, {.required_acks = 1}));
  }
  // Reads the partitions from `first` on.
  FetchPass read(std::int32_t first, std::int64_t offset = 0) {
    std::vector<FetchPartition> wanted;
    for (std::int32_t number = first; number < kPartitions; ++number)
      wanted.push_back({{FetchTopic({}, "wide"), number}, offset, 1 << 20});
    return read_partitions(*world.partitions, wanted, limits);
  }
  // For each partition with records, 'f' for a file or 'm' for memory.
  static std::string kinds(const FetchPass& pass) {
    std::string text;
    for (const FetchedPartition& one : pass.partitions)
      for (const auto& piece : one.read.records.pieces()) text += piece.is_file() ? 'f' : 'm';
    return text;
  }

  testing::PartitionWorld world;
  const std::shared_ptr<ResponseFiles> files = std::make_shared<ResponseFiles>(8);
  FetchLimits limits;
};

TEST_F(FilesOfResponses, OneResponseTakesHalfAndThenCopies) {
  const FetchPass pass = read(0);
  EXPECT_EQ(kinds(pass), "ffffmm");
  EXPECT_EQ(testing::values_in(pass.partitions[5].read.records.contiguous()), std::vector{value});
  EXPECT_TRUE(pass.has_more);
  EXPECT_FALSE(pass.has_news);
  EXPECT_EQ(pass.partitions.back().read.high_watermark, 1);
  EXPECT_FALSE(pass.partitions.back().is_idle);
}

TEST_F(FilesOfResponses, UnsentResponsesShareTheLimit) {
  FetchPass first = read(0);
  const FetchPass second = read(8);
  EXPECT_EQ(kinds(second), "ffmm");
  EXPECT_EQ(kinds(read(16)), "mm");
  EXPECT_EQ(files->open_count(), 6u);
  first = {};
  EXPECT_EQ(files->open_count(), 2u);
  EXPECT_EQ(kinds(read(16)), "ffffmm");
}

TEST_F(FilesOfResponses, AFileInSeveralResponsesCountsOnce) {
  const FetchPass first = read(20), second = read(20), third = read(20);
  EXPECT_EQ(kinds(third), "ffff");
  EXPECT_FALSE(third.lacks_files);
  EXPECT_EQ(files->open_count(), 4u);
}

TEST_F(FilesOfResponses, TheLastQuarterIsForFollowers) {
  const FetchPass first = read(0), second = read(8);
  Payload records = world.partitions->find("wide", 20).value()->log().read(0, 1, true, limits.bound)->records;
  EXPECT_FALSE(ResponseRoom(files, /*is_follower=*/false).hold(records));
  EXPECT_TRUE(ResponseRoom(files, /*is_follower=*/true).hold(records));
  EXPECT_EQ(files->open_count(), 7u);
}

TEST_F(FilesOfResponses, TheFirstBatchIsCopiedWhateverItsSize) {
  const std::string large(ResponseRoom::kCopyBytes * 3, 'y');
  for (const std::int32_t number : {22, 22, 23}) append(number, large);
  const FetchPass first = read(0), second = read(8), third = read(22, 1);
  ASSERT_EQ(kinds(third), "m");
  EXPECT_EQ(testing::values_in(third.partitions[0].read.records.contiguous()), std::vector{large});
}

TEST_F(FilesOfResponses, AFixedOrderStarvesNoPartition) {
  limits.has_fixed_order = true;
  std::set<std::int32_t> served;
  for (int round = 0; round < 10; ++round) {
    std::int32_t number = 0;
    const FetchPass pass = read(0);
    for (const FetchedPartition& one : pass.partitions) {
      EXPECT_EQ(one.key.partition, number++);
      if (!one.read.records.empty()) served.insert(one.key.partition);
    }
  }
  EXPECT_EQ(std::ssize(served), kPartitions);
}

}  // namespace
}  // namespace barnabas::broker
