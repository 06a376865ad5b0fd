#include "services/doctor/use_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/error_code.h"

namespace barnabas::services::doctor {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Each step comes 100 ms after the last. The topic has one partition with ten records.
class UseRules : public testing::Test {
 protected:
  using enum ClientEvent::Kind;

  ClientEvent& step(ClientEvent::Kind kind, std::int64_t number = 0, std::string detail = "") {
    now_ms += 100;
    ClientEvent& added = steps.emplace_back(ClientEvent{.kind = kind,
                                                        .time_ms = now_ms,
                                                        .client_id = client,
                                                        .host = "host",
                                                        .detail = std::move(detail),
                                                        .number = number,
                                                        .topic = "t",
                                                        .first_ms = now_ms,
                                                        .partitions = 1});
    if (added.about() == ClientEvent::About::kGroup) added.subject = group;
    return added;
  }
  // On a new connection, unless `again` is set.
  ClientEvent& fetch(std::int64_t from, std::int64_t to, bool again = false) {
    ClientEvent& range = step(kFetchedRange, from, std::to_string(again ? connections : ++connections));
    range.count = to - from;
    range.partitions = to > from ? 1 : 0;
    return range;
  }
  // Without an offset, the group has no commit.
  void join(std::optional<std::int64_t> commit = std::nullopt, std::int64_t after_ms = 6000) {
    now_ms += after_ms;
    step(kAssigned);
    step(kNewMember);
    step(commit ? kFoundCommit : kFoundNoCommit, commit.value_or(0));
  }
  void time_out() {
    events.push_back({.kind = kLeft, .time_ms = now_ms += 100, .subject = group, .code = 1});
  }
  void repeat(ClientEvent& event, std::int64_t count, std::int64_t within_ms) {
    event.count = count;
    event.time_ms = now_ms += within_ms;
  }
  Findings findings() {
    add_groups_to_fetches(steps);
    TopicUse use = uses_of_topics(steps, now_ms).at("t");
    use.logs = logs;
    use.events = events;
    Findings all;
    for (const auto rules : {waiting_findings, repeat_findings, speed_findings}) add(all, rules(use));
    for (const Finding& finding : all) EXPECT_TRUE(finding.is_note);
    return all;
  }
  std::vector<std::string_view> checks() {
    std::vector<std::string_view> names;
    for (const Finding& finding : findings()) names.push_back(finding.check);
    return names;
  }
  Finding only(std::string_view check) {
    EXPECT_THAT(checks(), ElementsAre(check));
    return findings().at(0);
  }

