#include "broker/fetch/fetch_session.h"

#include "broker/fetch/fetch_plan.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;

class FetchSessions : public ::testing::Test {
 protected:
  static constexpr std::int16_t kVersion = 12;

  static FetchRequest request(std::int32_t session_id, std::int32_t epoch, std::vector<std::string> topics) {
    FetchRequest request;
    request.session_id = session_id;
    request.session_epoch = epoch;
    for (auto& name : topics) {
      auto& topic = request.topics.emplace_back();
      topic.topic = std::move(name);
      topic.partitions.emplace_back().partition = 0;
    }
    return request;
  }
  static bool tells(FetchPlan& plan, const std::string& topic, const FetchPlan::Answer& answer) {
    const auto all = names(plan);
    return plan.must_tell(static_cast<std::size_t>(std::ranges::find(all, topic) - all.begin()), answer);
  }
  // Opens a session for `topics` that has sent one response, with high watermark 5.
  std::int32_t open(std::vector<std::string> topics, bool is_follower = false) {
    auto plan = FetchPlan::make(request(0, 0, topics), kVersion, cache, is_follower);
    for (const auto& topic : topics) EXPECT_TRUE(tells(*plan, topic, at(5)));
    return plan->session_id();
  }
  static FetchPlan::Answer at(std::int64_t high_watermark) {
    FetchPlan::Answer answer;
    answer.high_watermark = high_watermark;
    answer.log_start_offset = 0;
    return answer;
  }
  static std::vector<std::string> names(const FetchPlan& plan) {
    std::vector<std::string> names;
    for (const auto& partition : plan.partitions()) names.push_back(partition.key.topic.name());
    return names;
  }

  ManualClock clock;
  FetchSessionCache cache{{.slots = 2, .partitions = 6, .min_eviction_ms = 1000}, clock, seeded_random(3)};
};

TEST_F(FetchSessions, SessionlessFetchReturnsEveryPartition) {
  auto plan = FetchPlan::make(request(0, -1, {"a", "b"}), kVersion, cache);
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->session_id(), 0);
  EXPECT_EQ(names(*plan), (std::vector<std::string>{"a", "b"}));
  EXPECT_TRUE(tells(*plan, "a", at(0)));
  EXPECT_TRUE(tells(*plan, "a", at(0)));
}

TEST_F(FetchSessions, IncrementalFetchReturnsOnlyChanges) {
  const auto id = open({"a", "b"});
  ASSERT_NE(id, 0);
  auto plan = FetchPlan::make(request(id, 1, {}), kVersion, cache);
  ASSERT_TRUE(plan);
  EXPECT_EQ(names(*plan), (std::vector<std::string>{"a", "b"}));
  EXPECT_FALSE(tells(*plan, "a", at(5)));
  EXPECT_TRUE(tells(*plan, "b", at(6)));
  auto next = FetchPlan::make(request(id, 2, {}), kVersion, cache);
  EXPECT_FALSE(tells(*next, "b", at(6)));
}

TEST_F(FetchSessions, ReturnsErrorsAndTheRecovery) {
  const auto id = open({"a"});
  FetchPlan::Answer failed = at(5);
  failed.has_error = true;
  auto plan = FetchPlan::make(request(id, 1, {}), kVersion, cache);
  EXPECT_TRUE(tells(*plan, "a", failed));
  EXPECT_TRUE(tells(*plan, "a", failed));
  EXPECT_TRUE(tells(*plan, "a", at(5)));
  EXPECT_FALSE(tells(*plan, "a", at(5)));
}

TEST_F(FetchSessions, ServedPartitionsMoveToTheEnd) {
  const auto id = open({"a", "b", "c"});
  auto plan = FetchPlan::make(request(id, 1, {}), kVersion, cache);
  FetchPlan::Answer data = at(9);
  data.has_records = true;
  tells(*plan, "a", data);
  auto next = FetchPlan::make(request(id, 2, {}), kVersion, cache);
  EXPECT_EQ(names(*next), (std::vector<std::string>{"b", "c", "a"}));
}

TEST_F(FetchSessions, AppliesChangesAndForgottenTopics) {
  const auto id = open({"a", "b"});
  auto change = request(id, 1, {"c"});
  auto& forgotten = change.forgotten_topics_data.emplace_back();
  forgotten.topic = "a";
  forgotten.partitions = {0};
  auto plan = FetchPlan::make(change, kVersion, cache);
  EXPECT_EQ(names(*plan), (std::vector<std::string>{"b", "c"}));
  EXPECT_TRUE(tells(*plan, "c", at(5)));
}

