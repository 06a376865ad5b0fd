// Brokers with logs in memory, and the steps of their backup.
#pragma once

#include "storage/backup/collector.h"
#include "storage/backup/keeper.h"
#include "storage/backup/log_download.h"
#include "storage/backup/pack_writer.h"
#include "storage/tests/tiering_support.h"

namespace barnabas::storage {

struct BackedLog {
  explicit BackedLog(int number = 0) {
    harness.topic_id = Uuid::reserved(static_cast<std::uint8_t>(100 + number));
    harness.config->segment_bytes = 100'000;
    log = harness.open().value();
  }
  PartitionById id() const { return {harness.topic_id, 0}; }
  void write(int batches, std::size_t bytes = 100, std::int32_t epoch = 0) {
    for (int i = 0; i < batches; ++i)
      ASSERT_TRUE(
          append(*log, make_batch({.count = 2, .timestamp = ++stamp, .value_bytes = bytes}), {}, epoch));
  }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
  std::int64_t stamp = 1000;
};

struct WrongClock final : Clock {
  std::int64_t wall_ms() const override { return right.wall_ms() + error_ms; }
  std::int64_t monotonic_ns() const override { return right.monotonic_ns(); }
  void advance_ms(std::int64_t ms) { right.advance_ms(ms); }
  ManualClock right;
  std::int64_t error_ms = 0;
};

// The keeper is its only broker.
class BackupWorld {
 public:
  static constexpr std::int64_t kHistoryMs = 100'000, kMergeMs = 30'000, kRoundMs = 1000;

  BackupWorld() { restart(); }

  BackedLog& add_log() {
    BackedLog& added = *logs.emplace_back(std::make_unique<BackedLog>(next_number_++));
    added.harness.clock.advance_ms(clock.monotonic_ms());
    return added;
  }
  void restart(std::int32_t epoch_step = 1) {
    keeper.emplace(store, "b/", clock, epoch += epoch_step,
                   Keeper::Settings{2 * kRoundMs, kHistoryMs, 6 * kRoundMs});
    report = Report();
    report.writer.token = ++token_;
    backups_.clear();
  }
  void pass(std::int64_t ms) {
    clock.advance_ms(ms);
    for (const auto& one : logs) one->harness.clock.advance_ms(ms);
  }

  // True if a point has all records.
  bool round() {
    pass(kRoundMs);
    if (!keeper->open([] { return StoreResult<void>(); })) return false;
    auto scope = std::make_shared<BackupScope>(BackupScope{0, {1}, {}, {}, {}});
    for (const auto& one : logs) {
      scope->topics[one->id().first] = one->id().first.to_string();
      scope->shares[one->id()] = epoch;
    }
    scope->definitions = backup_codec::fields_of(scope->topics);
    keeper->define(scope);
    keeper->take(1, report);
    if (const Writer writer = keeper->note().members.at(1).writer;
        std::exchange(report.writer, writer) != writer) {
      writer_.emplace(store, "b/", writer);
      backups_.clear();
    }
    std::erase_if(backups_, [&](const auto& entry) { return !scope->shares.contains(entry.first); });
    bool has_failed = false;
    PackWriter::Work work{{},
                          {40'000, kMergeMs, kHistoryMs},
                          1,
                          [](const LogBackup&) { return true; },
                          [] { return true; },
                          [&](const StoreError&) { has_failed = true; }};
    for (const auto& one : logs) {
      const auto& stored = keeper->draft().logs;
      LogBackup& backup =
          backups_
              .try_emplace(one->id(), *one->log, 1, epoch,
                           stored.contains(one->id()) ? std::optional(stored.at(one->id())) : std::nullopt)
              .first->second;
      EXPECT_TRUE(backup.look());
      backup.count_news(1, true, 0);
      work.logs.push_back(&backup);
    }
    writer_->upload_news(work);
    report.shares.clear();
    for (const auto& [id, backup] : backups_) report.shares[id] = {epoch, 0, backup.state(), {}};
    ++report.number;
    report.next_series = writer_->next_series();
    keeper->take(1, report);
    const bool is_whole = keeper->save() && !has_failed;
    writer_->rewrite(work);
    uploaded_bytes += writer_->take_uploaded_bytes();
    return is_whole;
  }

  BackupListing listing() { return list_backup(store, "b/").value(); }
  void collect(const Point* unsaved = nullptr) {
    const BackupListing all = listing();
    const std::int64_t from_ms = keeper->trusts_clock() ? all.oldest_kept(clock.wall_ms(), kHistoryMs) : -1;
    for (const std::string& key : find_expired(store, "b/", all, {from_ms, unsaved}).value())
      store.objects.erase("b/" + key);
    keeper->review(all, from_ms);
  }
  Point point(std::int64_t at_ms = INT64_MAX) {
    return load_point(store, "b/", *listing().at(at_ms)).value();
  }
  // Returns the problems.
  std::vector<std::string> load(BackedLog& into, const PartitionById& id, std::int64_t at_ms = INT64_MAX) {
    LogDownload download(store, *into.log);
    WantedRuns wanted = download.want(id, point(at_ms).logs.at(id));
    auto problems = read_runs(store, "b/", {&wanted, 1}, 1);
    if (!wanted.outcome) problems.push_back(wanted.outcome.error().message);
    into.log->set_high_watermark(INT64_MAX);
    return problems;
  }
  Buffer restored(const PartitionById& id, std::int64_t at_ms = INT64_MAX) {
    BackedLog other;
    EXPECT_EQ(load(other, id, at_ms), std::vector<std::string>());
    return all_bytes(*other.log);
  }
  std::size_t stored_bytes() {
    std::size_t bytes = 0;
    for (const auto& [key, object] : store.objects)
      bytes += key.starts_with("b/records/") ? object.size() : 0;
    return bytes;
  }

  MemoryStore store;
  WrongClock clock;
  std::vector<std::unique_ptr<BackedLog>> logs;
  std::optional<Keeper> keeper;
  Report report;
  std::int32_t epoch = 10;
  std::int64_t uploaded_bytes = 0;

 private:
  int next_number_ = 0;
  std::uint32_t token_ = 0;
  std::optional<PackWriter> writer_;
  std::map<PartitionById, LogBackup> backups_;
};

}  // namespace barnabas::storage
