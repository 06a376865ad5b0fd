#include "proxy/switch/log_matcher.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string_view>

namespace barnabas::proxy {
namespace {

using Marks = std::vector<RecordMark>;

// Feeds both logs in pieces, and returns whether the copy is complete.
bool is_complete(LogMatcher& matcher, const Marks& source, const Marks& target, std::int64_t last_gap = 0) {
  MarkQueue originals, copies;
  const auto feed = [](MarkQueue& queue, const Marks& log, std::size_t& next) {
    for (int count = 0; count < 100 && next < log.size(); ++count) queue.marks.push_back(log[next++]);
    queue.is_at_end = next == log.size();
    queue.cleaned = log.empty() ? 0 : log.back().cleaned;
  };
  for (std::size_t in_source = 0, in_target = 0; matcher.advance(originals, copies);) {
    feed(originals, source, in_source);
    feed(copies, target, in_target);
    copies.cleaned += last_gap;
  }
  return originals.marks.empty() && copies.marks.empty() && !matcher.open_replay() &&
         !matcher.missing_original() && !matcher.surplus_copy();
}

// A dot was cleaned, and a dash is a marker. Capitals have the same key, and T is its tombstone.
Marks spelled(std::string_view log) {
  Marks marks;
  std::int64_t offset = 0, cleaned = 0;
  for (const char letter : log) {
    if (letter == '.') ++cleaned;
    if (letter >= 'A')
      marks.push_back(
          {offset, 1, letter < 'a' ? 1U : 0U, static_cast<std::size_t>(letter), cleaned, letter == 'T'});
    ++offset;
  }
  return marks;
}

bool accepts(std::string_view source, std::string_view target) {
  LogMatcher matcher({});
  return is_complete(matcher, spelled(source), spelled(target),
                     static_cast<std::int64_t>(target.size() - 1 - target.find_last_not_of('.')));
}

TEST(SwitchMatcher, AReplayMustReachItsEnd) {
  for (const char* copy : {"abcd", "abbcd", "abcabcd", "abcdbabcd"})
    EXPECT_TRUE(accepts("ab-cd", copy)) << copy;
  for (const char* copy : {"", "bcd", "abcdb", "abcad", "abxbcd"})
    EXPECT_FALSE(accepts("ab-cd", copy)) << copy;
}

TEST(SwitchMatcher, CompactionNeedsAGapAndALaterRecord) {
  EXPECT_TRUE(accepts("xAB", "x.B"));
  EXPECT_TRUE(accepts("x..y", "xATy"));
  EXPECT_TRUE(accepts("xAT", "x.."));
  EXPECT_FALSE(accepts("xAB", "x-B"));
  EXPECT_FALSE(accepts("xAy", "x.y"));
  EXPECT_FALSE(accepts("x..y", "xAy"));
  EXPECT_FALSE(accepts("xABT", "x.B"));
}

TEST(SwitchMatcher, AReplayMustNotEndAtATombstone) {
  EXPECT_FALSE(accepts(".xTA", "xTAT"));
  EXPECT_FALSE(accepts("x.A", "xTAT"));
  EXPECT_FALSE(accepts("x.A.y", "xTATy"));
  EXPECT_TRUE(accepts(".xTA", "xTATA"));
  EXPECT_TRUE(accepts("x.A", "xTATA"));
}

TEST(SwitchMatcher, CountsDuplicatesAndTheErrorOfOneShift) {
  const auto expect = [](std::string_view source, std::string_view target, int duplicates, int error) {
    SCOPED_TRACE(target);
    LogMatcher matcher({});
    EXPECT_TRUE(is_complete(matcher, spelled(source), spelled(target)));
    EXPECT_EQ(matcher.duplicates(0), duplicates);
    EXPECT_EQ(matcher.duplicates(std::ssize(target)), 0);
    EXPECT_EQ(matcher.shift_error(0, std::ssize(source)), error);
  };
  expect("aabb", "aabb", 0, 0);
  expect("abcd", "abcabcd", 3, 3);
  expect("abcd", "abcdcd", 2, 2);
  expect("ab-cd-", "abcd", 0, 2);
  expect("x...A", "xA", 0, 3);
  expect("x..C", "xABC", 0, 0);
  expect("x..C", "xABCABC", 3, 3);
}

TEST(SwitchMatcher, FindsDuplicatesInTheCopyOfACleanedLog) {
  Marks source = spelled("......ABC"), target = spelled("ABCABC");
  for (Marks* log : {&source, &target})
    for (RecordMark& one : *log) one.timestamp_ms = static_cast<std::int64_t>(one.content);
  LogMatcher matcher({});
  EXPECT_TRUE(is_complete(matcher, source, target));
  EXPECT_GE(matcher.duplicates(0), 2);
}

// Two logs with a random history.
struct Mirror {
  explicit Mirror(unsigned seed) : random(seed) {}
  std::size_t below(std::size_t end) { return random() % end; }

