#include "services/admin/cluster/paging/record_reader.h"

#include <deque>

#include "node/tests/one_log.h"
#include "records/batch_builder.h"
#include "storage/log/log_timestamps.h"

namespace barnabas::node {
namespace {

using testing::ElementsAre;

struct PartitionLog {
  std::int32_t partition = 0;
  const storage::Log* log = nullptr;
};

// Returns what a Fetch with read_committed would.
class StorageLog final : public services::cluster::ReadableLog {
 public:
  explicit StorageLog(const storage::Log& log) : log_(log) {}

  std::int64_t start_offset() const override { return log_.log_start_offset(); }
  std::int64_t last_stable_offset() const override { return log_.last_stable_offset(); }
  Result<Part, services::ClusterError> read(std::int64_t offset, std::int64_t bytes) const override {
    const auto found = log_.read(offset, bytes, true, storage::ReadBound::kLastStable).value();
    Part part{found.records.to_buffer(), {}};
    for (const auto& aborted : found.aborted) {
      part.aborted.emplace_back().producer_id = aborted.producer_id;
      part.aborted.back().first_offset = aborted.first_offset;
    }
    return part;
  }
  Result<std::optional<std::int64_t>, services::ClusterError> offset_at(
      std::int64_t timestamp_ms) const override {
    const auto found = storage::offset_for_timestamp(log_, timestamp_ms).value();
    return found ? std::optional(found->offset) : std::nullopt;
  }

 private:
  const storage::Log& log_;
};

Result<services::RecordPage, services::ClusterError> read_page(const std::vector<PartitionLog>& logs,
                                                               const services::RecordQuery& query) {
  std::vector<services::cluster::ReadablePartition> readable;
  for (const auto& [partition, log] : logs)
    readable.push_back({partition, std::make_unique<StorageLog>(*log)});
  return services::cluster::read_page(readable, query);
}

class RecordReaderTest : public testing::Test {
 protected:
  void append(const Buffer& batch, storage::AppendOrigin origin = storage::AppendOrigin::kClient) {
    const records::BatchView view(batch);
    const auto done = log->append_as_leader({&view, 1}, 0, {.origin = origin});
    ASSERT_TRUE(done) << done.error().message;
    log->set_high_watermark(log->log_end_offset());
  }
  // Producer -1 writes outside any transaction.
  void append(std::int64_t producer, const std::vector<std::string>& values, records::Codec codec = {}) {
    records::BatchOptions options;
    options.codec = codec;
    if (producer >= 0) {
      options.producer_id = producer;
      options.producer_epoch = 0;
      options.base_sequence = 0;
      options.transactional = true;
    }
    records::BatchBuilder builder(options);
    for (const std::string& value : values) builder.add(clock.wall_ms(), std::nullopt, as_bytes(value));
    append(builder.build());
  }
  void end(std::int64_t producer, bool committed) {
    records::BatchOptions options;
    options.producer_id = producer;
    options.producer_epoch = 0;
    append(records::end_transaction_batch(options, clock.wall_ms(), {committed, 0}),
           storage::AppendOrigin::kCoordinator);
  }

  services::RecordPage read(std::int64_t offset, std::int32_t limit = 100, std::int64_t max_bytes = 1 << 20) {
    services::RecordQuery query;
    query.start = services::FromOffsets{{offset}};
    query.limit = limit;
    query.max_bytes = max_bytes;
    return read({{0, log}}, query);
  }
  static services::RecordPage read(const std::vector<PartitionLog>& logs,
                                   const services::RecordQuery& query) {
    auto page = read_page(logs, query);
    EXPECT_TRUE(page) << page.error().message;
    return page ? std::move(*page) : services::RecordPage();
  }
  static std::vector<std::string> values(const services::RecordPage& page) {
    std::vector<std::string> out;
    for (const auto& record : page.records) out.emplace_back(as_text(*record.value));
    return out;
  }

