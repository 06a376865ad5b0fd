// What is wrong with a log whose files have lost synced records.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace barnabas::storage {

struct Damage {
  // The records from `from` to below `to` may be lost. The range is empty if only other bytes are wrong.
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::string cause;    // one line for the operator, about the first damage that was found
  bool is_cut = false;  // the log now ends before the damage, and gets the rest from its leader
  // Where the last damaged range begins; the records before it may be intact.
  std::int64_t last_from = from;
  // Of a log that is cut: its high watermark before. The copy is complete only if it gets that far.
  std::int64_t committed_end = 0;
  // Of a log that is cut: the offset from which it copies.
  std::int64_t cut_at = from;
  // If only the oldest segments are missing, as when an operator has removed them: their size. Otherwise 0.
  std::int64_t removed_bytes = 0;

  bool operator==(const Damage&) const = default;
};

// Widens `known` so that it covers `found`, too.
void add_damage(std::optional<Damage>& known, const Damage& found);

}  // namespace barnabas::storage
