// The remedies for a damaged log.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "storage/damage/salvage.h"
#include "storage/log/log.h"
#include "storage/log/removed_segments.h"

namespace barnabas::storage {

// Has the offset below which an operator has removed the segments, unless they were copied back.
inline constexpr std::string_view kRemovedName = "barnabas.removed";

// Log::append_as_follower for any number of batches, which may need several segments. If the log ends inside
// the first batch, that batch replaces the end. Fillers among them are noted as a loss.
// After kWouldWait, the log is unchanged.
StorageResult<void> append_copies(Log& log, std::span<const records::BatchView> batches,
                                  Waiting waiting = Waiting::kAllowed);

// Changes a log's damage, and the files that depend on it. It keeps no state: the damage is in the log's
// inventory, so a repair continues after a restart. Thread-safe; all calls may block. The log outlives it.
class LogRepair {
 public:
  explicit LogRepair(Log& log) : log_(log) {}

  FileSystem& files() const { return log_.files(); }

  // Writes the file kRemovedName if the log lacks only its oldest segments.
  StorageResult<void> mark_removed();
  // The offset of the first record in the damaged range, or the end of that range.
  StorageResult<std::int64_t> first_record() const;
  // Raises the log start offset, also above a high watermark that a crash has left behind.
  StorageResult<void> begin_at(std::int64_t offset);

  // --- with the records of other replicas; see LogPatch ---

  // False if the transactions that were open before the damage are known only to the object store.
  bool can_patch() const;
  // Extends the damage durably over these offsets, and returns it.
  StorageResult<Damage> widen(std::int64_t from, std::int64_t to);
  // Replaces a closed segment with `content`, and writes the markers again that were among its lost records.
  StorageResult<bool> replace_with_markers(const CleaningView& view, const std::shared_ptr<Segment>& segment,
                                           const PatchedContent& content);
  // Corrects what was derived from the damaged records, and ends the damage. False if the log has changed, or
  // has other damage than `patched`. `rest` is a first part of it that stays.
  StorageResult<bool> end_patch(const Damage& patched, const std::optional<Damage>& rest = {});

  // --- without them ---

  // Replaces the damaged bytes with fillers, and keeps all intact records. The log stays damaged below
  // `offset`. False if it has changed meanwhile.
  StorageResult<bool> give_up(std::int64_t offset = 0);
  // Deletes the damaged segments that the object store has, and all before them. The damage then ends, or
  // begins later.
  StorageResult<void> leave_to_copies();

  // --- if the leader's records do not fit into the log ---

  // The offset at which truncate() would end the log.
  std::int64_t end_after_truncation() const;
  // Ends the log before the damage, so that replication copies the rest. The segments stay as *.cut, so this
  // needs room for a second copy of them.
  StorageResult<void> truncate();
  // Ends the damage of a log that was truncated. The *.cut files stay unless the copy `is_complete`.
  StorageResult<void> end_copying(bool is_complete);

  // --- reports ---

  // The range of all fillers that overlap [from, to): records that this log, or its source, has given up.
  StorageResult<std::optional<Damage>> find_fillers(std::int64_t from, std::int64_t to) const;
  // The offsets that this log or its source has given up. They are in the file barnabas.lost, and count until
  // the operator deletes that file or the log starts after them.
  std::optional<Damage> loss() const;
  // Adds to loss(). A failure is only logged.
  void note_loss(const Damage& lost);

 private:
  StorageResult<bool> salvage();
  StorageResult<void> store(std::optional<Damage> damage) REQUIRES(log_swap);
  // The open transactions of the object store's producer snapshot, if that is for this offset.
  std::vector<ProducerEntry> open_in_copies(std::int64_t offset) const;
  // For a segment that a salvage has begun at the end of the copies.
  StorageResult<void> store_first_snapshot();
  // Corrects a snapshot that a recovery has made without these open transactions.
  StorageResult<void> add_to_snapshot(std::int64_t offset, const std::map<std::int64_t, ProducerEntry>& open);

  Log& log_;
};

}  // namespace barnabas::storage
