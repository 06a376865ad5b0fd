#include "storage/damage/segment_check.h"

#include <cerrno>

#include "common/strings/text.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

void SegmentFindings::compare_offsets(std::optional<std::uint32_t> expected_sum, std::int64_t base_offset) {
  if (offsets_sum && expected_sum && offsets_sum != expected_sum)
    damage = Damage{base_offset, base_offset,
                    concat(offset_name(base_offset), ".log has a batch with another offset than it had")};
}

IoResult<SegmentFindings> check_segment(File& file, std::string_view name, const FileRange& range,
                                        const LeaderEpochCache& epochs, std::int64_t bytes_max,
                                        std::int64_t offset_max) {
  SegmentFindings findings;
  findings.next_offset = range.offset;
  SoundBatches batches(file, range);
  std::uint32_t sum = 0;
  for (;;) {
    findings.is_complete = findings.bytes < bytes_max && findings.next_offset < offset_max;
    if (!findings.is_complete) break;
    const auto batch = batches.next();
    if (!batch && batch.error().code == ENOTSUP) {
      findings.next_offset = range.end_offset;
      return findings;
    }
    if (!batch) return std::unexpected(batch.error());
    if (const auto& skipped = batches.skipped())
      add_damage(findings.damage, {skipped->offset, skipped->end_offset,
                                   concat(name, " has ", skipped->end_position - skipped->position,
                                          " damaged bytes at position ", skipped->position)});
    findings.bytes = batches.end_position() - range.position;
    if (*batch == nullptr) break;
    sum += static_cast<std::uint32_t>((*batch)->last_offset());
    findings.next_offset = (*batch)->next_offset();
    findings.sound_bytes = findings.bytes;
    if (batches.corrected_epoch(epochs))
      add_damage(findings.damage,
                 {(*batch)->base_offset(), (*batch)->base_offset(),
                  concat(name, " has a wrong leader epoch at position ", batches.position())});
  }
  if (findings.sound_bytes == range.end_position && !findings.damage) findings.offsets_sum = sum;
  return findings;
}

void keep_inside(Damage& damage, std::int64_t last_offset) {
  if (damage.from > last_offset) damage.from = damage.to = damage.last_from = last_offset;
}

}  // namespace barnabas::storage
