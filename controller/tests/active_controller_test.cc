#include "common/logging.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>

#include "common/logging.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/tests/harness.h"
#include "controller/tests/support.h"

namespace barnabas::controller {
namespace {

using storage::CrashLoss;
using storage::SimulatedFileSystem;
using testing::Node;

constexpr const char* kLogFile = "/data/__cluster_metadata-0/00000000000000000000.log";
constexpr const char* kQuorumState = "/data/__cluster_metadata-0/quorum-state";

std::string text_of(const SimulatedFileSystem& files, const std::string& path) {
  const auto content = files.content(path);
  return content ? std::string(as_text(*content)) : "absent";
}

// A node that deletes all records before its newest snapshot.
class CleanedMetadataLog : public ::testing::Test {
 protected:
  void SetUp() override {
    node.config.retention_bytes = 0;
    ASSERT_TRUE(node.format());
    ASSERT_TRUE(node.start());
  }
  auto reopen() {
    node.active->stop();
    return MetadataLog::open(node.environment, {.metadata_directory = "/data"});
  }

  SimulatedFileSystem files;
  Node node{files};
};

// Elections compare the epochs of logs first.
TEST_F(CleanedMetadataLog, KeepsItsEpochWithoutRecords) {
  node.join();
  ASSERT_TRUE(node.active->write_snapshot());
  const std::int64_t end = node.active->next_offset();

  const auto log = reopen();
  ASSERT_TRUE(log) << log.error().message;
  EXPECT_EQ((*log)->end().offset, end);
  EXPECT_EQ((*log)->end().epoch, 1);
}

TEST_F(CleanedMetadataLog, AStartDropsRecordsThatEndWithTheLeadersSnapshotInAnotherEpoch) {
  node.join();
  auto log = reopen();
  ASSERT_TRUE(log) << log.error().message;
  const SnapshotId taken{(*log)->end().offset, (*log)->end().epoch - 1};
  ASSERT_TRUE((*log)->restart(taken, (*log)->snapshot_bytes((*log)->newest_snapshot().value()).value()));
  log->reset();

  log = MetadataLog::open(node.environment, {.metadata_directory = "/data"});
  ASSERT_TRUE(log) << log.error().message;
  EXPECT_EQ((*log)->start_offset(), taken.end_offset);
  EXPECT_EQ((*log)->end().epoch, taken.epoch);
}

TEST_F(CleanedMetadataLog, KeepsItsEpochWhenTruncatedToItsSnapshot) {
  ASSERT_TRUE(node.active->write_snapshot());
  const std::int64_t end = node.active->next_offset();
  node.join();

  const auto log = reopen();
  ASSERT_TRUE(log) << log.error().message;
  ASSERT_TRUE((*log)->truncate(end));
  EXPECT_EQ((*log)->end().epoch, 1);
}

TEST(ActiveControllerTest, CleaningContinuesAfterAShortage) {
  for (const int code : {ENOSPC, EMFILE})
    for (std::uint64_t step = 1; step <= 40; ++step) {
      SimulatedFileSystem files;
      Node node(files);
      node.config.retention_bytes = 0;
      node.config.segment_bytes = 1'000;
      ASSERT_TRUE(node.format());
      ASSERT_TRUE(node.start());
      node.join();
      for (int topic = 1; topic <= 10; ++topic) ASSERT_TRUE(node.create_topic(concat("topic-", topic)).ok());
      ASSERT_TRUE(node.active->write_snapshot());
      for (int topic = 11; topic <= 20; ++topic) ASSERT_TRUE(node.create_topic(concat("topic-", topic)).ok());
      const std::uint64_t failing = files.operations() + step;
      files.fail_at(failing, code);
      const auto failed = node.active->write_snapshot();
      if (files.operations() < failing) break;
      if (!failed && failed.error().kind == ErrorKind::kIo) continue;  // a failed sync ends the node
      ASSERT_TRUE(node.create_topic("last").ok()) << "step " << step;
      ASSERT_TRUE(node.active->write_snapshot()) << "step " << step;
      const auto is_segment = [](const std::string& path) { return path.ends_with(".log"); };
      EXPECT_LE(std::ranges::count_if(files.paths(), is_segment), 2) << "step " << step;
    }
}

// A leader compares the epoch of a fetch at its log start with that of this snapshot.
TEST(ActiveControllerTest, TheLogContinuesItsOldestSnapshotAfterAFailedCleaning) {
  int moved_starts = 0;
  for (std::uint64_t step = 1;; ++step) {
    SimulatedFileSystem files;
    Node node(files);
    ASSERT_TRUE(node.format() && node.start());
    node.join();
    ASSERT_TRUE(node.active->write_snapshot());
    node.active->stop();
    const auto log =
        MetadataLog::open(node.environment, {.metadata_directory = "/data", .retention_bytes = 0});
    ASSERT_TRUE(log) << log.error().message;
    (*log)->set_high_watermark((*log)->end().offset);
    const std::uint64_t failing = files.operations() + step;
    files.fail_at(failing, ENOSPC);
    const bool is_clean = (*log)->clean(node.clock.wall_ms()).has_value();
    if (files.operations() < failing) break;
    moved_starts += !is_clean && (*log)->start_offset() > 0;
    EXPECT_EQ((*log)->oldest_snapshot().value().end_offset, (*log)->start_offset()) << "step " << step;
  }
  EXPECT_GT(moved_starts, 0);
}

TEST(ActiveControllerTest, AnyFailedStepOfACleaningLosesNothing) {
  for (std::uint64_t step = 1; step <= 40; ++step) {
    SimulatedFileSystem files;
    Node node(files);
    node.config.retention_bytes = 0;
    node.config.segment_bytes = 1'000;
    ASSERT_TRUE(node.format());
    ASSERT_TRUE(node.start());
    node.join();
    std::size_t created = 0;
    for (int topic = 1; topic <= 35; ++topic) {
      if (node.create_topic(concat("topic-", topic)).ok()) ++created;
      if (topic == 10) files.fail_at(files.operations() + step, ENOSPC);
      if (topic % 10 == 0) (void)node.active->write_snapshot();
    }
    files.crash(CrashLoss::kNothing);
    Node restarted(files);
    ASSERT_TRUE(restarted.start());
    EXPECT_GE(restarted.image().topic_count(), created) << "step " << step;
  }
}

TEST(ActiveControllerTest, FirstStartWritesKafkasFirstRecords) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  const auto started = node.start();
  ASSERT_TRUE(started) << started.error().message;
  EXPECT_EQ(node.image().metadata_version(), 25);
  EXPECT_EQ(node.image().feature("transaction.version"), 2);
  EXPECT_EQ(node.image().feature("group.version"), 1);
  EXPECT_EQ(node.image().feature("share.version"), 1);
  EXPECT_EQ(node.image().feature("streams.version"), 1);
  EXPECT_EQ(node.image().kraft_version(), 1);
  EXPECT_EQ(node.image().controller_id(), 1);
  EXPECT_EQ(node.image().controllers().size(), 1u);

