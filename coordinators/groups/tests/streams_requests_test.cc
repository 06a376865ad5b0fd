// Streams groups in a shard with the groups of other protocols.
#include <gtest/gtest.h>

#include "coordinators/groups/streams/tests/harness.h"
#include "coordinators/groups/tests/shard_harness.h"

namespace barnabas::groups {
namespace {

class StreamsRequestsTest : public testing::Test {
 protected:
  StreamsRequestsTest() {
    const auto cluster = std::make_shared<streams::TestCluster>();
    cluster->add("t", 2);
    harness_.cluster = cluster;
  }

  Answered<streams::HeartbeatReply> join(const std::string& member = "m") {
    return harness_.heartbeat(streams::joining(member));
  }
  ErrorCode commit(std::int32_t epoch, bool in_transaction = false) {
    if (in_transaction) return harness_.commit_in_transaction(7, "t", 0, 5, epoch, "m");
    CommitCommand command;
    command.group_id = "g";
    command.member_id = "m";
    command.generation_id = epoch;
    command.expects_group_not_found = true;
    command.topics.push_back({"t", Uuid(), {{0, 5, -1, std::nullopt}}});
    return harness_.commit(std::move(command))->error;
  }
  std::string kind() const {
    const auto listed = harness_.shard().queries().list({});
    return listed.empty() ? "" : listed[0].type + " " + listed[0].state;
  }

  ShardHarness harness_{{.offsets_retention_ms = kDayMs, .offsets_retention_check_interval_ms = 60'000}};
};

TEST_F(StreamsRequestsTest, ReturningClassicMemberDoesNotConvertTheEmptyGroup) {
  join();
  streams::HeartbeatCommand leaving = streams::joining("m");
  leaving.member_epoch = kLeaveEpoch;
  harness_.heartbeat(leaving);
  ASSERT_EQ(kind(), "streams Empty");
  EXPECT_EQ(harness_.join({.member_id = "old"})->error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(kind(), "streams Empty");
}

TEST_F(StreamsRequestsTest, ARefusedAppendLeavesNoTrace) {
  harness_.append_error = ErrorCode::kNotEnoughReplicas;
  EXPECT_EQ(join()->error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(kind(), "");
  harness_.append_error = ErrorCode::kNone;
  EXPECT_EQ(join()->error, ErrorCode::kNone);
  EXPECT_EQ(kind(), "streams Stable");
  // The expiry of a session is repeated.
  harness_.append_error = ErrorCode::kNotEnoughReplicas;
  harness_.advance(45'000);
  EXPECT_EQ(kind(), "streams Stable");
  harness_.append_error = ErrorCode::kNone;
  harness_.advance(1'000);
  EXPECT_EQ(kind(), "streams Empty");
}

TEST_F(StreamsRequestsTest, EmptyClassicGroupIsConvertedWithItsOffsets) {
  harness_.commit("t", 0, 42);
  EXPECT_EQ(kind(), "classic Empty");
  EXPECT_EQ(join()->error, ErrorCode::kNone);
  EXPECT_EQ(kind(), "streams Stable");
  EXPECT_EQ(harness_.fetch("t", 0), 42);
  harness_.restart();
  EXPECT_EQ(kind(), "streams Stable");
  EXPECT_EQ(harness_.fetch("t", 0), 42);
}

TEST_F(StreamsRequestsTest, LiveGroupOfAnotherProtocolIsRefused) {
  harness_.stable_group(1);
  const auto refused = join();
  EXPECT_EQ(refused->error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(refused->error_message, "Group g is not a streams group.");
  EXPECT_EQ(kind(), "classic Stable");
}

TEST_F(StreamsRequestsTest, NewClassicMemberConvertsTheEmptyGroup) {
  join();
  EXPECT_EQ(harness_.join({})->error, ErrorCode::kInconsistentGroupProtocol);
  harness_.heartbeat(streams::staying("m", kLeaveEpoch));
  const auto joined = harness_.join({});
  harness_.advance(10'000);
  ASSERT_TRUE(joined.done());
  EXPECT_EQ(joined->error, ErrorCode::kNone);
  EXPECT_EQ(kind(), "classic CompletingRebalance");
}

TEST_F(StreamsRequestsTest, OffsetsAreCommittedUnderTheMembersEpoch) {
  join();
  EXPECT_EQ(commit(2), ErrorCode::kNone);
  EXPECT_EQ(commit(3), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit(2, true), ErrorCode::kNone);
  EXPECT_EQ(commit(3, true), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(harness_.end_transaction(7, true), ErrorCode::kNone);
  EXPECT_EQ(harness_.fetch("t", 0), 5);
}

TEST_F(StreamsRequestsTest, OffsetsExpireWithTheEmptyGroup) {
  join();
  commit(2);
  for (int i = 0; i < 3 * 24 * 60 * 2; ++i) {
    harness_.advance(30'000);
    harness_.heartbeat(streams::staying("m", 2));
  }
  EXPECT_EQ(harness_.fetch("t", 0), 5);
  harness_.heartbeat(streams::staying("m", kLeaveEpoch));
  harness_.advance(120'000);
  EXPECT_EQ(harness_.fetch("t", 0), -1);
  EXPECT_EQ(kind(), "");
  EXPECT_TRUE(harness_.reloaded()->queries().list({}).empty());
}

TEST_F(StreamsRequestsTest, RequestsOfOtherProtocolsNameTheMismatch) {
  join();
  EXPECT_EQ(harness_.shard().queries().describe("g").error_message, "Group g is not a classic group.");
  EXPECT_EQ(harness_.shard().queries().describe_consumer("g").error_message,
            "Group g is not a consumer group.");
  EXPECT_EQ(harness_.shard().queries().describe_streams("h").error_message, "Group h not found.");
  EXPECT_EQ(harness_.delete_group(), ErrorCode::kNonEmptyGroup);
  harness_.heartbeat(streams::staying("m", kLeaveEpoch));
  EXPECT_EQ(harness_.delete_group(), ErrorCode::kNone);
  EXPECT_EQ(kind(), "");
}

}  // namespace
}  // namespace barnabas::groups