  std::vector<ClientEvent> steps, events;
  std::vector<LogEnds> logs{{0, 10, 10}};
  std::string client = "c", group = "g";
  std::int64_t now_ms = 1'000'000, connections = 0;
};

TEST_F(UseRules, AStartAtTheEndCountsOnlyWithAFetchAndOlderRecords) {
  join();
  step(kFoundOffset, 10, "the latest offset");
  EXPECT_THAT(checks(), IsEmpty()) << "it only measures the lag";
  fetch(10, 10);
  EXPECT_EQ(only("skipped-records").group, "g");
  logs[0].start = 10;
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AnotherGroupWithTheSameClientIdNeitherHidesAStartAtTheEndNorIsBlamed) {
  join();
  step(kFoundOffset, 10, "the latest offset");
  fetch(10, 10);
  group = "check";
  join();
  step(kFoundOffset, 0, "the earliest offset");
  fetch(0, 10);
  EXPECT_EQ(only("skipped-records").group, "g");
}

TEST_F(UseRules, AnOffsetOutsideTheLog) {
  fetch(55, 55);
  EXPECT_THAT(checks(), IsEmpty());
  step(kRefused, 0, "Fetch").code = protocol::wire(protocol::ErrorCode::kOffsetOutOfRange);
  EXPECT_THAT(only("unreadable-offset").evidence, HasSubstr("offset 55 of partition 0, which begins at 0"));
}

TEST_F(UseRules, APartitionThatTheTopicLacks) {
  step(kFoundNoCommit).partitions = 2;
  EXPECT_THAT(only("missing-partition").summary, HasSubstr("partition 1 of topic t"));
  logs.emplace_back();
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AMemberThatDoesNotFetchCountsAfterAWhileOrWhenItLeaves) {
  join();
  EXPECT_THAT(checks(), IsEmpty());
  now_ms += 10'000;
  EXPECT_THAT(only("no-fetch").summary, HasSubstr("has not asked"));
  step(kSignedOff);
  EXPECT_THAT(only("no-fetch").summary, HasSubstr("ended before"));
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AGroupThatHasReadEverythingBeforeCountsUntilARecordComes) {
  join(10);
  fetch(10, 10);
  EXPECT_EQ(only("read-before").group, "g");
  logs[0] = {0, 11, 11};
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, APartitionWithoutACommitWasNotReadBefore) {
  logs.push_back({0, 1, 1});
  join(10);
  fetch(10, 10);
  fetch(1, 1, true).code = 1;
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AToolMayLookUpTheStartAndLeave) {
  step(kConnected).topic = "";
  step(kFoundOffset, 0, "the earliest offset");
  step(kDisconnected).topic = "";
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AnOpenTransactionCountsWhileItHoldsTheReaderBack) {
  logs[0].stable_end = 4;
  fetch(0, 4);
  step(kMetTransaction);
  EXPECT_THAT(checks(), IsEmpty());
  now_ms += 10'000;
  EXPECT_THAT(only("open-transaction").evidence, HasSubstr("from 4 to 10"));
  logs[0].stable_end = 10;
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AProducerThatEndsBeforeItSendsExplainsAnEmptyTopic) {
  logs[0] = {};
  fetch(0, 0);
  client = "producer";
  step(kConnected).topic = "";
  step(kFoundTopic);
  EXPECT_THAT(checks(), IsEmpty());
  step(kDisconnected).topic = "";
  now_ms += 10'000;
  const std::vector<Diagnosis> found = diagnose(findings());
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].finding.check, "unsent-records");
  EXPECT_EQ(found[0].consequences.at(0).check, "empty-topic");
}

TEST_F(UseRules, APartitionIsUnreadOnlyIfNoClientFetchesIt) {
  logs = {{0, 10, 10}, {}, {0, 3, 3}};
  fetch(0, 10);
  now_ms += 10'000;
  EXPECT_THAT(only("unread-partition").evidence, HasSubstr("minutes: 2."));
  client = "other";
  fetch(0, 3).code = 2;
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AMemberThatContinuesAtTheCommitRepeatsNothing) {
  join();
  fetch(0, 5);
  step(kCommitted, 5);
  client = "other";
  join(5);
  fetch(5, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, EachGroupOfOneClientIdMayGetARecordOnce) {
  for (const char* name : {"billing", "mail"}) {
    group = name;
    join();
    fetch(0, 10);
  }
  EXPECT_THAT(checks(), IsEmpty());
  step(kSignedOff);
  join();
  fetch(0, 10);
  EXPECT_EQ(only("repeated-records").group, "mail");
}

TEST_F(UseRules, AProgramThatStartsWithAMemberOfItsIdLeavesTheGroupUnknown) {
  join();
  fetch(0, 10);
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
  step(kSignedOff);
  join();
  fetch(0, 10);
  EXPECT_EQ(only("repeated-records").group, std::nullopt) << "either connection may have been the member's";
}

TEST_F(UseRules, ARepeatClaimsOnlyTheClientIdBecauseTheMembersMayHavePaused) {
  for (int start = 0; start < 2; ++start) {
    join(10);
    fetch(0, 10);
  }
  const Finding finding = only("repeated-records");
  EXPECT_THAT(finding.summary, testing::StartsWith("A consumer with the client id of group g fetched"));
  EXPECT_THAT(finding.evidence, testing::Not(HasSubstr("member")));
}

TEST_F(UseRules, GroupsThatStartTogetherRepeatOnlyIfThatIsSoWhicheverConnectionIsWhose) {
  // Both connections of the first start begin at 0. Billing then commits 10, and mail may commit, too.
  const auto checks_after = [this](std::int64_t first_end, std::optional<std::int64_t> commit,
                                   std::int64_t start) {
    steps.clear();
    for (const char* name : {"billing", "mail"}) {
      group = name;
      join(std::nullopt, 0);
    }
    fetch(0, 10);
    fetch(0, first_end);
    if (commit) step(kCommitted, *commit);
    step(kSignedOff);
    group = "billing";
    step(kCommitted, 10);
    join(10);
    group = "mail";
    join(commit, 0);
    fetch(10, 10);
    fetch(start, 10);
    return checks();
  };
  EXPECT_THAT(checks_after(10, std::nullopt, 0), ElementsAre("repeated-records"));
  EXPECT_EQ(findings().at(0).group, std::nullopt);
  EXPECT_THAT(checks_after(10, 10, 0), ElementsAre("repeated-records")) << "one seeks";
  EXPECT_THAT(checks_after(10, 4, 4), IsEmpty())
      << "mail has committed and closed, and had only fetched ahead";
  EXPECT_THAT(checks_after(0, std::nullopt, 0), IsEmpty()) << "mail may have got nothing before";
}

TEST_F(UseRules, AGroupThatNeverCommitsRepeatsBesideOneThatWaitsAtTheEnd) {
  for (int start = 0; start < 2; ++start) {
    group = "billing";
    join(10);
    group = "mail";
    join(std::nullopt, 0);
    fetch(10, 10);
    fetch(0, 10);
    EXPECT_EQ(checks().size(), static_cast<std::size_t>(start));
    step(kSignedOff);
  }
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("10 offsets came again"));
}

