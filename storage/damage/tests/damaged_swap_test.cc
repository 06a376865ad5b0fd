// A crash at every operation of a cleaning, combined with damage to its .swap file or with a second crash.
#include <gtest/gtest.h>

#include <algorithm>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/log_repair.h"
#include "storage/directories/directory_check.h"
#include "storage/log/segment.h"
#include "storage/tests/compaction_support.h"

namespace barnabas::storage {
namespace {

// A cleaning makes two segments of six. Each of the six has records that stay.
struct SwappingMachine {
  explicit SwappingMachine(std::uint64_t seed) : files(seed) {
    harness.config->cleanup_compact = true;
    harness.config->cleanup_delete = false;
    EXPECT_TRUE(make_directories(files, harness.directory));
    log = harness.open({.is_new = true}).value();
    for (int i = 0; i < 18; ++i) {
      EXPECT_TRUE(append(*log, keyed(i % 3 == 0 ? "--" : concat(10 + i), "v")));
      if (i % 3 == 2) EXPECT_TRUE(log->roll());
    }
    EXPECT_TRUE(append(*log, keyed("active", "v")));
    EXPECT_TRUE(log->flush() && log->store_inventory() && files.sync_all("/"));
    harness.config->segment_bytes = 10 * static_cast<std::int32_t>(batch_bytes);
    values = last_values(*log);
  }
  // Returns false if the cleaning needs fewer operations.
  bool crash_in_cleaning(std::uint64_t operation, CrashLoss loss) {
    const std::uint64_t stop = files.operations() + operation;
    files.stop_at(stop);
    (void)compact(*log);
    const bool has_stopped = files.operations() >= stop;
    log.reset();
    files.crash(loss);
    return has_stopped;
  }
  bool open() {
    log = harness.open(kOptions).value_or(nullptr);
    if (log) log->set_high_watermark(log->log_end_offset());
    return log != nullptr;
  }
  std::string swap_path() const {
    for (const std::string& path : files.paths())
      if (path.ends_with(".log.swap")) return path;
    return {};
  }
  std::ptrdiff_t lost_values() const {
    EXPECT_TRUE(LogRepair(*log).give_up(0).value_or(false));  // readers stop at damage until then
    const auto now = last_values(*log);
    return std::ranges::count_if(values, [&](const auto& value) { return !now.contains(value.first); });
  }
  bool check_finds_loss() {
    return std::ranges::count(examine_log(files, harness.directory, kOptions).findings,
                              FileFinding::Kind::kLostRecords, &FileFinding::kind) > 0;
  }

  static constexpr LogOpenOptions kOptions{.recovery_point = 19};
  const std::size_t batch_bytes = keyed("--", "v").size();
  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
  std::map<std::string, std::optional<std::string>> values;
};

class DamagedSwap : public ::testing::Test {
 protected:
  void SetUp() override { set_log_level(LogLevel::kOff); }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  // Calls `then` with a new machine for each crash that leaves a .log.swap file.
  template <class Then>
  static void after_each_crash(Then then) {
    int count = 0;
    for (std::uint64_t round = 0; round < 4; ++round)
      for (std::uint64_t operation = 1; !HasFailure(); ++operation) {
        SCOPED_TRACE(concat("round ", round, ", operation ", operation));
        SwappingMachine machine(round * 1000 + operation);
        if (!machine.crash_in_cleaning(operation, round == 0 ? CrashLoss::kNothing : CrashLoss::kRandom))
          break;
        if (machine.swap_path().empty()) continue;
        ++count;
        then(machine);
      }
    EXPECT_TRUE(HasFailure() || count > 40) << count;
  }
};

TEST_F(DamagedSwap, AnIntactFileIsNotReported) {
  after_each_crash([](SwappingMachine& machine) {
    EXPECT_FALSE(machine.check_finds_loss());
    ASSERT_TRUE(machine.open());
    EXPECT_FALSE(machine.log->damage());
    EXPECT_EQ(machine.lost_values(), 0);
  });
}

TEST_F(DamagedSwap, ACutFileLosesNothingWithoutAReport) {
  for (const std::size_t half_batches : {0u, 2u, 3u, 10u})
    after_each_crash([&](SwappingMachine& machine) {
      Buffer bytes = *machine.files.content(machine.swap_path());
      bytes.resize(half_batches * machine.batch_bytes / 2);
      machine.files.put(machine.swap_path(), bytes);
      const bool is_found = machine.check_finds_loss();
      ASSERT_TRUE(machine.open());
      EXPECT_TRUE((machine.log->is_damaged() && is_found) || machine.lost_values() == 0) << half_batches;
    });
}

TEST_F(DamagedSwap, ADeletedFileLosesNothingWithoutAReport) {
  after_each_crash([](SwappingMachine& machine) {
    ASSERT_TRUE(machine.files.remove_file(machine.swap_path()));
    const bool is_found = machine.check_finds_loss();
    ASSERT_TRUE(machine.open());
    EXPECT_TRUE((machine.log->is_damaged() && is_found) || machine.lost_values() == 0);
  });
}

TEST_F(DamagedSwap, AFlippedBitLosesAtMostItsBatch) {
  for (const std::size_t batch : {0u, 2u, 5u})
    for (const std::size_t position : {4u, 7u, 11u, 65u})  // in the offset, the length and the record
      after_each_crash([&](SwappingMachine& machine) {
        Buffer bytes = *machine.files.content(machine.swap_path());
        bytes.at(batch * machine.batch_bytes + position) ^= 4;
        machine.files.put(machine.swap_path(), bytes);
        ASSERT_TRUE(machine.open());
        const int allowed = machine.log->is_damaged() ? 1 : 0;
        EXPECT_LE(machine.lost_values(), allowed) << batch << ' ' << position;
      });
}

TEST_F(DamagedSwap, APowerLossDuringTheRecoveryLosesNothingMore) {
  std::uint64_t count = 0;
  for (int attempt = 0; attempt < 8; ++attempt)
    after_each_crash([&](SwappingMachine& machine) {
      const bool flips = attempt % 2 == 1;
      Buffer bytes = *machine.files.content(machine.swap_path());
      bytes.back() ^= flips ? 1 : 0;
      machine.files.put(machine.swap_path(), bytes);
      machine.files.stop_at(machine.files.operations() + 1 + count++ * 7 % 41);
      machine.open();
      machine.log.reset();
      machine.files.crash(CrashLoss::kRandom);
      ASSERT_TRUE(machine.open());
      const int allowed = machine.log->is_damaged() ? 1 : 0;
      EXPECT_TRUE(flips || allowed == 0) << attempt;
      EXPECT_LE(machine.lost_values(), allowed) << attempt;
    });
}

TEST_F(DamagedSwap, ASourceThatIsPutBackHidesNothing) {
  SwappingMachine machine(1);
  const std::string path = concat(machine.harness.directory, '/', offset_name(3), ".log");
  const Buffer source = *machine.files.content(path);
  ASSERT_TRUE(compact(*machine.log) && machine.log->close());
  const std::string before = picture(*machine.log);
  machine.log.reset();
  machine.files.put(path, source);
  EXPECT_FALSE(machine.check_finds_loss());
  ASSERT_TRUE(machine.open());
  EXPECT_EQ(picture(*machine.log), before);
  EXPECT_EQ(machine.files.content(path + ".damaged"), source);
}

}  // namespace
}  // namespace barnabas::storage
