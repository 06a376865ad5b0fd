#include "storage/log/sound_batches.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

namespace barnabas::storage {
namespace {

constexpr std::int64_t kSearchBytes = 64 << 10;

// Two damaged epochs are rarely equal or in such a close order.
bool continues_epochs(const BatchScanner::Header& earlier, const BatchScanner::Header& later) {
  constexpr std::int32_t kMaxStep = 7;
  return earlier.leader_epoch >= 0 && later.leader_epoch >= earlier.leader_epoch &&
         later.leader_epoch - earlier.leader_epoch <= kMaxStep;
}

}  // namespace

IoResult<bool> is_message_set(File& file, std::int64_t position, std::int64_t end) {
  // Offset and size as in a batch, then a CRC-32 (not CRC-32C) of everything after the CRC.
  std::array<std::uint8_t, records::kLogOverheadBytes + 4> head{};
  const auto got = file.read_at(position, head);
  if (!got) return std::unexpected(got.error());
  const auto size = load_be<std::int32_t>(head.data() + records::position::kLength);
  if (*got < head.size() || size < records::kMinLegacyLength ||
      size > end - position - static_cast<std::int64_t>(records::kLogOverheadBytes))
    return false;
  Buffer body(static_cast<std::size_t>(size) - 4);
  const auto rest = file.read_at(position + std::ssize(head), body);
  if (!rest) return std::unexpected(rest.error());
  return ::crc32_z(0, body.data(), *rest) == load_be<std::uint32_t>(head.data() + records::kLogOverheadBytes);
}

std::optional<std::int32_t> corrected_epoch(const LeaderEpochCache& epochs, const BatchScanner& scanner,
                                            const std::optional<BatchScanner::Header>& previous) {
  const auto differs = [&epochs](const std::optional<BatchScanner::Header>& batch) {
    return batch && batch->leader_epoch != -1 &&
           epochs.epoch_of(batch->base_offset).value_or(batch->leader_epoch) != batch->leader_epoch;
  };
  const BatchScanner::Header current{scanner.batch().base_offset(), scanner.batch().leader_epoch()};
  if (!differs(current) || (differs(previous) && continues_epochs(*previous, current))) return std::nullopt;
  if (const auto next = scanner.peek_next().value_or(std::nullopt);
      differs(next) && continues_epochs(current, *next))
    return std::nullopt;
  return epochs.epoch_of(current.base_offset);
}

SoundBatches::SoundBatches(File& file, const FileRange& range, std::size_t window_bytes)
    : file_(file), range_(range), window_bytes_(window_bytes), next_offset_(range.offset) {
  scanner_.emplace(file_, range_.position, range_.end_position, BatchScanner::Depth::kWhole, window_bytes_);
}

IoResult<const records::BatchView*> SoundBatches::next() {
  skipped_.reset();
  for (;;) {
    const auto outcome = scanner_->next();
    if (!outcome) return std::unexpected(outcome.error());
    if (*outcome == ScanOutcome::kEnd) return nullptr;
    if (const records::BatchView& batch = scanner_->batch(); *outcome == ScanOutcome::kBatch && fits(batch)) {
      const auto overlaps = overlaps_next(batch);
      if (!overlaps) return std::unexpected(overlaps.error());
      if (!*overlaps) {
        if (skipped_) skipped_->end_offset = batch.base_offset();
        next_offset_ = batch.next_offset();
        previous_ = std::exchange(current_, BatchScanner::Header{batch.base_offset(), batch.leader_epoch()});
        return &batch;
      }
    }
    const auto end = end_of_damage(*outcome);
    if (!end) return std::unexpected(end.error());
    if (!skipped_) skipped_ = FileRange{position(), 0, next_offset_, range_.end_offset};
    skipped_->end_position = *end;
    scanner_.emplace(file_, *end, range_.end_position, BatchScanner::Depth::kWhole, window_bytes_);
  }
}

std::optional<std::int32_t> SoundBatches::corrected_epoch(const LeaderEpochCache& epochs) const {
  return storage::corrected_epoch(epochs, *scanner_, previous_);
}

bool SoundBatches::fits(const records::BatchView& batch) const {
  return batch.base_offset() >= next_offset_ && batch.last_offset_delta() >= 0 &&
         batch.base_offset() < range_.end_offset - batch.last_offset_delta() &&
         (next_offset_ >= range_.boundary || batch.next_offset() <= range_.boundary) && batch.crc_is_valid();
}

// Compaction leaves gaps, too. The base offset is damaged if the next batch fits only without the gap.
IoResult<bool> SoundBatches::overlaps_next(const records::BatchView& batch) const {
  // Zeros that cover the end of the first batch can also cover the base offset of a later one.
  const bool may_be_zeroed =
      batch.base_offset() == 0 && position() > std::int64_t{records::kBatchHeaderBytes};
  if (batch.base_offset() == next_offset_ && !may_be_zeroed && !skipped_) return false;
  const auto following = scanner_->peek_next();
  if (!following) return std::unexpected(following.error());
  if (may_be_zeroed) return !*following || (*following)->base_offset != batch.next_offset();
  // If the zeros end inside the offset, the next batch shows which of its leading bytes are missing.
  for (std::int64_t unit = 256; skipped_ && *following && unit < INT64_MAX / 256; unit *= 256)
    if ((*following)->base_offset > batch.next_offset() &&
        ((*following)->base_offset - batch.last_offset_delta() - 1) % unit == batch.base_offset())
      return true;
  return *following && (*following)->base_offset < batch.next_offset() &&
         (*following)->base_offset > next_offset_ + batch.last_offset_delta();
}

IoResult<std::int64_t> SoundBatches::end_of_damage(ScanOutcome outcome) const {
  if (outcome == ScanOutcome::kLegacy) {
    const auto is_old = is_message_set(file_, position(), range_.end_position);
    if (!is_old) return std::unexpected(is_old.error());
    if (*is_old) return std::unexpected(IoError{ENOTSUP, "a message set of magic 0 or 1"});
  }
  // A damaged batch usually has a valid length. Its records are then not searched for what looks like a
  // batch. A damaged length can also lead to a batch, but not to the one with the next offset.
  if (outcome == ScanOutcome::kBatch) {
    const auto following = scanner_->peek_next();
    if (!following) return std::unexpected(following.error());
    const bool continues = *following && (*following)->base_offset == scanner_->batch().next_offset();
    const auto is_sound = continues ? begins_sound_batch(end_position()) : IoResult<bool>(false);
    if (!is_sound) return std::unexpected(is_sound.error());
    if (*is_sound) return end_position();
  }
  return find_sound_batch(position() + 1);
}

IoResult<bool> SoundBatches::begins_sound_batch(std::int64_t position) const {
  BatchScanner scanner(file_, position, range_.end_position, BatchScanner::Depth::kWhole,
                       records::kBatchHeaderBytes);
  const auto outcome = scanner.next();
  if (!outcome) return std::unexpected(outcome.error());
  return *outcome == ScanOutcome::kBatch && fits(scanner.batch());
}

// Returns the first position from `position` on with a batch that fits, or the end of the range.
IoResult<std::int64_t> SoundBatches::find_sound_batch(std::int64_t position) const {
  constexpr auto kHeader = static_cast<std::int64_t>(records::kBatchHeaderBytes);
  Buffer bytes(kSearchBytes);
  while (position + kHeader <= range_.end_position) {
    const auto wanted = static_cast<std::size_t>(std::min(kSearchBytes, range_.end_position - position));
    const auto got = file_.read_at(position, {bytes.data(), wanted});
    if (!got) return std::unexpected(got.error());
    const auto candidates = static_cast<std::int64_t>(*got) - kHeader + 1;
    if (candidates <= 0) break;
    for (std::int64_t i = 0; i < candidates; ++i) {
      const ByteView rest = ByteView(bytes).subspan(static_cast<std::size_t>(i));
      if (rest[records::kMagicPosition] != records::kCurrentMagic) continue;
      const auto offset = load_be<std::int64_t>(rest.data());
      if (offset < next_offset_ || offset >= range_.end_offset) continue;
      const auto sound = begins_sound_batch(position + i);
      if (!sound) return std::unexpected(sound.error());
      if (*sound) return position + i;
    }
    position += candidates;
  }
  return range_.end_position;
}

bool is_filler(const records::BatchView& batch) {
  return batch.count() == 0 && !batch.has_producer_id() && batch.max_timestamp() == records::kNoTimestamp;
}

}  // namespace barnabas::storage
