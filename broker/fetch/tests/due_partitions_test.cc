// Sessions that read only the partitions that have changed.
#include <gtest/gtest.h>

#include "broker/fetch/fetch_plan.h"
#include "broker/handlers/records/apis.h"
#include "broker/tests/support/partition_world.h"
#include "broker/tests/support/stand_ins.h"
#include "dispatch/tests/support/call.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::broker {
namespace {

using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr std::int16_t kFetchByName = 12;
constexpr std::int32_t kWidth = 4;  // partitions of a topic
constexpr std::int32_t kWaitMs = 10;
const std::vector<std::string> kTwoTopics{"a", "b"};

// Claims new rules in each request, so that a session reads all its partitions.
class Restless final : public security::Authorizer {
 public:
  explicit Restless(const Authorizer& real) : real_(real) {}
  bool allows(const security::Subject& subject, security::Operation operation, security::ResourceType type,
              std::string_view name, security::Audit audit) const override {
    return real_.allows(subject, operation, type, name, audit);
  }
  bool allows_any(const security::Subject& subject, security::Operation operation,
                  security::ResourceType type) const override {
    return real_.allows_any(subject, operation, type);
  }
  std::uint64_t version() const override { return ++calls_; }

 private:
  const Authorizer& real_;
  mutable std::uint64_t calls_ = 0;
};

// A client with a session, and a handler of its own.
struct SessionClient {
  SessionClient(testing::PartitionWorld& world, const security::Authorizer& authorizer)
      : sessions({}, world.clock, seeded_random(2)),
        service{*world.partitions, sessions, world.scheduler, traffic},
        dispatcher(apis, world.clock, nullptr) {
    apis.serve(handle_fetch, service);
    dispatcher.guard(&authorizer, nullptr);
    request.session_epoch = 0;
    request.min_bytes = 1;
    request.max_wait_ms = kWaitMs;
  }

  void want(const TopicPartition& name, std::int64_t offset, std::int32_t epoch = -1) {
    auto& topic = request.topics.emplace_back();
    topic.topic = name.topic;
    auto& partition = topic.partitions.emplace_back();
    partition.partition = name.partition;
    partition.fetch_offset = offset;
    partition.current_leader_epoch = epoch;
    partition.partition_max_bytes = 200;
  }
  void send() {
    outcome = caller.send(request, kFetchByName);
    request.topics.clear();
    request.forgotten_topics_data.clear();
  }
  // Returns the response as text, and continues behind its records.
  std::string take() {
    const auto ended = std::exchange(outcome, {});  // has the bytes of the records
    const auto response = dispatch::testing::Caller::decode<FetchResponse>(*ended, kFetchByName);
    request.session_id = response.session_id;
    request.session_epoch = response.session_id == 0 ? 0 : request.session_epoch + 1;
    std::string text = concat(response.error_code, ":");
    for (const auto& topic : response.responses) {
      for (const auto& one : topic.partitions) {
        const auto values =
            one.records ? testing::values_in(one.records->contiguous()) : std::vector<std::string>();
        text += concat(" ", topic.topic, one.partition_index, "/", one.error_code, "/", one.log_start_offset,
                       "-", one.high_watermark, "/", values.size());
        if (!values.empty()) want({topic.topic, one.partition_index}, std::stoll(values.back()) + 1);
        if (one.error_code == 0) continue;
        auto& forgotten = request.forgotten_topics_data.emplace_back();
        forgotten.topic = topic.topic;
        forgotten.partitions = {one.partition_index};
      }
    }
    return text;
  }

  NoTraffic traffic;
  FetchSessionCache sessions;
  FetchService service;
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher;
  dispatch::testing::Caller caller{dispatcher};
  FetchRequest request;
  std::shared_ptr<dispatch::testing::Outcome> outcome;
};

struct SessionWorld {
  SessionWorld() {
    world.partitions->watch_logs(world.scheduler);
    for (const std::string& topic : kTwoTopics) world.create_topic(topic, kWidth);
    allow("*");
  }

  void allow(const std::string& topic) {
    using security::Operation, security::ResourceType;
    authorizer.use(std::make_shared<const security::AclTable>(std::vector<security::AclRule>{
        {ResourceType::kTopic, topic, false, "User:*", "*", Operation::kAll, true},
        {ResourceType::kCluster, "kafka-cluster", false, "User:*", "*", Operation::kAll, true}}));
  }
  Partition& at(const TopicPartition& name) { return **world.partitions->find(name.topic, name.partition); }
  // The value of a record is its offset.
  void append(const TopicPartition& name) {
    Partition& partition = at(name);
    const Buffer batch = testing::batch_of({concat(partition.log().log_end_offset())}, 0);
    EXPECT_EQ(partition.append(batch, {.required_acks = 1}).has_value(), partition.is_leader());
    partition.wake_fetches();
  }
  // Broker 2 is the other replica.
  void elect(const TopicPartition& name, std::int32_t leader, bool is_replicated) {
    controller::PartitionImage image;
    image.replicas = image.isr = is_replicated ? std::vector{testing::kBrokerId, 2} : std::vector{leader};
    image.leader = leader;
    image.leader_epoch = image.partition_epoch = ++epoch;
    at(name).apply(image);
  }

