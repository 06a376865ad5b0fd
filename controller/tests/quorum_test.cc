#include <gtest/gtest.h>

#include "common/random.h"
#include "controller/quorum/election_state.h"
#include "controller/quorum/quorum_core.h"
#include "controller/tests/support.h"

namespace barnabas::controller {
namespace {

using testing::kDirectory;

Voter voter(std::int32_t id, const Uuid& directory = {}) {
  Voter made;
  made.key = {id, directory};
  return made;
}

ElectionState stored_in(std::int32_t epoch) {
  ElectionState state;
  state.epoch = epoch;
  return state;
}

// --- quorum-state ---

TEST(ElectionStateTest, TextIsKafkasInBothVersions) {
  ElectionState leader;
  leader.epoch = 3;
  leader.leader_id = 1;
  const std::string zero =
      "{\"clusterId\":\"\",\"leaderId\":1,\"leaderEpoch\":3,\"votedId\":-1,\"appliedOffset\":0,"
      "\"currentVoters\":[{\"voterId\":1}],\"data_version\":0}";
  EXPECT_EQ(election_state_text(leader, 0, VoterSet({voter(1)})), zero);
  EXPECT_EQ(parse_election_state(zero).value(), leader);

  ElectionState voted;
  voted.epoch = 4;
  voted.voted = ReplicaKey{2, kDirectory};
  const std::string one =
      "{\"leaderId\":-1,\"leaderEpoch\":4,\"votedId\":2,\"votedDirectoryId\":\"ISIjJCUmJygxMjM0NTY3OA\","
      "\"data_version\":1}";
  EXPECT_EQ(election_state_text(voted, 1, VoterSet({voter(2)})), one);
  EXPECT_EQ(parse_election_state(one).value(), voted);
}

TEST(ElectionStateTest, RejectsMalformedText) {
  for (const std::string_view text :
       {"", "[]", "{\"leaderId\":1,\"leaderEpoch\":1}",
        "{\"leaderId\":1,\"leaderEpoch\":1,\"data_version\":2}", "{\"leaderEpoch\":1,\"data_version\":1}",
        "{\"leaderId\":1,\"leaderEpoch\":-1,\"data_version\":1}",
        "{\"leaderId\":-1,\"leaderEpoch\":4,\"votedId\":-1,\"votedDirectoryId\":\"ISIjJCUmJygxMjM0NTY3OA\","
        "\"data_version\":1}"}) {
    EXPECT_FALSE(parse_election_state(text)) << text;
  }
}

// --- the core ---

TEST(QuorumCoreTest, OnlyVoterStoresItsLeadershipBeforeItWrites) {
  QuorumCore core({1, {}}, VoterSet({voter(1)}), {}, {});
  const QuorumActions actions = core.start();
  ASSERT_EQ(actions.size(), 3u);
  EXPECT_EQ(std::get<StoreElectionState>(actions[0]).state.epoch, 1);
  EXPECT_EQ(std::get<StoreElectionState>(actions[0]).state.leader_id, 1);
  EXPECT_EQ(std::get<StoreElectionState>(actions[0]).state.voted, std::nullopt);
  EXPECT_EQ(std::get<AppendLeaderChange>(actions[1]).epoch, 1);
  EXPECT_EQ(std::get<ChangeLeader>(actions[2]).leader_id, 1);
  EXPECT_TRUE(core.is_leader());
}

TEST(QuorumCoreTest, ALeaderWhoseRemovalIsNotCommittedIsElectedWithoutItsOwnVote) {
  ElectionState stored = stored_in(3);
  stored.leader_id = 1;
  QuorumCore core({1, kDirectory}, VoterSet({voter(2, Uuid::reserved(200))}), stored, {10, 3});
  core.start();
  QuorumActions actions = core.tick(1'000);
  for (const std::int32_t epoch : {3, 4}) {
    ASSERT_FALSE(core.is_leader() || actions.empty());
    actions = core.vote_answered(2, std::get<AskForVotes>(actions.back()).request, {true, epoch, -1});
  }
  EXPECT_TRUE(core.is_leader());
}

TEST(QuorumCoreTest, AnEmptyVoterDoesNotTakeARemovedCandidateForASilentVoter) {
  QuorumCore core({2, {}}, VoterSet({voter(2), voter(3), voter(4)}), {}, {});
  core.start();
  for (const std::int32_t candidate : {1, 3, 4}) {
    VoteAnswer answer;
    core.vote_requested({{candidate, {}}, 3, 3, 10, true}, answer);
    EXPECT_EQ(answer.granted, candidate == 4) << candidate;
  }
}

TEST(QuorumCoreTest, ARemovedVoterStandsIfACandidateNeedsItsVoteAndLacksItsRecords) {
  ElectionState stored = stored_in(3);
  stored.leader_id = 2;
  QuorumCore core({1, kDirectory}, VoterSet({voter(2, Uuid::reserved(200))}), stored, {10, 3});
  core.start();
  EXPECT_TRUE(core.tick(5'000).empty());
  VoteAnswer answer;
  core.vote_requested({{2, Uuid::reserved(200)}, 3, 3, 9, true}, answer);
  ASSERT_FALSE(answer.granted);
  const QuorumActions actions = core.tick(10'000);
  ASSERT_FALSE(actions.empty());
  EXPECT_TRUE(std::holds_alternative<AskForVotes>(actions.back()));
}

TEST(QuorumCoreTest, EpochOfTheLogCountsWhenTheFileIsOlder) {
  ElectionState stored;
  stored.epoch = 3;
  QuorumCore core({1, {}}, VoterSet({voter(1)}), stored, {100, 7});
  core.start();
  EXPECT_EQ(core.epoch(), 8);
}

TEST(QuorumCoreTest, NothingIsCommittedBeforeTheEpochsOwnRecordIsFlushed) {
  QuorumCore core({1, {}}, VoterSet({voter(1)}), {}, {10, 1});
  core.start();
  EXPECT_TRUE(core.flushed(10).empty());
  EXPECT_EQ(core.high_watermark(), -1);
  core.appended(11);
  EXPECT_EQ(core.high_watermark(), -1);
  const QuorumActions actions = core.flushed(11);
  ASSERT_EQ(actions.size(), 1u);
  EXPECT_EQ(std::get<AdvanceHighWatermark>(actions[0]).offset, 11);
}

TEST(QuorumCoreTest, ResignedLeaderCommitsNothing) {
  QuorumCore core({1, {}}, VoterSet({voter(1)}), {}, {});
  core.start();
  core.appended(1);
  core.resign();
  EXPECT_TRUE(core.flushed(1).empty());
  EXPECT_FALSE(core.is_leader());
}

TEST(QuorumCoreTest, OneOfSeveralVotersWaitsAndVotesOncePerEpoch) {
  QuorumCore core({1, {}}, VoterSet({voter(1), voter(2), voter(3)}), stored_in(2), {5, 2});
  core.start();
  EXPECT_EQ(core.role(), QuorumCore::Role::kUnattached);
  VoteAnswer answer;
  EXPECT_FALSE(core.vote_requested({{2, {}}, 3, 2, 5}, answer).empty());
  EXPECT_TRUE(answer.granted);
  core.vote_requested({{3, {}}, 3, 2, 9}, answer);
  EXPECT_FALSE(answer.granted);
  EXPECT_TRUE(core.vote_requested({{2, {}}, 3, 2, 5}, answer).empty());
  EXPECT_TRUE(answer.granted);
  core.vote_requested({{3, {}}, 4, 2, 4}, answer);  // its log is shorter
  EXPECT_FALSE(answer.granted);
  EXPECT_EQ(answer.epoch, 4);
  core.leader_announced(4, 2);
  EXPECT_EQ(core.role(), QuorumCore::Role::kFollower);
  core.vote_requested({{3, {}}, 4, 9, 9}, answer);  // the epoch has a leader
  EXPECT_FALSE(answer.granted);
  EXPECT_EQ(answer.leader_id, 2);
}

TEST(QuorumCoreTest, LeaderThatWentDownIsResignedInItsEpoch) {
  ElectionState stored;
  stored.epoch = 6;
  stored.leader_id = 1;
  QuorumCore core({1, {}}, VoterSet({voter(1), voter(2), voter(3)}), stored, {5, 6});
  core.start();
  EXPECT_EQ(core.role(), QuorumCore::Role::kResigned);
  VoteAnswer answer;
  core.vote_requested({{2, {}}, 6, 6, 5}, answer);
  EXPECT_FALSE(answer.granted);
}

TEST(QuorumCoreTest, VoterWithoutDataElectsTheBestLogOfAllOthers) {
  const auto vote = [](QuorumCore& core, std::int32_t candidate, std::int64_t end_offset) {
    VoteAnswer answer;
    core.vote_requested({{candidate, {}}, 4, end_offset == 0 ? 0 : 2, end_offset}, answer);
    return answer.granted;
  };
  const VoterSet voters({voter(1), voter(2), voter(3)});
  QuorumCore empty({1, {}}, voters, {}, {});
  empty.start();
  EXPECT_FALSE(vote(empty, 2, 5)) << "node 3 may have more records";
  EXPECT_TRUE(vote(empty, 3, 7));

  QuorumCore first({1, {}}, voters, {}, {});
  first.start();
  EXPECT_TRUE(vote(first, 2, 0)) << "a new cluster";

  QuorumCore informed({1, {}}, voters, {}, {});
  informed.start();
  informed.leader_announced(4, 3);
  informed.log_changed({7, 4});
  EXPECT_FALSE(informed.committed(7).empty());
  VoteAnswer answer;
  informed.vote_requested({{2, {}}, 5, 4, 7}, answer);
  EXPECT_TRUE(answer.granted) << "it has all committed records";
}

TEST(QuorumCoreTest, VoterWithoutDataStaysCarefulAfterItsVoteAndARestart) {
  const VoterSet voters({voter(1), voter(2), voter(3)});
  QuorumCore empty({1, {}}, voters, {}, {});
  empty.start();
  VoteAnswer answer;
  empty.vote_requested({{2, {}}, 4, 2, 5}, answer);
  const QuorumActions voted = empty.vote_requested({{3, {}}, 4, 2, 7}, answer);
  ASSERT_TRUE(answer.granted);
  empty.vote_requested({{2, {}}, 5, 2, 5}, answer);
  EXPECT_FALSE(answer.granted) << "node 3 has more records";

  const std::string text = election_state_text(std::get<StoreElectionState>(voted.at(0)).state, 0, voters);
  QuorumCore restarted({1, {}}, voters, parse_election_state(text).value(), {3, 1});
  restarted.start();
  restarted.vote_requested({{2, {}}, 5, 2, 5}, answer);
  EXPECT_FALSE(answer.granted) << "node 3 may have more records";
}

TEST(QuorumCoreTest, ObserversAreDescribedAndDoNotVote) {
  QuorumCore core({1, {}}, VoterSet({voter(1)}), {}, {});
  core.start();
  core.appended(4);
  core.fetched({9, {}}, 4, 1000);
  EXPECT_EQ(core.high_watermark(), -1);
  core.flushed(3);
  const QuorumDescription description = core.describe(2000);
  EXPECT_EQ(description.high_watermark, 3);
  ASSERT_EQ(description.voters.size(), 1u);
  EXPECT_EQ(description.voters.front().log_end_offset, 4);
  ASSERT_EQ(description.observers.size(), 1u);
  EXPECT_EQ(description.observers.front().last_caught_up_ms, 1000);
}

// --- elections among three ---

class Election : public ::testing::Test {
 protected:
  // The last action of this type.
  template <class Action>
  static std::optional<Action> find(const QuorumActions& actions) {
    std::optional<Action> found;
    for (const QuorumAction& action : actions)
      if (const auto* one = std::get_if<Action>(&action)) found = *one;
    return found;
  }
  QuorumActions answer(std::int32_t voter, const AskForVotes& asked, bool granted) {
    return core.vote_answered(voter, asked.request, {granted, core.epoch(), -1});
  }
  void win() {
    const auto asked = find<AskForVotes>(core.tick(1'000));
    const auto election = find<AskForVotes>(answer(2, *asked, true));
    answer(2, *election, true);
    ASSERT_TRUE(core.is_leader());
  }

  QuorumCore core{{1, {}}, VoterSet({voter(1), voter(2), voter(3)}), stored_in(2), {5, 2}};
};

TEST_F(Election, BeginsOnlyWithAMajorityOfPreliminaryVotes) {
  core.start();
  const auto asked = find<AskForVotes>(core.tick(0));
  ASSERT_TRUE(asked);
  EXPECT_TRUE(asked->request.preliminary);
  EXPECT_EQ(asked->voters, (std::vector<std::int32_t>{2, 3}));
  EXPECT_EQ(core.epoch(), 2);
  const QuorumActions begun = answer(3, *asked, true);
  EXPECT_EQ(find<StoreElectionState>(begun)->state.epoch, 3);
  const auto election = find<AskForVotes>(begun);
  EXPECT_FALSE(election->request.preliminary);
  EXPECT_EQ(find<AppendLeaderChange>(answer(3, *election, true))->epoch, 3);
  EXPECT_TRUE(core.is_leader());
}

TEST_F(Election, AsksAgainAfterARefusedPreliminaryVote) {
  core.start();
  const auto asked = find<AskForVotes>(core.tick(0));
  answer(2, *asked, false);  // it has not missed the leader yet
  const auto again = find<AskForVotes>(core.tick(core.next_tick_ms()));
  ASSERT_TRUE(again);
  EXPECT_EQ(again->voters, (std::vector<std::int32_t>{2, 3}));
}

TEST_F(Election, FollowersRefusePreliminaryVotesWhileTheLeaderAnswers) {
  core.start();
  core.leader_announced(3, 2);
  core.leader_answered();
  VoteAnswer vote;
  core.vote_requested({{3, {}}, 3, 2, 9, true}, vote);
  EXPECT_FALSE(vote.granted);
  core.leader_disconnected();
  core.vote_requested({{3, {}}, 3, 2, 9, true}, vote);
  EXPECT_TRUE(vote.granted);
  EXPECT_EQ(core.role(), QuorumCore::Role::kFollower) << "a preliminary vote changes nothing";
}

TEST_F(Election, FollowersGrantPreliminaryVotesOnceTheyMissTheLeader) {
  core.start();
  core.leader_announced(3, 2);
  core.leader_answered();
  core.tick(core.next_tick_ms());  // the leader answers, but only that it has resigned
  VoteAnswer vote;
  core.vote_requested({{3, {}}, 3, 2, 9, true}, vote);
  EXPECT_TRUE(vote.granted);
}

TEST_F(Election, AFollowerWaitsFromTheMomentInWhichItLosesTheLeader) {
  core.start();
  core.leader_announced(3, 2);
  core.leader_answered();
  core.set_time(400);
  core.leader_disconnected();
  EXPECT_GT(core.next_tick_ms(), 400);
}

// Node 2 has led in epoch 3. Node 3 behaves as Apache Kafka's: it refuses preliminary votes for seconds.
class LostLeader : public Election {
 protected:
  LostLeader() {
    core.start();
    core.leader_announced(3, 2);
    core.leader_answered();
    core.leader_disconnected();
  }
  // The election that begins after these voters have refused a preliminary vote, if any.
  std::optional<AskForVotes> refused_by(std::initializer_list<std::int32_t> voters) {
    const auto asked = find<AskForVotes>(core.tick(core.next_tick_ms()));
    std::optional<AskForVotes> election;
    for (const std::int32_t voter : voters)
      election = find<AskForVotes>(core.vote_answered(voter, asked->request, {false, 3, 2}));
    return election;
  }
};

TEST_F(LostLeader, AnElectionBeginsWhenASecondConnectionFails) {
  EXPECT_FALSE(refused_by({3}));
  core.leader_disconnected();
  const auto election = refused_by({3});
  ASSERT_TRUE(election);
  EXPECT_FALSE(election->request.preliminary);
  answer(3, *election, true);
  EXPECT_TRUE(core.is_leader());
}

TEST_F(LostLeader, NoElectionBeginsIfTheLeaderAnswers) {
  core.leader_disconnected();
  EXPECT_FALSE(refused_by({2, 3}));
  EXPECT_EQ(core.epoch(), 3);
}

TEST_F(LostLeader, NoElectionBeginsAfterATimeout) {
  core.tick(2'000);
  core.leader_disconnected();
  EXPECT_FALSE(refused_by({3}));
  EXPECT_EQ(core.epoch(), 3);
}

TEST_F(LostLeader, AVoterWithMoreRecordsTakesOverTheElection) {
  VoteAnswer vote;
  core.vote_requested({{3, {}}, 4, 2, 4}, vote);
  EXPECT_FALSE(vote.granted);
  EXPECT_EQ(core.next_tick_ms(), 50);
}

// The third voter is down, and the other two become candidates in the same epoch.
TEST_F(Election, TheBetterCandidateEndsASplitVote) {
  const auto next_election_ms = [](const LogEnd& own, std::int32_t own_id, std::int32_t rival) {
    QuorumCore node({own_id, {}}, VoterSet({voter(1), voter(2), voter(3)}), stored_in(2), own);
    node.start();
    node.vote_answered(rival, find<AskForVotes>(node.tick(0))->request, {true, 2, -1});
    VoteAnswer vote;
    node.vote_requested({{rival, {}}, 3, 2, 5}, vote);
    EXPECT_FALSE(vote.granted);
    while (true) {
      const std::int64_t now_ms = node.next_tick_ms();
      if (find<AskForVotes>(node.tick(now_ms))->request.preliminary) return now_ms;
    }
  };
  EXPECT_EQ(next_election_ms({5, 2}, 1, 2), 50) << "the same log and the lower id";
  EXPECT_EQ(next_election_ms({5, 2}, 2, 1), 250) << "the same log and the higher id";
  EXPECT_EQ(next_election_ms({6, 2}, 2, 1), 50) << "the longer log";
  EXPECT_EQ(next_election_ms({4, 2}, 1, 2), 250) << "the shorter log";
}

TEST_F(Election, ALeaderKeepsFollowersWhoseLogDiffers) {
  core.start();
  win();
  core.tick(3'900);
  core.fetched({3, {}}, 0, 0);
  EXPECT_FALSE(find<ChangeLeader>(core.tick(6'000)));
}

TEST_F(Election, ALeaderKeepsVotersThatDownloadASnapshot) {
  core.start();
  win();
  core.tick(3'900);
  core.fetched_snapshot({3, {}});
  EXPECT_FALSE(find<ChangeLeader>(core.tick(9'000))) << "the first copy of an epoch gets twice the time";
  core.fetched_snapshot({9, {}});  // an observer
  EXPECT_TRUE(find<ChangeLeader>(core.tick(10'000)));
}

TEST_F(Election, ALeaderWithoutFollowersResigns) {
  core.start();
  win();
  core.appended(7);
  core.flushed(7);
  core.fetched({2, {}}, 7, 0);
  EXPECT_FALSE(find<ChangeLeader>(core.tick(3'900)));
  EXPECT_EQ(find<ChangeLeader>(core.tick(4'100))->leader_id, -1);
  EXPECT_FALSE(core.is_leader());
}

TEST_F(Election, ALeaderThatHoldsBackCampaignsAfterItsFollowersHaveMissedIt) {
  core.start();
  win();
  core.hold_back(true);
  core.tick(1'500);
  ASSERT_TRUE(find<AnnounceResignation>(core.resign()));
  EXPECT_FALSE(find<AskForVotes>(core.tick(1'500 + QuorumTimes().fetch_ms + 500)));
  EXPECT_TRUE(find<AskForVotes>(core.tick(core.next_tick_ms())));
}

TEST_F(Election, RecordsAreCommittedByAMajority) {
  core.start();
  win();
  core.appended(7);
  EXPECT_TRUE(core.flushed(7).empty());
  EXPECT_EQ(find<AdvanceHighWatermark>(core.fetched({3, {}}, 6, 0))->offset, 6);
  EXPECT_EQ(find<AdvanceHighWatermark>(core.fetched({2, {}}, 7, 0))->offset, 7);
}

// The parameter is the directory of voter 2 that fetches second. Its id is below or above the first one's.
class TwoDirectories : public Election, public ::testing::WithParamInterface<std::uint8_t> {
 protected:
  void SetUp() override {
    core.start();
    win();
    core.appended(6);
    core.flushed(6);
    core.fetched(first, 6, 10'000);
    core.fetched(second, 0, 10'000);
    core.appended(7);
    core.flushed(7);
    ASSERT_EQ(core.high_watermark(), 6);
  }
  const ReplicaKey first{2, Uuid::reserved(200)};
  const ReplicaKey second{2, Uuid::reserved(GetParam())};
};
INSTANTIATE_TEST_SUITE_P(, TwoDirectories, ::testing::Values(199, 201));

TEST_P(TwoDirectories, ASecondProcessWithTheIdOfAVoterCommitsNothingByItself) {
  core.fetched(second, 7, 10'100);
  EXPECT_EQ(core.high_watermark(), 6);
  EXPECT_TRUE(core.directory_of(2).is_zero());
  core.fetched(first, 7, 10'200);
  EXPECT_EQ(core.high_watermark(), 7);
}

TEST_P(TwoDirectories, ANewDiskCountsWhenTheOldOneIsSilent) {
  core.fetched(second, 7, 12'001);
  EXPECT_EQ(core.high_watermark(), 7);
  EXPECT_EQ(core.directory_of(2), second.directory_id);
}

TEST_P(TwoDirectories, ANewDiskCountsAfterTheClockWasSetBack) {
  core.fetched(second, 7, 0);
  EXPECT_EQ(core.high_watermark(), 7);
}

// --- random starts, appends, flushes and crashes, with invariants ---

// The disk of one node: election state, the epoch of each record, and the number of flushed records.
struct Disk {
  ElectionState state;
  std::vector<std::int32_t> epochs;
  std::size_t safe = 0;
};

struct Invariants {
  std::int32_t last_epoch = 0;
  std::int64_t committed = -1;
  std::vector<std::int32_t> committed_epochs;

  void epoch_rises(std::int32_t epoch) {
    ASSERT_GT(epoch, last_epoch) << "EpochRisesWithEveryStart";
    last_epoch = epoch;
  }
  void stored_before_written(const Disk& disk, std::int32_t epoch) {
    ASSERT_EQ(disk.state.epoch, epoch) << "ElectionStateIsStoredBeforeTheEpochIsUsed";
    ASSERT_EQ(disk.state.leader_id, 1) << "ElectionStateIsStoredBeforeTheEpochIsUsed";
  }
  void watermark(const Disk& disk, std::int64_t offset, std::int64_t epoch_start) {
    ASSERT_GT(offset, epoch_start) << "NothingIsCommittedBeforeTheOwnEpoch";
    ASSERT_LE(offset, static_cast<std::int64_t>(disk.safe)) << "LeaderCountsItselfOnlyAfterTheFlush";
    ASSERT_GE(offset, committed) << "HighWatermarkNeverFalls";
    committed = offset;
    committed_epochs.assign(disk.epochs.begin(), disk.epochs.begin() + offset);
  }
  void committed_survives(const Disk& disk) const {
    ASSERT_GE(disk.epochs.size(), committed_epochs.size()) << "CommittedSurvivesEveryCrash";
    for (std::size_t i = 0; i < committed_epochs.size(); ++i) {
      ASSERT_EQ(disk.epochs[i], committed_epochs[i]) << "CommittedSurvivesEveryCrash";
    }
  }
};

void live(std::uint64_t seed) {
  const auto random = seeded_random(seed);
  Disk disk;
  Invariants rules;
  const VoterSet voters({voter(1)});
  for (int life = 0; life < 20; ++life) {
    const std::int32_t log_epoch = disk.epochs.empty() ? 0 : disk.epochs.back();
    QuorumCore core({1, {}}, voters, disk.state, {static_cast<std::int64_t>(disk.epochs.size()), log_epoch});
    disk.safe = disk.epochs.size();  // recovered records are durable
    bool alive = true;
    const auto perform = [&](const QuorumActions& actions) {
      for (const QuorumAction& action : actions) {
        if (!alive || random->below(40) == 0) {
          alive = false;  // crash between two actions
          return;
        }
        if (const auto* store = std::get_if<StoreElectionState>(&action)) {
          disk.state = store->state;
        } else if (const auto* change = std::get_if<AppendLeaderChange>(&action)) {
          rules.epoch_rises(change->epoch);
          rules.stored_before_written(disk, change->epoch);
          disk.epochs.push_back(change->epoch);
          core.appended(static_cast<std::int64_t>(disk.epochs.size()));
        } else if (const auto* advance = std::get_if<AdvanceHighWatermark>(&action)) {
          rules.watermark(disk, advance->offset, core.epoch_start_offset());
        }
      }
    };
    perform(core.start());
    for (int step = 0; alive && step < 30; ++step) {
      switch (random->below(5)) {
        case 0:
          disk.safe = disk.epochs.size();
          perform(core.flushed(static_cast<std::int64_t>(disk.safe)));
          break;
        case 1:
          alive = random->below(8) != 0;
          break;
        default:
          disk.epochs.push_back(core.epoch());
          core.appended(static_cast<std::int64_t>(disk.epochs.size()));
      }
    }
    // The crash loses any number of the unflushed records.
    const std::size_t unsafe = disk.epochs.size() - disk.safe;
    disk.epochs.resize(disk.safe + (unsafe == 0 ? 0 : random->below(unsafe + 1)));
    rules.committed_survives(disk);
    if (::testing::Test::HasFatalFailure()) return;
  }
}

TEST(QuorumCoreTest, InvariantsHoldInRandomRuns) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    live(seed);
    if (HasFatalFailure()) return;
  }
}

TEST(QuorumCoreTest, ANodeThatCopiesItsLogDoesNotElectItselfAsTheFormerOnlyVoter) {
  ElectionState stored = stored_in(5);
  stored.is_catching_up = true;
  QuorumCore core({1, {}}, VoterSet(), stored, {});
  core.start();
  core.change_voters({1, {}}, VoterSet({voter(1)}), 0);
  core.tick(60'000);
  EXPECT_FALSE(core.is_leader());
}

}  // namespace
}  // namespace barnabas::controller
