// Three brokers with a replica of one partition each, under a controller, on simulated disks. A network
// delays, loses and doubles their requests. Brokers are killed, lose power, are cut off and return, and their
// disks fail, while a producer writes with acks=all. In every run:
//
// * OneLeaderPerEpoch: no leader epoch has two leaders.
// * LogsAgreeBelowTheHighWatermark: what a reader could see once, at any replica, stays at its offset in all.
// * NothingAcknowledgedIsLost: in the end, the log has every acknowledged record, and each one once.
// * ReplicasAgree: in the end, all logs are equal.
// * ThePartitionRecovers: once the faults have ended, all replicas are in sync and accept records again.
#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <map>

#include "broker/fetch/fetch_reader.h"
#include "broker/fetch/follower_fetch.h"
#include "broker/tests/support/partition_world.h"
#include "common/text.h"
#include "controller/features.h"
#include "controller/tests/harness.h"

namespace barnabas::broker {
namespace {

using controller::AlteredPartition;
using controller::AlterPartition;
using controller::MetadataImage;
using protocol::ErrorCode;
using storage::CrashLoss;
using storage::SimulatedFileSystem;

constexpr std::int32_t kReplicas = 3;
constexpr const char* kSimulatedTopic = "t";
constexpr std::int64_t kLagMs = 600;  // replica.lag.time.max.ms
constexpr std::int64_t kSessionMs = 400;
constexpr std::int64_t kHeartbeatMs = 50;
constexpr std::int64_t kTimeoutMs = 200;  // of a proposal to the controller

class Replicas {
 public:
  explicit Replicas(std::uint64_t seed) : random_(seeded_random(seed)), node_(controller_files_, seed) {
    node_.config.node_id = 1000;
    node_.config.settings.default_min_isr = 2;
    node_.config.settings.session_timeout_ms = kSessionMs;
    node_.config.settings.balance_after_ms = 1'000;
    EXPECT_TRUE(node_.format());
    EXPECT_TRUE(node_.start());
    for (std::int32_t id = 1; id <= kReplicas; ++id) {
      at(id).files = std::make_unique<SimulatedFileSystem>(seed * 10 + static_cast<std::uint64_t>(id));
      start(id);
    }
    run(3 * kHeartbeatMs);
    controller::CreateTopicsCommand command;
    command.topics.emplace_back().name = kSimulatedTopic;
    command.topics.back().partitions = 1;
    command.topics.back().replication_factor = kReplicas;
    const auto created =
        node_.run([&](const MetadataImage& image) { return node_.active->topics().create(image, command); });
    EXPECT_TRUE(created.front().error.ok()) << created.front().error.message;
  }

  void run(std::int64_t ms) {
    for (const std::int64_t until = now_ + ms; now_ < until && !::testing::Test::HasFatalFailure(); ++now_) {
      clock_.advance_ms(1);
      node_.clock.advance_ms(1);
      while (!events_.empty() && events_.begin()->first <= now_) {
        auto event = std::move(events_.extract(events_.begin()).mapped());
        event();
      }
      node_.active->housekeep();
      for (std::int32_t id = 1; id <= kReplicas; ++id) tick(id);
    }
  }

  void disturb() {
    const auto id = static_cast<std::int32_t>(random_->below(kReplicas)) + 1;
    if (!at(id).partitions) return start(id);
    switch (random_->below(5)) {
      case 0:
        return crash(id);
      case 1:
        at(id).files->fail_at(at(id).files->operations() + 1 + random_->below(6),
                              random_->below(2) == 0 ? EIO : ENOSPC);
        at(id).has_bad_disk = true;
        return;
      case 2:
        at(id).is_cut_off = !at(id).is_cut_off;
        return;
      default:
        faults_ = random_->below(3) == 0 ? 0 : random_->below(30);
    }
  }
  void heal() {
    faults_ = 0;
    for (std::int32_t id = 1; id <= kReplicas; ++id) {
      at(id).is_cut_off = false;
      if (at(id).has_bad_disk) crash(id);
      if (!at(id).partitions) start(id);
    }
  }

