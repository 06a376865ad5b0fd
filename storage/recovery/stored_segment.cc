#include "storage/recovery/stored_segment.h"

#include <algorithm>
#include <array>
#include <cerrno>

#include "common/strings/text.h"
#include "storage/log/batch_scanner.h"
#include "storage/log/log.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

// True if the batches may go on at the inventory's end. Those that a truncation has removed there have an
// earlier leader epoch than the batches that replaced them.
IoResult<bool> may_continue(const PlannedFolder& folder, const Inventory& inventory) {
  if (inventory.segments.empty()) return true;
  std::int32_t epoch = -1;
  for (const std::int64_t base : {inventory.segments.back().base_offset, inventory.end}) {
    const auto file = folder.open(file_name(base, ".log"));
    if (!file && file.error().is_not_found()) return base != inventory.end;
    const auto size = file ? (*file)->size() : std::unexpected(file.error());
    if (!size) return std::unexpected(size.error());
    BatchScanner scanner(**file, 0, *size, BatchScanner::Depth::kHeaders);
    for (auto outcome = scanner.next(); !outcome || *outcome == ScanOutcome::kBatch;
         outcome = scanner.next()) {
      if (!outcome) return std::unexpected(outcome.error());
      const records::BatchView& batch = scanner.batch();
      if (batch.base_offset() >= inventory.end) return batch.leader_epoch() >= epoch;
      epoch = batch.leader_epoch();
    }
  }
  return false;
}

// False if that is not known.
bool ends_by(const PlannedFolder& folder, const std::string& name, std::int64_t offset) {
  const auto file = folder.open(name);
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size) return false;
  BatchScanner scanner(**file, 0, *size, BatchScanner::Depth::kHeaders);
  for (auto outcome = scanner.next(); outcome; outcome = scanner.next()) {
    if (*outcome != ScanOutcome::kBatch) return *outcome == ScanOutcome::kEnd;
    if (scanner.batch().next_offset() > offset) return false;
  }
  return false;
}

// The end offset of a closed segment, if its last batches are sound and have no gap.
std::optional<std::int64_t> gapless_end(const PlannedFolder& folder, std::int64_t base) {
  // The last but one entry of the index, so that another batch confirms the offset of the last one.
  std::array<std::uint8_t, 16> entries{};
  const auto index = folder.open(file_name(base, ".index"));
  if (const std::int64_t size = index ? (*index)->size().value_or(0) : 0; size >= std::ssize(entries))
    if (!(*index)->read_at(size - std::ssize(entries), entries)) return std::nullopt;
  const std::int64_t position = load_be<std::uint32_t>(entries.data() + 4);
  const auto file = folder.open(file_name(base, ".log"));
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size || position >= *size) return std::nullopt;
  std::optional<std::int64_t> end;
  if (position == 0) end = base;
  BatchScanner scanner(**file, position, *size, BatchScanner::Depth::kWhole, 1 << 16);
  for (auto outcome = scanner.next(); outcome != ScanOutcome::kEnd; outcome = scanner.next()) {
    const records::BatchView& batch = scanner.batch();
    if (outcome != ScanOutcome::kBatch || !batch.crc_is_valid() ||
        batch.base_offset() != end.value_or(batch.base_offset()))
      return std::nullopt;
    end = batch.next_offset();
  }
  return end;
}

}  // namespace

bool StoredSegment::is_resized() const {
  const Inventory::Listed* listed = this->listed();
  return is_emptied || (listed != nullptr && listed->bytes >= 0 && listed->bytes != bytes);
}

std::optional<std::uint32_t> StoredSegment::offsets_sum() const {
  const Inventory::Listed* listed = this->listed();
  return listed != nullptr && listed->bytes == bytes ? listed->offsets_sum : std::nullopt;
}

FileRange StoredSegment::range() const {
  const std::int64_t limit = base_offset + std::min<std::int64_t>(INT64_MAX - base_offset, 1LL << 31);
  const bool has_boundary = inventory != nullptr && inventory->start < inventory->end;
  return {0, bytes, base_offset, next_base.value_or(limit), has_boundary ? inventory->end : INT64_MAX};
}

std::int64_t StoredSegment::reached_offset() const {
  if (next_base && *next_base <= synced_offset) return *next_base;
  return inventory == nullptr ? 0 : inventory->end;
}

IoResult<SegmentFindings> StoredSegment::check(File& file, const LeaderEpochCache& epochs) const {
  const std::string name = file_name(base_offset, ".log");
  auto findings = check_segment(file, name, range(), epochs, INT64_MAX, synced_offset);
  if (!findings) return findings;
  findings->compare_offsets(offsets_sum(), base_offset);
  std::optional<Damage>& damage = findings->damage;
  const std::int64_t end = findings->next_offset, reached = reached_offset();
  if (damage) {
    damage->to =
        std::clamp(damage->to, damage->from, std::max({damage->from, std::min(end, synced_offset), reached}));
    // Without an inventory, the recovery point may be from before a truncation, so this is a torn end.
    if (inventory == nullptr && damage->from >= end && synced_offset != INT64_MAX && reached != next_base) {
      damage.reset();
      findings->is_complete = false;
      findings->bytes = findings->sound_bytes;
    }
  }
  // A closed segment of the right size may end early because of a compaction. One that was the last when the
  // inventory was written has no size there, and has had records up to the inventory's end.
  const Inventory::Listed* listed = this->listed();
  const bool was_last = listed != nullptr && listed->bytes < 0 && reached == inventory->end;
  if (!is_resized() && (inventory == nullptr || (reached == next_base && !was_last) || end >= reached))
    return findings;
  if (bytes == 0 || end < reached)
    add_damage(damage, {end, std::max(end, reached),
                        bytes == 0 ? concat(name, " is missing or empty")
                                   : concat(name, " ends at offset ", end, " instead of ", reached)});
  else if (!damage)
    damage = Damage{base_offset, base_offset, concat(name, " has another size than it had")};
  keep_inside(*damage, std::max(reached - 1, base_offset));
  return findings;
}

