// Derives transaction indexes and producer snapshots again from the batches of an open log.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/files/file_system.h"
#include "storage/log/log_types.h"

namespace barnabas::storage {

// The content of the producer snapshot at this offset; nullopt if that is missing or damaged.
IoResult<std::optional<ProducerState>> read_producers(FileSystem& files, const std::string& directory,
                                                      std::int64_t offset);

// A recovery that lacked some batches has derived wrong files from all later ones. This reads the segments in
// order, until a stored snapshot is right again. Single-threaded. Before store(), the caller makes sure that
// no segment was removed or replaced, and may add new ones to `view` between two calls.
class ProducerReplay {
 public:
  ProducerReplay(FileSystem& files, std::string directory, const CleaningView& view)
      : files_(files), directory_(std::move(directory)), view_(view) {}

  // Begins at the last intact snapshot at or below `offset`. False if there is none; the replay then begins
  // at the log start, as it does without this call.
  IoResult<bool> begin_before(std::int64_t offset);

  struct Limits {
    std::int64_t least_end = 0;  // no snapshot below it ends the replay
    std::int64_t now_ms = 0;
    std::int64_t expiration_ms = 0;  // of producers
  };
  // Returns true if it has reached a right snapshot, and false at the active segment. EBADMSG at damage.
  IoResult<bool> read_closed(const Limits& limits);
  IoResult<void> read_active(const Limits& limits);
  // The base offset of the segment that is read next, or has failed.
  std::int64_t offset() const;

  const ProducerState& producers() const { return producers_; }
  // Whether `other` has the same open transactions, and the last batches of each producer that was read.
  bool agrees_with(const ProducerState& other) const;
  // Corrects the files from the last segment to the first. After a crash, a right snapshot thus still shows
  // that all later files are right.
  IoResult<void> store();

 private:
  struct Derived {
    std::shared_ptr<Segment> segment;
    std::optional<Buffer> snapshot;  // at its base offset, if the stored one is wrong
    std::vector<AbortedEntry> aborted = {};
  };
  IoResult<void> read_next(const Limits& limits);
  IoResult<void> remove_inner_snapshots();

  FileSystem& files_;
  const std::string directory_;
  const CleaningView& view_;
  std::size_t next_ = 0;  // the index of a segment
  ProducerState producers_;
  std::optional<Buffer> snapshot_;  // for the next segment
  std::vector<Derived> derived_;
};

}  // namespace barnabas::storage
