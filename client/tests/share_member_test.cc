#include "client/consumer/share_member.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

AcquiredRecords::Ranges acquired(std::initializer_list<std::array<std::int64_t, 3>> ranges) {
  AcquiredRecords::Ranges out;
  for (const auto& [first, last, count] : ranges) {
    auto& added = out.emplace_back();
    added.first_offset = first;
    added.last_offset = last;
    added.delivery_count = static_cast<std::int16_t>(count);
  }
  return out;
}

TEST(AcquiredRecords, KnowsDeliveryCountsOfItsRanges) {
  const auto ranges = acquired({{5, 6, 1}, {8, 9, 4}});
  AcknowledgedRanges acknowledged;
  AcquiredRecords records(ranges, acknowledged);
  EXPECT_EQ(records.find(4), std::nullopt);
  EXPECT_EQ(records.find(5), 1);
  EXPECT_EQ(records.find(6), 1);
  EXPECT_EQ(records.find(7), std::nullopt);
  EXPECT_EQ(records.find(8), 4);
  EXPECT_EQ(records.find(9), 4);
  EXPECT_EQ(records.find(10), std::nullopt);
  records.finish();
  EXPECT_THAT(acknowledged, IsEmpty());
}

TEST(AcquiredRecords, AcknowledgesOffsetsWithoutRecordsAsGaps) {
  const auto ranges = acquired({{0, 9, 1}, {20, 24, 1}, {30, 31, 1}});
  AcknowledgedRanges acknowledged;
  AcquiredRecords records(ranges, acknowledged);
  EXPECT_EQ(records.find(3), 1);
  EXPECT_EQ(records.find(22), 1);
  records.finish();
  const auto gap = Acknowledgement::kGap;
  EXPECT_THAT(acknowledged, ElementsAre(AcknowledgedRange{0, 2, gap}, AcknowledgedRange{4, 9, gap},
                                        AcknowledgedRange{20, 21, gap}, AcknowledgedRange{23, 24, gap},
                                        AcknowledgedRange{30, 31, gap}));
}

TEST(AcquiredRecords, WithoutTheRestOfTheResponseLaterOffsetsAreNoGaps) {
  const auto ranges = acquired({{0, 9, 1}});
  AcknowledgedRanges acknowledged;
  AcquiredRecords records(ranges, acknowledged);
  EXPECT_EQ(records.find(0), 1);
  acknowledge(acknowledged, 0, 0, Acknowledgement::kAccept);
  EXPECT_THAT(acknowledged, ElementsAre(AcknowledgedRange{0, 0, Acknowledgement::kAccept}));
}

TEST(Acknowledgements, MergeNeighborsOfTheSameType) {
  AcknowledgedRanges ranges;
  acknowledge(ranges, 1, 1, Acknowledgement::kAccept);
  acknowledge(ranges, 2, 2, Acknowledgement::kAccept);
  acknowledge(ranges, 3, 3, Acknowledgement::kReject);
  acknowledge(ranges, 5, 6, Acknowledgement::kReject);
  EXPECT_THAT(ranges, ElementsAre(AcknowledgedRange{1, 2, Acknowledgement::kAccept},
                                  AcknowledgedRange{3, 3, Acknowledgement::kReject},
                                  AcknowledgedRange{5, 6, Acknowledgement::kReject}));
}

}  // namespace
}  // namespace barnabas::client