  // One batch with LeaderChange, KRaftVersion and Voters, one with the bootstrap records, one with
  // RegisterController.
  const Buffer log = files.content(kLogFile).value();
  records::BatchSplitter splitter(log);
  records::BatchView batch;
  ASSERT_EQ(splitter.next(batch), records::SplitOutcome::kBatch);
  EXPECT_TRUE(batch.is_control());
  EXPECT_EQ(batch.count(), 3);
  EXPECT_EQ(batch.leader_epoch(), 1);
  ASSERT_EQ(splitter.next(batch), records::SplitOutcome::kBatch);
  EXPECT_EQ(batch.base_offset(), 3);
  EXPECT_EQ(batch.count(), 8);
  const auto first = read_records(batch);
  ASSERT_TRUE(first);
  EXPECT_EQ(record_name(first->front()), "BeginTransaction");
  EXPECT_EQ(record_name(first->at(1)), "FeatureLevel");
  EXPECT_EQ(record_name(first->back()), "EndTransaction");
  ASSERT_EQ(splitter.next(batch), records::SplitOutcome::kBatch);
  EXPECT_EQ(batch.base_offset(), 11);
  EXPECT_EQ(splitter.next(batch), records::SplitOutcome::kEnd);

  EXPECT_EQ(
      text_of(files, kQuorumState),
      "{\"leaderId\":1,\"leaderEpoch\":1,\"votedId\":-1,\"votedDirectoryId\":\"AAAAAAAAAAAAAAAAAAAAAA\","
      "\"data_version\":1}");
  EXPECT_EQ(text_of(files, "/data/__cluster_metadata-0/partition.metadata"),
            "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
}

TEST(ActiveControllerTest, StaticQuorumKeepsKraftVersionZero) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format(Node::Voters::kConfigured));
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.image().kraft_version(), 0);
  EXPECT_EQ(text_of(files, kQuorumState),
            "{\"clusterId\":\"\",\"leaderId\":1,\"leaderEpoch\":1,\"votedId\":-1,\"appliedOffset\":0,"
            "\"currentVoters\":[{\"voterId\":1}],\"data_version\":0}");
  EXPECT_FALSE(files.content("/data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"));
}

