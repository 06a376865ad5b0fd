// A log with transactions, for tests that damage its files.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "storage/damage/log_checker.h"
#include "storage/damage/log_repair.h"
#include "storage/directories/directory_check.h"
#include "storage/log/log_retention.h"
#include "storage/log/log_timestamps.h"
#include "storage/tests/support.h"

namespace barnabas::storage {

using Offsets = std::set<std::int64_t>;
using Contents = std::map<std::string, Buffer>;

inline constexpr std::int64_t kFirstTimestamp = 1'700'000'000'000;

// The offsets that a consumer with read_committed gets, by the rule of Kafka's client.
inline Offsets committed_offsets(const Log& log) {
  Offsets visible;
  for (std::int64_t offset = log.log_start_offset(); offset < log.last_stable_offset();) {
    const auto read = log.read(offset, 1 << 20, true, ReadBound::kLastStable);
    if (!read || read->next_offset <= offset) {
      ADD_FAILURE() << "no progress at offset " << offset << ": " << (read ? "" : read.error().to_string());
      break;
    }
    std::vector<AbortedTransaction> aborted = read->aborted;
    std::set<std::int64_t> aborting;
    const Buffer bytes = read->records.to_buffer();
    for (const records::BatchView& batch : split_all(bytes)) {
      EXPECT_TRUE(batch.crc_is_valid()) << batch.base_offset();
      std::erase_if(aborted, [&](const AbortedTransaction& one) {
        return one.first_offset <= batch.last_offset() && (aborting.insert(one.producer_id), true);
      });
      if (batch.is_control()) {
        records::BatchRecords walk(batch);
        if (!records::parse_end_transaction(*walk.next())->committed) aborting.erase(batch.producer_id());
      } else if (!aborting.contains(batch.producer_id())) {
        for (std::int32_t i = 0; i < batch.count(); ++i) visible.insert(batch.base_offset() + i);
      }
    }
    offset = read->next_offset;
  }
  return visible;
}

// Four segments with three leader epochs. Two producers commit and abort in turn, across the segments.
struct DamagedLog {
  enum class Stop : std::uint8_t { kClean, kKill };

  explicit DamagedLog(Stop how) : stop(how) {
    harness.config->index_interval_bytes = 150;
    log = harness.open().value();
    for (int round = 0; round < 8; ++round) {
      write(-1, round);
      write(1, round);
      if (round > 0) end(2, round % 3 != 0, round);
      write(2, round);
      if (round == 3) remember_old();
      if (round % 2 == 1 && round < 7) {
        EXPECT_TRUE(log->roll());
      }
      write(1, round);
      end(1, round % 2 == 0, round);
    }
    end(2, false, 8);
    committed = committed_offsets(*log);
    end_offset = log->log_end_offset();
    epochs = log->epochs();
    EXPECT_TRUE(how == Stop::kClean ? log->close() : log->flush());
    EXPECT_TRUE(log->store_inventory());
    log.reset();
    files.crash(CrashLoss::kNothing);
  }

  static records::BatchOptions options_of(std::int64_t producer) {
    records::BatchOptions options;
    options.producer_id = producer;
    options.producer_epoch = 0;
    options.transactional = true;
    return options;
  }
  void write(std::int64_t producer, int round) {
    BatchSpec spec{.count = 2, .timestamp = kFirstTimestamp + log->log_end_offset(), .timestamp_step = 1};
    if (producer >= 0) {
      spec.options = options_of(producer);
      spec.options.base_sequence = std::exchange(sequences[producer], sequences[producer] + 2);
    }
    EXPECT_TRUE(append(*log, make_batch(spec), {}, round / 3));
  }
  void end(std::int64_t producer, bool commits, int round) {
    const Buffer marker = records::end_transaction_batch(
        options_of(producer), kFirstTimestamp + log->log_end_offset(), {commits, 0});
    EXPECT_TRUE(append(*log, marker, {.origin = AppendOrigin::kCoordinator}, round / 3));
  }
  void remember_old() {
    EXPECT_TRUE(log->flush() && log->store_inventory());
    for (const std::string& path : files.paths()) old[path] = *files.content(path);
  }