  // With few `values`, records are equal.
  void write(std::size_t values, bool replays) {
    const std::size_t count = 20 + below(1200), keys = 1 + below(30), per_ms = 1 + below(100);
    const bool stamps = below(3) == 0;
    std::int64_t offset = 0;
    for (std::size_t at = 0; at < count; ++at) {
      if (below(10) == 0) offset += static_cast<std::int64_t>(below(5));  // markers and aborted records
      const std::size_t key = 1 + below(keys);
      source.push_back({offset++, static_cast<std::int64_t>(at / per_ms), key,
                        key + 100 * (values == 0 ? at : below(values))});
    }
    offset = 0;
    for (std::size_t at = 0, restarts = replays ? 3 : 0; at < count;) {
      RecordMark& copy = target.emplace_back(source[at++]);
      offset += below(20) == 0 ? 2 : 1;
      origin[offset] = copy.offset;
      copy.offset = offset;
      copy.has_append_time = stamps;
      if (stamps) copy.timestamp_ms = 5000 + offset;
      if (restarts > 0 && below(count / 2) == 0) {
        at = below(at);
        --restarts;
      }
    }
  }

  void clean(Marks& log) {
    const std::size_t end = below(log.size());
    std::map<std::size_t, std::size_t> latest;
    for (std::size_t at = 0; at < end; ++at) latest[log[at].key] = at;
    Marks kept;
    for (std::size_t at = 0; at < log.size(); ++at) {
      log[at].cleaned = static_cast<std::int64_t>(at - kept.size());
      if (at >= end || latest[log[at].key] == at) kept.push_back(log[at]);
    }
    log = kept;
  }

  std::int64_t expire(Marks& log) {
    log.erase(log.begin(), log.begin() + static_cast<std::ptrdiff_t>(below(log.size() / 2)));
    return log.front().offset;
  }

  // Each record that both logs have lies ahead of each position up to its own.
  bool skips_nothing(const LogMatcher& matcher) const {
    std::map<std::int64_t, std::int64_t> last_copy;
    for (const RecordMark& copy : target) last_copy[origin.at(copy.offset)] = copy.offset;
    const std::int64_t shift = matcher.least_shift(0);
    std::int64_t position = 0;
    for (const RecordMark& one : source)
      for (; last_copy.contains(one.offset) && position <= one.offset; ++position)
        if (std::max(matcher.place_of(position), position - shift) > last_copy[one.offset]) return false;
    return true;
  }

