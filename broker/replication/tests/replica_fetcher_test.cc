// A follower against a leader that answers when the test says so.
#include "broker/replication/replica_fetcher.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <deque>

#include "broker/tests/support/partition_world.h"
#include "client/tests/support.h"
#include "protocol/messages/register_broker_record.h"

namespace barnabas::broker {
namespace {

class FollowerSession : public ::testing::Test {
 protected:
  static constexpr std::int32_t kLeader = 2;

  FollowerSession() {
    protocol::RegisterBrokerRecord registration;
    registration.broker_id = kLeader;
    auto& endpoint = registration.end_points.emplace_back();
    endpoint.name = "PLAINTEXT";
    endpoint.host = "127.0.0.1";
    endpoint.port = leader.port();
    controller::ImageBuilder builder(*metadata.get());
    EXPECT_TRUE(builder.apply(registration));
    metadata.set(builder.build(1, 1, 0));
    leader.on(protocol::FetchRequest::kApiKey, [this](client::Received request, network::ResponseSlot slot) {
      const std::lock_guard lock(mutex);
      if (!has_ended) held.emplace_back(std::move(request), std::move(slot));
    });
    world.syncing.pool = &world.scheduler;
    world.restart();
    world.create_topic("t", 1);
    partition = *world.partitions->find("t", 0);
    set_epoch(1);
    fetcher->add(partition, 1);
    EXPECT_EQ(answer(), 0);
    EXPECT_EQ(answer(), 1);
    await_fetch();
  }
  ~FollowerSession() override {
    fetcher->stop();
    peers.stop();
    thread.run([] {});
    const std::lock_guard lock(mutex);
    has_ended = true;
    held.clear();
  }

  void set_epoch(std::int32_t epoch) {
    controller::PartitionImage image;
    image.replicas = image.isr = {kLeader, testing::kBrokerId};
    image.leader = kLeader;
    image.leader_epoch = image.partition_epoch = epoch;
    partition->apply(image);
  }
  void add_again(std::int32_t epoch) {
    fetcher->remove(partition);
    fetcher->add(partition, epoch);
    thread.run([] {});
  }
  bool await_fetch() {
    return client::wait_until([this] {
      const std::lock_guard lock(mutex);
      return !held.empty();
    });
  }
  // Answers the next fetch with a high watermark, and returns its session epoch. Epoch 0 opens a session, in
  // which the leader sends the high watermarks again.
  std::int32_t answer(std::int64_t log_start_offset = 0) {
    if (!await_fetch()) return -1;
    const std::lock_guard lock(mutex);
    auto [request, slot] = std::move(held.front());
    held.pop_front();
    protocol::FetchResponse response;
    response.session_id = 7;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = partition->topic_id();
    topic.partitions.emplace_back().log_start_offset = log_start_offset;
    slot.send(request.encode(response));
    const auto fetch = request.decode<protocol::FetchRequest>();
    if (!fetch.topics.empty()) reported_start = fetch.topics.front().partitions.front().log_start_offset;
    return fetch.session_epoch;
  }

  testing::PartitionWorld world;
  std::shared_ptr<Partition> partition;
  MetadataCache metadata;
  ReplicationQuota quota{world.clock, {}};
  std::int64_t reported_start = -1;
  std::atomic<bool> is_aside = false;
  std::mutex mutex;
  bool has_ended = false;
  std::deque<std::pair<client::Received, network::ResponseSlot>> held;
  client::FakeServer leader;  // Its thread uses the members above until it is destroyed.
  client::ClientThread thread;
  Peers peers{thread.threads(), thread.loop(), metadata, {"PLAINTEXT"}, "test", testing::kBrokerId};
  std::shared_ptr<ReplicaFetcher> fetcher = std::make_shared<ReplicaFetcher>(
      ReplicaFetcher::Environment{peers, thread.loop(), world.scheduler, world.clock, [] { return 1; }, quota,
                                  is_aside, [](const Partition&) { return false; }},
      FetcherSettings{.broker_id = testing::kBrokerId}, kLeader);
};

TEST_F(FollowerSession, GoesOnAfterAResponseThatWasUsed) {
  add_again(1);
  EXPECT_EQ(answer(), 2);
  EXPECT_EQ(answer(), 3);
}

TEST_F(FollowerSession, BeginsAgainAfterAResponseForAnEarlierLeaderEpoch) {
  set_epoch(2);
  add_again(2);
  EXPECT_EQ(answer(), 2);
  EXPECT_EQ(answer(), 0);
}

TEST_F(FollowerSession, BeginsAgainAfterAResponseThatThePartitionRefuses) {
  set_epoch(2);
  EXPECT_EQ(answer(), 2);
  EXPECT_EQ(answer(), 0);
}

TEST_F(FollowerSession, BeginsAgainAfterAResponseThatWaitedForThePool) {
  EXPECT_EQ(answer(/*log_start_offset=*/1), 2);
  ASSERT_TRUE(client::wait_until([this] { return fetcher->responses() == 3; }));
  thread.run([] {});
  set_epoch(2);
  add_again(2);
  world.scheduler.run_pending();
  EXPECT_EQ(answer(), 0);
}

TEST_F(FollowerSession, ConfirmsADeletionOnlyWhenItIsStored) {
  ASSERT_TRUE(partition->copy(1, {testing::batch_of({"deleted", "kept"}), 2, 0}));
  answer();
  const auto follows = [this](std::int64_t start) {
    return client::wait_until([&] {
      const std::int64_t seen = fetcher->responses();
      answer(1);
      client::wait_until([&] { return fetcher->responses() > seen; });
      thread.run([] {});
      rlimit usual{};
      ::getrlimit(RLIMIT_NOFILE, &usual);
      const rlimit none{0, usual.rlim_max};
      if (start == 0) ::setrlimit(RLIMIT_NOFILE, &none);
      world.scheduler.run_pending();
      ::setrlimit(RLIMIT_NOFILE, &usual);
      return reported_start == start;
    });
  };
  for (int round = 0; round < 3; ++round) ASSERT_TRUE(follows(0));
  EXPECT_EQ(partition->log().log_start_offset(), 1);
  EXPECT_TRUE(follows(1));
}

TEST_F(FollowerSession, BeginsAgainAfterAResponseForARemovedPartition) {
  fetcher->remove(partition);
  thread.run([] {});
  EXPECT_EQ(answer(), 2);
  ASSERT_TRUE(client::wait_until([this] { return fetcher->responses() == 3; }));
  add_again(1);
  EXPECT_EQ(answer(), 0);
}

}  // namespace
}  // namespace barnabas::broker