  LogOpenOptions options() const {
    const bool clean = stop == Stop::kClean;
    return {.clean = clean, .recovery_point = clean ? end_offset : end_offset - 1};
  }
  StorageResult<void> open() {
    auto opened = harness.open(options());
    if (!opened) return std::unexpected(opened.error());
    log = *opened;
    log->set_high_watermark(log->log_end_offset());
    return {};
  }
  void check_all() {
    LogChecker checker(harness.clock, {.bytes_per_second = 1 << 30});
    checker.step([this] { return std::vector{log}; });
  }
  // The offsets of the batches whose bytes differ between the two.
  static Offsets hit_offsets(const Buffer& before, const Buffer& after) {
    Offsets hit;
    for (const records::BatchView& batch : split_all(before)) {
      const auto at = static_cast<std::size_t>(batch.bytes().data() - before.data());
      if (after.size() >= at + batch.size_in_bytes() &&
          std::ranges::equal(batch.bytes(), ByteView(after).subspan(at, batch.size_in_bytes())))
        continue;
      for (std::int64_t offset = batch.base_offset(); offset < batch.next_offset(); ++offset)
        hit.insert(offset);
    }
    return hit;
  }

  // Gives the file other content, or deletes it. Then expects that nothing is lost but the records in changed
  // bytes, that such a loss is known, and that no aborted record appears.
  void expect_survives(const std::string& path, const std::optional<Buffer>& content) {
    const Offsets hit =
        path.ends_with(".log") ? hit_offsets(*files.content(path), content.value_or(Buffer())) : Offsets();
    if (content)
      files.put(path, *content);
    else
      ASSERT_TRUE(files.remove_file(path));
    const ExaminedLog examined = examine_log(files, harness.directory, options());
    const auto opened = open();
    ASSERT_TRUE(opened) << opened.error().to_string();
    expect_no_retention();
    check_all();
    // `storage check` has foretold what the node finds.
    const Damage damage = log->damage().value_or(Damage());
    EXPECT_EQ(std::ranges::count(examined.findings, FileFinding::Kind::kLostRecords, &FileFinding::kind) > 0,
              damage.from < damage.to);
    EXPECT_EQ(examined.end_offset, log->log_end_offset());
    if (!hit.empty()) {
      ASSERT_TRUE(log->is_damaged());
    }
    if (!path.ends_with(".log")) {
      ASSERT_FALSE(log->is_damaged()) << log->damage()->cause;
    }
    ASSERT_EQ(LogRepair(*log).give_up(), true);
    expect_records(hit);
    expect_timestamps(hit);
    EXPECT_EQ(log->epochs(), epochs);
    // A reader that has only the batches, such as a follower, comes to the same result.
    ASSERT_TRUE(log->close());
    log.reset();
    for (const std::string& other : files.paths())
      if (!other.ends_with(".log")) {
        ASSERT_TRUE(files.remove_file(other));
      }
    stop = Stop::kKill;
    ASSERT_TRUE(open());
    check_all();
    EXPECT_FALSE(log->is_damaged());
    expect_records(hit);
  }

  void expect_records(const Offsets& hit) {
    EXPECT_EQ(log->log_start_offset(), 0);
    EXPECT_EQ(log->log_end_offset(), end_offset);
    const Offsets visible = committed_offsets(*log);
    EXPECT_TRUE(std::ranges::includes(committed, visible)) << "an aborted record is visible";
    // After a kill, no snapshot tells that a last transaction was committed. It stays open.
    for (const std::int64_t offset : committed)
      if (!hit.contains(offset) && offset < log->last_stable_offset()) {
        EXPECT_TRUE(visible.contains(offset)) << offset;
      }
    if (hit.empty() || *hit.rbegin() < log->segments()[3].base_offset) {
      EXPECT_EQ(log->last_stable_offset(), end_offset);
    }
  }

  void expect_timestamps(const Offsets& hit) {
    for (const std::int64_t offset : committed) {
      if (hit.contains(offset)) continue;
      const auto found = offset_for_timestamp(*log, kFirstTimestamp + offset);
      ASSERT_TRUE(found && *found) << offset;
      EXPECT_EQ((*found)->offset, offset);
    }
  }

  // The newest record of the first segment is just young enough.
  void expect_no_retention() {
    if (log->is_damaged()) return;
    harness.config->retention_ms = 1000;
    harness.clock.advance_ms(kFirstTimestamp + log->segments()[1].base_offset - 1 + 1000 -
                             harness.clock.wall_ms());
    EXPECT_TRUE(enforce_retention(*log));
  }

  Stop stop;
  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
  std::map<std::int64_t, std::int32_t> sequences;
  Contents old;
  Offsets committed;
  std::vector<EpochEntry> epochs;
  std::int64_t end_offset = 0;
};

}  // namespace barnabas::storage
