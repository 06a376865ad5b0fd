// The rules for the high watermark and the in-sync replicas of a partition that broker 1 leads.
#include "broker/partition/in_sync_replicas.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>

#include "common/random.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::AlteredPartition;
using controller::AlterPartition;
using protocol::ErrorCode;
using Brokers = std::vector<std::int32_t>;

controller::PartitionImage image_of(const Brokers& isr, std::int32_t partition_epoch) {
  controller::PartitionImage image;
  image.replicas = {1, 2, 3};
  image.isr = isr;
  image.leader = 1;
  image.leader_epoch = 5;
  image.partition_epoch = partition_epoch;
  return image;
}

Brokers members_of(const std::optional<AlterPartition>& proposal) {
  Brokers members;
  if (proposal)
    for (const auto& replica : proposal->isr) members.push_back(replica.broker);
  return members;
}

AlteredPartition agreed(const AlterPartition& wanted) {
  AlteredPartition reply;
  reply.state = image_of(members_of(wanted), wanted.partition_epoch + 1);
  return reply;
}

AlteredPartition refused(ErrorCode error) {
  AlteredPartition reply;
  reply.error = controller::ApiError(error);
  return reply;
}

class InSyncReplicasTest : public ::testing::Test {
 protected:
  InSyncReplicasTest() { replicas.lead(image_of({1, 2, 3}, 7), 1, 100, now); }

  void fetch(std::int32_t broker, std::int64_t offset) {
    EXPECT_TRUE(replicas.fetched({broker, 50, offset, 0}, log_end, now));
  }
  std::int64_t committed(std::int32_t min_in_sync = 1) const {
    return replicas.committed(log_end, log_end, min_in_sync, now, may_join);
  }

  std::int64_t now = 1'000'000;
  std::int64_t log_end = 110;
  InSyncReplicas replicas{30'000};
  std::function<bool(std::int32_t, std::int64_t)> may_join = [](std::int32_t, std::int64_t) { return true; };
};

TEST_F(InSyncReplicasTest, AnAddedReplicaCountsForTheMinimumOnceItWasInSync) {
  controller::PartitionImage image = image_of({1}, 8);
  image.adding_replicas = {2, 3};
  replicas.update(image, now);
  log_end = 150;
  EXPECT_EQ(committed(2), 150);
  image.elr = {2};
  ++image.partition_epoch;
  replicas.update(image, now);
  EXPECT_TRUE(replicas.is_short_of(2)) << "Broker 2 may be elected, so it must have all committed records";
}

TEST_F(InSyncReplicasTest, AStateFromBeforeTheControllersReplyChangesNothing) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(3, 110);
  const auto wanted = replicas.add(3, 110, now, may_join);
  ASSERT_TRUE(wanted && replicas.altered(*wanted, agreed(*wanted), now));
  replicas.update(image_of({1, 2}, 8), now);  // as after the load of a snapshot
  log_end = 150;
  now += 5'000;
  fetch(2, 150);
  EXPECT_EQ(committed(), 110) << "Broker 3 may be elected";
}

TEST_F(InSyncReplicasTest, ANewLeaderAwaitsOnlyTheFollowersInSync) {
  fetch(2, 0);
  EXPECT_TRUE(replicas.awaits_follower());
  replicas.update(image_of({1, 2}, 8), now);
  EXPECT_FALSE(replicas.awaits_follower());
}

TEST_F(InSyncReplicasTest, OnlyLaterFetchesRuleOutASuccessor) {
  fetch(2, 110);
  fetch(3, 110);
  FetchesSince asked{now++};
  EXPECT_FALSE(replicas.is_followed(asked, now, 2));
  for (const std::int32_t broker : {2, 3}) {
    fetch(broker, 110);
    EXPECT_FALSE(replicas.is_followed(asked, now++, 2)) << "The first fetch of each may be old";
  }
  fetch(2, 110);
  EXPECT_FALSE(replicas.is_followed(asked, now, 2)) << "After a reassignment, broker 3 could commit alone";
  replicas.update(image_of({1, 2}, 8), now);
  EXPECT_TRUE(replicas.is_followed(asked, now, 2));
  replicas.update(image_of({1}, 9), now);
  asked = {now};
  EXPECT_FALSE(replicas.is_followed(asked, now, 2));  // an eligible replica could lead
}

TEST_F(InSyncReplicasTest, ANewLeaderThatIsAloneCommitsWhatTheEligibleReplicasHaveToo) {
  controller::PartitionImage image = image_of({1}, 8);
  image.elr = {2};
  replicas.update(image, now);
  EXPECT_EQ(committed(2), -1);
  fetch(2, 90);
  EXPECT_EQ(committed(2), 90);
  EXPECT_EQ(committed(3), -1);
  fetch(2, 105);
  EXPECT_EQ(committed(2), 100) << "Its own records need in-sync replicas.";
  image.last_known_elr = {3};
  replicas.update(image, now);
  EXPECT_EQ(committed(2), -1) << "Broker 3 may have other records, and win an election.";
}