TEST(ActiveControllerTest, EveryStartIsANewEpoch) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  for (std::int32_t epoch = 1; epoch <= 4; ++epoch) {
    ASSERT_TRUE(node.start());
    EXPECT_EQ(node.active->quorum().describe().leader_epoch, epoch);
    EXPECT_EQ(node.active->quorum().describe().high_watermark, node.active->next_offset());
    node.active->stop();
  }
}

TEST(ActiveControllerTest, RestartFromLogGivesTheSameImage) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(node.create_topic("topic" + std::to_string(i), 3).ok());
  const auto before = node.active->image();
  node.active->stop();
  Node again(files);
  ASSERT_TRUE(again.start());
  EXPECT_EQ(again.image().topic_count(), 20u);
  EXPECT_EQ(again.image().partition_count(), 60u);
  EXPECT_EQ(*again.image().topic("topic7"), *before->topic("topic7"));
  EXPECT_EQ(again.image().broker(1)->epoch, before->broker(1)->epoch);
}

TEST(ActiveControllerTest, LowestLeaderEpochAppliesToOldAndNewPartitions) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  ASSERT_TRUE(node.create_topic("old").ok());
  PartitionImage raised = *node.image().topic("old")->partition(0);
  raised.leader_epoch = 100;
  ++raised.partition_epoch;
  node.active->stop();

  Node again(files);
  again.config.settings.min_leader_epoch = 100;
  ASSERT_TRUE(again.start());
  EXPECT_EQ(*again.image().topic("old")->partition(0), raised);
  ASSERT_TRUE(again.create_topic("new").ok());
  EXPECT_EQ(again.image().topic("new")->partition(0)->leader_epoch, 100);
}

TEST(ActiveControllerTest, RestartFromSnapshotGivesTheSameImage) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(node.create_topic("topic" + std::to_string(i), 2).ok());
  const auto written = node.active->write_snapshot();
  ASSERT_TRUE(written) << written.error().message;
  ASSERT_TRUE(node.create_topic("after").ok());
  const auto before = node.active->image();
  const std::int64_t end = node.active->next_offset();
  node.active->stop();

  // Records before the snapshot are not replayed.
  Node again(files);
  ASSERT_TRUE(again.start());
  EXPECT_EQ(again.image().topic_count(), 11u);
  EXPECT_EQ(*again.image().topic("topic3"), *before->topic("topic3"));
  EXPECT_EQ(*again.image().topic("after"), *before->topic("after"));
  EXPECT_EQ(again.image().features(), before->features());
  EXPECT_GT(again.active->next_offset(), end);
}

TEST(ActiveControllerTest, DeletesOldSnapshotsAndSegmentsBeyondRetentionBytes) {
  SimulatedFileSystem files;
  Node node(files);
  node.config.segment_bytes = 4096;
  node.config.snapshot_after_bytes = 8192;
  node.config.retention_bytes = 20'000;
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(node.create_topic("topic" + std::to_string(i)).ok());
    if (i % 2 == 1) {
      const auto name = "topic" + std::to_string(i - 1);
      DeletedTopic gone;
      gone.name = name;
      node.run([&](const MetadataImage& now) { return node.active->topics().remove(now, {gone}); });
    }
    node.active->housekeep();
  }
  EXPECT_FALSE(files.content(kLogFile));
  const auto before = node.active->image();
  node.active->stop();
  Node again(files);
  const auto started = again.start();
  ASSERT_TRUE(started) << started.error().message;
  EXPECT_EQ(again.image().topic_count(), 100u);
  EXPECT_EQ(*again.image().topic("topic151"), *before->topic("topic151"));
  EXPECT_EQ(again.image().kraft_version(), 1);
}

