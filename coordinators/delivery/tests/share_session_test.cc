#include "coordinators/delivery/share_session.h"

#include <gtest/gtest.h>

namespace barnabas::share {
namespace {

using protocol::ErrorCode;

class ShareSessionRules : public testing::Test {
 protected:
  static SessionPartition at(std::int32_t partition) { return {Uuid::reserved(9), "orders", partition}; }
  Result<SharePlan, ErrorCode> open(const std::string& member, std::int32_t epoch,
                                    std::vector<SessionPartition> wanted = {},
                                    std::vector<SessionPartition> forgotten = {}) {
    return sessions.open({"group", member, epoch, std::move(wanted), std::move(forgotten), false});
  }
  static std::vector<std::int32_t> numbers(const SharePlan& plan) {
    std::vector<std::int32_t> out;
    for (const SessionPartition& partition : plan.partitions) out.push_back(partition.partition);
    return out;
  }

  ShareSessions sessions{2, 6};
};

TEST_F(ShareSessionRules, RotatesThePartitionsOfASession) {
  const auto first = open("a", 0, {at(0), at(1), at(2)});
  ASSERT_TRUE(first);
  EXPECT_TRUE(first->is_first);
  EXPECT_EQ(numbers(*first), (std::vector<std::int32_t>{0, 1, 2}));
  EXPECT_EQ(numbers(*open("a", 1)), (std::vector<std::int32_t>{1, 2, 0}));
  EXPECT_EQ(numbers(*open("a", 2, {at(3)}, {at(1)})), (std::vector<std::int32_t>{3, 0, 2}));
  EXPECT_EQ(sessions.numbers().partitions, 3u);
}

TEST_F(ShareSessionRules, WrongEpochsAndUnknownSessionsAreRefused) {
  EXPECT_EQ(open("a", 1).error(), ErrorCode::kShareSessionNotFound);
  EXPECT_EQ(open("a", -1).error(), ErrorCode::kShareSessionNotFound);
  ASSERT_TRUE(open("a", 0));
  EXPECT_EQ(open("a", 2).error(), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_TRUE(open("a", 1));
  EXPECT_EQ(open("a", 1).error(), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_TRUE(open("a", -1)->is_final);
}

TEST_F(ShareSessionRules, AcknowledgementsIncrementTheEpoch) {
  EXPECT_EQ(sessions.acknowledge("group", "a", 1), ErrorCode::kShareSessionNotFound);
  ASSERT_TRUE(open("a", 0));
  EXPECT_EQ(sessions.acknowledge("group", "a", 0), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(sessions.acknowledge("group", "a", 1), ErrorCode::kNone);
  EXPECT_EQ(sessions.acknowledge("group", "a", 1), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_TRUE(open("a", 2));
  EXPECT_EQ(sessions.acknowledge("group", "a", -1), ErrorCode::kNone);
}

TEST_F(ShareSessionRules, LimitsThePartitionsOfAllSessions) {
  ASSERT_TRUE(open("a", 0, {at(0), at(1), at(2), at(3)}));
  EXPECT_EQ(open("b", 0, {at(0), at(1), at(2)}).error(), ErrorCode::kShareSessionLimitReached);
  ASSERT_TRUE(open("b", 0, {at(0), at(1)}));
  EXPECT_TRUE(open("b", 1, {at(0), at(1)})) << "these are not new";
  EXPECT_EQ(open("b", 2, {at(2)}).error(), ErrorCode::kShareSessionLimitReached);
  ASSERT_TRUE(sessions.close("group", "a"));
  EXPECT_TRUE(open("b", 0, {at(0), at(1), at(2)}));
}

TEST_F(ShareSessionRules, LongGroupIdsCountAsPartitions) {
  const std::string group(1024, 'g');
  ASSERT_TRUE(sessions.open({group, "a"}));
  EXPECT_EQ(sessions.open({group, "b"}).error(), ErrorCode::kShareSessionLimitReached);
  ASSERT_TRUE(sessions.close(group, "a"));
  EXPECT_TRUE(sessions.open({group, "b"}));
}

TEST_F(ShareSessionRules, LimitsTheNumberOfSessions) {
  ASSERT_TRUE(open("a", 0));
  ASSERT_TRUE(open("b", 0));
  EXPECT_EQ(open("c", 0).error(), ErrorCode::kShareSessionLimitReached);
  EXPECT_TRUE(open("a", 0));  // replaces the member's own session
  sessions.close("group", "b");
  EXPECT_TRUE(open("c", 0));
}

TEST_F(ShareSessionRules, ResponseIncludesNewServedAndFailedPartitions) {
  ASSERT_TRUE(open("a", 0, {at(0)}));
  ASSERT_TRUE(open("a", 1, {at(1)}));
  const auto told = [&](std::int32_t partition, bool records, bool error) {
    return sessions.must_tell("group", "a", at(partition), records, error);
  };
  EXPECT_FALSE(told(0, false, false));
  EXPECT_TRUE(told(1, false, false));
  EXPECT_FALSE(told(1, false, false));
  EXPECT_TRUE(told(1, false, true));
  EXPECT_TRUE(told(1, false, false));  // the first response after an error
  EXPECT_TRUE(told(0, true, false));
  EXPECT_EQ(numbers(*open("a", 2)), (std::vector<std::int32_t>{1, 0}));
}

TEST_F(ShareSessionRules, ConnectionClosesOnlyItsOwnSession) {
  ASSERT_TRUE(open("a", 0, {at(0)}));
  const auto serial = sessions.serial_of("group", "a");
  ASSERT_TRUE(open("a", 0, {at(1)}));
  EXPECT_FALSE(sessions.close_if("group", "a", serial));
  EXPECT_TRUE(sessions.has_members("group"));
  const auto about = sessions.close_if("group", "a", sessions.serial_of("group", "a"));
  ASSERT_TRUE(about);
  EXPECT_EQ(about->size(), 1u);
  EXPECT_FALSE(sessions.has_members("group"));
  EXPECT_EQ(sessions.evictions(), 1);
}

}  // namespace
}  // namespace barnabas::share
