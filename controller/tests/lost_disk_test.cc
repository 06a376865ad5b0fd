// Who leads a partition after its brokers have crashed, and one of them is back with a new disk.
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/features.h"
#include "controller/managers/brokers.h"
#include "controller/managers/partition_change.h"
#include "controller/tests/applied.h"
#include "controller/tests/support.h"

namespace barnabas::controller {
namespace {

using Brokers = std::vector<std::int32_t>;

class LostDisk : public ::testing::Test {
 protected:
  // One partition on the first brokers, all in sync; broker 1 leads.
  void begin(std::int32_t replicas, std::int32_t min_isr, bool has_elr = true) {
    min_in_sync = static_cast<std::int16_t>(min_isr);
    if (are_kafka) settings.default_min_isr = min_isr;
    logs.clear();
    elections.emplace(settings);
    image = std::make_shared<const MetadataImage>();
    apply(format_features());
    protocol::FeatureLevelRecord elr;
    elr.name = "eligible.leader.replicas.version";
    elr.feature_level = has_elr ? 1 : 0;
    apply({elr});
    protocol::TopicRecord topic;
    topic.name = "t";
    topic.topic_id = testing::kTopicId;
    protocol::PartitionRecord created;
    created.topic_id = topic.topic_id;
    created.partition_id = created.leader_epoch = created.partition_epoch = 0;
    created.leader = 1;
    for (std::int32_t broker = 1; broker <= replicas; ++broker) {
      restart(broker);
      created.replicas.push_back(broker);
      created.directories.push_back(old_disk(broker));
    }
    created.isr = created.replicas;
    apply({topic, created});
  }

  static Uuid old_disk(std::int32_t broker) {
    return Uuid::reserved(static_cast<std::uint8_t>(100 + broker));
  }
  static Uuid new_disk(std::int32_t broker) {
    return Uuid::reserved(static_cast<std::uint8_t>(200 + broker));
  }
  std::int64_t epoch(std::int32_t broker) const { return image->broker(broker)->epoch; }
  const PartitionImage& partition() const { return *image->topic("t")->partition(0); }

  void crash(std::int32_t broker) { apply(manager.fence(*image, broker, epoch(broker)).records); }
  void start_on(std::int32_t broker, const Uuid& disk) {
    BrokerDescription description;
    description.id = broker;
    description.directories = {disk};
    if (!are_kafka) description.min_isr = min_in_sync;
    apply(manager.register_broker(*image, description, image->offset() + 1).records);
    apply(manager.unfence(*image, broker, epoch(broker)).records);
    report();
  }
  // All running brokers report their logs.
  void report() {
    if (are_kafka || !image->topic("t")) return;
    for (const std::int32_t broker : Brokers(partition().replicas)) {
      const auto [last_epoch, start, end] = logs[broker];
      LeaderlessLog log{testing::kTopicId, 0, partition().leader_epoch, last_epoch, start, end};
      if (starts.contains(broker)) log.start_offset = starts[broker];
      if (image->broker_active(broker)) apply(elections->report(*image, broker, {log}, now_ms));
    }
  }
  void wait_long() {
    now_ms += settings.session_timeout_ms;
    report();
  }
  void restart(std::int32_t broker) { start_on(broker, old_disk(broker)); }
  void replace_disk(std::int32_t broker) {
    logs[broker] = {-1, 0, 0};
    start_on(broker, new_disk(broker));
    std::vector<ReplicaDirectory> found(1);
    found[0].topic_id = testing::kTopicId;
    found[0].directory = new_disk(broker);
    apply(manager.assign_directories(*image, broker, epoch(broker), found).records);
    report();
  }

  void apply(const MetadataRecords& records) { testing::apply_to(image, records); }

