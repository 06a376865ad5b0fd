#include "proxy/switch/tail.h"

#include <algorithm>
#include <set>

namespace barnabas::proxy {

std::optional<std::map<std::int64_t, std::int64_t>> match_tail(const RecordMarks& originals,
                                                               const RecordMarks& copies) {
  std::map<std::int64_t, std::int64_t> places;
  std::set<std::size_t> later_keys;
  auto rest = copies.rbegin();
  for (auto original = originals.rbegin(); original != originals.rend(); ++original) {
    const auto copy =
        std::find_if(rest, copies.rend(), [&](const RecordMark& one) { return one.is_copy_of(*original); });
    if (copy != copies.rend()) {
      places[original->offset] = copy->offset;
      if (original->key != 0) later_keys.insert(original->key);
      rest = copy + 1;
      continue;
    }
    // Compaction needs a later record with the same key, and leaves a gap.
    const std::int64_t before = rest == copies.rend() ? -1 : rest->offset;
    if (!later_keys.contains(original->key) || before + 1 == places.begin()->second) return std::nullopt;
  }
  return places;
}

}  // namespace barnabas::proxy
