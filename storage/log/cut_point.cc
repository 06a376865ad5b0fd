#include "storage/log/cut_point.h"

#include <algorithm>

#include "storage/log/sound_batches.h"

namespace barnabas::storage {

IoResult<CutPoint> find_cut_point(const Segment& segment, std::int64_t offset, std::int64_t end_offset) {
  if (offset <= segment.base_offset() || segment.size() == 0) return CutPoint{0, offset};
  const auto start = segment.position_before(offset - 1);
  if (!start) return std::unexpected(start.error());
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  SoundBatches batches(**file, {*start, segment.size(), segment.base_offset(), end_offset});
  CutPoint cut{*start, offset};
  while (batches.next_offset() < offset) {
    const auto batch = batches.next();
    if (!batch) return std::unexpected(batch.error());
    if (const auto& skipped = batches.skipped()) {
      cut.position = skipped->end_position;
      cut.damage = cut.damage.value_or(skipped->offset);
    }
    if (*batch == nullptr) break;
    if ((*batch)->next_offset() <= offset)
      cut.position = batches.end_position();
    else
      cut.offset = std::min(offset, (*batch)->base_offset());
  }
  return cut;
}

}  // namespace barnabas::storage
