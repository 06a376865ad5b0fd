#include "services/admin/cluster/paging/record_reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "records/batch_builder.h"
#include "services/admin/cluster/backlogs.h"

namespace barnabas::services::cluster {
namespace {

using Batches = std::map<std::int64_t, Buffer>;  // of one record each, by offset

class BatchesInMemory final : public ReadableLog {
 public:
  BatchesInMemory(const Batches& batches, OffsetRange range) : batches_(batches), range_(range) {}

  std::int64_t start_offset() const override { return range_.earliest_offset; }
  std::int64_t last_stable_offset() const override { return range_.latest_offset; }
  Outcome<Part> read(std::int64_t offset, std::int64_t bytes) const override {
    Part part;
    for (auto one = batches_.lower_bound(offset); one != batches_.end() && std::ssize(part.records) < bytes;
         ++one)
      part.records.insert(part.records.end(), one->second.begin(), one->second.end());
    return part;
  }
  Outcome<std::optional<std::int64_t>> offset_at(std::int64_t) const override { return std::nullopt; }

 private:
  const Batches& batches_;
  const OffsetRange range_;
};

// Partitions with gaps, and with records of very different sizes. A value that begins with "y" matches.
struct RandomTopic {
  RandomTopic(std::mt19937& random, bool is_in_order) : logs(1 + random() % 5), ranges(logs.size()) {
    for (std::int64_t number = 0, count = random() % 120; number < count; ++number) {
      const std::size_t partition = random() % logs.size();
      std::int64_t& end = ranges[partition].latest_offset;
      if (random() % 20 == 0) end += random() % 1'000'000;
      const bool matches = random() % 3 == 0;
      const std::string value =
          concat(matches ? 'y' : 'n', number, std::string(random() % 30 == 0 ? 300'000 : 0, ' '));
      if (matches) matching.emplace_back(trim(value));
      records::BatchOptions options;
      options.base_offset = end;
      records::BatchBuilder builder(options);
      builder.add(is_in_order ? number : random() % 10, std::nullopt, as_bytes(value));
      logs[partition][end++] = builder.build();
    }
  }

  // Follows the pages as a cursor does.
  std::vector<std::string> search(const RecordQuery& query) const {
    std::vector<std::string> found;
    std::vector<OffsetRange> left = ranges;
    for (bool has_more = true; has_more;) {
      std::vector<ReadablePartition> readable;
      for (std::size_t at = 0; at < logs.size(); ++at)
        readable.push_back(
            {static_cast<std::int32_t>(at), std::make_unique<BatchesInMemory>(logs[at], left[at])});
      const RecordPage page = search_page(readable, query).value();
      EXPECT_LE(std::ssize(page.records), query.limit);
      for (const Record& record : page.records) found.emplace_back(trim(as_text(*record.value)));
      bool has_moved = has_more = false;
      for (std::size_t at = 0; at < logs.size(); ++at) {
        auto& [begin, end] = left[at];
        const std::int64_t next = page.partitions[at].next_offset;
        has_moved |=
            std::exchange(query.search->order == RecordSearch::Order::kNewest ? end : begin, next) != next;
        has_more |= begin < end;
      }
      if (has_more && !has_moved) return {"a page made no progress"};
    }
    return found;
  }

  std::vector<Batches> logs;
  std::vector<OffsetRange> ranges;
  std::vector<std::string> matching;  // in the order of writing
};

TEST(MergedSearches, ReturnEachMatchOnceAndInTheOrderOfTime) {
  for (unsigned seed = 0; seed < 60; ++seed) {
    std::mt19937 random(seed);
    const bool is_in_order = seed % 3 != 0, is_newest = seed % 2 == 0;
    const RandomTopic topic(random, is_in_order);
    const RecordSearch search{
        .matches = [](const Record& record) { return record.value->front() == 'y'; },
        .order = is_newest ? RecordSearch::Order::kNewest : RecordSearch::Order::kOldest,
        .scan_bytes = std::int64_t{1} << random() % 25};
    std::vector<std::string> found = topic.search({.limit = static_cast<std::int32_t>(1 + random() % 20),
                                                   .max_bytes = std::int64_t{1} << random() % 21,
                                                   .search = search});
    if (is_newest) std::ranges::reverse(found);
    if (is_in_order) EXPECT_EQ(found, topic.matching) << "seed " << seed;
    EXPECT_TRUE(std::ranges::is_permutation(found, topic.matching)) << "seed " << seed;
  }
}

TEST(CatchUpTimes, FollowTheFallSinceThePeak) {
  const auto estimate = [](std::int64_t lag, const std::vector<std::optional<std::int64_t>>& lags) {
    std::vector<HistoryPoint> points;
    for (const auto& one : lags) points.push_back({1000 * std::ssize(points), {}, {}, one});
    return catch_up_ms(lag, points);
  };
  EXPECT_EQ(estimate(800, {0, 1000, 1000, 900, 800}), 8000);
  EXPECT_EQ(estimate(0, {}), 0);
  EXPECT_EQ(estimate(5, {}), std::nullopt);
  EXPECT_EQ(estimate(5, {3, 4, 5}), std::nullopt);
  EXPECT_EQ(estimate(5, {9, std::nullopt}), std::nullopt);
  EXPECT_EQ(estimate(5, {9, 5, 5, 5, 5, 5, 5, 5}), std::nullopt) << "the fall is too old";
  EXPECT_EQ(estimate(5, {9, 7, 5, 5, 5, 5}), std::nullopt) << "the consumer has stopped";
}

}  // namespace
}  // namespace barnabas::services::cluster
