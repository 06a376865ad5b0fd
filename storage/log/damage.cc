#include "storage/log/damage.h"

#include <algorithm>

namespace barnabas::storage {

void add_damage(std::optional<Damage>& known, const Damage& found) {
  if (!known || known->copying) {
    known = found;
    return;
  }
  const bool are_removed = known->removed_bytes > 0 && found.removed_bytes > 0;
  known->removed_bytes = are_removed ? known->removed_bytes + found.removed_bytes : 0;
  const bool are_empty = known->from == known->to && found.from == found.to;
  if (found.to > known->to || (found.to == known->to && found.last_from < known->last_from))
    known->last_from = found.last_from;
  known->from = std::min(known->from, found.from);
  known->to = are_empty ? known->from : std::max(known->to, found.to);
}

}  // namespace barnabas::storage