TEST(ActiveControllerTest, DeletesAnOldSnapshotThatIsDamaged) {
  SimulatedFileSystem files;
  Node node(files);
  node.config.snapshot_after_bytes = 1;
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  node.active->housekeep();
  std::vector<std::string> old = files.paths();
  std::erase_if(old,
                [](const auto& path) { return !path.contains("-0/") || !path.ends_with(".checkpoint"); });
  ASSERT_FALSE(old.empty());
  files.put(old.front(), as_bytes("no snapshot"));
  ASSERT_TRUE(node.create_topic("topic").ok());
  node.active->housekeep();
  EXPECT_FALSE(files.content(old.front()));
}

TEST(ActiveControllerTest, SnapshotIsDueByTimeOnlyWithNewRecords) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.active->housekeep(), 3'600'000);
  node.clock.advance_ms(3'600'000);
  EXPECT_EQ(node.active->housekeep(), std::nullopt);
  const auto paths = files.paths();
  EXPECT_EQ(std::count_if(paths.begin(), paths.end(),
                          [](const std::string& path) { return path.ends_with(".checkpoint"); }),
            3);  // bootstrap, 0-0 and the new one
}

TEST(ActiveControllerTest, WritesNoOpRecordsOnlyIfConfigured) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  const std::int64_t quiet = node.active->next_offset();
  node.clock.advance_ms(60'000);
  node.active->housekeep();
  EXPECT_EQ(node.active->next_offset(), quiet);
  node.active->stop();

  node.config.no_op_after_ms = 500;
  ASSERT_TRUE(node.start());
  const std::int64_t first = node.active->next_offset();
  EXPECT_EQ(node.active->housekeep(), 500);
  node.clock.advance_ms(500);
  EXPECT_EQ(node.active->housekeep(), 500);
  EXPECT_EQ(node.active->next_offset(), first + 1);
}

// Tokens are in the log and in snapshots. Expired ones are deleted at the next check.
TEST(ActiveControllerTest, DelegationTokensSurviveARestartUntilTheyExpire) {
  SimulatedFileSystem files;
  Node node(files);
  node.config.settings.tokens.secret = "secret";
  node.config.settings.tokens.check_after_ms = 1000;
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  const auto create = [&node](std::int64_t lifetime_ms) {
    CreateTokenCommand command;
    command.owner = command.requester = "User:alice";
    command.lifetime_ms = lifetime_ms;
    return node.run([&](const MetadataImage& now) { return node.active->tokens().create(now, command); })->id;
  };
  const std::string first = create(1500);
  ASSERT_TRUE(node.active->write_snapshot());
  const std::string second = create(5000);
  const TokenMap before = node.image().delegation_tokens();
  node.active->stop();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.image().delegation_tokens(), before);
  EXPECT_EQ(before.size(), 2u);

  node.active->housekeep();
  node.clock.advance_ms(1000);
  EXPECT_EQ(node.active->housekeep(), 1000);
  EXPECT_EQ(node.image().delegation_tokens().size(), 2u);
  node.clock.advance_ms(1000);
  node.active->housekeep();
  EXPECT_FALSE(node.image().delegation_tokens().contains(first));
  EXPECT_TRUE(node.image().delegation_tokens().contains(second));
}

TEST(ActiveControllerTest, RestartOfABrokerRaisesLeaderEpochsTwice) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  const std::int64_t epoch = node.join();
  ASSERT_TRUE(node.create_topic("t").ok());
  EXPECT_EQ(node.image().topic("t")->partition(0)->leader, 1);
  node.run([&](const MetadataImage& now) { return node.active->brokers().begin_shutdown(now, 1, epoch); });
  const auto stopped = node.image().topic("t");
  EXPECT_EQ(stopped->partition(0)->leader, kNoLeader);
  EXPECT_EQ(stopped->partition(0)->elr, std::vector<std::int32_t>{1});
  EXPECT_TRUE(node.image().broker(1)->in_controlled_shutdown);
  node.active->stop();

  ASSERT_TRUE(node.start());
  const std::int64_t next_epoch = node.join(epoch);
  EXPECT_GT(next_epoch, epoch);
  const PartitionImage partition = *node.image().topic("t")->partition(0);
  EXPECT_EQ(partition.leader, 1);
  EXPECT_EQ(partition.leader_epoch, 2);
  EXPECT_EQ(partition.partition_epoch, 2);
  EXPECT_TRUE(node.image().broker(1)->active());
}