std::set<std::int64_t> find_unlisted_losses(const PlannedFolder& folder,
                                            const std::optional<Inventory>& inventory,
                                            std::int64_t synced_offset, bool may_be_compacted) {
  // An interrupted compaction can leave indexes without their segment. A deletion does so only at the ends.
  const auto is_swap = [](const std::string& name) { return name.ends_with(".swap"); };
  if (inventory || std::ranges::any_of(folder.names(), is_swap)) return {};
  const auto has_bytes = [&](const std::string& name) { return folder.size_of(name).value_or(0) > 0; };
  // Kafka's copy of a log that was once compacted has gaps between its segments, and no other sign of that.
  const bool is_own = folder.has(kInventoryName);
  std::set<std::int64_t> lost, suspects;
  std::string before;  // the last segment with records
  for (const std::string& name : folder.names()) {
    if (const auto base = offset_of_file(name, ".log")) {
      if (*base > synced_offset) break;
      lost.merge(suspects);
      if (is_own && !may_be_compacted && !before.empty())
        if (const auto end = gapless_end(folder, *offset_of_name(before)); end && end < base)
          lost.insert(*end);
      if (has_bytes(name)) before = name;
    } else if (const auto indexed = offset_of_file(name, ".timeindex");
               indexed && !before.empty() && offset_of_name(before) != indexed && has_bytes(name) &&
               ends_by(folder, before, *indexed)) {
      suspects.insert(*indexed);
    }
  }
  return lost;
}

IoResult<SwapFindings> examine_swap(File& file, std::int64_t base_offset, std::int64_t limit,
                                    const std::optional<Inventory>& inventory) {
  const auto size = file.size();
  if (!size) return std::unexpected(size.error());
  SwapFindings found{.next_offset = base_offset, .is_confirmed = *size > 0};
  if (inventory) {
    // Only the listed size shows a cut between two batches.
    const Inventory::Listed* listed = inventory->find(base_offset);
    found.is_confirmed = listed != nullptr && listed->bytes == *size;
    limit = std::min(limit, inventory->next_base(base_offset));
  }
  BatchScanner scanner(file, 0, *size, BatchScanner::Depth::kWhole, 1 << 16);
  for (;;) {
    const auto outcome = scanner.next();
    if (!outcome) return std::unexpected(outcome.error());
    found.is_damaged |= *outcome == ScanOutcome::kInvalid || *outcome == ScanOutcome::kLegacy;
    if (*outcome != ScanOutcome::kBatch) return found;
    const records::BatchView& batch = scanner.batch();
    // Only a sound batch shows which segments are sources.
    if (batch.crc_is_valid() && batch.base_offset() >= found.next_offset && batch.next_offset() <= limit)
      found.next_offset = batch.next_offset();
    else
      found.is_damaged = true;
  }
}

IoResult<bool> is_stray_segment(const PlannedFolder& folder, const std::optional<Inventory>& inventory,
                                const LogOpenOptions& options, std::int64_t base_offset, std::int64_t bytes) {
  if (!inventory) return false;
  if (base_offset >= inventory->end) {
    // The inventory or the mark of a clean stop may be an old copy, so checkpoints and batches must agree.
    if (!options.clean || options.recovery_point != inventory->end ||
        options.high_watermark > inventory->end || (bytes == 0 && base_offset == inventory->end))
      return false;
    const auto continues = may_continue(folder, *inventory);
    return continues ? IoResult<bool>(!*continues) : continues;
  }
  const Inventory::Listed* before = inventory->listed_around(base_offset);
  if (before == nullptr || bytes == 0) return before != nullptr;
  const auto file = folder.open(file_name(before->base_offset, ".log"));
  if (!file && file.error().is_not_found()) return false;
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size) return std::unexpected(size.error());
  const std::int64_t end = std::min(inventory->next_base(base_offset), inventory->end);
  if (inventory->is_whole && before->bytes == *size && folder.has(file_name(end, ".log"))) return true;
  SoundBatches batches(**file, {0, *size, before->base_offset, end});
  // The sources of an interrupted compaction are not listed either. A single batch before them may have a
  // damaged offset.
  for (int hidden = 0; hidden < (inventory->is_whole ? 1 : 2);) {
    const auto batch = batches.next();
    if (!batch && batch.error().code != ENOTSUP) return std::unexpected(batch.error());
    if (!batch || *batch == nullptr) return false;
    if ((*batch)->next_offset() > base_offset) ++hidden;
  }
  return true;
}

}  // namespace barnabas::storage