TEST_F(FetchSessions, AWrongEpochOrIdIsRefused) {
  const auto id = open({"a"});
  EXPECT_EQ(FetchPlan::make(request(id, 2, {}), kVersion, cache).error(),
            ErrorCode::kInvalidFetchSessionEpoch);
  EXPECT_EQ(FetchPlan::make(request(id + 1, 1, {}), kVersion, cache).error(),
            ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(FetchPlan::make(request(id, 1, {}), 13, cache).error(), ErrorCode::kFetchSessionTopicIdError);
  EXPECT_TRUE(FetchPlan::make(request(id, 1, {}), kVersion, cache));
}

TEST_F(FetchSessions, TheFinalEpochEndsTheSession) {
  const auto id = open({"a"});
  EXPECT_EQ(FetchPlan::make(request(id, -1, {"a"}), kVersion, cache)->session_id(), 0);
  EXPECT_EQ(cache.size(), 0u);
}

TEST_F(FetchSessions, MergesRepeatedPartitions) {
  auto named = request(0, 0, {"a", "b", "a", "c", "b"});
  for (std::size_t at = 0; at < named.topics.size(); ++at)
    named.topics[at].partitions[0].fetch_offset = static_cast<std::int64_t>(at);
  const auto plan = FetchPlan::make(named, kVersion, cache);
  EXPECT_EQ(names(*plan), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(plan->partitions()[0].fetch_offset, 2);
  EXPECT_EQ(plan->partitions()[1].fetch_offset, 4);
  EXPECT_EQ(plan->partitions()[2].fetch_offset, 3);
}

TEST_F(FetchSessions, LimitsPartitionsOfAllSessions) {
  const auto first = open({"a", "b", "c", "d"});
  ASSERT_NE(first, 0);
  EXPECT_EQ(open({"a", "b", "c"}), 0) << "without a session, and answered all the same";
  const auto second = open({"a", "b"});
  ASSERT_NE(second, 0) << "the attempt before has left nothing behind";
  EXPECT_EQ(FetchPlan::make(request(second, 1, {"c"}), kVersion, cache).error(),
            ErrorCode::kFetchSessionIdNotFound);
  EXPECT_TRUE(FetchPlan::make(request(first, 1, {"e", "f"}), kVersion, cache));
  EXPECT_EQ(cache.size(), 1u);
  clock.advance_ms(1500);
  EXPECT_NE(open({"a"}), 0) << "in place of one that long lay idle";
  EXPECT_EQ(cache.evictions(), 1);
}

TEST_F(FetchSessions, EvictsIdleSessionsUntilTheNewOneFits) {
  const auto idle = open({"a", "b", "c", "d"});
  clock.advance_ms(1500);
  EXPECT_EQ(open({"a", "b", "c", "d", "e", "f", "g"}), 0);
  EXPECT_EQ(cache.evictions(), 0) << "not for a session that can never fit";
  EXPECT_NE(open({"a", "b", "c"}), 0);
  EXPECT_FALSE(cache.find(idle));
}

TEST_F(FetchSessions, FollowersHaveTheirOwnRoom) {
  const auto follower = open({"a", "b", "c", "d", "e", "f"}, /*is_follower=*/true);
  clock.advance_ms(1500);
  EXPECT_NE(open({"a", "b", "c", "d", "e", "f"}), 0);
  EXPECT_EQ(open({"a"}), 0);
  EXPECT_TRUE(cache.find(follower));
}

TEST_F(FetchSessions, AFollowerTakesTheSlotOfAnActiveConsumer) {
  const auto follower = open({"a"}, /*is_follower=*/true);
  const auto consumer = open({"a"});
  EXPECT_NE(open({"a"}, /*is_follower=*/true), 0);
  EXPECT_EQ(FetchPlan::make(request(consumer, 1, {}), kVersion, cache).error(),
            ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(open({"a"}, /*is_follower=*/true), 0);
  EXPECT_TRUE(cache.find(follower));
}

TEST_F(FetchSessions, IgnoresTooLongTopicNames) {
  EXPECT_EQ(open({std::string(250, 'x')}), 0);
  EXPECT_NE(open({std::string(249, 'x')}), 0);
}

TEST_F(FetchSessions, FullCacheEvictsOnlyIdleSessions) {
  const auto first = open({"a"});
  const auto second = open({"a"});
  EXPECT_EQ(open({"a"}), 0);
  EXPECT_EQ(cache.evictions(), 0);
  clock.advance_ms(1500);
  cache.note_use(*cache.find(first));
  EXPECT_NE(open({"a"}), 0);
  EXPECT_EQ(cache.evictions(), 1);
  EXPECT_TRUE(cache.find(first));
  EXPECT_FALSE(cache.find(second));
}

}  // namespace
}  // namespace barnabas::broker