TEST_F(UseRules, AMemberThatMissesItsPollRepeatsBesideAnotherGroupOfItsClientId) {
  for (const char* name : {"billing", "mail"}) {
    group = name;
    join(std::nullopt, 0);
  }
  fetch(0, 10);
  fetch(0, 10);
  fetch(5, 10, true);
  EXPECT_THAT(checks(), IsEmpty()) << "it has paused";
  steps.pop_back();
  now_ms += 6000;
  step(kSignedOff);
  step(kFoundNoCommit);
  fetch(0, 10, true);
  EXPECT_EQ(only("repeated-records").group, std::nullopt);
}

TEST_F(UseRules, AScaleOutWithABacklogRepeatsOnlyWhatWasFetchedAhead) {
  events.push_back({.kind = kLeft, .time_ms = now_ms, .subject = group, .code = 1});
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  group = "other";
  time_out();
  group = "g";
  join(4);
  fetch(4, 10);
  time_out();
  events.back().time_ms += 1000;
  EXPECT_THAT(checks(), IsEmpty()) << "no timeout of this group lies between the two";
}

TEST_F(UseRules, TheAnswerOfTheNextRebalanceShowsNoSeek) {
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  join(4);
  fetch(4, 10);
  ClientEvent& answer = steps[steps.size() - 2];
  answer.number = 10;
  repeat(answer, 2, 100);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, ARebalanceBeforeTheFirstCommitCountsOnlyIfNoCommitFollows) {
  join();
  fetch(0, 10);
  join(std::nullopt, 0);
  fetch(0, 10);
  now_ms += 1000;
  step(kSignedOff);
  EXPECT_THAT(checks(), IsEmpty());
  now_ms += 10'000;
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("committed nothing"));
  step(kCommitted, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AScaleOutDoesNotHideAnEarlierCrash) {
  join();
  fetch(0, 5);
  step(kCommitted, 2);
  time_out();
  join(2);
  fetch(2, 10);
  step(kCommitted, 7);
  join(7);
  fetch(7, 10);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("3 offsets came again, from offset 2"));
}

TEST_F(UseRules, AMemberThatLeavesAndReturnsOnItsConnectionsWasLost) {
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  now_ms += 6000;
  for (const ClientEvent::Kind kind : {kLeft, kJoined})
    events.push_back({kind, now_ms += 100, group, client, "host"});
  step(kFoundCommit, 4);
  fetch(4, 10, true);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("lost a member"));
  step(kNewMember).partitions = 2;
  EXPECT_THAT(checks(), IsEmpty()) << "another member has restarted";
}

