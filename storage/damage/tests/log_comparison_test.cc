#include "storage/damage/log_comparison.h"

#include <gtest/gtest.h>

#include <functional>

#include "common/strings/text.h"
#include "storage/tests/compaction_support.h"

namespace barnabas::storage {
namespace {

// Two replicas that get the same batches, except where a test says otherwise.
class Replicas {
 public:
  static constexpr int kBoth = -1, kNeither = 2;

  explicit Replicas(bool is_compacted = true) : is_compacted_(is_compacted) {
    for (std::size_t i = 0; i < 2; ++i) {
      LogHarness& harness = harnesses_[i];
      harness.directory = concat("/", i, "/topic-0");
      harness.config->cleanup_compact = is_compacted;
      harness.config->delete_retention_ms = 0;
      harness.config->segment_bytes = i == 0 ? 400 : 1000;
      logs_[i] = harness.open().value();
    }
  }

  Log& operator[](std::size_t i) { return *logs_[i]; }

  void add(Buffer batch, int only = kBoth) {
    records::set_base_offset(batch, next_);
    records::set_leader_epoch(batch, 0);
    const records::BatchView view{ByteView(batch)};
    next_ = view.next_offset();
    for (std::size_t i = 0; i < 2; ++i) {
      if (only != kBoth && static_cast<std::size_t>(only) != i) continue;
      EXPECT_TRUE(logs_[i]->append_as_follower({&view, 1}));
      logs_[i]->raise_high_watermark(next_);
    }
  }
  void add_keys(int from, int to, int only = kBoth) {
    for (int key = from; key < to; ++key) add(keyed(concat("k", key), "v"), only);
  }
  void rewind() { --next_; }
  void clean(std::size_t i) { EXPECT_TRUE(logs_[i]->roll() && compact(*logs_[i])); }

  // `meanwhile` runs before each read.
  LogDifference compare(const std::function<void()>& meanwhile = [] {}, std::size_t keys_max = 1000) {
    LogComparison comparison({0, next_}, is_compacted_, keys_max);
    const auto read = [&](Log& log) {
      meanwhile();
      const auto excerpt = LogExcerpt::read(log, comparison.position(), comparison.end(), 300);
      return excerpt ? excerpt->prints(7).value() : RecordFingerprints{-1};
    };
    while (!comparison.is_done()) {
      const RecordFingerprints first = read(*logs_[0]), second = read(*logs_[1]);
      if (const std::int64_t to = std::min(first.to, second.to); to >= 0)
        comparison.take(first.records, second.records, to, next_);
      else
        comparison.skip_to(std::max(logs_[0]->log_start_offset(), logs_[1]->log_start_offset()), next_);
    }
    return comparison.difference();
  }

