#include "storage/log/recent_batches.h"

#include <gtest/gtest.h>

#include <random>

#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

// Two logs in real files that get the same changes. Only one of them keeps recent batches.
class TwoLogs {
 public:
  explicit TwoLogs(std::size_t ring_bytes) {
    with_.environment.recent = std::make_unique<RecentBatches>(ring_bytes * RecentBatches::kRings);
    with_.directory = directory_.path() + "/with-0";
    without_.directory = directory_.path() + "/without-0";
    with_.config->segment_bytes = without_.config->segment_bytes = 60'000;
    with = with_.open().value();
    without = without_.open().value();
  }
  template <typename Change>
  void change(const Change& change) {
    change(*with);
    change(*without);
  }

 private:
  TemporaryDirectory directory_;
  std::unique_ptr<FileSystem> files_ = posix_file_system();
  LogHarness with_{*files_};
  LogHarness without_{*files_};

 public:
  std::shared_ptr<Log> with;
  std::shared_ptr<Log> without;
};

bool is_from_memory(const ReadResult& result) {
  return !result.records.empty() && !result.records.pieces().front().is_file();
}

TEST(RecentBatches, SmallNewBatchesComeFromMemoryAndOthersFromTheFile) {
  TwoLogs logs(4'000);
  Log& log = *logs.with;
  const auto read = [&](std::int64_t offset) {
    return log.read(offset, 1 << 20, true, ReadBound::kHighWatermark).value();
  };
  ASSERT_TRUE(append(log, make_batch({.value_bytes = 1000})));
  EXPECT_TRUE(is_from_memory(read(0)));

  for (int i = 0; i < 4; ++i) ASSERT_TRUE(append(log, make_batch({.value_bytes = 1000})));
  EXPECT_FALSE(is_from_memory(read(0))) << "overwritten";
  EXPECT_TRUE(is_from_memory(read(3)));

  ASSERT_TRUE(append(log, make_batch({.value_bytes = RecentBatches::kMaxBatchBytes})));
  ASSERT_TRUE(append(log, make_batch({})));
  EXPECT_FALSE(is_from_memory(read(5))) << "too large";
  EXPECT_TRUE(is_from_memory(read(6)));
}

TEST(RecentBatches, ReadsGiveWhatTheFileGives) {
  int from_memory = 0;
  for (unsigned seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto below = [&](std::int64_t bound) {
      return std::uniform_int_distribution<std::int64_t>(0, bound - 1)(random);
    };
    TwoLogs logs(seed % 2 == 0 ? 3'000 : 100'000);
    const auto near_the_end = [&] {
      return std::max(logs.with->log_start_offset(), logs.with->log_end_offset() - below(20));
    };
    for (int step = 0; step < 600; ++step) {
      const auto value_bytes = static_cast<std::size_t>(below(20) == 0 ? 9000 : below(400));
      Buffer batch = make_batch({.count = static_cast<int>(1 + below(3)),
                                 .value_bytes = value_bytes,
                                 .text = std::to_string(step)});
      const std::int64_t offset = near_the_end();
      const std::int64_t choice = below(200);
      if (choice == 0) {
        logs.change([&](Log& log) { ASSERT_TRUE(log.truncate_fully_and_start_at(offset)); });
      } else if (choice < 5) {
        logs.change([&](Log& log) { ASSERT_TRUE(log.truncate_to(offset)); });
      } else if (choice < 60) {
        logs.change([&](Log& log) { log.set_high_watermark(offset); });
      } else if (choice < 100) {
        // A follower of a compacted topic gets batches with gaps between them.
        records::set_base_offset(batch, logs.with->log_end_offset() + below(3));
        records::set_leader_epoch(batch, step);
        logs.change([&](Log& log) { ASSERT_TRUE(log.append_as_follower(split_all(batch))); });
      } else {
        const Buffer second = below(3) == 0 ? make_batch({.count = 2}) : Buffer();
        batch.insert(batch.end(), second.begin(), second.end());
        const AppendOptions options{.log_append_time_ms = below(3) == 0 ? 1'700'000'000'000 + step : -1};
        logs.change([&](Log& log) { ASSERT_TRUE(log.append_as_leader(split_all(batch), step, options)); });
      }
      for (int reads = 0; reads < 4; ++reads) {
        const std::int64_t from = near_the_end();
        const std::int64_t max_bytes = below(2) == 0 ? below(2000) : 1 << 20;
        const bool min_one = below(2) == 0;
        const ReadBound bound = below(2) == 0 ? ReadBound::kLogEnd : ReadBound::kHighWatermark;
        const auto got = logs.with->read(from, max_bytes, min_one, bound).value();
        const auto expected = logs.without->read(from, max_bytes, min_one, bound).value();
        ASSERT_TRUE(got.records == expected.records) << "step " << step << ", offset " << from;
        ASSERT_EQ(got.next_offset, expected.next_offset) << "step " << step << ", offset " << from;
        from_memory += is_from_memory(got);
      }
    }
  }
  EXPECT_GT(from_memory, 1000);
}

}  // namespace
}  // namespace barnabas::storage
