// A sole controller whose files are damaged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/text.h"
#include "controller/tests/harness.h"

namespace barnabas::controller {
namespace {

using ::testing::HasSubstr;

class DamagedMetadata : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(node->format() && node->start());
    node->join();
    ASSERT_TRUE(node->create_topic("first").ok());
    second_offset = node->active->next_offset();
    second_position = files.content(segment)->size();
    for (const char* name : {"second", "third"}) ASSERT_TRUE(node->create_topic(name).ok());
    kill();
  }
  void kill() {
    files.crash(storage::CrashLoss::kNothing);
    node = std::make_unique<testing::Node>(files);
  }
  void change(const std::string& path, const std::function<void(Buffer&)>& how) {
    Buffer bytes = *files.content(path);
    how(bytes);
    files.put(path, bytes);
  }
  void flip_second() {
    change(segment, [this](Buffer& bytes) { bytes[second_position + 70] ^= 1; });
  }

  const std::string directory = "/data/__cluster_metadata-0/";
  const std::string segment = directory + "00000000000000000000.log";
  storage::SimulatedFileSystem files;
  std::unique_ptr<testing::Node> node = std::make_unique<testing::Node>(files);
  std::int64_t second_offset = 0;
  std::size_t second_position = 0;
};

TEST_F(DamagedMetadata, RefusesEveryStartUntilTheLossIsAccepted) {
  flip_second();
  for (const std::int64_t offset : {std::int64_t{-1}, second_offset + 1}) {
    node->config.cut_damaged_log_at = offset;
    const auto started = node->start();
    ASSERT_FALSE(started);
    EXPECT_THAT(started.error(), HasSubstr(concat("barnabas.metadata.log.cut.at=", second_offset)));
    kill();
  }
  node->config.cut_damaged_log_at = second_offset;
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 1u);
  ASSERT_TRUE(node->create_topic("fourth").ok());
  kill();
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 2u);
}

TEST_F(DamagedMetadata, RefusesWithoutAnInventoryToo) {
  flip_second();
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(files.remove_file(directory + "barnabas.inventory.deleted"));
    const auto started = node->start();
    ASSERT_FALSE(started);
    EXPECT_THAT(started.error(), HasSubstr(concat("barnabas.metadata.log.cut.at=", second_offset)));
    kill();
  }
  node->config.cut_damaged_log_at = second_offset;
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 1u);
}

TEST_F(DamagedMetadata, RefusesALogThatLacksItsSyncedEnd) {
  change(segment, [this](Buffer& bytes) { bytes.resize(second_position); });
  EXPECT_THAT(node->start().error(), HasSubstr("The metadata is damaged"));
}

TEST_F(DamagedMetadata, RefusesADeletedLog) {
  ASSERT_TRUE(files.remove_file(segment));
  EXPECT_THAT(node->start().error(), HasSubstr("The metadata is damaged"));
}

TEST_F(DamagedMetadata, CutsATornEnd) {
  change(segment, [](Buffer& bytes) { bytes.resize(bytes.size() + 100, 7); });
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 3u);
}

TEST_F(DamagedMetadata, DoesWithoutFilesThatTheLogReplaces) {
  for (const char* name : {"quorum-state", "00000000000000000000-0000000000.checkpoint"})
    change(directory + name, [](Buffer& bytes) { bytes.resize(bytes.size() / 2); });
  ASSERT_TRUE(node->start());
  EXPECT_EQ(node->image().topic_count(), 3u);
}

}  // namespace
}  // namespace barnabas::controller
