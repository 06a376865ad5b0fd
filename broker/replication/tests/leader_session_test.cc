// A follower's session against the sessions of this program's leaders.
#include "broker/replication/leader_session.h"

#include <gtest/gtest.h>

#include "broker/fetch/fetch_plan.h"
#include "common/clock.h"
#include "common/random.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

constexpr std::int16_t kFetchVersion = 17;

ReplicaKey key(std::uint64_t number) {
  return {Uuid::reserved(static_cast<std::uint8_t>(100 + number / 4)), static_cast<std::int32_t>(number % 4)};
}

TEST(LeaderSessionTest, TheLeaderAlwaysKnowsWhatIsWanted) {
  ManualClock clock;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    FetchSessionCache sessions({.slots = 2, .partitions = 100, .min_eviction_ms = 0}, clock,
                               seeded_random(seed));
    LeaderSession session;
    LeaderSession::Wanted wanted;
    std::size_t sent = 0, asked = 0;
    for (int step = 0; step < 200; ++step) {
      const ReplicaKey changed = key(random->below(12));
      if (random->below(4) == 0)
        wanted.erase(changed);
      else
        wanted[changed] = {3, static_cast<std::int64_t>(random->below(1000)), 2, 0, 1024};
      session.want(changed, wanted.contains(changed) ? std::optional(wanted[changed]) : std::nullopt);
      if (wanted.empty()) continue;
      protocol::FetchRequest request;
      session.prepare(request);
      for (const auto& topic : request.topics) sent += topic.partitions.size();
      asked += wanted.size();
      if (random->below(20) == 0) {  // the connection breaks
        session.reset();
        continue;
      }
      if (random->below(30) == 0) sessions.remove(request.session_id);
      const auto plan = FetchPlan::make(request, kFetchVersion, sessions);
      if (!plan) {
        EXPECT_EQ(plan.error(), ErrorCode::kFetchSessionIdNotFound);
        EXPECT_FALSE(session.answered(plan.error(), 0));
        continue;
      }
      LeaderSession::Wanted known;
      for (const FetchPartition& one : plan->partitions())
        known[{one.key.topic.id(), one.key.partition}] = {one.current_leader_epoch, one.fetch_offset,
                                                          one.last_fetched_epoch, one.log_start_offset,
                                                          one.max_bytes};
      ASSERT_EQ(known, wanted) << "step " << step;
      EXPECT_TRUE(session.answered(ErrorCode::kNone, plan->session_id()));
    }
    EXPECT_LT(sent * 2, asked) << "most requests contain only what has changed";
  }
}

TEST(LeaderSessionTest, WithoutASessionEachRequestIsWhole) {
  LeaderSession session;
  for (const ReplicaKey& one : {key(0), key(1)}) session.want(one, WantedRecords());
  for (int i = 0; i < 3; ++i) {
    protocol::FetchRequest request;
    session.prepare(request);
    EXPECT_EQ(request.session_epoch, 0);
    ASSERT_EQ(request.topics.size(), 1u);
    EXPECT_EQ(request.topics.front().partitions.size(), 2u);
    EXPECT_TRUE(session.answered(ErrorCode::kNone, 0));
  }
}

}  // namespace
}  // namespace barnabas::broker