TEST(ActiveControllerTest, BrokerThatWasKilledLosesItsLeadershipsWhenItRegisters) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  ASSERT_TRUE(node.create_topic("t").ok());
  files.crash(CrashLoss::kNothing);

  Node again(files);
  ASSERT_TRUE(again.start());
  EXPECT_EQ(again.image().topic("t")->partition(0)->leader, 1);
  again.join();
  EXPECT_EQ(again.image().topic("t")->partition(0)->leader, 1);
  EXPECT_EQ(again.image().topic("t")->partition(0)->leader_epoch, 2);
}

TEST(ActiveControllerTest, RejectsUnsupportedMetadataVersion) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  protocol::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = 34;
  ASSERT_TRUE(node.active->append({level}).ok());
  ASSERT_TRUE(node.active->quorum().commit().ok());
  node.active->stop();
  const auto started = node.start();
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().message.find("metadata.version is 34"), std::string::npos)
      << started.error().message;
}

TEST(ActiveControllerTest, VotersOfOtherNodesAreRefused) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.active->stop();
  node.config.directory_id = Uuid::reserved(201);
  const auto started = node.start();
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().message.find("The voters of this cluster are 1 (directory"), std::string::npos);
}

TEST(ActiveControllerTest, NextLeaderChangeRecordsChangedListener) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.active->stop();
  node.config.controller_endpoints = {Endpoint("CONTROLLER", "localhost", 19093, 0)};
  ASSERT_TRUE(node.start());
  node.active->stop();
  node.config.controller_endpoints.clear();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.active->quorum().describe().nodes.front().endpoints.front().port, 19093);
}

TEST(ActiveControllerTest, AbortsTransactionInterruptedByCrash) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  protocol::TopicRecord topic;
  topic.name = "half";
  topic.topic_id = testing::kTopicId;
  ASSERT_TRUE(node.active->append({protocol::BeginTransactionRecord(), topic}).ok());
  ASSERT_TRUE(node.active->quorum().commit().ok());
  EXPECT_FALSE(node.image().topic("half"));
  node.active->stop();
  ASSERT_TRUE(node.start());
  EXPECT_FALSE(node.image().topic("half"));
  EXPECT_TRUE(node.create_topic("half").ok());
}

TEST(ActiveControllerTest, MeasuresElectionsAndCommits) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  const ControllerMeasurements& measured = node.active->measurements();
  EXPECT_EQ(measured.election_time.count(), 1);
  node.join();
  const std::int64_t commits = measured.commit_time.count();
  ASSERT_TRUE(node.create_topic("t").ok());
  EXPECT_EQ(measured.commit_time.count(), commits + 1);
  EXPECT_EQ(measured.unclean_elections.value(), 0);
  protocol::PartitionChangeRecord change;
  change.topic_id = node.image().topic("t")->id;
  change.partition_id = 0;
  change.leader = 1;
  change.leader_recovery_state = 1;
  ASSERT_TRUE(node.active->append({change}).ok());
  EXPECT_EQ(measured.unclean_elections.value(), 1);
}

TEST(ActiveControllerTest, FullDiskRefusesWhatDoesNotFitAndNothingAfterIt) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  files.fail_at(files.operations() + 1, ENOSPC);
  EXPECT_EQ(node.create_topic("lost").code, protocol::ErrorCode::kKafkaStorageError);
  EXPECT_EQ(node.image().topic_count(), 0u);
  EXPECT_FALSE(node.active->quorum().failed());
  EXPECT_EQ(node.active->measurements().errors.value(), 0);
  EXPECT_TRUE(node.create_topic("later").ok());
  EXPECT_TRUE(node.create_topic("lost").ok());
  const auto before = node.active->image();
  node.active->stop();
  Node again(files);
  ASSERT_TRUE(again.start());
  EXPECT_EQ(again.image().topic_count(), 2u);
  EXPECT_EQ(*again.image().topic("lost"), *before->topic("lost"));
}

