// A sole controller whose files are damaged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "controller/tests/harness.h"
#include "storage/log/log.h"
#include "storage/recovery/open_log.h"

namespace barnabas::controller {
namespace {

using ::testing::HasSubstr;

class DamagedMetadata : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(node->format() && node->start());
    node->join();
    ASSERT_TRUE(node->create_topic("first").ok());
    second_offset = node->active->next_offset();
    second_position = files.content(segment)->size();
    for (const char* name : {"second", "third"}) ASSERT_TRUE(node->create_topic(name).ok());
    kill();
  }
  void kill() {
    files.crash(storage::CrashLoss::kNothing);
    node = std::make_unique<testing::Node>(files);
  }
  void change(const std::string& path, const std::function<void(Buffer&)>& how) {
    Buffer bytes = *files.content(path);
    how(bytes);
    files.put(path, bytes);
  }
  void flip_second() {
    change(segment, [this](Buffer& bytes) { bytes[second_position + 70] ^= 1; });
  }

  const std::string directory = "/data/__cluster_metadata-0/";
  const std::string segment = directory + "00000000000000000000.log";
  storage::SimulatedFileSystem files;
  std::unique_ptr<testing::Node> node = std::make_unique<testing::Node>(files);
  std::int64_t second_offset = 0;
  std::size_t second_position = 0;
};

TEST_F(DamagedMetadata, RefusesEveryStartUntilTheLossIsAccepted) {
  flip_second();
  for (const std::int64_t offset : {std::int64_t{-1}, second_offset + 1}) {
    node->config.cut_damaged_log_at = offset;
    const auto started = node->start();
    ASSERT_FALSE(started);
    EXPECT_THAT(started.error().message, HasSubstr(concat("barnabas.metadata.log.cut.at=", second_offset)));
    kill();
  }
  node->config.cut_damaged_log_at = second_offset;
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 1u);
  ASSERT_TRUE(node->create_topic("fourth").ok());
  kill();
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 2u);
}

TEST_F(DamagedMetadata, RefusesWithoutAnInventoryToo) {
  flip_second();
  for (const bool is_salvaged : {false, true}) {
    // As after a start that has ended between rewriting the segment and cutting the log.
    if (is_salvaged)
      ASSERT_TRUE(storage::open_log(node->environment,
                                    {{"__cluster_metadata", 0}, {}, "/data/__cluster_metadata-0"},
                                    std::make_shared<storage::LogConfig>(), {.is_always_synced = true}));
    ASSERT_TRUE(files.remove_file(directory + "barnabas.inventory.deleted"));
    const auto started = node->start();
    ASSERT_FALSE(started);
    EXPECT_THAT(started.error().message, HasSubstr(concat("barnabas.metadata.log.cut.at=", second_offset)));
    kill();
  }
  node->config.cut_damaged_log_at = second_offset;
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 1u);
}

TEST_F(DamagedMetadata, RefusesALogThatLacksItsSyncedEnd) {
  change(segment, [this](Buffer& bytes) { bytes.resize(second_position); });
  EXPECT_THAT(node->start().error().message, HasSubstr("The metadata is damaged"));
}

TEST_F(DamagedMetadata, RefusesADeletedLog) {
  ASSERT_TRUE(files.remove_file(segment));
  EXPECT_THAT(node->start().error().message, HasSubstr("The metadata is damaged"));
}

TEST_F(DamagedMetadata, CutsATornEnd) {
  change(segment, [](Buffer& bytes) { bytes.resize(bytes.size() + 100, 7); });
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 3u);
}

TEST_F(DamagedMetadata, DoesWithoutFilesThatTheLogReplaces) {
  for (const char* name : {"quorum-state", "00000000000000000000-0000000000.checkpoint"})
    change(directory + name, [](Buffer& bytes) { bytes.resize(bytes.size() / 2); });
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 3u);
}

TEST_F(DamagedMetadata, ARefusalChangesNoFile) {
  const auto contents = [this] {
    std::map<std::string, std::optional<Buffer>> all;
    const auto entries = files.list("/data/__cluster_metadata-0");
    for (const auto& entry : entries.value())
      all[entry.name] = entry.is_directory ? std::nullopt : files.content(directory + entry.name);
    return all;
  };
  flip_second();
  for (const bool is_deleted : {false, true}) {
    if (is_deleted) ASSERT_TRUE(files.remove_file(segment));
    const auto before = contents();
    EXPECT_THAT(node->start().error().message, HasSubstr("The metadata is damaged"));
    node->active.reset();
    EXPECT_TRUE(contents() == before) << is_deleted;
  }
}

// No request gets an answer.
class SilentLink final : public QuorumLink {
  void ask_for_vote(const Voter&, const VoteRequest&, Done<VoteAnswer>) override {}
  void announce_leader(const Voter&, const LeaderNotice&, Done<LeaderNotice>) override {}
  void announce_resignation(const Voter&, const LeaderNotice&, const std::vector<ReplicaKey>&) override {}
  void fetch(const Voter&, const MetadataFetch&, Done<FetchedMetadata>) override {}
  void fetch_snapshot(const Voter&, const SnapshotFetch&, Done<FetchedSnapshot>) override {}
  void register_controller(const Voter&, const ControllerRegistration&, Done<ApiError>) override {}
  void ask_for_versions(const Voter&, Done<VersionRange>) override {}
  void add_voter(const Voter&, const Voter&, Done<ApiError>) override {}
  void remove_voter(const Voter&, const ReplicaKey&, Done<ApiError>) override {}
  void update_voter(const Voter&, std::int32_t, const Voter&, Done<ApiError>) override {}
};

class DamagedFounder : public DamagedMetadata {
 protected:
  ~DamagedFounder() override { node.reset(); }
  MetadataResult<void> start() {
    node->config.bootstrap_nodes.resize(1);
    node->active = std::make_unique<ActiveController>(node->environment, node->clock, *node->random,
                                                      node->schema, node->config);
    node->active->quorum().connect(link, [](auto) {});
    return node->active->start();
  }

  SilentLink link;
};

TEST_F(DamagedFounder, KeepsItsLogIfTheBootstrapServersHaveNeverJoined) {
  flip_second();
  const auto started = start();
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message, HasSubstr(concat("barnabas.metadata.log.cut.at=", second_offset)));
}

TEST_F(DamagedFounder, AsksTheBootstrapServersIfItHasHadOtherVoters) {
  flip_second();
  files.put("/data/barnabas.other-voters", {});
  ASSERT_TRUE(start());
  EXPECT_FALSE(node->active->quorum().leads());
}

TEST_F(DamagedFounder, DoesNotLeadWithTheFirstPartOfItsCopy) {
  ElectionState election;
  election.epoch = 9;
  election.is_catching_up = true;
  files.put(directory + "quorum-state", as_bytes(election_state_text(election, 1, {})));
  ASSERT_TRUE(start());
  EXPECT_FALSE(node->active->quorum().leads());
}

}  // namespace
}  // namespace barnabas::controller
