// Controllers of one quorum on simulated disks, connected by a network that delays, loses and doubles
// requests. Nodes crash, are cut off and return, and their disks fail, while clients create, delete and look
// for topics. In every run:
//
// * OneLeaderPerEpoch: no epoch has two leaders.
// * MetadataIsLinearizable: one order of all calls explains the replies of all leaders (history.h).
// * CommittedMetadataAgrees: all nodes show the same topics at the same offset, at any time.
// * AFailedNodeDoesNotLead: a node that cannot write its log leaves the brokers to the others.
// * NothingCommittedIsLost: every acknowledged topic is in the metadata of every node in the end.
// * NodesAgree: in the end, all nodes show the same metadata.
// * TheQuorumRecovers: once the faults have ended, a leader accepts changes again.
// * AMajoritySuffices: it does so with either one of its followers.
#include "controller/tests/simulated_quorum.h"

namespace barnabas::controller {
namespace {

using testing::kNodes;
using testing::Quorum;

// Returns the leader of a quorum that has committed one topic.
std::int32_t settle(Quorum& quorum) {
  quorum.run(100);
  quorum.create_topic();
  quorum.run(600);
  EXPECT_EQ(quorum.acknowledged(), 1u);
  quorum.check_agreement();
  return quorum.leaders().at(0);
}

TEST(QuorumSimulationTest, ACrashedLeaderIsReplacedAtOnce) {
  Quorum quorum(1);
  quorum.crash(settle(quorum));
  quorum.run(400);
  quorum.create_topic();
  quorum.run(100);
  EXPECT_EQ(quorum.acknowledged(), 2u);
}

TEST(QuorumSimulationTest, ALeaderWhoseDiskFailsIsReplacedAtOnce) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum);
  quorum.fail_disk(first, 0, EIO);
  quorum.create_topic();
  quorum.run(400);
  ASSERT_EQ(quorum.leaders().size(), 1u);
  EXPECT_NE(quorum.leaders().front(), first);
  quorum.create_topic();
  quorum.run(100);
  EXPECT_EQ(quorum.acknowledged(), 2u);
}

TEST(QuorumSimulationTest, AReplacedLeaderDoesNotAnswerFromOldMetadata) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum);
  quorum.cut_off(first);
  quorum.run(400);
  std::vector<std::int32_t> others = quorum.leaders();
  ASSERT_EQ(std::erase(others, first), 1u) << "it does not know yet";
  quorum.create(others.at(0), "red");
  quorum.run(100);
  ASSERT_EQ(quorum.acknowledged(), 2u);
  quorum.remove(first, "red");  // which it does not have
  quorum.run(4'000);
  EXPECT_EQ(quorum.acknowledged(), 2u);
  quorum.check_replies();
}

// QUORUM_SEEDS sets it.
std::uint64_t number_of_runs() {
  const char* wanted = std::getenv("QUORUM_SEEDS");
  return parse_number<std::uint64_t>(wanted == nullptr ? "6" : wanted).value_or(6);
}