TEST_F(InSyncReplicasTest, WithoutEligibleReplicasANewLeaderThatIsAloneAsksAll) {
  replicas.update(image_of({1}, 8), now);
  fetch(2, 90);
  EXPECT_EQ(committed(2), -1);
  fetch(3, 20);
  EXPECT_EQ(committed(2), 90);
  EXPECT_EQ(committed(3), 20);
  EXPECT_FALSE(replicas.has_enough_complete(2));
}

TEST_F(InSyncReplicasTest, NothingWaitsForAFullFollower) {
  replicas.update(image_of({1, 2}, 8), now);
  EXPECT_TRUE(replicas.fetched({3, 50, log_end, 0, true}, log_end, now));
  fetch(2, log_end = 120);
  EXPECT_EQ(committed(2), 120);
}

TEST_F(InSyncReplicasTest, ALateFetchOfAFollowersEarlierProcessDoesNotCount) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(2, 105);
  EXPECT_FALSE(replicas.fetched({2, 49, log_end, 0}, log_end, now));
  EXPECT_EQ(committed(2), 105);
  fetch(3, log_end);
  EXPECT_EQ(replicas.add(3, 105, now, may_join).value().isr.at(1).epoch, 50);
}

TEST_F(InSyncReplicasTest, ADeletionStaysConfirmedWhenTheFollowersFail) {
  EXPECT_EQ(replicas.lowest_start(9, 2), 0);
  for (const std::int32_t broker : {2, 3}) replicas.fetched({broker, 50, 110, 5}, log_end, now);
  replicas.update(image_of({1}, 8), now);
  EXPECT_EQ(replicas.lowest_start(9, 2), 5);
  EXPECT_EQ(replicas.lowest_start(9, 1), 9);
}

TEST_F(InSyncReplicasTest, AFollowerOutsideTheSetHoldsBackCommitsOnlyBriefly) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(3, 110);
  log_end = 500;
  fetch(2, 500);
  EXPECT_EQ(committed(), 110);
  now += 1'001;
  fetch(3, 120);
  now += 1'001;
  EXPECT_EQ(committed(), 120) << "it is slow, but has kept pace";
  fetch(3, 130);
  EXPECT_EQ(committed(), 500);
}

TEST_F(InSyncReplicasTest, AFollowerOutsideTheSetThatStopsFetchingIsNotAwaited) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(3, 110);
  fetch(2, log_end = 500);
  now += 2'001;
  EXPECT_EQ(committed(), 500);
}

TEST_F(InSyncReplicasTest, AFollowerThatReturnsFarBehindHoldsBackNothing) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(3, 110);
  log_end = 500;
  fetch(2, 500);
  EXPECT_TRUE(replicas.fetched({3, 51, 110, 0}, log_end, now));
  EXPECT_EQ(committed(), 500);
}