  // Writes to each broker that thinks it leads.
  void write() {
    for (std::int32_t id = 1; id <= kReplicas; ++id) {
      const auto partition = replica(id);
      if (!partition || !partition->is_leader()) continue;
      const std::string value = concat("record ", ++written_);
      Partition::ClientAppend how;
      how.now_ms = clock_.wall_ms();
      const auto appended = partition->append(testing::batch_of({value}), how);
      if (!appended) continue;
      partition->when_committed(
          appended->last_offset + 1,
          [this, value, offset = appended->last_offset](ErrorCode error) {
            if (error == ErrorCode::kNone) acknowledged_.emplace(offset, value);
          },
          5'000);
      partition->wake_fetches();
    }
  }

  std::size_t acknowledged() const { return acknowledged_.size(); }
  // For the message of a failure.
  std::string describe() {
    const auto* now = node_.image().topic(kSimulatedTopic)->partition(0);
    std::string text = concat("leader ", now->leader, " in epoch ", now->leader_epoch, ", in sync:");
    for (const std::int32_t id : now->isr) text += concat(" ", id);
    for (std::int32_t id = 1; id <= kReplicas; ++id) {
      const auto* broker = node_.image().broker(id);
      const auto partition = replica(id);
      text += concat("; broker ", id, broker != nullptr && broker->active() ? "" : " fenced", ", epoch ",
                     partition ? partition->leader_epoch() : -1, ", log end ",
                     partition ? partition->log().log_end_offset() : -1, ", committed ",
                     partition ? partition->log().high_watermark() : -1);
    }
    return text;
  }
  void check_end() {
    const auto topic = node_.image().topic(kSimulatedTopic);
    EXPECT_EQ(topic->partition(0)->isr.size(), 3u) << "ThePartitionRecovers";
    const std::vector<std::string> first = values(1);
    for (const std::int32_t id : {2, 3}) EXPECT_EQ(values(id), first) << "ReplicasAgree: broker " << id;
    for (const auto& [offset, value] : acknowledged_) {
      ASSERT_LT(offset, static_cast<std::int64_t>(first.size())) << "NothingAcknowledgedIsLost: " << value;
      ASSERT_EQ(first[static_cast<std::size_t>(offset)], value) << "NothingAcknowledgedIsLost";
    }
  }

 private:
  struct Machine {
    std::unique_ptr<SimulatedFileSystem> files;
    std::unique_ptr<storage::LogManager> logs;
    std::unique_ptr<PartitionManager> partitions;  // null while it is down
    std::unique_ptr<ReplicaRules> rules;
    std::shared_ptr<const MetadataImage> image = std::make_shared<const MetadataImage>();
    std::int64_t epoch = -1;  // -1: not registered yet
    int life = 0;
    bool is_cut_off = false;
    bool has_bad_disk = false;
    int fetch = 0;  // the number of the one under way; 0: none
    std::int64_t checked_watermark = 0;
    std::int64_t next_beat_ms = 0;
    std::int64_t next_check_ms = 0;
  };

  Machine& at(std::int32_t id) { return machines_[static_cast<std::size_t>(id) - 1]; }
  std::shared_ptr<Partition> replica(std::int32_t id) {
    if (!at(id).partitions) return nullptr;
    const auto found = at(id).partitions->find(kSimulatedTopic, 0);
    return found ? *found : nullptr;
  }
  bool is_lucky() const { return random_->below(100) >= faults_; }
  // Carries a message between two brokers; 0 is the controller. Nothing is heard of a lost one.
  void send(std::int32_t from, std::int32_t to, const std::function<void()>& arrive) {
    if (!is_lucky()) return;
    for (int copies = is_lucky() ? 1 : 2; copies > 0; --copies) {
      const auto delay = 1 + static_cast<std::int64_t>(random_->below(is_lucky() ? 3 : 100));
      const int life = to == 0 ? 0 : at(to).life;
      events_.emplace(now_ + delay, [this, from, to, life, arrive] {
        if ((from != 0 && at(from).is_cut_off) || (to != 0 && at(to).is_cut_off)) return;
        if (to == 0 || (at(to).partitions && at(to).life == life)) arrive();
      });
    }
  }

  void start(std::int32_t id) {
    Machine& machine = at(id);
    storage::LogManagerConfig config;
    config.directories = {"/data"};
    machine.logs = std::make_unique<storage::LogManager>(*machine.files, clock_, *random_, config);
    const auto opened = machine.logs->open_directories("simulated", id);
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_TRUE(machine.logs->load({std::make_shared<storage::LogConfig>(), {}, {}, {}}));
    machine.rules = std::make_unique<ReplicaRules>(ReplicaRules{
        clock_, kLagMs, [&machine](std::int32_t broker, std::int64_t broker_epoch) {
          const auto* known = machine.image->broker(broker);
          return known != nullptr && known->active() && (broker_epoch < 0 || known->epoch == broker_epoch);
        }});
    machine.partitions = std::make_unique<PartitionManager>(
        id, *machine.logs, [this](const std::string&) { return topic_rules_; }, nullptr, machine.rules.get());
    machine.image = std::make_shared<const MetadataImage>();
    machine.epoch = -1;
    machine.fetch = 0;
  }
  void crash(std::int32_t id) {
    Machine& machine = at(id);
    ++machine.life;
    machine.has_bad_disk = false;
    const auto topic = node_.image().topic(kSimulatedTopic);
    // Kafka's records survive a loss of power on other brokers only.
    const bool has_copies = topic && std::ranges::count_if(topic->partition(0)->isr, [&](std::int32_t other) {
                                       return other != id && at(other).partitions && !at(other).is_cut_off;
                                     }) > 0;
    machine.partitions.reset();
    machine.logs.reset();
    machine.files->crash(has_copies && random_->below(2) == 0 ? CrashLoss::kJournaled : CrashLoss::kNothing);
    if (machine.epoch >= 0) node_.active->fence_broker(id, machine.epoch);
    node_.active->commit();
  }

  void tick(std::int32_t id) {
    Machine& machine = at(id);
    if (!machine.partitions) return;
    // A broker ends when its only directory has failed.
    if (!machine.logs->offline_directories().empty()) return crash(id);
    if (machine.is_cut_off) return;
    if (now_ >= machine.next_beat_ms) beat(id);
    if (machine.epoch < 0) return;
    // The metadata arrives with the heartbeats and, mostly, at once.
    if (machine.image.get() != &node_.image() && is_lucky()) see(machine, node_.active->image());
    const auto partition = replica(id);
    if (!partition) return;
    if (now_ >= machine.next_check_ms) {
      machine.next_check_ms = now_ + 20;
      if (auto wanted = partition->watermark().check()) propose(id, std::move(*wanted));
    }
    if (partition->is_leader()) {
      const auto [leader, is_new] = leaders_.emplace(partition->leader_epoch(), id);
      ASSERT_EQ(leader->second, id) << "OneLeaderPerEpoch: " << leader->first;
    }
    const std::int64_t watermark = partition->log().high_watermark();
    if (std::exchange(machine.checked_watermark, watermark) != watermark) note_committed(*partition);
    if (const auto leader = partition->following(); leader && machine.fetch == 0)
      fetch(id, *partition, *leader);
  }
  void see(Machine& machine, std::shared_ptr<const MetadataImage> image) {
    const bool is_first = !machine.image->topic(kSimulatedTopic) && machine.image->offset() < 0;
    machine.image = std::move(image);
    if (is_first)
      machine.partitions->apply_all(*machine.image);
    else
      machine.partitions->apply_topic(*machine.image, kSimulatedTopic);
  }
  void beat(std::int32_t id) {
    Machine& machine = at(id);
    machine.next_beat_ms = now_ + kHeartbeatMs;
    if (machine.epoch < 0) {
      controller::BrokerDescription broker;
      broker.id = id;
      broker.incarnation_id = Uuid::random(*random_);
      broker.endpoints = {controller::Endpoint("PLAINTEXT", concat("broker-", id), 9092, 0)};
      broker.directories = {machine.logs->metadata_directory_id()};
      broker.features = controller::supported_features();
      if (const auto registered = node_.active->register_broker(broker).first) machine.epoch = *registered;
    } else {
      controller::BrokerHeartbeat beat;
      beat.broker = id;
      beat.epoch = machine.epoch;
      beat.metadata_offset = machine.image->offset();
      node_.active->heartbeat(beat);
    }
    node_.active->commit();
  }

  // --- the leader's proposals ---
  void propose(std::int32_t id, AlterPartition wanted) {
    wanted.topic_id = replica(id)->topic_id();
    wanted.partition = 0;
    // The first of the controller's reply and the time-out counts.
    const auto answer = [this, id, wanted, life = at(id).life,
                         is_open = std::make_shared<bool>(true)](const AlteredPartition& reply) {
      if (at(id).life != life || !std::exchange(*is_open, false)) return;
      if (const auto partition = replica(id); partition && !partition->altered(wanted, reply))
        propose(id, wanted);
    };
    events_.emplace(now_ + kTimeoutMs, [answer] {
      AlteredPartition nothing;
      nothing.error = controller::ApiError(ErrorCode::kRequestTimedOut);
      answer(nothing);
    });
    send(id, 0, [this, id, wanted, answer] {
      const auto altered = node_.run(
          [&](const MetadataImage& image) { return node_.active->in_sync().alter(image, id, {wanted}); });
      send(0, id, [answer, reply = altered.front()] { answer(reply); });
    });
  }

  // --- fetches of followers ---
  struct Answer {
    ErrorCode error;
    std::optional<storage::EpochEndOffset> diverging;
    Buffer records;
    std::int64_t high_watermark;
    std::int64_t log_start_offset;
  };
  void fetch(std::int32_t id, const Partition& partition, Partition::Following from) {
    Machine& machine = at(id);
    const int number = machine.fetch = ++fetches_;
    const Partition::Position position = partition.position();
    FetchPartition want;
    want.key = {FetchTopic(partition.topic_id(), kSimulatedTopic), 0};
    want.fetch_offset = position.offset;
    want.last_fetched_epoch = position.last_epoch;
    want.log_start_offset = position.log_start_offset;
    want.current_leader_epoch = from.leader_epoch;
    want.max_bytes = 200;  // several fetches for what was missed
    // As in the fetcher, a timeout ends the connection: no answer to an earlier fetch is heard.
    const auto end = [&machine, number] {
      if (machine.fetch != number) return false;
      machine.fetch = 0;
      return true;
    };
    events_.emplace(now_ + 30, end);
    send(id, from.leader, [this, id, want, from, end, epoch = machine.epoch] {
      const PartitionManager& leader = *at(from.leader).partitions;
      note_follower(leader, {want}, {id, epoch},
                    [&](const auto&, AlterPartition wanted) { propose(from.leader, std::move(wanted)); });
      FetchLimits limits;
      limits.bound = storage::ReadBound::kLogEnd;
      limits.follower = id;
      limits.by_topic_id = true;
      const FetchPass pass = read_partitions(leader, {want}, limits);
      const FetchedPartition& read = pass.partitions.front();
      Answer answer{read.error, read.diverging, read.read.records.to_buffer(), read.read.high_watermark,
                    read.read.log_start_offset};
      send(from.leader, id, [this, id, want, from, end, answer = std::move(answer)] {
        if (!end()) return;
        if (const auto mine = replica(id)) take(*mine, want, from, answer, at(id).has_bad_disk);
      });
    });
  }
  void take(Partition& partition, const FetchPartition& want, Partition::Following from, const Answer& answer,
            bool may_fail) {
    // As in the fetcher, an answer to an earlier position is not used.
    if (answer.error != ErrorCode::kNone || partition.position().offset != want.fetch_offset) return;
    if (answer.diverging) {
      (void)partition.truncate(from.leader_epoch, *answer.diverging);
      return;
    }
    const auto copied =
        partition.copy(from.leader_epoch, {answer.records, answer.high_watermark, answer.log_start_offset});
    EXPECT_TRUE(copied || may_fail || copied.error().error == ErrorCode::kNotLeaderOrFollower)
        << copied.error().message;
  }

  // --- invariants ---
  std::vector<std::string> values(std::int32_t id) {
    const auto partition = replica(id);
    if (!partition) return {"no replica"};
    const auto read = partition->log().read(0, 1 << 24, true, storage::ReadBound::kLogEnd);
    return read ? testing::values_in(read->records.to_buffer()) : std::vector<std::string>{"unreadable"};
  }
  void note_committed(const Partition& partition) {
    const auto read = partition.log().read(0, 1 << 24, true, storage::ReadBound::kHighWatermark);
    ASSERT_TRUE(read);
    const std::vector<std::string> now = testing::values_in(read->records.to_buffer());
    for (std::size_t offset = 0; offset < std::min(committed_.size(), now.size()); ++offset)
      ASSERT_EQ(now[offset], committed_[offset]) << "LogsAgreeBelowTheHighWatermark: offset " << offset;
    if (now.size() > committed_.size()) committed_ = now;
  }

  const std::unique_ptr<Random> random_;
  ManualClock clock_;
  SimulatedFileSystem controller_files_;
  controller::testing::Node node_;
  std::shared_ptr<const TopicRules> topic_rules_ = [] {
    TopicRules rules;
    rules.min_insync_replicas = 2;
    return std::make_shared<const TopicRules>(std::move(rules));
  }();
  std::multimap<std::int64_t, std::move_only_function<void()>> events_;
  std::map<std::int32_t, std::int32_t> leaders_;      // by leader epoch
  std::vector<std::string> committed_;                // by offset
  std::map<std::int64_t, std::string> acknowledged_;  // by offset
  std::uint64_t faults_ = 0;                          // percent
  std::int64_t now_ = 0;
  int written_ = 0;
  int fetches_ = 0;
  std::vector<Machine> machines_ = std::vector<Machine>(kReplicas);
};

TEST(ReplicationSimulationTest, RecordsAreAcknowledgedWhenTheReplicasHaveThem) {
  Replicas replicas(1);
  replicas.run(100);
  replicas.write();
  replicas.run(100);
  EXPECT_EQ(replicas.acknowledged(), 1u);
  replicas.check_end();
}

// REPLICATION_SEEDS sets the number of runs.
TEST(ReplicationSimulationTest, InvariantsHoldUnderFaults) {
  const char* wanted = std::getenv("REPLICATION_SEEDS");
  const std::uint64_t seeds = parse_number<std::uint64_t>(wanted == nullptr ? "5" : wanted).value_or(5);
  std::size_t acknowledged = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    const auto random = seeded_random(seed);
    Replicas replicas(seed);
    for (int step = 0; step < 80; ++step) {
      replicas.run(static_cast<std::int64_t>(random->below(80)));
      if (random->below(3) == 0) replicas.disturb();
      replicas.write();
    }
    replicas.heal();
    replicas.run(3'000);
    const std::size_t before = replicas.acknowledged();
    replicas.write();
    replicas.run(300);
    ASSERT_EQ(replicas.acknowledged(), before + 1) << "ThePartitionRecovers: " << replicas.describe();
    replicas.check_end();
    if (::testing::Test::HasFailure()) return;
    acknowledged += replicas.acknowledged();
  }
  EXPECT_GT(acknowledged, 10 * seeds);
}

}  // namespace
}  // namespace barnabas::broker