  ControllerSettings settings;
  bool are_kafka = false;  // the brokers report nothing
  std::int16_t min_in_sync = 1;
  std::map<std::int32_t, std::array<std::int32_t, 3>> logs;  // last epoch, its start, log end
  std::map<std::int32_t, std::int64_t> starts;               // of the logs, if their brokers report them
  std::optional<LogElections> elections;
  std::int64_t now_ms = 0;
  const std::unique_ptr<Random> random = seeded_random(1);
  const BrokerManager manager{settings, *random};
  std::shared_ptr<const MetadataImage> image;
};

// Broker 1 has missed records. Brokers 2 and 3 have all that were committed, and 3 led last.
TEST_F(LostDisk, ACompleteReplicaOfKafkaLeadsInWhateverOrderTheyReturn) {
  are_kafka = true;
  for (const std::int32_t emptied : {1, 2, 3}) {
    Brokers order{1, 2, 3};
    do {
      SCOPED_TRACE(concat("new disk: ", emptied, ", order: ", order[0], order[1], order[2]));
      begin(3, 2);
      for (const std::int32_t broker : {1, 2, 3}) crash(broker);
      for (const std::int32_t broker : order) broker == emptied ? replace_disk(broker) : restart(broker);
      EXPECT_EQ(partition().leader, emptied == 3 ? 2 : 3);
    } while (std::ranges::next_permutation(order).found);
  }
}

TEST_F(LostDisk, TheSameIfTheControllerHasNotNoticedTheCrashes) {
  are_kafka = true;
  for (const std::int32_t emptied : {1, 2, 3}) {
    begin(3, 2);
    for (const std::int32_t broker : {1, 2, 3}) broker == emptied ? replace_disk(broker) : restart(broker);
    EXPECT_EQ(partition().leader, emptied == 3 ? 2 : 3) << "new disk: " << emptied;
  }
}

TEST_F(LostDisk, OfEqualLogsOneThatWasInSyncLeads) {
  begin(3, 2);
  for (const std::int32_t broker : {1, 2, 3}) {
    logs[broker] = {0, 0, 10};
    crash(broker);
  }
  for (const std::int32_t broker : {1, 2, 3}) restart(broker);
  EXPECT_EQ(partition().leader, 2) << "broker 1 may have missed a deletion";
}

TEST_F(LostDisk, OfEqualLogsOneWithAllDeletionsLeads) {
  for (const bool all_report : {true, false}) {
    begin(3, 2);
    starts = {{1, 1}, {3, 3}};
    if (all_report) starts[2] = 1;
    for (const std::int32_t broker : {1, 2, 3}) {
      logs[broker] = {0, 0, 10};
      crash(broker);
    }
    for (const std::int32_t broker : {1, 2, 3}) restart(broker);
    EXPECT_EQ(partition().leader, all_report ? 3 : 2);
  }
}

TEST_F(LostDisk, ALaterEpochWinsOverADeletionOnlyIfItHasRecords) {
  for (const bool has_records : {false, true}) {
    begin(3, 2);
    starts = {{1, 0}, {2, 0}, {3, 3}};
    logs[1] = {4, 10, has_records ? 11 : 10};
    logs[2] = logs[3] = {0, 0, 10};
    for (const std::int32_t broker : {1, 2, 3}) crash(broker);
    for (const std::int32_t broker : {1, 2, 3}) restart(broker);
    EXPECT_EQ(partition().leader, has_records ? 1 : 3);
  }
}

TEST_F(LostDisk, ThePartitionWaitsForItsLastLeader) {
  begin(3, 2);
  for (const std::int32_t broker : {1, 2, 3}) crash(broker);
  restart(1);
  restart(2);
  EXPECT_FALSE(partition().has_leader());
  EXPECT_EQ(partition().last_known_elr, (Brokers{3, 2}));
}

TEST_F(LostDisk, AnyOtherReplicaIsBetterThanTheEmptyOne) {
  for (const bool has_elr : {true, false}) {
    begin(2, 1, has_elr);
    crash(1);
    crash(2);
    replace_disk(2);
    EXPECT_FALSE(partition().has_leader());
    restart(1);
    EXPECT_EQ(partition().leader, 1) << "ELR: " << has_elr;
  }
}

TEST_F(LostDisk, TheOnlyReplicaBeginsAgainWithoutRecords) {
  for (const bool has_elr : {true, false}) {
    begin(1, 1, has_elr);
    crash(1);
    replace_disk(1);
    EXPECT_EQ(partition().leader, 1) << "ELR: " << has_elr;
  }
}

TEST_F(LostDisk, TheLongestLogLeadsWhateverTheLastLeaderHasLost) {
  for (const bool has_elr : {true, false}) {
    for (const bool loses_all : {true, false}) {
      Brokers order{1, 2, 3};
      do {
        begin(3, 2, has_elr);
        logs = {{1, {0, 0, 100}}, {2, {1, 100, 1000}}, {3, {1, 100, 500}}};
        for (const std::int32_t broker : {1, 2, 3}) crash(broker);
        for (const std::int32_t broker : order) {
          broker == 3 && loses_all ? replace_disk(broker) : restart(broker);
          wait_long();
        }
        EXPECT_EQ(partition().leader, 2) << has_elr << loses_all << order[0] << order[1];
        EXPECT_EQ(partition().isr, Brokers{2});
      } while (std::ranges::next_permutation(order).found);
    }
  }
}

TEST_F(LostDisk, AStaleReplicaThatStaysAwayIsAwaitedForOneSession) {
  begin(3, 2);
  for (const std::int32_t broker : {1, 2, 3}) crash(broker);
  restart(2);
  restart(3);
  EXPECT_FALSE(partition().has_leader());
  wait_long();
  EXPECT_EQ(partition().leader, 2);
  EXPECT_EQ(partition().recovery_state, LeaderRecoveryState::kRecovered);
}

TEST_F(LostDisk, ALaterEpochInPlaceOfCommittedRecordsDoesNotWin) {
  begin(3, 2);
  logs = {{1, {2, 90, 95}}, {2, {1, 0, 100}}, {3, {1, 0, 100}}};
  for (const std::int32_t broker : {1, 2, 3}) crash(broker);
  for (const std::int32_t broker : {1, 2, 3}) restart(broker);
  EXPECT_EQ(partition().leader, 2);
}

TEST_F(LostDisk, AnUncleanElectionTakesTheLongestLog) {
  settings.unclean_leader_election = true;
  begin(3, 1);
  logs = {{1, {0, 0, 100}}, {2, {0, 0, 200}}};
  restart(1);
  restart(2);
  crash(3);
  report();
  EXPECT_EQ(partition().leader, 2);
  EXPECT_EQ(partition().recovery_state, LeaderRecoveryState::kRecovering);
}

TEST_F(LostDisk, AnUncleanElectionDoesNotWaitForALeaderThatNeverRecovered) {
  settings.unclean_leader_election = true;
  for (const bool yields : {false, true}) {
    begin(3, 1);
    logs = {{1, {0, 0, 100}}, {2, {0, 0, 200}}};
    restart(1);
    restart(2);
    crash(3);
    report();
    ASSERT_EQ(partition().leader, 2);
    if (yields) {
      ReplicaDirectory lost;
      lost.topic_id = testing::kTopicId;
      lost.partition = 0;
      lost.directory = kDirectoryLost;
      apply(manager.assign_directories(*image, 2, epoch(2), {lost}).records);
    } else {  // It crashes again before it has reported its log.
      crash(1);
      crash(2);
      BrokerDescription description;
      description.id = 2;
      description.directories = {old_disk(2)};
      description.min_isr = min_in_sync;
      apply(manager.register_broker(*image, description, image->offset() + 1).records);
      restart(1);
    }
    report();
    wait_long();
    EXPECT_EQ(partition().leader, 1) << yields;
  }
}

TEST_F(LostDisk, WithoutEligibleReplicasAnUncleanLeaderIsMarkedOnlyAfterACrash) {
  settings.unclean_leader_election = true;
  for (const bool has_crashed : {false, true}) {
    begin(3, 1, false);
    logs = {{1, {0, 0, 100}}, {2, {0, 0, 200}}};
    restart(1);
    restart(2);
    crash(3);
    report();
    crash(1);
    ASSERT_EQ(partition().leader, 2);
    ASSERT_EQ(partition().recovery_state, LeaderRecoveryState::kRecovering);
    BrokerDescription description;
    description.id = 2;
    description.directories = {old_disk(2)};
    description.min_isr = min_in_sync;
    if (!has_crashed) description.previous_broker_epoch = epoch(2);
    apply(manager.register_broker(*image, description, image->offset() + 1).records);
    EXPECT_EQ(crashed_keepers(partition()).has_value(), has_crashed);
  }
}

TEST_F(LostDisk, ALowerMinimumInASettingsFileEndsTheEligibilityOfOthers) {
  begin(3, 2);
  for (const std::int32_t broker : {1, 2, 3}) crash(broker);
  BrokerDescription clean;
  clean.id = 3;
  clean.directories = {old_disk(3)};
  clean.previous_broker_epoch = epoch(3);
  clean.min_isr = 1;
  apply(manager.register_broker(*image, clean, image->offset() + 1).records);
  apply(manager.unfence(*image, 3, epoch(3)).records);
  EXPECT_EQ(partition().leader, 3);
  EXPECT_EQ(partition().elr, Brokers());
}

TEST_F(LostDisk, AnUpgradeOfAllBrokersTurnsEligibleReplicasOn) {
  are_kafka = true;
  begin(3, 2, false);
  are_kafka = false;
  for (const std::int32_t broker : {1, 2, 3}) {
    EXPECT_FALSE(image->elr_enabled());
    restart(broker);
  }
  EXPECT_TRUE(image->elr_enabled());
}

TEST_F(LostDisk, ALeaderWithAFullDiskStaysUnlessEnoughOthersAreInSync) {
  begin(3, 2);
  EXPECT_TRUE(manager.relieve(*image, 1, {new_disk(1)}).empty());
  for (const std::int32_t broker : {1, 2, 3}) apply(manager.relieve(*image, broker, {old_disk(broker)}));
  EXPECT_EQ(partition().leader, 2);
  EXPECT_EQ(partition().isr, Brokers{2});
}

TEST_F(LostDisk, ADamagedReplicaThatYieldsIsNeitherInSyncNorEligible) {
  begin(2, 2);
  ReplicaDirectory lost;
  lost.topic_id = testing::kTopicId;
  lost.partition = 0;
  lost.directory = kDirectoryLost;
  apply(manager.assign_directories(*image, 1, epoch(1), {lost}).records);
  EXPECT_EQ(partition().leader, 2);
  EXPECT_EQ(partition().isr, Brokers{2});
  EXPECT_EQ(partition().elr, Brokers{});
  EXPECT_EQ(partition().last_known_elr, Brokers{});
}

TEST_F(LostDisk, OfDamagedLogsTheOneThatLosesLeastLeads) {
  // For each broker: the damaged offsets, and the start of their segment.
  using Damages = std::vector<std::array<std::int64_t, 3>>;
  const auto leader_with = [this](const Damages& damages) {
    begin(2, 2);
    for (const std::int32_t broker : {1, 2}) crash(broker);
    for (const std::int32_t broker : {1, 2}) {
      BrokerDescription description;
      description.id = broker;
      description.directories = {old_disk(broker)};
      description.min_isr = min_in_sync;
      apply(manager.register_broker(*image, description, image->offset() + 1).records);
      apply(manager.unfence(*image, broker, epoch(broker)).records);
    }
    for (const std::int32_t broker : {1, 2}) {
      const auto [from, to, cut] = damages[static_cast<std::size_t>(broker - 1)];
      apply(elections->report(*image, broker,
                              {{testing::kTopicId, 0, partition().leader_epoch, 0, 0, 100, from, to, cut}},
                              now_ms));
    }
    return partition().leader;
  };
  EXPECT_EQ(leader_with({{10, 30, 0}, {40, 41, 0}}), 2);
  EXPECT_EQ(leader_with({{10, 11, 0}, {0, 0, 0}}), 2);
  EXPECT_EQ(leader_with({{60, 61, 50}, {10, 30, 0}}), 2) << "broker 1 keeps what broker 2 lacks";
}

TEST_F(LostDisk, ALogWhoseRecordsHaveExpiredBeatsOnlyAShorterOne) {
  for (const std::int32_t end : {24, 60}) {
    begin(3, 2);
    for (const std::int32_t broker : {1, 2, 3}) crash(broker);
    logs = {{1, {0, 0, 10}}, {2, {0, 0, end}}, {3, {-1, 56, 56}}};
    for (const std::int32_t broker : {1, 2, 3}) restart(broker);
    EXPECT_EQ(partition().leader, end < 56 ? 3 : 2);
  }
}

}  // namespace
}  // namespace barnabas::controller
