#include "services/doctor/group_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/strings/text.h"

namespace barnabas::services::doctor {
namespace {

// One group on a topic with two partitions, sampled every 10 seconds, with a patience of two minutes.
class GroupRules : public testing::Test {
 protected:
  struct Log {
    std::optional<std::int64_t> offset = 0;
    std::int64_t start = 0, end = 0;
    std::int64_t held = 0;  // offsets after `end`, in an open transaction
  };

  void join() {
    group.members.push_back({concat("m", now_ms), {}, "c", "/host", {{"t", 0}, {"t", 1}}});
    causes.push_back({ClientEvent::Kind::kJoined, now_ms, "g", "c", "host"});
  }
  void leave(bool times_out = false) {
    group.members.pop_back();
    causes.push_back({ClientEvent::Kind::kLeft, now_ms, "g", "c", "host", "Gone.", times_out, 300'000, "t"});
  }
  // Calls `step` before each sample, and collects the checks that find something after it.
  void run(std::int64_t seconds, const std::function<void()>& step = [] {}) {
    for (const std::int64_t end_ms = now_ms + seconds * 1000; now_ms < end_ms;) {
      step();
      now_ms += 10'000;
      sample();
      for (const Diagnosis& one : diagnoses()) blamed.emplace(one.finding.check);
    }
  }
  void sample() {
    cluster::GroupState state{group};
    cluster::ReadableRanges ranges;
    for (std::int32_t number = 0; number < 2; ++number) {
      const Log& log = logs[number];
      if (log.offset || !group.members.empty())
        state.positions.push_back(
            {.partition = {"t", number}, .offset = log.offset, .end = log.end + log.held});
      ranges[{"t", number}] = {log.start, log.end};
    }
    progress = follow_progress(progress, {state}, ranges, now_ms);
  }
  std::vector<Diagnosis> diagnoses() {
    observed.steps.clear();
    if (fetches && logs[0].end > logs[0].start)
      observed.steps.push_back({.kind = ClientEvent::Kind::kFetchedRange,
                                .time_ms = fetched_ms,
                                .subject = fetching_group,
                                .client_id = "c",
                                .host = "host",
                                .topic = "t",
                                .count = received,
                                .partitions = 1});
    if (is_read_by_unknown)
      observed.steps.push_back({ClientEvent::Kind::kFetchedRange, 0, "", "c", "host", "", 0, 0, "t", 60});
    if (found_commit)
      observed.steps.push_back(
          {ClientEvent::Kind::kFoundCommit, 0, "g", "c", "host", "", 0, *found_commit, "t"});
    if (commit_ms != 0)
      observed.steps.push_back({ClientEvent::Kind::kCommitted, commit_ms, "g", "c", "host", "", 0, 0, "t"});
    return diagnose(
        group_findings({group, progress.groups["g"], causes, observed, progress.time_ms, now_ms, 120'000}));
  }
  Finding only() {
    const auto found = diagnoses();
    EXPECT_EQ(found.size(), 1u);
    return found.at(0).finding;
  }
  void keep_up() {
    logs[0].offset = logs[0].end;
    logs[0].end += 100;
  }
  using Checks = std::set<std::string>;

  std::int64_t now_ms = 1'700'000'000'000;
  Group group{"g"};
  Log logs[2];
  bool fetches = true;  // the timeline shows it for partition 0
  std::string fetching_group = "g";
  std::int64_t fetched_ms = 0, received = 20, commit_ms = 0;
  bool is_read_by_unknown = false;           // by a connection with the same client id
  std::optional<std::int64_t> found_commit;  // before the fetches
  std::vector<ClientEvent> causes;
  cluster::Progress progress;
  cluster::Observations observed;
  Checks blamed;
};

TEST_F(GroupRules, AConsumerThatWaitsForATransactionIsHealthy) {
  join();
  logs[0] = {.offset = 5, .end = 5, .held = 100};
  run(600);
  const Findings waiting = waiting_readers({group, progress.groups["g"], causes, observed});
  ASSERT_EQ(waiting.size(), 1u);
  EXPECT_EQ(waiting[0].summary, "Group g waits at offset 5 of partition t-0.");
  logs[0] = {.offset = 5, .end = 105};
  run(60);
  EXPECT_EQ(blamed, Checks());
}

TEST_F(GroupRules, TheWaitBeginsAgainAtTheEndOfATransactionButOnlyOnce) {
  join();
  logs[0] = {.offset = 4, .end = 5, .held = 100};  // perhaps a marker
  run(110);
  run(110, [&] { logs[0].end += 100; });
  EXPECT_EQ(blamed, Checks());
  run(30, [&] { logs[0].end += 100; });
  EXPECT_EQ(blamed, Checks{"stuck-consumer"});
}

TEST_F(GroupRules, AConsumerThatWorksThroughAnotherPartitionIsHealthy) {
  join();
  logs[0].end = 6000;
  logs[1].end = 50;
  run(600, [&] { *logs[0].offset += 100; });
  run(60);
  EXPECT_EQ(blamed, Checks());
  run(70);
  EXPECT_THAT(only().evidence, testing::HasSubstr("offset 0 of partition t-1"));
}

TEST_F(GroupRules, APartitionThatMayBePausedGetsOnlyANote) {
  join();
  logs[1].end = 50;
  run(3600, [&] { keep_up(); });
  EXPECT_TRUE(only().is_note);
  EXPECT_THAT(only().evidence, testing::HasSubstr("offset 0 of partition t-1"));
}

TEST_F(GroupRules, ASinkThatCommitsRarelyGetsOnlyNotes) {
  join();
  for (int round = 0; round < 12; ++round) {
    run(600, [&] {
      logs[0].end += 100;
      for (const Diagnosis& one : diagnoses()) EXPECT_TRUE(one.finding.is_note) << one.finding.summary;
    });
    logs[0].offset = logs[0].end;
  }
  EXPECT_EQ(blamed, Checks{"stuck-consumer"});
}

TEST_F(GroupRules, AMissingCommitIsStatedWithLagCommitAndRejoins) {
  join();
  run(60, [&] { keep_up(); });
  commit_ms = now_ms;
  run(110, [&] { logs[0].end += 100; });
  EXPECT_EQ(blamed, Checks());
  causes.push_back({ClientEvent::Kind::kLeft, now_ms, "g", "other", "host"});
  causes.push_back({ClientEvent::Kind::kJoined, now_ms, "g", "other", "host"});
  run(10);
  EXPECT_EQ(
      only().evidence,
      "It has stayed at offset 500 of partition t-0 for 2 minutes, although it is still a member. Its lag "
      "is 1200 in 1 partition. The group's last commit there was 2 minutes ago. Members have left and "
      "returned 1 time while the "
      "records waited.");
}

TEST_F(GroupRules, BeforeTheFirstCommitOnlyFetchedRecordsCount) {
  join();
  fetches = false;
  logs[0] = {.offset = std::nullopt, .end = 10};
  run(600);
  EXPECT_EQ(blamed, Checks()) << "it may have started at the end";
  fetches = true;
  fetching_group = "";
  EXPECT_TRUE(diagnoses().empty()) << "another program has its client id";
  fetching_group = "g";
  EXPECT_THAT(only().evidence, testing::HasSubstr("has not made its first commit"));
  EXPECT_TRUE(only().is_note);
}

TEST_F(GroupRules, AJobThatJoinsAndLeavesIsHealthy) {
  for (int round = 0; round < 20; ++round) {
    for (int worker = 0; worker < 3; ++worker) join();
    run(10, [&] { logs[0].offset = logs[0].end; });
    for (int worker = 0; worker < 3; ++worker) leave();
    run(round < 5 ? 600 : 20, [&] { logs[0].end += 100; });
  }
  EXPECT_EQ(blamed, Checks());
  join();
  causes.pop_back();
  EXPECT_TRUE(diagnoses().empty()) << "a member has joined since the causes were collected";
}

TEST_F(GroupRules, ACommandThatReadsTheSameRecordsFiveTimesIsHealthy) {
  logs[0] = {.offset = 3, .end = 6};
  for (int round = 0; round < 5; ++round) {
    join();
    leave();
    run(40);
  }
  run(600);
  EXPECT_EQ(blamed, Checks());
}

TEST_F(GroupRules, AConsumerThatKeepsRestartingAtOneOffsetFails) {
  logs[0] = {.offset = 3, .end = 6};
  run(130, [&] {
    join();
    leave(true);
  });
  EXPECT_EQ(only().summary, "A consumer of group g keeps restarting without progress.");
  EXPECT_EQ(diagnoses().at(0).consequences.at(0).check, "rebalancing-group");
}

TEST_F(GroupRules, AConsumerThatKeepsEndingBeforeItsFirstCommitFailsIfThereAreRecords) {
  logs[0].offset = logs[1].offset = std::nullopt;
  run(40, [&] {
    join();
    leave();
  });
  EXPECT_EQ(blamed, Checks());
  logs[0].end = 1;
  EXPECT_EQ(only().summary, "A consumer of group g ends before its first commit.");
}

TEST_F(GroupRules, OneDepartureBeforeTheFirstCommitCountsOnlyAfterATimeout) {
  logs[0] = logs[1] = {.offset = std::nullopt, .end = 5};
  for (const auto& [seconds, times_out, fails] :
       {std::tuple(100, false, false), {100, true, true}, {300, false, true}, {900, false, false}}) {
    causes.clear();
    join();
    run(seconds);
    leave(times_out);
    run(30);
    EXPECT_EQ(diagnoses().size(), fails ? 1u : 0u) << seconds << " " << times_out;
  }
}

TEST_F(GroupRules, ARollingRestartIsNoRebalancingButAMemberThatKeepsReturningIs) {
  for (int member = 0; member < 3; ++member) join();
  const auto restart = [&] {
    leave();
    join();
  };
  run(30, restart);
  EXPECT_EQ(blamed, Checks());
  run(30, restart);
  EXPECT_EQ(only().check, "rebalancing-group");
  run(900);
  EXPECT_TRUE(diagnoses().empty());
}

TEST_F(GroupRules, AMemberWhoseJoinIsForgottenIsStillInterrupted) {
  join();
  run(20);
  causes.clear();
  run(70, [&] {
    join();
    leave();
  });
  EXPECT_EQ(only().check, "rebalancing-group");
}

TEST_F(GroupRules, AMemberThatKeepsAskingForRebalancesIsFound) {
  join();
  run(130, [&] { causes.push_back({ClientEvent::Kind::kChanged, now_ms, "g", "c", "host"}); });
  EXPECT_THAT(only().evidence, testing::HasSubstr("asked for a rebalance 13 times"));
}

TEST_F(GroupRules, ALagThatKeepsGrowingIsFound) {
  join();
  run(150, [&] {
    logs[0].end += 200;
    *logs[0].offset += 100;
  });
  EXPECT_THAT(only().evidence, testing::HasSubstr("reads 600 offsets a minute, and producers write 1200"));
}

TEST_F(GroupRules, ALagThatGrowsInOneStandingPartitionGetsOnlyANote) {
  join();
  run(300, [&] {
    keep_up();
    logs[1].end += 100;
  });
  EXPECT_EQ(blamed, Checks{"stuck-consumer"});
  EXPECT_TRUE(only().is_note);
}

TEST_F(GroupRules, ABurstAndARisingRateAreNoGrowingLag) {
  join();
  std::int64_t rate = 0;
  run(600, [&] {
    logs[0].offset = logs[0].end - rate / 10;
    logs[0].end += rate += 100;
  });
  run(30, [&] {
    logs[0].end += 100'000;
    *logs[0].offset += 7000;
  });
  run(300, [&] { *logs[0].offset += 7000; });
  EXPECT_EQ(blamed, Checks());
}

TEST_F(GroupRules, AServiceThatHasStoppedIsFoundOnceRecordsHaveWaited) {
  join();
  run(100, [&] { keep_up(); });
  logs[0].offset = logs[0].end;
  leave();
  run(600);
  logs[0].end += 5;
  run(120);
  EXPECT_EQ(blamed, Checks());
  run(10);
  EXPECT_EQ(only().summary, "Group g has lost its last member.");
  logs[0].start = logs[0].end - 1;
  run(10);
  EXPECT_EQ(diagnoses().at(0).consequences.at(0).check, "lost-records");
}

TEST_F(GroupRules, RecordsThatWereDeletedUnreadAreReportedAlsoAfterTheGroupGoesOn) {
  logs[0] = {.offset = 9, .start = 10, .end = 10};
  run(10);
  EXPECT_EQ(blamed, Checks()) << "one offset may be a marker";
  logs[0] = {.offset = 9, .start = 50, .end = 50};
  run(10);
  join();
  logs[0].offset = 50;
  run(600);
  EXPECT_THAT(only().evidence, testing::HasSubstr("by 41 offsets in 1 partition"));
  run(310);
  EXPECT_TRUE(diagnoses().empty());
}

TEST_F(GroupRules, ATopicThatIsCreatedAgainHasNoLossAndNoRewind) {
  logs[0] = {.offset = 9, .start = 50, .end = 60};
  run(10);
  logs[0] = {.offset = 2, .end = 2};
  run(10);
  EXPECT_TRUE(diagnoses().empty());
}

TEST_F(GroupRules, ACommitThatGoesBackGetsANoteFor15Minutes) {
  logs[0] = {.offset = 9, .end = 9};
  run(10);
  logs[0].offset = 4;
  run(10);
  logs[0].offset = 9;
  run(10);
  EXPECT_THAT(only().evidence, testing::HasSubstr("went from offset 9 to 4"));
  EXPECT_TRUE(only().is_note);
  run(900);
  EXPECT_TRUE(diagnoses().empty());
}

TEST_F(GroupRules, OnlyADepartureByATimeoutGetsANote) {
  for (int member = 0; member < 3; ++member) join();
  run(300);  // max.poll.interval.ms
  leave();
  run(10);
  EXPECT_EQ(blamed, Checks());
  leave(true);
  EXPECT_EQ(only().check, "timed-out-member");
  EXPECT_TRUE(only().is_note);
  run(910);
  EXPECT_TRUE(diagnoses().empty());
}

TEST_F(GroupRules, AGroupLosesNoRecordsOfATopicThatItHasGivenUp) {
  join();
  group.members[0].assignment = {{"other", 0}};
  logs[0] = {.offset = 5, .start = 50, .end = 50};
  run(20);
  leave();
  run(20);
  EXPECT_EQ(blamed, Checks());
}

TEST_F(GroupRules, AnOffsetBeyondTheEndIsInvalidUnlessItLiesInAnOpenTransaction) {
  logs[0] = {.offset = 10, .end = 5, .held = 5};
  run(10);
  EXPECT_EQ(blamed, Checks());
  logs[0].held = 0;
  run(10);
  EXPECT_EQ(only().check, "invalid-offset");
}

TEST_F(GroupRules, AMemberHasLostRecordsOnlyIfItsFetchWasBelowTheStart) {
  join();
  logs[0] = {.offset = 5, .start = 50, .end = 60};
  run(100);
  EXPECT_EQ(blamed, Checks());
  observed.events.push_back({ClientEvent::Kind::kDeletedOffset, now_ms, "t", "other", "host", "", 0, 30});
  EXPECT_TRUE(diagnoses().empty());
  observed.events.back().client_id = "c";
  EXPECT_EQ(only().check, "lost-records");
  found_commit = 50;
  EXPECT_TRUE(diagnoses().empty()) << "the group had read these records before";
  found_commit = 5;
  EXPECT_EQ(only().check, "lost-records");
  is_read_by_unknown = true;
  EXPECT_TRUE(diagnoses().empty()) << "that may have been the member, after a pause";
  is_read_by_unknown = false;
  received = 55;
  EXPECT_TRUE(diagnoses().empty()) << "another program with its client id has asked";
}

TEST_F(GroupRules, OnlyRepeatedLongWaitsOfAFirstMemberAreSlowStarts) {
  const auto start = [this](std::int64_t wait_ms) {
    join();
    now_ms += wait_ms;
    observed.steps.push_back({.kind = ClientEvent::Kind::kNewMember, .subject = "g", .first_ms = now_ms});
    leave();
    now_ms += 1000;
    return slow_starts({group, progress.groups["g"], causes, observed}).has_value();
  };
  EXPECT_FALSE(start(3000) || start(100) || start(3000));
  join();
  EXPECT_FALSE(start(3000)) << "it waits for another member";
  leave();
  EXPECT_TRUE(start(3000));
}

TEST_F(GroupRules, RecordsThatWereSentToADeadMemberDoNotCount) {
  logs[0] = {.offset = std::nullopt, .end = 10};
  logs[1].offset = std::nullopt;
  received = 0;
  join();
  leave(true);
  run(60);
  EXPECT_EQ(only().check, "timed-out-member");
  received = 10;
  EXPECT_EQ(only().check, "failing-consumer");
}

}  // namespace
}  // namespace barnabas::services::doctor
