// A node that follows the metadata log of an active controller.
#include "controller/metadata_copy.h"

#include <gtest/gtest.h>

#include "controller/tests/harness.h"

namespace barnabas::controller {
namespace {

using testing::Node;

class MetadataCopyTest : public ::testing::Test {
 protected:
  MetadataCopyTest() : copy(node.config.cluster_id) {
    EXPECT_TRUE(node.format());
    EXPECT_TRUE(node.start());
    node.join();
  }

  FetchedSnapshot fetch_snapshot(const OffsetAndEpoch& id) const {
    SnapshotFetch fetch;
    fetch.leader_epoch = node.active->quorum().describe().leader_epoch;
    fetch.snapshot = id;
    fetch.bytes_max = 1 << 20;
    return node.active->fetch(fetch);
  }
  // Fetches until there is nothing new. `bytes_max` makes the controller cut its answers.
  void follow(std::int64_t bytes_max = 300) {
    for (int i = 0; i < 1000; ++i) {
      MetadataFetch fetch;
      fetch.replica.id = 7;
      fetch.leader_epoch = node.active->quorum().describe().leader_epoch;
      fetch.offset = copy.end().offset;
      fetch.last_epoch = copy.end().epoch;
      fetch.bytes_max = bytes_max;
      const FetchedMetadata shown = node.active->fetch(fetch);
      ASSERT_EQ(shown.error, protocol::ErrorCode::kNone);
      if (shown.snapshot) {
        const FetchedSnapshot snapshot = fetch_snapshot(*shown.snapshot);
        ASSERT_EQ(snapshot.size, static_cast<std::int64_t>(snapshot.bytes.size()));
        const auto loaded = copy.load(*shown.snapshot, snapshot.bytes);
        ASSERT_TRUE(loaded) << loaded.error().message;
        continue;
      }
      const auto taken = copy.take(shown.records, shown.high_watermark);
      ASSERT_TRUE(taken) << taken.error().message;
      if (shown.records.empty()) return;
    }
    FAIL() << "the copy does not come to an end";
  }

  storage::SimulatedFileSystem files;
  Node node{files};
  MetadataCopy copy;
};

TEST_F(MetadataCopyTest, TheCopyEqualsTheOriginal) {
  for (const char* name : {"a", "b", "c"}) ASSERT_TRUE(node.create_topic(name, 3).ok());
  follow();
  EXPECT_TRUE(copy.image()->same_content(node.image()));
  EXPECT_EQ(copy.applied_end(), node.active->next_offset());
  EXPECT_EQ(copy.take_changes().topics.size(), 3u);
  EXPECT_EQ(copy.voters().size(), 1u);
  ASSERT_TRUE(node.create_topic("d").ok());
  follow();
  const ImageChanges changes = copy.take_changes();
  ASSERT_EQ(changes.topics.size(), 1u);
  EXPECT_EQ(changes.topics.begin()->second.name, "d");
}

TEST_F(MetadataCopyTest, RecordsApplyWhenTheyAreCommitted) {
  follow();
  const std::int64_t before = copy.applied_end();
  ASSERT_TRUE(node.create_topic("a").ok());
  MetadataFetch fetch;
  fetch.leader_epoch = node.active->quorum().describe().leader_epoch;
  fetch.offset = before;
  fetch.last_epoch = copy.end().epoch;
  fetch.bytes_max = 1 << 20;
  const Buffer records = node.active->fetch(fetch).records;
  ASSERT_TRUE(copy.take(records, before));
  EXPECT_FALSE(copy.image()->topic("a"));
  EXPECT_GT(copy.end().offset, before);
  copy.truncate();
  EXPECT_EQ(copy.end().offset, before);
  ASSERT_TRUE(copy.take(records, before));
  ASSERT_TRUE(copy.take({}, node.active->next_offset()));
  EXPECT_TRUE(copy.image()->topic("a"));
  Buffer damaged = records;
  damaged.back() ^= 1;
  copy = MetadataCopy(node.config.cluster_id);
  EXPECT_FALSE(copy.take(damaged, 1000));
}

TEST_F(MetadataCopyTest, ASnapshotReplacesTheState) {
  ASSERT_TRUE(node.create_topic("old").ok());
  follow();
  copy.take_changes();
  const Uuid old_id = copy.image()->topic("old")->id;
  // The node was away while a snapshot took the place of the log's beginning.
  std::vector<DeletedTopic> gone(1);
  gone[0].name = "old";
  node.run([&](const MetadataImage& now) { return node.active->topics().remove(now, gone); });
  ASSERT_TRUE(node.create_topic("new").ok());
  ASSERT_TRUE(node.active->write_snapshot());
  const auto id = OffsetAndEpoch{node.active->next_offset(), node.active->quorum().describe().leader_epoch};
  const FetchedSnapshot snapshot = fetch_snapshot(id);
  ASSERT_TRUE(copy.load(id, snapshot.bytes));
  EXPECT_TRUE(copy.image()->same_content(node.image()));
  const ImageChanges changes = copy.take_changes();
  EXPECT_TRUE(changes.topics.at(old_id).deleted);
  EXPECT_TRUE(changes.topics.at(copy.image()->topic("new")->id).created);
  ASSERT_TRUE(node.create_topic("next").ok());
  follow();
  EXPECT_TRUE(copy.image()->topic("next"));
  EXPECT_FALSE(copy.load(id, ByteView(snapshot.bytes).first(100)));
}

}  // namespace
}  // namespace barnabas::controller
