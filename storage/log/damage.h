// What is wrong with a log whose files have lost synced records.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace barnabas::storage {

// The state of a log that was truncated before its damage, and gets the rest from its leader.
struct Copying {
  std::int64_t from = 0;
  bool operator==(const Copying&) const = default;
};

struct Damage {
  // The records from `from` to below `to` may be lost. The range is empty if only other bytes are wrong.
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::string cause;                    // one line for the operator, about the first damage that was found
  std::optional<Copying> copying = {};  // nullopt while the log has the damaged records
  // Where the last damaged range begins; the records before it may be intact.
  std::int64_t last_from = from;
  // The high watermark before a truncation, or 0. It is stored before the truncation begins, because a copy
  // is complete only if it gets that far.
  std::int64_t committed_end = 0;
  // If only the oldest segments are missing, as when an operator has removed them: their size. Otherwise 0.
  std::int64_t removed_bytes = 0;

  bool operator==(const Damage&) const = default;
};

// Widens `known` so that it covers `found`, too.
void add_damage(std::optional<Damage>& known, const Damage& found);

}  // namespace barnabas::storage