  OneLog one;
  ManualClock& clock = one.clock;
  storage::Log* log = one.log.get();  // append() writes to this log
};

TEST_F(RecordReaderTest, ReturnsOnlyCommittedRecords) {
  append(5, {"aborted"});
  append(6, {"committed"});
  append(-1, {"plain"});
  end(5, false);
  end(6, true);
  append(7, {"open"});
  append(-1, {"behind an open transaction"});
  const auto page = read(0);
  EXPECT_THAT(values(page), ElementsAre("committed", "plain"));
  ASSERT_EQ(page.partitions.size(), 1u);
  EXPECT_EQ(page.partitions[0].latest_offset, 5);
  EXPECT_EQ(page.partitions[0].next_offset, 5);
}

TEST_F(RecordReaderTest, EndsAPageAtItsLimits) {
  append(-1, {"one", "two", "three", "four"}, records::Codec::kZstd);
  EXPECT_THAT(values(read(1, 2)), ElementsAre("two", "three"));
  EXPECT_EQ(read(1, 2).partitions[0].next_offset, 3);
  EXPECT_THAT(values(read(0, 100, 7)), ElementsAre("one", "two"));
  EXPECT_THAT(values(read(2, 100, 1)), ElementsAre("three")) << "at least one record is returned";
}

TEST_F(RecordReaderTest, OffsetBelowLogStartBeginsAtLogStart) {
  append(-1, {"gone"});
  append(-1, {"kept"});
  ASSERT_TRUE(log->delete_records_before(1));
  const auto page = read(0);
  EXPECT_THAT(values(page), ElementsAre("kept"));
  EXPECT_EQ(page.partitions[0].earliest_offset, 1);
}

TEST_F(RecordReaderTest, TailCountsRecordsWithoutMarkers) {
  for (const std::int64_t producer : {5, 6, 7}) {
    append(producer, {std::to_string(producer)});
    end(producer, true);
  }
  services::RecordQuery query{.start = services::FromTail{2}, .limit = 100, .max_bytes = 1 << 20};
  EXPECT_THAT(values(read({{0, log}}, query)), ElementsAre("6", "7"));
  query.start = services::FromTail{INT64_MAX};
  EXPECT_THAT(values(read({{0, log}}, query)), ElementsAre("5", "6", "7"));
}

class MergedRecordsTest : public RecordReaderTest {
 protected:
  MergedRecordsTest() {
    const auto rules = std::make_shared<storage::LogConfig>();
    for (std::int32_t number = 0; number < 3; ++number) {
      held_.push_back(*one.logs->get_or_create({"t", number}, one.topic_id, rules));
      logs.push_back({number, held_.back().get()});
    }
  }
  void put(std::size_t partition, std::int64_t time_ms, const std::string& value) {
    log = held_[partition].get();
    records::BatchBuilder builder(records::BatchOptions{});
    builder.add(time_ms, std::nullopt, as_bytes(value));
    append(builder.build());
  }
  void go_to(std::size_t partition) { log = held_[partition].get(); }

  // Reads all pages in order, starting with the first.
  std::vector<std::string> read_pages(std::int32_t limit, std::int64_t max_bytes) const {
    services::RecordQuery query{.limit = limit, .max_bytes = max_bytes};
    std::vector<std::string> all;
    for (bool more = true; more;) {
      const services::RecordPage page = read(logs, query);
      EXPECT_LE(page.records.size(), static_cast<std::size_t>(limit));
      for (std::string& value : values(page)) all.push_back(std::move(value));
      more = false;
      services::FromOffsets next;
      for (const services::PartitionOffsets& partition : page.partitions) {
        next.offsets.push_back(partition.next_offset);
        more |= partition.next_offset < partition.latest_offset;
      }
      if (page.records.empty() && more) ADD_FAILURE() << "a page without records";
      if (page.records.empty()) break;
      query.start = std::move(next);
    }
    return all;
  }

  std::vector<PartitionLog> logs;