 private:
  const bool is_compacted_;
  SimulatedFileSystem files_;
  std::array<LogHarness, 2> harnesses_{LogHarness(files_), LogHarness(files_)};
  std::array<std::shared_ptr<Log>, 2> logs_;
  std::int64_t next_ = 0;
};

using Ranges = std::array<std::optional<OffsetRange>, 2>;

TEST(LogComparison, FindsAHoleInEitherReplica) {
  for (const bool is_compacted : {true, false})
    for (const int whole : {0, 1}) {
      Replicas replicas(is_compacted);
      replicas.add_keys(0, 20);
      replicas.add_keys(20, 70, whole);
      replicas.add_keys(70, 102);
      Ranges lost;
      lost[whole == 0 ? 1 : 0] = {20, 70};
      EXPECT_EQ(replicas.compare().lost, lost);
      EXPECT_EQ(replicas.compare([] {}, 8).lost, lost) << "with some of the keys";
    }
}

TEST(LogComparison, AHoleIncludesTheMarkersOfItsRecords) {
  Replicas replicas;
  replicas.add_keys(0, 2);
  replicas.add(transactional(1, 0, "a", "v"), 0);
  replicas.add(marker_batch(1, 0, true), 0);
  replicas.add_keys(2, 4);
  EXPECT_EQ(replicas.compare().lost, (Ranges{std::nullopt, OffsetRange{2, 4}}));
}

TEST(LogComparison, FindsALostAbortMarkerAfterTheOtherReplicaHasRemovedTheRecords) {
  Replicas replicas;
  replicas.add(transactional(1, 0, "a", "v"));
  replicas.add(marker_batch(1, 0, false), 0);
  replicas.add_keys(0, 3);
  EXPECT_EQ(replicas.compare().lost, (Ranges{std::nullopt, OffsetRange{1, 2}}));
  replicas.clean(0);
  EXPECT_EQ(replicas.compare().lost, (Ranges{std::nullopt, OffsetRange{1, 2}}));
}

TEST(LogComparison, FindsAMissedMarkerThatTheOtherReplicaHasRemoved) {
  Replicas replicas;
  replicas.add(transactional(1, 0, "k0", "v"), 1);
  replicas.add(marker_batch(1, 0, true), Replicas::kNeither);
  replicas.add_keys(0, 3);
  const LogDifference difference = replicas.compare();
  EXPECT_FALSE(difference.is_empty());
  EXPECT_EQ(difference.lacks_marker, (Ranges{std::nullopt, OffsetRange{0, 5}}));
}

TEST(LogComparison, AnOlderRecordProvesALostTombstone) {
  Replicas replicas;
  replicas.add_keys(0, 2);
  replicas.add(keyed("k0", std::nullopt), 0);
  replicas.add_keys(5, 6);
  replicas.add_keys(5, 7);
  replicas.clean(0);
  replicas.clean(1);
  EXPECT_EQ(replicas.compare().lost, (Ranges{std::nullopt, OffsetRange{2, 3}}));
}

TEST(LogComparison, AReplicaThatHasMissedAnExpiredTombstoneIsNotTakenForTheCompleteOne) {
  Replicas replicas;
  replicas.add_keys(0, 2);
  replicas.add(keyed("k0", std::nullopt), 0);
  replicas.add_keys(5, 7);
  replicas.clean(0);
  replicas.clean(0);
  const LogDifference difference = replicas.compare();
  EXPECT_EQ(difference.lacks, (Ranges{OffsetRange{0, 1}, std::nullopt}));
  EXPECT_EQ(difference.lost, Ranges());
}

TEST(LogComparison, NoReplicaIsCompleteIfBothLackRecordsOrTheyConflict) {
  for (const bool conflicts : {true, false}) {
    Replicas replicas(false);
    replicas.add_keys(0, 2, 0);
    replicas.add_keys(2, 3, 1);
    if (conflicts) {
      replicas.rewind();
      replicas.add_keys(9, 10, 0);
    }
    replicas.add_keys(3, 5);
    const LogDifference difference = replicas.compare();
    EXPECT_EQ(difference.conflict.has_value(), conflicts);
    EXPECT_EQ(difference.lacks[0].has_value(), !conflicts);
    EXPECT_EQ(difference.lost, Ranges());
  }
}

TEST(LogComparison, TheDigestDependsOnTheBatchesAndNotOnTheSegments) {
  Replicas replicas;
  replicas.add_keys(0, 30);
  replicas.add_keys(30, 31, 0);
  replicas.add_keys(31, 32);
  const auto digest = [&](std::size_t i, std::int64_t to) {
    return LogExcerpt::read(replicas[i], 1, to, 1 << 20).value().digest();
  };
  EXPECT_EQ(digest(0, 30), digest(1, 30));
  EXPECT_NE(digest(0, 32), digest(1, 32));
}

TEST(LogComparison, WritesCleaningsAndDeletionsDuringItRaiseNoAlarm) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const auto random = seeded_random(seed);
    Replicas replicas;
    std::int32_t sequence = 0;
    const auto change = [&] {
      const std::string key = concat("k", random->below(12));
      const auto value = random->below(4) == 0 ? std::nullopt : std::optional(concat(random->below(100)));
      Log& log = replicas[random->below(2)];
      const std::uint64_t kind = random->below(100);
      if (kind < 30) return replicas.add(keyed(key, value));
      if (kind < 45) return replicas.add(keyed_batch({{key, value}, {concat("k", random->below(40)), "v"}}));
      if (kind < 70) return replicas.add(transactional(1, sequence++, key, value));
      if (kind < 85) return replicas.add(marker_batch(1, 0, random->below(2) == 0));
      if (kind < 99) return replicas.clean(random->below(2));
      EXPECT_TRUE(log.delete_records_before(log.last_stable_offset() / 4));
    };
    for (int i = 0; i < 60; ++i) change();
    EXPECT_TRUE(replicas.compare(change).is_empty()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace barnabas::storage