TEST_F(InSyncReplicasTest, ASilentFollowerMayHaveTheMostRecordsUnlessItIsBeingRemoved) {
  fetch(2, 70);
  EXPECT_EQ(replicas.highest_follower_end(now + 60'000), std::nullopt);
  controller::PartitionImage image = image_of({1}, 8);
  image.removing_replicas = {3};
  replicas.update(image, now);
  fetch(2, 70);
  EXPECT_EQ(replicas.highest_follower_end(now), std::nullopt) << "its first fetch may be on the way";
  EXPECT_EQ(replicas.highest_follower_end(now + 60'000), 70);
  fetch(3, 90);
  EXPECT_EQ(replicas.highest_follower_end(now), 90);
  EXPECT_EQ(replicas.highest_follower_end(now + 60'000), 70);
}

TEST_F(InSyncReplicasTest, AFollowerThatRepeatsAnOffsetIsStuckOnce) {
  int stuck = 0;
  for (int i = 0; i < 10; ++i) {
    fetch(2, 50);
    fetch(3, log_end);
    stuck += replicas.is_stuck(2) ? 1 : 0;
    EXPECT_FALSE(replicas.is_stuck(3));
  }
  EXPECT_EQ(stuck, 1);
}

TEST_F(InSyncReplicasTest, RecordsAreCommittedWhenTheSlowestMemberHasThem) {
  EXPECT_EQ(committed(), -1) << "no follower has fetched from this leader yet";
  fetch(2, 110);
  EXPECT_EQ(committed(), -1);
  fetch(3, 104);
  EXPECT_EQ(committed(), 104);
  fetch(3, 110);
  EXPECT_EQ(committed(), 110);
}

TEST_F(InSyncReplicasTest, ASilentFollowerLeavesAndReturnsWhenItHasCaughtUp) {
  fetch(2, 110);
  fetch(3, 101);
  now += 29'000;
  fetch(2, 110);
  EXPECT_FALSE(replicas.remove_silent(log_end, now));
  now += 2'000;
  const auto removal = replicas.remove_silent(log_end, now);
  ASSERT_EQ(members_of(removal), (Brokers{1, 2}));
  EXPECT_EQ(committed(), 101) << "the controller has not agreed yet";
  EXPECT_TRUE(replicas.altered(*removal, agreed(*removal), now));
  EXPECT_EQ(committed(), 110);

  fetch(3, 109);
  EXPECT_FALSE(replicas.add(3, 110, now, may_join)) << "it is behind the high watermark";
  log_end = 120;
  fetch(2, 120);
  fetch(3, 115);
  const auto growth = replicas.add(3, 110, now, may_join);
  ASSERT_EQ(members_of(growth), (Brokers{1, 2, 3}));
  EXPECT_EQ(committed(), 115) << "a member that the controller may have added already counts";
  EXPECT_FALSE(replicas.add(3, 110, now, may_join)) << "one proposal at a time";
}

TEST_F(InSyncReplicasTest, FewerMembersThanRequiredCommitNothing) {
  replicas.update(image_of({1}, 8), now);
  may_join = [](std::int32_t, std::int64_t) { return false; };
  EXPECT_EQ(committed(1), 110);
  EXPECT_EQ(committed(2), -1);
  EXPECT_EQ(committed(9), -1);
  replicas.update(image_of({1, 2, 3}, 9), now);
  fetch(2, 110);
  fetch(3, 110);
  EXPECT_EQ(committed(9), 110) << "more than there are replicas means all of them";
}

TEST_F(InSyncReplicasTest, RepliesOfTheController) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(2, 110);
  fetch(3, 110);
  auto wanted = replicas.add(3, 100, now, may_join);
  ASSERT_TRUE(wanted);
  EXPECT_FALSE(replicas.altered(*wanted, refused(ErrorCode::kRequestTimedOut), now)) << "to be sent again";
  EXPECT_TRUE(replicas.altered(*wanted, refused(ErrorCode::kIneligibleReplica), now));
  EXPECT_FALSE(replicas.add(3, 100, now, may_join)) << "not at once";
  now += 1'000;
  wanted = replicas.add(3, 100, now, may_join);
  ASSERT_TRUE(wanted);
  // The same state comes by the metadata log first, and then another one.
  replicas.update(image_of({1, 2, 3}, 9), now);
  replicas.update(image_of({1}, 10), now);
  EXPECT_TRUE(replicas.altered(*wanted, agreed(*wanted), now));
  EXPECT_EQ(replicas.members(), Brokers{1}) << "an old reply changes nothing";
  EXPECT_EQ(replicas.partition_epoch(), 10);
}

TEST_F(InSyncReplicasTest, ConsumersReadFromMembersThatHaveTheRecord) {
  replicas.update(image_of({1, 2}, 8), now);
  fetch(2, 105);
  fetch(3, 110);
  EXPECT_EQ(replicas.readable_at(105).size(), 1u);
  EXPECT_TRUE(replicas.readable_at(106).empty());
}

// Whatever followers and the controller do, and whichever replies are lost: each record below the high
// watermark is on every replica that the controller might make the leader.
TEST_F(InSyncReplicasTest, CommittedRecordsAreOnEveryPossibleLeader) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    InSyncReplicas leader(100);
    Brokers isr = {1, 2, 3};
    std::int32_t epoch = 0;
    std::int64_t end = 0, high_watermark = 0, time = 0;
    std::map<std::int32_t, std::int64_t> ends = {{2, 0}, {3, 0}};
    std::optional<AlterPartition> open;
    leader.lead(image_of(isr, epoch), 1, 0, time);
    for (int step = 0; step < 200; ++step) {
      time += static_cast<std::int64_t>(random->below(40));
      const auto broker = static_cast<std::int32_t>(2 + random->below(2));
      switch (random->below(6)) {
        case 0:
          ++end;
          break;
        case 1:
        case 2:  // a follower copies some records and fetches again
          ends[broker] +=
              static_cast<std::int64_t>(random->below(static_cast<std::uint64_t>(end - ends[broker] + 1)));
          leader.fetched({broker, 1, ends[broker], 0}, end, time);
          if (!open) open = leader.add(broker, high_watermark, time, may_join);
          break;
        case 3:
          if (!open) open = leader.remove_silent(end, time);
          break;
        case 4:  // the controller gets the proposal; the reply may be lost
          if (open && open->partition_epoch == epoch) {
            isr = members_of(*open);
            ++epoch;
            if (random->below(2) == 0) {
              leader.altered(*open, agreed(*open), time);
              open.reset();
            }
          }
          break;
        default:  // the metadata log arrives
          leader.update(image_of(isr, epoch), time);
          if (open && open->partition_epoch != epoch) open.reset();
          break;
      }
      high_watermark = std::max(high_watermark, leader.committed(end, end, 1, time, may_join));
      for (const std::int32_t member : isr)
        if (member != 1) ASSERT_GE(ends[member], high_watermark) << "step " << step;
    }
  }
}

}  // namespace
}  // namespace barnabas::broker