  std::mt19937 random;
  Marks source, target;
  std::map<std::int64_t, std::int64_t> origin;  // by the offset of the copy
};

constexpr unsigned kSeeds = 300;

TEST(SwitchMatcher, ReplaysGetTheLeastShiftWithAnyMemory) {
  for (unsigned seed = 0; seed < kSeeds; ++seed) {
    Mirror mirror(seed);
    mirror.write(seed % 3, true);
    LogMatcher matcher({.memory = seed % 2 == 0 ? 8U : 4096U});
    ASSERT_TRUE(is_complete(matcher, mirror.source, mirror.target)) << seed;
    EXPECT_TRUE(mirror.skips_nothing(matcher)) << seed;
    EXPECT_EQ(matcher.duplicates(0), std::ssize(mirror.target) - std::ssize(mirror.source)) << seed;
    if (seed % 3 != 0) continue;
    std::int64_t least = INT64_MIN;
    for (const auto& [copy, original] : mirror.origin) least = std::max(least, original - copy);
    EXPECT_EQ(matcher.least_shift(0), least) << seed;
  }
}

TEST(SwitchMatcher, EitherSideMayBeCleaned) {
  unsigned refused = 0;
  for (unsigned seed = 0; seed < 4 * kSeeds; ++seed) {
    Mirror mirror(seed);
    mirror.write(seed % 4 == 2 ? 3 : 0, seed % 4 == 1);
    if (seed % 3 != 0) mirror.clean(mirror.source);
    if (seed % 3 != 1) mirror.clean(mirror.target);
    LogMatcher matcher({});
    const bool is_accepted = is_complete(matcher, mirror.source, mirror.target);
    // In a cleaned target, replays and equal records can be ambiguous. The latest of each key is still safe.
    if (seed % 3 != 1 && (seed % 4 == 1 || seed % 4 == 2)) {
      if (!is_accepted) {
        ++refused;
        continue;
      }
      std::map<std::size_t, std::int64_t> latest;
      for (const RecordMark& one : mirror.source) latest[one.key] = one.offset;
      std::erase_if(mirror.source, [&](const RecordMark& one) { return latest[one.key] != one.offset; });
    }
    EXPECT_TRUE(is_accepted) << seed;
    EXPECT_TRUE(seed % 4 == 1 || matcher.duplicates(0) == 0) << seed;
    EXPECT_TRUE(!is_accepted || mirror.skips_nothing(matcher)) << seed;
  }
  EXPECT_LE(refused, kSeeds / 100);
}

TEST(SwitchMatcher, EitherSideMayBeginLater) {
  using enum LogMatcher::Longer;
  for (unsigned seed = 0; seed < kSeeds; ++seed) {
    Mirror mirror(seed);
    mirror.write(0, false);
    const std::int64_t source_first = mirror.expire(mirror.source),
                       target_first = mirror.expire(mirror.target);
    for (const auto longer : {kByTimestamps, kTarget, kSource}) {
      LogMatcher matcher({source_first, target_first, 64, longer});
      const bool is_accepted = is_complete(matcher, mirror.source, mirror.target);
      if (!matcher.has_match() && longer != kSource) continue;
      ASSERT_TRUE(is_accepted && mirror.skips_nothing(matcher)) << seed;
      EXPECT_EQ(matcher.expired_end(target_first) > source_first, mirror.origin[target_first] > source_first)
          << seed;
      EXPECT_EQ(matcher.older_end(source_first) > target_first, mirror.origin[target_first] < source_first)
          << seed;
      break;
    }
  }
}

TEST(SwitchMatcher, HolesAndAbortedRecordsAreFound) {
  for (unsigned seed = 0; seed < 2 * kSeeds; ++seed) {
    Mirror mirror(seed);
    mirror.write(seed % 3, seed % 3 == 0);
    const RecordMark victim = mirror.source[mirror.below(mirror.source.size())];
    const auto is_its_copy = [&](const RecordMark& one) {
      return mirror.origin[one.offset] == victim.offset;
    };
    LogMatcher matcher({.memory = 4096});
    if (seed % 2 == 0) {
      std::erase_if(mirror.target, is_its_copy);
    } else {
      RecordMark aborted = *std::ranges::find_if(mirror.target, is_its_copy);
      aborted.content = 99;
      matcher.note_aborted(aborted);
      mirror.target.insert(std::ranges::find_if(mirror.target, is_its_copy), aborted);
    }
    EXPECT_FALSE(is_complete(matcher, mirror.source, mirror.target)) << seed;
  }
}

}  // namespace
}  // namespace barnabas::proxy