TEST(ActiveControllerTest, ASyncThatLacksSpaceIsRepeatedWithoutARestart) {
  int refusals = 0;
  for (std::uint64_t operation = 1; operation < 40; ++operation) {
    SCOPED_TRACE(operation);
    SimulatedFileSystem files;
    Node node(files);
    node.config.segment_ms = 1'000;
    ASSERT_TRUE(node.format());
    ASSERT_TRUE(node.start());
    node.join();
    node.clock.advance_ms(2'000);  // The sync after a roll writes indexes.
    ASSERT_TRUE(node.active->append({protocol::NoOpRecord()}).ok());
    const std::int64_t shown = node.image().offset();
    files.fail_at(files.operations() + operation, EMFILE);
    std::string logged;
    set_log_sink([&logged](std::string_view line) { logged += line; });
    const bool is_committed = node.active->quorum().commit().ok();
    set_log_sink({});
    if (is_committed) continue;
    ++refusals;
    EXPECT_TRUE(logged.contains("no file descriptor") && !logged.contains("disk is full")) << logged;
    EXPECT_EQ(node.image().offset(), shown);
    ASSERT_FALSE(node.active->quorum().failed());
    // Refused changes must not pile up.
    EXPECT_EQ(node.active->append({protocol::NoOpRecord()}).message,
              "The metadata log cannot be written for now: Too many open files.");
    node.active->housekeep();
    EXPECT_EQ(node.image().offset(), shown + 1);
    EXPECT_TRUE(node.create_topic("later").ok());
  }
  EXPECT_GT(refusals, 0);
}

TEST(ActiveControllerTest, AStartThatLacksSpaceNamesTheCause) {
  int refusals = 0;
  for (std::uint64_t operation = 1; operation < 60; ++operation) {
    SimulatedFileSystem files;
    Node node(files);
    ASSERT_TRUE(node.format());
    files.fail_at(files.operations() + operation, ENOSPC);
    const auto started = node.start();
    if (started || node.active->quorum().failed()) continue;  // A failed sync logs its own cause.
    ++refusals;
    EXPECT_TRUE(started.error().message.contains("No space left on device")) << started.error().message;
  }
  EXPECT_GT(refusals, 0);
}

TEST(ActiveControllerTest, UnencodableRecordRejectsItsWholeBatch) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  AclEntry entry;
  entry.resource_type = 2;
  entry.resource_name = "t";
  entry.pattern_type = 3;
  entry.principal = "User:" + std::string(32'768, 'x');
  entry.host = "*";
  entry.operation = 3;
  entry.permission_type = 3;
  node.run([&](const MetadataImage& now) { return node.active->acls().create(now, {entry}); });
  EXPECT_EQ(node.last_error.code, protocol::ErrorCode::kInvalidRequest);
  EXPECT_EQ(node.image().acls().size(), 0u);
  EXPECT_TRUE(node.create_topic("later").ok());
}

TEST(ActiveControllerTest, FailedWriteRejectsAllLaterChanges) {
  SimulatedFileSystem files;
  Node node(files);
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  node.join();
  files.fail_at(files.operations() + 1, EIO);
  EXPECT_EQ(node.create_topic("lost").code, protocol::ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(node.active->quorum().failed());
  EXPECT_EQ(node.active->measurements().errors.value(), 1);
  EXPECT_EQ(node.create_topic("too").code, protocol::ErrorCode::kKafkaStorageError);
  node.active->stop();
  Node again(files);
  ASSERT_TRUE(again.start());
  EXPECT_EQ(again.image().topic_count(), 0u);
}

// Simulates a power loss at every file operation: acknowledged changes survive, and the next start succeeds.
TEST(ActiveControllerTest, CrashKeepsAcknowledgedChanges) {
  for (const CrashLoss loss : {CrashLoss::kAllUnsynced, CrashLoss::kRandom, CrashLoss::kNothing}) {
    for (std::uint64_t stop = 1;; ++stop) {
      SimulatedFileSystem files(stop);
      files.put("/data/.lock", {});  // in production the LogManager makes the log directory
      files.stop_at(stop);
      std::set<std::string> answered;
      bool finished = false;
      {
        Node node(files, stop);
        node.config.snapshot_after_bytes = 600;
        if (node.format() && node.start() && node.join() >= 0) {
          finished = true;
          for (int i = 0; i < 4 && finished; ++i) {
            const std::string name = "topic" + std::to_string(i);
            finished = node.create_topic(name).ok();
            if (finished) answered.insert(name);
            node.active->housekeep();
          }
        }
        finished = finished && files.operations() < stop;
      }
      files.crash(loss);
      Node again(files, stop + 1000);
      ASSERT_TRUE(again.format()) << "stopped at " << stop;
      const auto started = again.start();
      ASSERT_TRUE(started) << "stopped at " << stop << ": " << started.error().message;
      EXPECT_EQ(again.image().metadata_version(), 25) << "stopped at " << stop;
      for (const std::string& name : answered) {
        EXPECT_TRUE(again.image().topic(name)) << name << " is gone, stopped at " << stop;
      }
      if (finished) break;
    }
  }
}

}  // namespace
}  // namespace barnabas::controller