// Ends the faults and checks the invariants.
void check_end(Quorum& quorum) {
  quorum.heal();
  quorum.run(12'000);
  const std::size_t before = quorum.acknowledged();
  quorum.create_topic();
  quorum.run(2'000);
  ASSERT_GT(quorum.acknowledged(), before) << "TheQuorumRecovers";
  quorum.check_agreement();
  quorum.check_replies();
  if (quorum.size() < kNodes) return;
  const std::int32_t leader = quorum.leaders().at(0);
  for (std::int32_t id = 1; id <= kNodes; ++id) {
    if (id == leader) continue;
    quorum.crash(id);
    const std::size_t known = quorum.acknowledged();
    quorum.create_topic();
    quorum.run(500);
    ASSERT_GT(quorum.acknowledged(), known) << "AMajoritySuffices: without node " << id;
    quorum.heal();
  }
}

TEST(QuorumSimulationTest, AFollowerWithANewDiskCountsUnderTheSameLeader) {
  Quorum quorum(1);
  const std::int32_t leader = settle(quorum);
  quorum.lose_disk(leader % kNodes + 1);
  check_end(quorum);
  EXPECT_EQ(quorum.leaders(), std::vector{leader});
}

TEST(QuorumSimulationTest, InvariantsHoldUnderFaults) {
  const std::uint64_t seeds = number_of_runs();
  std::size_t acknowledged = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    const auto random = seeded_random(seed);
    Quorum quorum(seed);
    for (int step = 0; step < 60; ++step) {
      quorum.run(static_cast<std::int64_t>(random->below(400)));
      if (random->below(3) == 0) quorum.disturb();
      quorum.contest();
      quorum.run(static_cast<std::int64_t>(random->below(10)));
      if (random->below(2) == 0) quorum.create_topic();
      quorum.contest();
    }
    check_end(quorum);
    if (HasFatalFailure()) return;
    acknowledged += quorum.acknowledged();
  }
  EXPECT_GT(acknowledged, 10 * seeds);
}

// A node that has lost its disk must not help to elect one that lacks committed records.
TEST(QuorumSimulationTest, ALostDiskLosesNothingCommitted) {
  const std::uint64_t first = 15, seeds = number_of_runs();
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    const auto random = seeded_random(seed);
    Quorum quorum(seed);
    quorum.run(500);
    for (int step = 0; step < 25; ++step) {
      quorum.run(static_cast<std::int64_t>(random->below(200)));
      if (random->below(3) == 0) quorum.disturb();
      if (step == 15) {
        quorum.lose_disk(static_cast<std::int32_t>(random->below(kNodes)) + 1);
        quorum.run(3'100);  // a new disk takes longer than a leader without followers lives
      }
      quorum.create_topic();
    }
    check_end(quorum);
    if (HasFatalFailure()) return;
  }
}

TEST(QuorumSimulationTest, AnIoErrorInQuorumStateFailsTheDirectory) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum), bad = first % kNodes + 1;
  quorum.crash(first);
  quorum.fail_disk(bad, 0, EIO);
  quorum.run(400);
  ASSERT_TRUE(quorum.controller(bad).quorum().failed());
  EXPECT_TRUE(quorum.disk_failure(bad).starts_with("quorum-state")) << quorum.disk_failure(bad);
}

TEST(QuorumSimulationTest, AnIoErrorInTheLeadersSnapshotFailsTheDirectory) {
  int in_snapshot = 0;
  for (std::uint64_t good = 0; good < 8; ++good) {
    Quorum quorum(1);
    const std::int32_t bad = settle(quorum) % kNodes + 1;
    quorum.cut_off(bad);
    for (int topic = 0; topic < 40; ++topic) {
      quorum.create_topic();
      quorum.run(20);
    }
    quorum.fail_disk(bad, good, EIO);
    quorum.cut_off(bad, false);
    quorum.run(200);
    EXPECT_EQ(quorum.controller(bad).quorum().failed(), !quorum.disk_failure(bad).empty()) << good;
    in_snapshot += quorum.disk_failure(bad).starts_with("snapshot");
  }
  EXPECT_GT(in_snapshot, 0);
}

// A node that was cut off catches up, and each of its operations in turn finds the disk full. After a failed
// sync or a half-removed segment, the node exits. Otherwise it must return without a restart.
void fill_disk_at_each_operation(const std::function<std::int32_t(Quorum&)>& cut_off_one) {
  int returns = 0;
  for (std::uint64_t good = 0; !::testing::Test::HasFailure(); ++good) {
    SCOPED_TRACE(concat("after ", good, " operations"));
    Quorum quorum(1);
    const std::int32_t bad = cut_off_one(quorum);
    const std::uint64_t failing = quorum.operations(bad) + good + 1;
    quorum.fail_disk(bad, good, ENOSPC);
    quorum.cut_off(bad, false);
    quorum.run(1'500);
    if (quorum.operations(bad) < failing) break;
    if (quorum.disk_failure(bad).empty()) {
      EXPECT_EQ(quorum.controller(bad).trouble(), "");
      quorum.check_agreement();
      ++returns;
    }
    quorum.heal();
    quorum.run(200);
    quorum.check_agreement();
  }
  EXPECT_GT(returns, 5);
}

TEST(QuorumSimulationTest, AVoterReturnsAfterAFullDiskInTheLeadersSnapshot) {
  fill_disk_at_each_operation([](Quorum& quorum) {
    const std::int32_t bad = settle(quorum) % kNodes + 1;
    quorum.cut_off(bad);
    for (int topic = 0; topic < 40; ++topic) {
      quorum.create_topic();
      quorum.run(20);
    }
    return bad;
  });
}

TEST(QuorumSimulationTest, AVoterReturnsAfterAFullDiskInATruncation) {
  fill_disk_at_each_operation([](Quorum& quorum) {
    const std::int32_t bad = settle(quorum);
    quorum.cut_off(bad);
    for (int topic = 0; topic < 10; ++topic) {
      quorum.create_topic();
      quorum.run(1);
    }
    quorum.run(400);
    return bad;
  });
}

TEST(QuorumSimulationTest, ALeaderWithAFullDiskResignsAndReturns) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum);
  quorum.fill_disk(first);
  quorum.create_topic();
  quorum.run(400);
  quorum.create_topic();
  quorum.run(2'000);
  EXPECT_EQ(quorum.acknowledged(), 2u);
  EXPECT_NE(quorum.controller(first).trouble(), "");
  EXPECT_EQ(quorum.disk_failure(first), "");
  quorum.fill_disk(first, false);
  check_end(quorum);
}

