#include "broker/tiering/segment_events.h"

#include <gtest/gtest.h>

#include "common/testing/fuzz_corpus.h"

// clang-format off
#define LLVMFuzzerTestOneInput fuzz_remote_segments
#include "broker/fuzz/remote_segments.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_backup_objects
#include "broker/fuzz/backup_objects.cc"
#undef LLVMFuzzerTestOneInput
// clang-format on

namespace barnabas::broker {
namespace {

TEST(SegmentEvents, HaveKafkasFrameAndAreReadBack) {
  using enum storage::SegmentState;
  const storage::RemotePartition partition{Uuid::reserved(200), {"events", 3}};
  const std::vector<SegmentEvent> events{
      {partition,
       storage::RemoteSegment{Uuid::reserved(7), 10, 20, 1234, 999, 2, false, kCopying, {{1, 10}, {4, 15}}}},
      {partition, storage::RemoteSegment{.id = Uuid::reserved(7), .state = kDeleting}},
      {partition, std::nullopt}};
  for (std::uint8_t type = 0; const SegmentEvent& event : events) {
    const Buffer value = encode_event(event, 2, 5678);
    EXPECT_EQ(Buffer(value.begin(), value.begin() + 3), (Buffer{1, type++, 0}));
    EXPECT_EQ(decode_event(value).value(), event);
    for (std::size_t size = 0; size < value.size(); ++size)
      EXPECT_FALSE(decode_event(ByteView(value).first(size)));
  }
}

TEST(SegmentEvents, FuzzerAcceptsItsCorpus) {
  EXPECT_GT(replay_corpus("broker/fuzz/corpus/remote_segments", fuzz_remote_segments), 2u);
  EXPECT_GT(replay_corpus("broker/fuzz/corpus/backup_objects", fuzz_backup_objects), 2u);
}

}  // namespace
}  // namespace barnabas::broker
