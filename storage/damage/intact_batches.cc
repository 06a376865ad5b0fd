#include "storage/damage/intact_batches.h"

#include <algorithm>

#include "storage/damage/log_repair.h"
#include "storage/damage/salvage.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

// Takes batches up to the first hole. If that is at the wanted offset, it finds the hole's end instead.
class IntactReader {
 public:
  IntactReader(const Log& log, std::int64_t offset, std::int64_t max_bytes)
      : log_(log), next_(offset), max_bytes_(max_bytes) {
    if (const auto damage = log.damage(); damage && !damage->copying) damage_ = *damage;
  }

  // Returns false when the result is complete.
  IoResult<bool> read(const Segment& segment, std::int64_t end_offset) {
    if (segment.size() == 0) return true;
    const auto file = segment.file();
    if (!file) return std::unexpected(file.error());
    const std::int64_t size = segment.size();
    const std::int64_t position =
        std::min(segment.position_before(std::max(next_ - 1, segment.base_offset())).value_or(0), size);
    SoundBatches batches(**file, {position, size, segment.base_offset(), end_offset});
    std::optional<std::int64_t> last_timestamp;
    if (position == 0) last_timestamp = 0;
    for (;;) {
      const auto batch = batches.next();
      if (!batch) return std::unexpected(batch.error());
      if (const auto& skipped = batches.skipped(); skipped && skipped->end_offset > next_) {
        log_.suspect(std::max(skipped->offset, next_));
        is_in_hole_ |= skipped->end_offset > skipped->offset;
      }
      if (*batch == nullptr) return true;
      const bool is_stand_in = is_filler(**batch) || may_be_salvaged_marker(**batch, last_timestamp);
      if ((*batch)->next_offset() > next_ && !take(**batch, is_stand_in)) return false;
      if (!is_stand_in) last_timestamp = (*batch)->max_timestamp();
    }
  }

  IntactBatches result(std::int64_t log_end) && { return {std::move(records_), hole_end_.value_or(log_end)}; }

 private:
  bool is_damaged(std::int64_t from, std::int64_t to) const {
    return std::max(from, damage_.from) < std::min(to, damage_.to);
  }

  bool take(const records::BatchView& batch, bool is_stand_in) {
    const bool is_missing = is_stand_in && is_damaged(batch.base_offset(), batch.next_offset());
    is_in_hole_ |= is_missing || is_damaged(next_, batch.base_offset());
    if (is_in_hole_) {
      if (!is_missing) hole_end_ = batch.base_offset();
      return is_missing && records_.empty();
    }
    records_.insert(records_.end(), batch.bytes().begin(), batch.bytes().end());
    next_ = batch.next_offset();
    return std::ssize(records_) < max_bytes_;
  }

  const Log& log_;
  std::int64_t next_;
  const std::int64_t max_bytes_;
  Damage damage_;
  Buffer records_;
  bool is_in_hole_ = false;
  std::optional<std::int64_t> hole_end_;
};

}  // namespace

StorageResult<IntactBatches> read_intact(Log& log, std::int64_t offset, std::int64_t max_bytes) {
  if (log.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log.partition().to_string());
  if (lacks_only_oldest(log)) {
    const auto first = LogRepair(log).first_record();
    if (!first) return std::unexpected(first.error());
    if (offset < *first) return IntactBatches{{}, *first};
  }
  // The damage is taken first: the segments of an earlier view could have fillers that are repaired by now.
  IntactReader reader(log, offset, max_bytes);
  const CleaningView view = log.cleaning_view();
  for (std::size_t i = view.index_of(offset); i < view.segments.size(); ++i) {
    // The active segment may have grown beyond the view.
    const auto goes_on =
        reader.read(*view.segments[i], i + 1 < view.segments.size() ? view.end_of(i) : INT64_MAX);
    if (!goes_on) return fail(StorageErrorCode::kDamaged, goes_on.error().to_string());
    if (!*goes_on) break;
  }
  return std::move(reader).result(view.log_end_offset);
}

}  // namespace barnabas::storage
