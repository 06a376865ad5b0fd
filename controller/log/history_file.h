// The file barnabas.history: the last committed batch of the metadata log that a node has seen.
#pragma once

#include <memory>
#include <string>

#include "controller/node_commands.h"
#include "records/batch.h"
#include "storage/files/file_system.h"

namespace barnabas::controller {

// Identifies a committed batch, and with it the log up to there. Every later leader has this batch. One that
// lacks it has lost data or has begun another cluster under the same id, and must not be followed.
struct HistoryMark {
  std::int64_t offset = -1;  // of its last record; -1: none
  std::int32_t epoch = 0;
  std::uint32_t crc = 0;

  static HistoryMark of(const records::BatchView& batch);
  bool is_set() const { return offset >= 0; }
  // Turns a fetch into one that returns this batch at once, and confirms no records to the leader.
  void ask_in(MetadataFetch& fetch) const;
  // For the answer to such a fetch, without an error. False if a later snapshot has replaced the batch.
  bool is_missing_in(const FetchedMetadata& answer) const;
};

// One line: version 1, the mark, and the identity of the file itself. Changes are not synced, since an older
// mark is still true. Not thread-safe.
class HistoryFile {
 public:
  static constexpr std::string_view kName = "barnabas.history";

  // A missing or damaged file has no mark. Without `writes`, later marks stay in memory.
  HistoryFile(storage::FileSystem& files, const std::string& metadata_directory, bool writes);

  const HistoryMark& mark() const { return mark_; }
  // Whether the file was a copy at the start. The directory may then be older than what this node has
  // confirmed to others.
  bool was_copied() const { return was_copied_; }
  // Ignores older marks. After a failed write, the next call tries again.
  void note(const HistoryMark& mark);
  // For a mark that every start derives from the log. Writes nothing: the directory may be another cluster's.
  void assume(const HistoryMark& mark) { mark_ = mark; }
  // The sentences for the operator about a leader that lacks the mark.
  std::string refusal(std::string_view leader) const;

 private:
  std::string text() const;

  storage::FileSystem& files_;
  const std::string path_;
  const bool writes_;
  HistoryMark mark_;
  bool was_copied_ = false;
  std::uint64_t identity_ = 0;
  std::shared_ptr<storage::File> file_;  // null until the first write of this process
};

// The sentences for the operator when a node does not follow `leader`.
std::string other_history_message(std::string_view leader, std::string_view evidence);

}  // namespace barnabas::controller