TEST_F(UseRules, ACommitHasNotExpiredIfTheNextRebalanceFindsIt) {
  logs.emplace_back();
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  join(4);
  const std::size_t answer = steps.size() - 1;
  step(kFoundNoCommit).partitions = 3;
  fetch(4, 10);
  steps[answer].number = 6;
  repeat(steps[answer], 2, 1000);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AConnectionMayGoBackAfterEachAssignmentWithoutARejoin) {
  fetch(0, 10);
  for (const std::int64_t from : {3, 5}) fetch(from, 10, true);
  step(kAssigned).count = 3;
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AConnectionThatPausesIsNotThatOfAnotherGroupsNewMember) {
  for (const char* name : {"billing", "mail"}) {
    group = name;
    join(std::nullopt, 0);
  }
  fetch(0, 10);
  fetch(0, 10);
  join();
  fetch(4, 10, true);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, ACommitHasNotExpiredIfAConnectionPausesWhileAnotherPartitionHasNone) {
  logs.emplace_back();
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  step(kFoundNoCommit).partitions = 3;
  fetch(4, 10, true);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AFirstMemberDoesNotRepeatAnEarlierProgramWithItsId) {
  fetch(0, 10);
  join();
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, TheErrorOfAnotherProgramIsNotThatOfTheGroup) {
  join();
  fetch(0, 10);
  now_ms += 6000;
  fetch(55, 55);
  step(kRefused, 0, "Fetch").code = protocol::wire(protocol::ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(only("unreadable-offset").group, std::nullopt);
}

TEST_F(UseRules, ARecordWhoseReceiptWasNotShownMayComeAgain) {
  join();
  fetch(0, 0).partitions = 1;
  join();
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, APauseDoesNotHideARestart) {
  join();
  fetch(0, 5);
  step(kSignedOff);
  join();
  fetch(0, 10);
  fetch(8, 10, true);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("committed nothing"));
}

TEST_F(UseRules, AMemberThatDoesNotAskForItsCommit) {
  join();
  fetch(0, 10);
  step(kCommitted, 10);
  step(kNewMember);
  fetch(0, 10);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("no request of the later member"));
}

TEST_F(UseRules, RepeatsNameWhatTheCommitsShow) {
  const auto reason_after = [this](std::optional<std::int64_t> commit, std::int64_t start) {
    steps.clear();
    join();
    fetch(0, 10);
    if (commit) step(kCommitted, *commit);
    time_out();
    join(commit);
    fetch(start, 10);
    if (commit) step(kCommitted, *commit).client_id = "next";
    now_ms += 1000;
    return only("repeated-records").evidence;
  };
  EXPECT_THAT(
      reason_after(std::nullopt, 0),
      HasSubstr("10 offsets came again, from offset 0 of partition 0. The earlier member committed nothing"));
  EXPECT_THAT(reason_after(9, 9), HasSubstr("committed the offset of the last record"));
  EXPECT_THAT(reason_after(10, 0), HasSubstr("began before the group's commit"));
  EXPECT_THAT(reason_after(4, 4), HasSubstr("lost a member"));
  step(kRefusedInGroup, 0, "OffsetCommit").code = protocol::wire(protocol::ErrorCode::kUnknownMemberId);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("UNKNOWN_MEMBER_ID"));
  events.clear();
  EXPECT_THAT(checks(), IsEmpty()) << "it had only fetched ahead, and the refusal may be that of a tool";
}

TEST_F(UseRules, AMemberThatHasCommittedInAnotherPartitionMayOnlyHaveFetchedAhead) {
  join();
  fetch(0, 10);
  step(kCommitted, 5).code = 1;
  join();
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, TheCloseOfAnEarlierMemberDoesNotHideACrash) {
  step(kSignedOff);
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  time_out();
  join(4);
  fetch(4, 10);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("6 offsets came again"));
}

TEST_F(UseRules, AReaderOutsideAGroupThatBeginsBeforeItsCommitSeeks) {
  fetch(0, 10);
  step(kCommitted, 10, "without being a member");
  fetch(0, 10);
  EXPECT_THAT(only("repeated-records").cure, HasSubstr("do not seek"));
}