TEST(QuorumSimulationTest, ALeaderWithAStuckThreadLeavesTheQuorumToOthers) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum);
  quorum.stick_thread(first);
  quorum.run(1'000);
  ASSERT_EQ(quorum.leaders().size(), 1u);
  EXPECT_NE(quorum.leaders().front(), first);
}

TEST(QuorumSimulationTest, AVoterWithAStuckThreadDoesNotSucceedALeaderThatCrashes) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    Quorum quorum(seed);
    quorum.run(2'000);
    const std::int32_t first = settle(quorum);
    quorum.stick_thread(first);
    quorum.run(1'000);
    quorum.crash(quorum.leaders().at(0));
    quorum.run(1'000);
    ASSERT_EQ(quorum.leaders().size(), 1u) << seed;
    EXPECT_NE(quorum.leaders().front(), first) << seed;
  }
}

TEST(QuorumSimulationTest, AStuckControllerThatWinsAgainSoonResignsAgain) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum);
  for (std::int32_t id = 1; id <= kNodes; ++id) quorum.cut_off(id, id != first);
  quorum.create_topic();  // so that no other log is long enough
  quorum.stick_thread(first);
  quorum.run(100);
  quorum.crash(first % kNodes + 1);
  for (std::int32_t id = 1; id <= kNodes; ++id) quorum.cut_off(id, false);
  for (int step = 0; step < 100 && quorum.leaders().empty(); ++step) quorum.run(100);
  ASSERT_EQ(quorum.leaders(), std::vector{first});
  quorum.run(6'000);
  ASSERT_EQ(quorum.leaders().size(), 1u);
  EXPECT_NE(quorum.leaders().front(), first);
}