  testing::PartitionWorld world;
  security::AclAuthorizer authorizer{{}};
  std::int32_t epoch = 0;
};

// One random change. A client that asks for a partition sometimes names its leader epoch.
void change_something(SessionWorld& one, SessionClient& client, Random& random, bool is_follower) {
  const TopicPartition name{kTwoTopics[random.below(2)], static_cast<std::int32_t>(random.below(kWidth))};
  const storage::Log& log = one.at(name).log();
  const std::uint64_t choice = random.below(100);
  if (choice < 50) {
    one.append(name);
  } else if (choice < 85) {
    client.want(name, random.below(4) == 0 ? log.log_start_offset() : log.log_end_offset(),
                random.below(2) == 0 ? -1 : one.at(name).leader_epoch());
  } else if (choice < 93) {
    one.elect(name, random.below(3) == 0 ? 2 : testing::kBrokerId, is_follower);
  } else if (choice < 97) {
    (void)one.at(name).log().delete_records_before(log.high_watermark());
    one.world.scheduler.advance_ms(0);
  } else if (choice < 98) {
    one.world.delete_topic(name.topic);
    one.world.create_topic(name.topic, kWidth);
  } else if (!client.outcome) {
    one.allow(random.below(2) == 0 ? "*" : name.topic);
  }
}

// The responses of a session, and after which step each has come.
std::vector<std::string> responses_of(std::uint64_t seed, bool is_follower, bool reads_all) {
  SessionWorld one;
  const Restless restless(one.authorizer);
  SessionClient client(one.world,
                       reads_all ? static_cast<const security::Authorizer&>(restless) : one.authorizer);
  client.request.max_bytes = seed % 3 == 0 ? 100 : 10'000;
  if (is_follower) client.request.replica_id = 2;
  for (const std::string& topic : kTwoTopics)
    for (std::int32_t number = 0; number < kWidth; ++number)
      one.elect({topic, number}, testing::kBrokerId, is_follower);
  const auto random = seeded_random(seed);
  std::vector<std::string> responses;
  for (int step = 0; step < 400; ++step) {
    change_something(one, client, *random, is_follower);
    if (!client.outcome && random->below(2) == 0) client.send();
    if (random->below(8) == 0) one.world.scheduler.advance_ms(kWaitMs);
    if (client.outcome && client.outcome->answered()) responses.push_back(concat(step, " ", client.take()));
  }
  one.world.scheduler.advance_ms(kWaitMs);
  return responses;
}

TEST(DuePartitions, ResponsesAreThoseOfReadingAllPartitions) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const bool is_follower = seed % 2 == 0;
    const auto all = responses_of(seed, is_follower, true), due = responses_of(seed, is_follower, false);
    ASSERT_GT(all.size(), 50u);
    for (std::size_t at = 0; at < all.size(); ++at) ASSERT_EQ(due.at(at), all[at]) << "seed " << seed;
  }
}

class RestingSession : public ::testing::Test, protected SessionWorld {
 protected:
  RestingSession() {
    for (std::int32_t number = 0; number < kWidth; ++number) client.want({"a", number}, 0);
    for (int round = 0; round < 2; ++round) fetch();
  }
  std::string fetch() {
    client.send();
    world.scheduler.advance_ms(kWaitMs);
    return client.take();
  }
  std::size_t due() {
    const auto session = client.sessions.find(client.request.session_id);
    const MutexLock lock(session->mutex);
    return session->due().size();
  }

  SessionClient client{world, authorizer};
};

TEST_F(RestingSession, ReadsOnlyWhatHasChanged) {
  EXPECT_EQ(due(), 0u);
  append({"a", 2});
  EXPECT_EQ(due(), 1u);
  EXPECT_EQ(fetch(), "0: a2/0/0-1/1");
  EXPECT_EQ(fetch(), "0:");
  EXPECT_EQ(due(), 0u);
}

TEST_F(RestingSession, GetsNoRecordAfterItsRightHasEnded) {
  client.send();
  allow("b");
  append({"a", 1});
  ASSERT_TRUE(client.outcome->answered());
  EXPECT_EQ(client.take(), "0: a1/29/-1--1/0");
}

TEST_F(RestingSession, LearnsOfRetention) {
  append({"a", 0});
  for (int round = 0; round < 2; ++round) fetch();
  ASSERT_TRUE(at({"a", 0}).log().delete_records_before(1));
  EXPECT_EQ(fetch(), "0: a0/0/1-1/0");
}

