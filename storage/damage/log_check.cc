#include "storage/damage/log_check.h"

#include <algorithm>

#include "common/logging.h"
#include "storage/damage/segment_check.h"
#include "storage/log/log_parts.h"
#include "storage/log/removed_segments.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger log_check_logger("storage.Log");

// Checks about `max_bytes` from `offset` on, or the whole segment if there is damage among them.
IoResult<SegmentFindings> check_from(const Segment& segment, const FileRange& whole, std::int64_t offset,
                                     const LeaderEpochCache& epochs, std::int64_t max_bytes) {
  const std::string name = file_name(segment.base_offset(), ".log");
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  // An index entry leads near the offset. Reading from there also checks the headers that a look-up passes.
  FileRange part = whole;
  part.position = std::min(segment.position_before(offset).value_or(0), whole.end_position);
  const auto first = segment.find(offset, whole.end_position);
  const std::int64_t lead = first && *first ? (*first)->position - part.position : whole.end_position;
  const auto findings = check_segment(**file, name, part, epochs, std::max(max_bytes, lead + 1));
  return findings && findings->damage ? check_segment(**file, name, whole, epochs) : findings;
}

// Compares the offsets of a closed segment with its sum, or gives it one. `last` are the findings of the
// check's last step, which has the sum only if it began at the first batch.
IoResult<SegmentFindings> check_offsets(Segment& segment, const FileRange& whole,
                                        const SegmentFindings& last) {
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  const std::string name = file_name(segment.base_offset(), ".log");
  auto findings = last.offsets_sum ? last : check_segment(**file, name, whole, {});
  if (!findings) return findings;
  if (!segment.offsets_sum()) segment.set_offsets_sum(findings->offsets_sum);
  findings->compare_offsets(segment.offsets_sum(), segment.base_offset());
  return findings;
}

StorageResult<void> repair_indexes(Log& log, const SegmentPtr& segment) REQUIRES(log_swap) {
  const auto sound = segment->has_sound_indexes();
  if (!sound) return fail(StorageErrorCode::kInvalidFile, sound.error().to_string());
  if (*sound) return {};
  log_check_logger.warn("Rebuilding the damaged indexes of ", segment->path(".log"));
  {
    const MutexLock writer(log.parts().locks.writer());
    if (segment == log.parts().segments.for_writer().back())
      if (auto done = roll_to(log, log.log_end_offset()); !done) return done;
  }
  if (auto done = segment->rebuild_indexes(); !done) return log.parts().folder.io_failure(done.error());
  return {};
}

}  // namespace

StorageResult<CheckedPart> check_records(Log& log, std::int64_t offset, std::int64_t max_bytes) {
  if (auto done = notice_removed_segments(log, offset); !done) return std::unexpected(done.error());
  // Keeps truncations and compactions away, whose work would look like damage.
  const MutexLock swap(log.parts().locks.swap());
  CleaningView view;
  LeaderEpochCache epochs;
  std::int64_t size = 0;
  std::size_t index = 0;
  {
    const MutexLock state(log.parts().locks.state());
    if (log.parts().folder.is_closed() || log.is_offline())
      return fail(StorageErrorCode::kClosed, log.partition().to_string());
    view = {log.parts().segments.all(), log.parts().segments.truncations(), log.local_start_offset(),
            log.log_end_offset()};
    offset = std::max(offset, view.log_start_offset);
    if (view.segments.empty() || offset >= view.log_end_offset) return CheckedPart{view.log_end_offset, 0};
    index = view.index_of(offset);
    size = view.segments[index]->size();
    epochs = log.parts().epochs.cache();
  }
  Segment& segment = *view.segments[index];
  const FileRange whole{0, size, segment.base_offset(), view.end_of(index)};
  auto findings = check_from(segment, whole, offset, epochs, max_bytes);
  if (findings && findings->next_offset >= whole.end_offset) findings->is_complete = true;
  // Only a segment with gaps is worth a second reading.
  if (findings && findings->is_complete && !findings->damage && index + 1 < view.segments.size() &&
      (log.config()->cleanup_compact || segment.order().has_gaps())) {
    if (!segment.offsets_sum()) log.parts().inventory.note_news();
    findings = check_offsets(segment, whole, *findings);
  }
  if (!findings && (findings.error().is_no_space() || findings.error().is_too_many_files()))
    return log.parts().folder.io_failure(findings.error());
  if (!findings) {
    // An unreadable segment counts as damage of this log. The log directory stays online.
    if (findings.error().is_not_found()) (void)segment.files().create_log();
    findings = SegmentFindings{Damage{whole.offset, whole.end_offset, findings.error().to_string()}};
  }
  if (findings->damage) {
    keep_inside(*findings->damage, whole.end_offset - 1);
    log.note_damage(*findings->damage);
    const auto stored = log.parts().inventory.write(INT64_MAX, {}, true);
    log.parts().health.report_damage();
    if (!stored) return std::unexpected(stored.error());
  } else if (findings->is_complete) {
    if (auto done = repair_indexes(log, view.segments[index]); !done) return std::unexpected(done.error());
  }
  return CheckedPart{findings->is_complete ? whole.end_offset : findings->next_offset, findings->bytes};
}

}  // namespace barnabas::storage