TEST(QuorumSimulationTest, AStuckControllerOfTwoResigns) {
  Quorum quorum(1, Quorum::Kind::kArbitrated, 2);
  quorum.run(5'000);
  const std::int32_t first = quorum.leaders().at(0);
  quorum.stick_thread(first);
  quorum.run(3'000);
  EXPECT_EQ(quorum.leaders(), std::vector{3 - first});
}

TEST(QuorumSimulationTest, ASlowVoterAndAHealthyOneReplaceADeadLeader) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    Quorum quorum(seed, Quorum::Kind::kFixed, kNodes, Quorum::Log::kUsual);
    quorum.run(2'000);
    const std::int32_t first = settle(quorum);
    quorum.slow_down(first % kNodes + 1, 1'000);
    quorum.crash(first);
    for (int step = 0; step < 6 && quorum.acknowledged() < 2; ++step) {
      quorum.run(5'000);
      quorum.create_topic();
    }
    EXPECT_GE(quorum.acknowledged(), 2u) << seed;
  }
}

TEST(QuorumSimulationTest, AQuorumWhoseThreadsAreAllStuckKeepsALeader) {
  Quorum quorum(1);
  settle(quorum);
  for (std::int32_t id = 1; id <= kNodes; ++id) quorum.stick_thread(id);
  quorum.run(15'000);
  quorum.create_topic();
  quorum.run(100);
  EXPECT_EQ(quorum.acknowledged(), 2u);
}

TEST(QuorumSimulationTest, AVoterThatIsFullDuringAnElectionVotesLater) {
  Quorum quorum(1);
  const std::int32_t first = settle(quorum), full = first % kNodes + 1;
  quorum.fill_disk(full);
  quorum.crash(first);
  quorum.run(3'000);
  EXPECT_TRUE(quorum.leaders().empty());
  quorum.fill_disk(full, false);
  quorum.run(4'000);
  EXPECT_EQ(quorum.leaders().size(), 1u);
  EXPECT_EQ(quorum.controller(full).trouble(), "");
  EXPECT_EQ(quorum.disk_failure(full), "");
}

TEST(QuorumSimulationTest, TheLastDiskOfThreeRestoresTheQuorum) {
  for (const Quorum::Kind kind : {Quorum::Kind::kFixed, Quorum::Kind::kArbitrated}) {
    for (std::int32_t kept = 1; kept <= kNodes; ++kept) {
      Quorum quorum(1, kind);
      quorum.run(1'000);
      settle(quorum);
      for (std::int32_t id = 1; id <= kNodes; ++id)
        if (id != kept) quorum.lose_disk(id);
      check_end(quorum);
    }
  }
}

TEST(QuorumSimulationTest, EitherOfAPairGoesOnAloneButNotBoth) {
  for (const std::int32_t first : {1, 2}) {
    Quorum quorum(1, Quorum::Kind::kArbitrated, 2);
    settle(quorum);
    quorum.crash(first);
    quorum.run(6'000);
    quorum.create_topic();
    quorum.run(100);
    EXPECT_EQ(quorum.acknowledged(), 2u);
    quorum.heal();
    quorum.crash(3 - first);
    quorum.run(6'000);
    EXPECT_TRUE(quorum.leaders().empty()) << "it lacks the second topic";
    check_end(quorum);
  }
}

TEST(QuorumSimulationTest, AVoterGoesOnAloneAfterAFullDiskInItsElection) {
  for (std::uint64_t good = 0; !HasFailure(); ++good) {
    Quorum quorum(1, Quorum::Kind::kArbitrated, 2);
    const std::int32_t first = settle(quorum), other = 3 - first;
    const std::uint64_t failing = quorum.operations(other) + good + 1;
    quorum.crash(first);
    quorum.fail_disk(other, good, ENOSPC);
    quorum.run(10'000);
    if (!quorum.disk_failure(other).empty()) continue;
    EXPECT_EQ(quorum.controller(other).trouble(), "") << good;
    EXPECT_EQ(quorum.leaders(), std::vector{other}) << good;
    if (quorum.operations(other) < failing) break;
  }
}

TEST(QuorumSimulationTest, AFormerVoterFindsALeaderThatJoinedWhileItWasDown) {
  Quorum quorum(1, Quorum::Kind::kArbitrated, 2);
  settle(quorum);
  quorum.crash(1);
  quorum.run(6'000);
  quorum.add_node();
  quorum.run(4'000);
  quorum.crash(2);
  quorum.run(6'000);
  ASSERT_EQ(quorum.leaders(), std::vector{3});
  check_end(quorum);
}

// In every second run, a third node joins meanwhile.
TEST(QuorumSimulationTest, InvariantsHoldForAPairWithAnArbiter) {
  for (std::uint64_t seed = 1; seed <= number_of_runs(); ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    const auto random = seeded_random(seed);
    Quorum quorum(seed, Quorum::Kind::kArbitrated, 2);
    const std::uint64_t growth = random->below(80);
    for (std::uint64_t step = 0; step < 40; ++step) {
      if (step == growth) quorum.add_node();
      quorum.run(static_cast<std::int64_t>(random->below(random->below(3) == 0 ? 3'000 : 200)));
      if (random->below(6) == 0) quorum.heal();
      if (random->below(2) == 0) quorum.disturb();
      quorum.contest();
      quorum.create_topic();
    }
    check_end(quorum);
    if (HasFatalFailure()) return;
  }
}

}  // namespace
}  // namespace barnabas::controller
