#include <gtest/gtest.h>

#include <algorithm>

#include "common/strings/text.h"
#include "coordinators/groups/heartbeats/offset_checks.h"
#include "coordinators/groups/streams/offset_checks.h"
#include "coordinators/groups/streams/tests/harness.h"

namespace barnabas::groups::streams {
namespace {

bool tells(const HeartbeatReply& reply, StatusCode code, const std::string& detail) {
  return std::find(reply.statuses.begin(), reply.statuses.end(), Status{code, detail}) !=
         reply.statuses.end();
}

TEST(StreamsGroupHeartbeat, TheFirstMemberGetsEverythingAtOnce) {
  Harness harness;
  const HeartbeatReply reply = harness.heartbeat(joining("m"));
  ASSERT_TRUE(reply.assignment);
  EXPECT_EQ(reply.assignment->active, (TaskSet{{"0", {0, 1, 2, 3}}}));
  EXPECT_TRUE(reply.statuses.empty());
  EXPECT_EQ(harness.state(), "Stable");
  // In Kafka's order.
  EXPECT_EQ(harness.last_types(), (std::vector{kMemberType, kTopologyType, kEpochType, kTargetType,
                                               kTargetEpochType, kCurrentType}));
  EXPECT_FALSE(harness.heartbeat(staying("m", 2)).assignment);
  EXPECT_TRUE(harness.last_types().empty());
}

TEST(StreamsGroupHeartbeat, AMemberThatHasMissedItsTasksGetsThemAgain) {
  Harness harness;
  const HeartbeatReply lost = harness.heartbeat(joining("m"));
  HeartbeatCommand report = staying("m", 2);
  report.active = report.standby = report.warmup = TaskSet();
  EXPECT_EQ(harness.heartbeat(report).assignment, lost.assignment);
  report.active = lost.assignment.value().active;
  EXPECT_FALSE(harness.heartbeat(report).assignment);
}

TEST(StreamsGroupHeartbeat, KnownTasksAreNotRepeatedWhileAnAssignmentIsDelayed) {
  Harness harness;
  harness.cluster->config.assignment_interval_ms = 1'000;
  harness.heartbeat(joining("m"));
  harness.heartbeat(joining("n"));
  HeartbeatCommand report = staying("m", 2);
  report.active = report.standby = report.warmup = TaskSet();
  EXPECT_FALSE(harness.heartbeat(report).assignment);
  harness.advance(1'000);
  EXPECT_TRUE(harness.heartbeat(report).assignment);
}

TEST(StreamsGroupHeartbeat, RequestsThatMissSomethingAreInvalid) {
  Harness harness;
  const auto expect_invalid = [&](const HeartbeatCommand& command, const std::string& message,
                                  ErrorCode error = ErrorCode::kInvalidRequest) {
    const HeartbeatReply reply = harness.heartbeat(command);
    EXPECT_EQ(reply.error, error);
    EXPECT_EQ(reply.error_message, message);
    EXPECT_EQ(harness.protocol->find("g"), nullptr);
  };
  const auto with = [](auto change) { return changed(joining("m"), change); };
  expect_invalid(with([](auto& c) { c.instance_id = ""; }), "InstanceId is set but empty.");
  expect_invalid(with([](auto& c) { c.task_end_offsets.emplace(2, TaskOffset{"0", 1, 5}); }),
                 "The task offsets have two entries for subtopology 0 and partition 1.");
  expect_invalid(with([](auto& c) { c.task_offsets.emplace(kMaxTaskOffsets + 1); }),
                 "Task offsets contain more than 100000 entries.");
  expect_invalid(with([](auto& c) { c.topology->subtopologies[0].source_topic_regex = {"t.*"}; }),
                 "Source topics must be given by name, not by a regular expression.");
  expect_invalid(with([](auto& c) { c.member_id = " "; }), "The request needs a MemberId.");
  expect_invalid(with([](auto& c) { c.group_id = ""; }), "GroupId can't be empty.");
  expect_invalid(with([](auto& c) { c.rack_id = ""; }), "RackId is set but empty.");
  expect_invalid(with([](auto& c) { c.rebalance_timeout_ms = -1; }),
                 "A joining member must send RebalanceTimeoutMs.");
  expect_invalid(with([](auto& c) { c.active = TaskSet{{"0", {0}}}; }),
                 "A joining member must send an empty list of ActiveTasks.");
  expect_invalid(with([](auto& c) { c.standby.reset(); }),
                 "A joining member must send an empty list of StandbyTasks.");
  expect_invalid(with([](auto& c) { c.warmup.reset(); }),
                 "A joining member must send an empty list of WarmupTasks.");
  expect_invalid(with([](auto& c) { c.topology.reset(); }), "A joining member must send its Topology.");
  expect_invalid(
      with([](auto& c) { c.topology->subtopologies[0].state_changelog_topics = {topic_info("log", 3)}; }),
      "Changelog topic log gets its partition count from the broker, but the request sets 3.",
      ErrorCode::kStreamsInvalidTopology);
  expect_invalid(with([](auto& c) { c.member_epoch = 1; }), "Only a joining member may send a Topology.");
  HeartbeatCommand half = staying("m", 1);
  half.active = TaskSet();
  expect_invalid(half, "Send ActiveTasks, StandbyTasks and WarmupTasks together, or none of them.");
  expect_invalid(staying("m", kStaticLeaveEpoch), "A static member must send its InstanceId.");
  expect_invalid(staying("m", -3), "MemberEpoch is -3, but the lowest valid epoch is -2.");
  expect_invalid(joining(std::string(40'000, 'm')), "GroupId or MemberId is too long.");
}

TEST(StreamsGroupHeartbeat, WrongEpochsAreFenced) {
  Harness harness;
  TestMember member(harness, joining("m"));
  member.beat();
  EXPECT_EQ(harness.heartbeat(staying("m", 3)).error_message,
            "The streams group member has a greater member epoch (3) than the one known by the group "
            "coordinator (2). The member must abandon all its partitions and rejoin.");
  EXPECT_EQ(harness.heartbeat(staying("m", 1)).error, ErrorCode::kFencedMemberEpoch);
  // A member that missed the answer may send the previous epoch, if it owns nothing beyond its assignment.
  HeartbeatCommand late = staying("m", harness.member("m").previous_epoch);
  EXPECT_EQ(late.member_epoch, 0);
  harness.cluster->config.standby_replicas = 1;
  EXPECT_EQ(harness.heartbeat(staying("m", 2)).member_epoch, 3);
  late = staying("m", 2);
  EXPECT_TRUE(harness.heartbeat(late).assignment);
  late.active = TaskSet{{"0", {1}}};
  late.standby = TaskSet();
  late.warmup = TaskSet();
  EXPECT_EQ(harness.heartbeat(late).member_epoch, 3);
  late.active = TaskSet{{"0", {9}}};
  EXPECT_EQ(harness.heartbeat(late).error, ErrorCode::kFencedMemberEpoch);
}

TEST(StreamsGroupHeartbeat, AMemberThatHasMissedAnAnswerMayOwnWhatItMustRevoke) {
  Harness harness;
  TestMember member(harness, joining("m"));
  member.beat();
  harness.heartbeat(joining("n"));
  member.beat();
  for (const char* id : {"o", "p"}) harness.heartbeat(joining(id));
  HeartbeatCommand revoked = staying("m", member.epoch());
  revoked.active = numbers_of(harness.member("m").assigned.active);
  revoked.standby = revoked.warmup = TaskSet();
  ASSERT_GT(harness.heartbeat(revoked).member_epoch, revoked.member_epoch);
  ASSERT_TRUE(harness.member("m").must_revoke());
  EXPECT_EQ(harness.heartbeat(revoked).error, ErrorCode::kNone);
  EXPECT_TRUE(harness.member("m").must_revoke());
}

TEST(StreamsGroupHeartbeat, AMemberIsRemovedAlthoughTheLogRefusesItsLeaving) {
  Harness harness;
  harness.heartbeat(joining("m"));
  Records refused;
  harness.protocol->heartbeat(command_of<HeartbeatCommand>("m", kLeaveEpoch), harness.now, refused);
  ASSERT_FALSE(refused.empty());
  harness.advance(500);
  EXPECT_EQ(harness.state(), "Empty");
}

TEST(StreamsGroupHeartbeat, TasksThatTheTopologyDoesNotHaveAreInvalid) {
  Harness harness;
  harness.heartbeat(joining("m"));
  HeartbeatCommand command = staying("m", 2);
  command.active = TaskSet{{"0", {4}}};
  command.standby = TaskSet();
  command.warmup = TaskSet();
  EXPECT_EQ(harness.heartbeat(command).error_message,
            "Task 4 for subtopology 0 is out of range. The task count is 4");
  command.active = TaskSet{{"7", {0}}};
  EXPECT_EQ(harness.heartbeat(command).error_message, "Subtopology 7 is unknown.");
}

// --- Topologies ---

TEST(StreamsGroupHeartbeat, NothingIsAssignedUntilTheInternalTopicsExist) {
  Harness harness;
  TestMember member(harness, joining("m", word_count()));
  const HeartbeatReply reply = member.beat();
  EXPECT_TRUE(tells(reply, StatusCode::kMissingInternalTopics,
                    "Internal topics are missing: changelog, repartition"));
  ASSERT_EQ(reply.missing_topics.size(), 2u);
  EXPECT_EQ(reply.missing_topics[1].partitions, 4);
  EXPECT_EQ(harness.state(), "NotReady");
  EXPECT_TRUE(member.owned().empty());
  harness.create_missing();
  EXPECT_TRUE(member.beat().statuses.empty());
  EXPECT_EQ(harness.state(), "Stable");
  EXPECT_EQ(member.active_tasks(), 8u);
  EXPECT_EQ(harness.group().validated_topology_epoch(), 0);
}

TEST(StreamsGroupHeartbeat, AMissingSourceTopicStopsTheGroup) {
  Harness harness;
  TestMember member(harness, joining("m", one_step("later")));
  EXPECT_TRUE(tells(member.beat(), StatusCode::kMissingSourceTopics, "Source topics later are missing."));
  EXPECT_EQ(harness.group().validated_topology_epoch(), -1);
  harness.cluster->add("later", 2);
  member.beat();
  EXPECT_EQ(member.active_tasks(), 2u);
  harness.cluster->remove("later");
  EXPECT_TRUE(tells(member.beat(), StatusCode::kMissingSourceTopics, "Source topics later are missing."));
  member.beat();
  EXPECT_EQ(member.active_tasks(), 0u);
}

TEST(StreamsGroupHeartbeat, ATopicThatGrowsBringsTasks) {
  Harness harness;
  TestMember member(harness, joining("m"));
  member.beat();
  harness.cluster->add("t", 6);
  member.beat();
  EXPECT_EQ(member.active_tasks(), 6u);
  EXPECT_EQ(harness.group().epoch(), 3);
}

TEST(StreamsGroupHeartbeat, ASmallerTopicIsNoticedAfterARefusal) {
  Harness harness;
  TestMember member(harness, joining("m"));
  member.beat();
  harness.cluster->remove("t");
  harness.cluster->add("t", 2);
  HeartbeatCommand command = staying("m", member.epoch());
  command.active = member.owned().active;
  command.standby = TaskSet();
  command.warmup = TaskSet();
  EXPECT_EQ(harness.heartbeat(command).error, ErrorCode::kInvalidRequest);
  EXPECT_EQ(harness.group().epoch(), 2);
  harness.heartbeat(staying("m", member.epoch()));
  EXPECT_EQ(harness.group().epoch(), 3);
}

TEST(StreamsGroupHeartbeat, AllMembersNeedTheSameTopology) {
  Harness harness;
  TopologyValue newer = one_step();
  newer.epoch = 3;
  harness.heartbeat(joining("m", newer));
  const HeartbeatReply stale = harness.heartbeat(joining("n", one_step()));
  EXPECT_EQ(stale.error, ErrorCode::kNone);
  EXPECT_TRUE(tells(stale, StatusCode::kStaleTopology,
                    "The member runs the topology of epoch 0, but the group is already at 3."));
  newer.epoch = 4;
  EXPECT_EQ(harness.heartbeat(joining("o", newer)).error_message,
            "The topology of an existing group cannot be changed.");
  newer.epoch = 3;
  newer.subtopologies[0].source_topics = {"t", "u"};
  EXPECT_EQ(harness.heartbeat(joining("o", newer)).error, ErrorCode::kInvalidRequest);
}

TEST(StreamsGroupHeartbeat, AnInvalidTopologyCreatesNoGroup) {
  Harness harness;
  TopologyValue loop = word_count();
  loop.subtopologies[0].repartition_sink_topics.clear();
  EXPECT_EQ(harness.heartbeat(joining("m", loop)).error, ErrorCode::kStreamsInvalidTopology);
  EXPECT_EQ(harness.protocol->find("g"), nullptr);
  EXPECT_FALSE(harness.protocol->next_deadline_ms());
}

// --- Reconciliation ---

TEST(StreamsGroupHeartbeat, ATaskMovesOnlyOnceItIsGivenBack) {
  Harness harness;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  one.beat();
  two.beat();
  EXPECT_EQ(harness.member("n").state, MemberState::kUnreleasedTasks);
  EXPECT_EQ(two.epoch(), 3);
  one.beat();  // has to revoke tasks
  EXPECT_EQ(harness.member("m").state, MemberState::kUnrevokedTasks);
  EXPECT_EQ(one.epoch(), 2);
  two.beat();
  EXPECT_EQ(two.active_tasks(), 0u);
  one.beat();  // has revoked them
  EXPECT_EQ(one.epoch(), 3);
  two.beat();
  EXPECT_EQ(one.active_tasks(), 2u);
  EXPECT_EQ(two.active_tasks(), 2u);
  EXPECT_EQ(harness.state(), "Stable");
  EXPECT_EQ(harness.member("n").epoch_of("0", *two.owned().active.at("0").begin()), 3);
}

TEST(StreamsGroupHeartbeat, AMemberThatRevokesNothingIsRemoved) {
  Harness harness;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  one.beat();
  two.beat();
  one.lazy = true;
  one.beat();
  for (int i = 0; i < 6; ++i) {
    harness.advance(10'000);
    one.beat();
    two.beat();
  }
  EXPECT_EQ(harness.group().find("m"), nullptr);
  two.beat();
  EXPECT_EQ(two.active_tasks(), 4u);
}

TEST(StreamsGroupHeartbeat, AProcessNeverHasATaskTwice) {
  Harness harness;
  harness.cluster->add("changelog", 4);
  harness.cluster->config.standby_replicas = 1;
  TestMember one(harness, joining("m", one_step("t", true), "p"));
  TestMember two(harness, joining("n", one_step("t", true), "q"));
  take_turns(4, one, two);
  EXPECT_EQ(harness.state(), "Stable");
  EXPECT_EQ(one.owned().active, two.owned().standby);
  EXPECT_EQ(two.owned().active, one.owned().standby);
  two.leave();
  one.beat();
  for (int i = 0; i < 3; ++i) one.beat();
  EXPECT_EQ(one.active_tasks(), 4u);
  EXPECT_TRUE(one.owned().standby.empty());
  EXPECT_EQ(harness.state(), "Stable");
}

TEST(StreamsGroupHeartbeat, ANewNumberOfStandbysChangesTheAssignment) {
  Harness harness;
  harness.cluster->add("changelog", 4);
  TestMember one(harness, joining("m", one_step("t", true)));
  TestMember two(harness, joining("n", one_step("t", true)));
  take_turns(3, one, two);
  EXPECT_TRUE(one.owned().standby.empty());
  harness.cluster->config.standby_replicas = 1;
  take_turns(2, one, two);
  EXPECT_EQ(one.owned().standby, two.owned().active);
  EXPECT_EQ(harness.group().last_configs(), (AssignmentConfigs{{"num.standby.replicas", "1"}}));
}

// --- Time ---

TEST(StreamsGroupHeartbeat, ANewGroupWaitsForFurtherMembers) {
  Harness harness;
  harness.cluster->config.initial_rebalance_delay_ms = 3'000;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  EXPECT_TRUE(tells(one.beat(), StatusCode::kAssignmentDelayed,
                    "Assignment delayed due to the configured initial rebalance delay."));
  EXPECT_EQ(one.epoch(), 1);
  harness.advance(2'000);
  two.beat();
  harness.advance(999);
  EXPECT_EQ(harness.group().target_epoch(), 1);
  harness.advance(1);
  EXPECT_EQ(harness.group().target_epoch(), 3);
  one.beat();
  two.beat();
  EXPECT_EQ(one.active_tasks(), 2u);
  EXPECT_EQ(two.active_tasks(), 2u);
}

TEST(StreamsGroupHeartbeat, TheInitialDelayEndsEvenIfTheGroupIsEmpty) {
  Harness harness;
  harness.cluster->config.initial_rebalance_delay_ms = 3'000;
  TestMember one(harness, joining("m"));
  one.beat();
  one.leave();
  harness.advance(3'000);
  EXPECT_EQ(harness.group().target_timestamp_ms(), 0);
  one.beat();
  harness.advance(3'000);
  one.beat();
  EXPECT_EQ(one.active_tasks(), 4u);
}

TEST(StreamsGroupHeartbeat, AssignmentsKeepTheirInterval) {
  Harness harness;
  harness.cluster->config.assignment_interval_ms = 1'000;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  one.beat();
  harness.advance(999);
  EXPECT_TRUE(tells(two.beat(), StatusCode::kAssignmentDelayed,
                    "Assignment delayed due to the configured assignment interval."));
  EXPECT_EQ(harness.state(), "Assigning");
  harness.advance(1);
  two.beat();
  EXPECT_EQ(harness.group().target_epoch(), 3);
}

TEST(StreamsGroupHeartbeat, WaitingMembersSendTheirNextHeartbeatEarly) {
  Harness harness;
  harness.cluster->config.initial_rebalance_delay_ms = 3'000;
  harness.cluster->config.prompt = true;
  TestMember one(harness, joining("m"));
  EXPECT_EQ(one.beat().heartbeat_interval_ms, 3'000);
  harness.advance(3'000);
  EXPECT_EQ(one.beat().heartbeat_interval_ms, 5'000);
  EXPECT_EQ(one.active_tasks(), 4u);
  harness.cluster->config.assignment_interval_ms = 4'000;
  TestMember two(harness, joining("n"));
  EXPECT_EQ(two.beat().heartbeat_interval_ms, 4'000) << "until the next assignment";
}

TEST(StreamsGroupHeartbeat, ASilentMemberCanJoinAgain) {
  Harness harness;
  TestMember member(harness, joining("m"));
  member.beat();
  harness.advance(45'000);
  EXPECT_EQ(harness.last_types(),
            (std::vector{kCurrentType, kTargetType, kMemberType, kEpochType, kTargetEpochType}));
  EXPECT_EQ(member.beat().error, ErrorCode::kUnknownMemberId);
  member.beat();
  EXPECT_EQ(member.active_tasks(), 4u);
}

TEST(StreamsGroupHeartbeat, AnIdleHeartbeatKeepsTheSession) {
  Harness harness;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  for (int i = 0; i < 6; ++i) {
    one.beat();
    two.beat();
    harness.advance(40'000);
  }
  EXPECT_EQ(harness.state(), "Stable");
  const HeartbeatReply idle = one.beat();
  EXPECT_TRUE(harness.last_types().empty());
  EXPECT_EQ(idle.member_id, "m");
  EXPECT_EQ(idle.member_epoch, harness.group().epoch());
  EXPECT_EQ(idle.heartbeat_interval_ms, 5'000);
  EXPECT_FALSE(idle.assignment);
  two.leave();
  EXPECT_EQ(one.beat().assignment->active, (TaskSet{{"0", {0, 1, 2, 3}}}));
}

TEST(StreamsGroupHeartbeat, SessionsStartAnewAfterARestart) {
  Harness harness;
  TestMember member(harness, joining("m", word_count()));
  member.beat();
  harness.create_missing();
  member.beat();
  const std::string before = Harness::picture(*harness.protocol);
  harness.restart();
  EXPECT_EQ(Harness::picture(*harness.protocol), before);
  harness.advance(44'000);
  member.beat();
  EXPECT_EQ(Harness::picture(*harness.protocol), before);
  harness.advance(45'000);
  EXPECT_EQ(harness.state(), "Empty");
}

TEST(StreamsGroupHeartbeat, ADeadlineWhoseRecordsAreLostIsRepeated) {
  Harness harness;
  harness.heartbeat(joining("m"));
  harness.now.mono_ms += 45'000;
  const auto event = harness.protocol->take_due(harness.now);
  ASSERT_TRUE(event);
  harness.protocol->repeat(*event, harness.now);
  EXPECT_EQ(harness.protocol->next_deadline_ms(), harness.now.mono_ms + 500);
  harness.advance(500);
  EXPECT_EQ(harness.state(), "Empty");
}

// --- The application ---

TEST(StreamsGroupHeartbeat, AMemberCanShutTheApplicationDown) {
  Harness harness;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  one.beat();
  two.beat();
  HeartbeatCommand fatal = staying("m", kLeaveEpoch);
  fatal.shuts_application_down = true;
  harness.heartbeat(fatal);
  const std::string sentence =
      "Streams group member m has failed and asks all instances of the application to shut down.";
  EXPECT_TRUE(tells(two.beat(), StatusCode::kShutdownApplication, sentence));
  two.leave();
  EXPECT_FALSE(tells(two.beat(), StatusCode::kShutdownApplication, sentence));
}

TEST(StreamsGroupHeartbeat, EndpointsAreSentToMembersWithoutThem) {
  Harness harness;
  harness.cluster->add("changelog", 4);
  harness.cluster->config.standby_replicas = 1;
  HeartbeatCommand first = joining("m", one_step("t", true));
  first.endpoint = Endpoint{"one", 1};
  HeartbeatCommand second = joining("n", one_step("t", true));
  second.endpoint = Endpoint{"two", 2};
  TestMember one(harness, first);
  TestMember two(harness, second);
  take_turns(4, one, two);
  HeartbeatCommand knows_nothing = staying("m", one.epoch());
  const HeartbeatReply reply = harness.heartbeat(knows_nothing);
  EXPECT_GT(reply.endpoint_epoch, 0);
  ASSERT_TRUE(reply.endpoints);
  ASSERT_EQ(reply.endpoints->size(), 2u);
  for (const EndpointPartitions& endpoint : *reply.endpoints) {
    ASSERT_EQ(endpoint.active.size(), 1u);
    EXPECT_EQ(endpoint.active[0].name, "t");
    EXPECT_EQ(endpoint.active[0].partitions.size(), 2u);
    EXPECT_EQ(endpoint.standby[0].partitions.size(), 2u);
  }
  knows_nothing.endpoint_epoch = reply.endpoint_epoch;
  EXPECT_FALSE(harness.heartbeat(knows_nothing).endpoints);
}

TEST(StreamsGroupHeartbeat, AnEmptyGroupIsRemovedByItsTombstones) {
  Harness harness;
  TestMember member(harness, joining("m"));
  member.beat();
  member.leave();
  Records tombstones;
  harness.group().add_tombstones(tombstones);
  for (const Record& record : tombstones) harness.protocol->replay(record);
  EXPECT_EQ(harness.protocol->find("g"), nullptr);
}

TEST(StreamsGroupDescription, ContainsTheTopologyWithPartitionCounts) {
  Harness harness;
  HeartbeatCommand join = joining("m", word_count());
  join.endpoint = Endpoint{"here", 80};
  TestMember member(harness, join);
  member.beat();
  Description before = harness.protocol->describe(harness.group());
  EXPECT_EQ(before.subtopologies.at(1).changelogs.at(0).partitions, 0);
  harness.create_missing();
  member.beat();
  const Description after = harness.protocol->describe(harness.group());
  EXPECT_EQ(after.topology_epoch, 0);
  EXPECT_EQ(after.subtopologies.at(0).repartition_sink_topics, (std::vector<std::string>{"repartition"}));
  EXPECT_EQ(after.subtopologies.at(1).changelogs.at(0).partitions, 4);
  EXPECT_EQ(after.subtopologies.at(1).repartition_sources.at(0).partitions, 4);
  ASSERT_EQ(after.members.size(), 1u);
  EXPECT_EQ(after.members[0].member.process_id, "process-m");
  EXPECT_EQ(after.members[0].member.endpoint, (Endpoint{"here", 80}));
  EXPECT_EQ(after.members[0].target.active, member.owned().active);
}

// --- Offsets ---

TEST(StreamsGroupOffsets, ACommitWithAnOlderEpochNeedsTasksOwnedSince) {
  Harness harness;
  TestMember one(harness, joining("m"));
  TestMember two(harness, joining("n"));
  one.beat();
  CommitCommand command;
  command.group_id = "g";
  command.member_id = "m";
  command.generation_id = 2;
  command.expects_group_not_found = true;
  command.topics.push_back({"t", Uuid(), {{0, 7, -1, std::nullopt}}});
  const auto check = [&] { return check_commit(harness.group(), command, false); };
  EXPECT_EQ(check(), ErrorCode::kNone);
  command.generation_id = 3;
  EXPECT_EQ(check(), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(check_commit(harness.group(), command, true), ErrorCode::kStaleMemberEpoch);
  CommitCommand old_request = command;
  old_request.expects_group_not_found = false;
  EXPECT_EQ(check_commit(harness.group(), old_request, true), ErrorCode::kIllegalGeneration);
  take_turns(3, two, one);
  ASSERT_EQ(harness.member("m").epoch, 3);
  command.generation_id = 2;
  const std::int32_t kept = *one.owned().active.at("0").begin();
  command.topics[0].partitions[0].index = kept;
  EXPECT_EQ(check(), ErrorCode::kNone);
  command.topics[0].partitions[0].index = *two.owned().active.at("0").begin();
  EXPECT_EQ(check(), ErrorCode::kStaleMemberEpoch);
  command.topics[0].name = "another";
  EXPECT_EQ(check(), ErrorCode::kStaleMemberEpoch);
  command.expects_group_not_found = false;
  EXPECT_EQ(check(), ErrorCode::kUnsupportedVersion);
  command.member_id = "nobody";
  EXPECT_EQ(check(), ErrorCode::kUnknownMemberId);
}

TEST(StreamsGroupOffsets, AFetchOfAMemberNeedsItsEpoch) {
  Harness harness;
  harness.heartbeat(joining("m"));
  FetchOffsetsCommand command;
  command.group_id = "g";
  EXPECT_EQ(check_fetch(harness.group(), command), ErrorCode::kNone);
  command.member_id = "m";
  command.member_epoch = 2;
  EXPECT_EQ(check_fetch(harness.group(), command), ErrorCode::kNone);
  command.member_epoch = 1;
  EXPECT_EQ(check_fetch(harness.group(), command), ErrorCode::kStaleMemberEpoch);
  command.member_id = "n";
  EXPECT_EQ(check_fetch(harness.group(), command), ErrorCode::kUnknownMemberId);
}

}  // namespace
}  // namespace barnabas::groups::streams