 private:
  std::vector<std::shared_ptr<storage::Log>> held_;
};

TEST_F(MergedRecordsTest, AreOrderedByTimeThenPartition) {
  put(2, 10, "a");
  put(0, 30, "d");
  put(1, 20, "b");
  put(1, 30, "e");
  put(2, 20, "c");
  put(1, 30, "f");
  const auto page = read(logs, {.limit = 100, .max_bytes = 1 << 20});
  EXPECT_THAT(values(page), ElementsAre("a", "b", "c", "d", "e", "f"));
  std::vector<std::int32_t> partitions;
  for (const services::Record& record : page.records) partitions.push_back(record.partition);
  EXPECT_THAT(partitions, ElementsAre(2, 1, 2, 0, 1, 1));
  const auto late = read(logs, {.start = services::FromTime{21}, .limit = 2, .max_bytes = 1 << 20});
  EXPECT_THAT(values(late), ElementsAre("d", "e"));
  EXPECT_EQ(late.partitions[1].next_offset, 2);
  EXPECT_EQ(late.partitions[2].next_offset, 2);
}

// Timestamps go up and down, as with several producers. Each partition must keep its order for any page size.
TEST_F(MergedRecordsTest, PagesReturnEachRecordOnceInMergeOrder) {
  const auto random = seeded_random(7);
  std::vector<std::deque<std::pair<std::int64_t, std::string>>> waiting(logs.size());
  for (int number = 0; number < 90; ++number) {
    const std::size_t partition = random->below(logs.size());
    const auto time_ms = static_cast<std::int64_t>(1000 + number / 2 + static_cast<int>(random->below(20)));
    waiting[partition].emplace_back(time_ms, std::to_string(number));
    put(partition, time_ms, std::to_string(number));
  }
  std::vector<std::string> merged;
  while (merged.size() < 90) {
    auto* first = &waiting.front();
    for (auto& records : waiting)
      if (first->empty() || (!records.empty() && records.front().first < first->front().first))
        first = &records;
    merged.push_back(std::move(first->front().second));
    first->pop_front();
  }
  EXPECT_EQ(read_pages(1000, 1 << 20), merged);
  EXPECT_EQ(read_pages(7, 1 << 20), merged);
  EXPECT_EQ(read_pages(1000, 9), merged);
  EXPECT_EQ(read_pages(1, 1), merged);
}

TEST_F(MergedRecordsTest, TailHasTheNewestOfAllPartitions) {
  std::vector<std::string> committed;
  for (int number = 0; number < 60; ++number) {
    const auto partition = static_cast<std::size_t>(number % 3);
    if (partition == 0) clock.advance_ms(1);
    // The newest records are all in one partition.
    if (number >= 50) clock.advance_ms(1);
    go_to(number < 50 ? partition : 1);
    append(number, {std::to_string(number)});
    end(number, number % 4 != 0);
    if (number % 4 != 0) committed.push_back(std::to_string(number));
  }
  for (const std::size_t count : {0, 1, 6, 20, 1000}) {
    const auto page = read(
        logs,
        {.start = services::FromTail{static_cast<std::int64_t>(count)}, .limit = 1000, .max_bytes = 1 << 20});
    const auto shown = static_cast<std::ptrdiff_t>(std::min(count, committed.size()));
    EXPECT_EQ(values(page), std::vector<std::string>(committed.end() - shown, committed.end())) << count;
    for (const services::PartitionOffsets& partition : page.partitions)
      EXPECT_EQ(partition.next_offset, partition.latest_offset);
  }
  const auto refused = read_page(logs, {.start = services::FromTail{10'001}, .limit = 1, .max_bytes = 1});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, services::ClusterError::Kind::kBadRequest);
}

TEST_F(MergedRecordsTest, NewerRecordsWaitUntilAbortedOnesAreSkipped) {
  const std::vector<std::string> large(14, std::string(1 << 20, 'x'));
  go_to(0);
  for (const std::int64_t producer : {1, 2, 3, 4, 5}) {  // 70 MiB, more than the read limit for a page
    append(producer, large);
    end(producer, false);
  }
  append(-1, {"first"});
  clock.advance_ms(1);
  go_to(1);
  append(-1, {"second"});
  services::RecordQuery query{.limit = 100, .max_bytes = 1 << 20};
  const auto page = read(logs, query);
  EXPECT_TRUE(page.records.empty());
  EXPECT_GT(page.partitions[0].next_offset, 0);
  EXPECT_LT(page.partitions[0].next_offset, page.partitions[0].latest_offset);
  EXPECT_EQ(page.partitions[1].next_offset, 0);
  query.start = services::FromOffsets{{page.partitions[0].next_offset, page.partitions[1].next_offset}};
  EXPECT_THAT(values(read(logs, query)), ElementsAre("first", "second"));
}

}  // namespace
}  // namespace barnabas::node
