// The audit log: who has logged in, what was refused, and what was changed.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "proxy/filters/access_rules.h"

namespace barnabas::proxy {

enum class AuditLevel : std::uint8_t { kNone, kRefusals, kAll };

struct AuditEvent {
  std::string_view event;   // "login", "connection", "request" or "change"
  std::string_view result;  // "accepted", "refused", "reported", "throttled", "passed" or "failed"
  std::string_view rule = {};
  std::string_view tenant = {};
  std::string_view api = {};
  std::string_view operation = {};
  std::string_view resource = {};
  std::string_view name = {};
  std::string_view detail = {};
};

// Counts events, and logs them under "proxy.audit" as lines of JSON. Any thread.
class Audit {
 public:
  // `clock` outlives the object.
  Audit(std::string cluster, AuditLevel level, const Clock& clock)
      : cluster_(std::move(cluster)), level_(level), clock_(clock) {}

  void write(const Requester& who, const AuditEvent& event);

  using Counts = std::map<std::tuple<std::string, std::string, std::string>, std::int64_t>;
  // By event, result and rule.
  Counts counts() const;

  // Equal events that are no changes and no accepted logins, at any level.
  struct Refused {
    std::size_t hash = 0;
    std::vector<std::pair<const char*, std::string>> fields;  // those of the line in the log
    std::int64_t count = 0, last_ms = 0;                      // since 1970
  };
  static constexpr std::size_t kMaxRefusals = 100;
  // The latest is last.
  std::vector<Refused> refusals() const;

  // Equal events within this time have one line; the next line says how many there were. Changes always have
  // one.
  static constexpr std::int64_t kFoldedMs = 10'000;
  // Of other events than changes.
  static constexpr std::int64_t kLinesPerSecond = 100;
  static constexpr std::size_t kMaxTextBytes = 1000;  // of each field

 private:
  struct Seen {
    std::int64_t logged_ms = 0;
    std::int64_t repeats = 0;
  };
  static constexpr std::size_t kMaxSeen = 10'000;

  void remember(std::size_t hash, std::span<const std::pair<const char*, std::string_view>> fields)
      REQUIRES(mutex_);

  const std::string cluster_;
  const AuditLevel level_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::vector<Refused> refusals_ GUARDED_BY(mutex_);
  Counts counts_ GUARDED_BY(mutex_);
  std::unordered_map<std::size_t, Seen> seen_ GUARDED_BY(mutex_);  // by the hash of the event
  std::int64_t second_ GUARDED_BY(mutex_) = 0;
  std::int64_t lines_ GUARDED_BY(mutex_) = 0;     // in that second
  std::int64_t left_out_ GUARDED_BY(mutex_) = 0;  // since the last line
};

}  // namespace barnabas::proxy