TEST_F(RestingSession, LearnsOfAFailedDirectory) {
  world.logs->log_dirs().set_offline(world.logs->directories().front(), "a test");
  world.scheduler.advance_ms(0);
  EXPECT_EQ(fetch(), "0: a0/56/-1--1/0 a1/56/-1--1/0 a2/56/-1--1/0 a3/56/-1--1/0");
}

TEST_F(RestingSession, LearnsOfChangedRightsWithoutRecords) {
  allow("b");
  EXPECT_EQ(fetch(), "0: a0/29/-1--1/0 a1/29/-1--1/0 a2/29/-1--1/0 a3/29/-1--1/0");
}

TEST_F(RestingSession, ReadsNothingAfterALongTime) {
  world.clock.advance_ms(3'600'000);
  const auto plan =
      FetchPlan::make(client.request, kFetchByName, client.sessions, false, authorizer.version());
  EXPECT_TRUE(plan->partitions().empty());
}

// Broker 2 follows partition a-0.
class RestingFollower : public ::testing::Test, protected SessionWorld {
 protected:
  RestingFollower() {
    elect(name, testing::kBrokerId, true);
    client.service.propose = [this](const auto&, controller::AlterPartition) { ++proposals; };
    client.request.replica_id = 2;
    client.want(name, 0);
    fetch_for(100);
  }
  void fetch_for(std::int64_t ms) {
    for (const std::int64_t end = world.clock.monotonic_ms() + ms; world.clock.monotonic_ms() < end;) {
      client.send();
      world.scheduler.advance_ms(std::max<std::int64_t>(kWaitMs, ms / 100));
      client.take();
    }
  }

  const TopicPartition name{"a", 0};
  SessionClient client{world, authorizer};
  int proposals = 0;
};

TEST_F(RestingFollower, StaysInSyncWithTheFirstRecordAfterAnHour) {
  fetch_for(3'600'000);
  fetch_for(100);
  append(name);
  EXPECT_FALSE(at(name).watermark().check());
  world.clock.advance_ms(31'000);
  EXPECT_TRUE(at(name).watermark().check()) << "it has not fetched the record";
}

TEST_F(RestingFollower, StaysInSyncAfterALateFetchOfItsFormerConnection) {
  SessionClient former{world, authorizer};
  former.request.replica_id = 2;
  former.want(name, 0);
  former.send();
  fetch_for(31'000);
  append(name);
  EXPECT_FALSE(at(name).watermark().check());
}

TEST_F(RestingFollower, ThatHasStoppedLeavesTheSetAtTheFirstRecord) {
  world.clock.advance_ms(31'000);
  EXPECT_FALSE(at(name).watermark().check());
  append(name);
  EXPECT_TRUE(at(name).watermark().check());
}

TEST_F(RestingFollower, ThatHasDroppedThePartitionLeavesTheSetAtTheFirstRecord) {
  elect({"a", 1}, testing::kBrokerId, true);
  client.want({"a", 1}, 0);
  auto& forgotten = client.request.forgotten_topics_data.emplace_back();
  forgotten.topic = name.topic;
  forgotten.partitions = {name.partition};
  fetch_for(31'000);
  append(name);
  EXPECT_TRUE(at(name).watermark().check());
}

TEST_F(RestingFollower, ReturnsToTheSetWithoutRecords) {
  world.active_brokers.erase(2);
  controller::PartitionImage image;
  image.replicas = {testing::kBrokerId, 2};
  image.isr = {testing::kBrokerId};
  image.leader = testing::kBrokerId;
  image.leader_epoch = epoch;
  image.partition_epoch = epoch + 1;
  at(name).apply(image);
  fetch_for(100);
  EXPECT_EQ(proposals, 0);
  world.active_brokers.insert(2);
  fetch_for(100);
  EXPECT_EQ(proposals, 1);
}

TEST_F(RestingFollower, LearnsAtOnceWhereANewReplicaStands) {
  controller::PartitionImage image;
  image.replicas = {testing::kBrokerId, 2};
  image.isr = {testing::kBrokerId};
  image.leader = testing::kBrokerId;
  image.leader_epoch = image.partition_epoch = epoch + 1;
  at({"a", 1}).apply(image);
  client.want({"a", 1}, 0);
  client.send();
  ASSERT_TRUE(client.outcome->answered());
  EXPECT_EQ(client.take(), "0: a1/0/0-0/0");
  client.send();
  EXPECT_FALSE(client.outcome->answered());
  world.scheduler.advance_ms(kWaitMs);
}

TEST_F(RestingSession, LeavesNoWatchersBehind) {
  EXPECT_EQ(at({"a", 0}).watchers().size(), 1u);
  client.sessions.remove(client.request.session_id);
  EXPECT_EQ(at({"a", 0}).watchers().size(), 0u);
}

}  // namespace
}  // namespace barnabas::broker