TEST_F(UseRules, ACommitThatHasExpiredIsNoSeek) {
  join();
  fetch(0, 10);
  step(kCommitted, 10);
  join();
  fetch(0, 10);
  EXPECT_THAT(only("repeated-records").cure, HasSubstr("offsets.retention.minutes"));
}

TEST_F(UseRules, APartitionWithoutACommitDoesNotMakeThatOfAnotherOneExpire) {
  logs.emplace_back();
  join();
  fetch(0, 10);
  step(kCommitted, 4);
  time_out();
  join(4);
  step(kFoundNoCommit).partitions = 3;
  fetch(4, 10);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("lost a member"));
}

TEST_F(UseRules, AnotherProgramWithTheIdOfAMemberIsNoRepeat) {
  join();
  fetch(0, 10);
  now_ms += 60'000;
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, ATopicThatWasCreatedAgainHasItsOwnOffsetsAndPartitions) {
  fetch(0, 10);
  fetch(0, 10).code = 3;
  step(kChangedTopic, 0, "DeleteTopics");
  fetch(0, 10);
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, AMemberWhoseFetchesGetNothingDoesFetch) {
  join();
  now_ms += 10'000;
  step(kReadNothing).topic = "";
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, ReadersOutsideAGroupRepeatEachOther) {
  fetch(0, 10);
  fetch(0, 10);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("sees no group"));
  steps[0].time_ms = now_ms + 1;
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("at the same time"));
}

TEST_F(UseRules, AConnectionMayGoBackOnce) {
  fetch(0, 10);
  fetch(3, 10, true);
  EXPECT_THAT(checks(), IsEmpty());
  fetch(3, 4, true);
  EXPECT_THAT(only("repeated-records").evidence, HasSubstr("went back to offsets that it had got, 2 times"));
}

TEST_F(UseRules, TwoConnectionsOfOneIdMayEachGoBackOnce) {
  for (const std::int64_t from : {0, 5}) {
    fetch(from, from + 5);
    fetch(from, from + 5, true);
  }
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, GeneratedGroupIdsCountButChosenOnesDoNot) {
  for (const char* name : {"billing-1", "billing-2", "app-1799500000"}) {
    group = name;
    step(kFoundNoCommit);
  }
  EXPECT_THAT(checks(), IsEmpty());
  group = "app-0b7c1d52-9f";
  step(kFoundNoCommit);
  EXPECT_THAT(only("changing-group").evidence, HasSubstr("2 groups"));
}

TEST_F(UseRules, CommitsCountOnlyIfTheyAreManyFastAndForSingleRecords) {
  logs[0] = {0, 5000, 5000};
  fetch(0, 5000);
  repeat(step(kCommitted, 5000), 100, 1000);
  EXPECT_THAT(checks(), IsEmpty());
  steps.back().count = 5000;
  EXPECT_THAT(only("frequent-commits").evidence, HasSubstr("5000 commits in 1 second"));
  steps.back().time_ms += 500'000;
  EXPECT_THAT(checks(), IsEmpty());
}

TEST_F(UseRules, ProducersThatWaitOrConnectForEachRecord) {
  repeat(step(kSent, 900), 100, 1000);
  EXPECT_THAT(checks(), IsEmpty());
  steps.back().number = 100;
  only("unbatched-records");
  step(kConnected).count = 100;
  only("unbatched-records");
  step(kFoundTopic).count = 100;
  only("short-lived-producer");
}

TEST_F(UseRules, TheSizesOfFetchesCountOnlyIfTheyHoldTheClientUp) {
  repeat(step(kRead, 600'000), 30, 1000);
  step(kAwaitedBytes, 10'000).code = 9000;
  EXPECT_THAT(checks(), IsEmpty());
  steps.front().number = 3000;
  EXPECT_THAT(only("delayed-fetches").evidence,
              HasSubstr("10000 bytes, or else for an answer after 9000 ms"));
  steps.pop_back();
  step(kLimitedBytes, 4096);
  EXPECT_THAT(checks(), IsEmpty());
  steps.front().number = 120'000;
  only("small-fetches");
}

}  // namespace
}  // namespace barnabas::services::doctor
