#include "controller/log/history_file.h"

#include "common/strings/text.h"

namespace barnabas::controller {

HistoryMark HistoryMark::of(const records::BatchView& batch) {
  return {batch.last_offset(), batch.leader_epoch(), batch.crc()};
}

void HistoryMark::ask_in(MetadataFetch& fetch) const {
  constexpr std::int64_t kBytes = 16 << 10;  // the first batch is always whole
  fetch.replica.id = -1;
  fetch.offset = offset;
  fetch.last_epoch = epoch;
  fetch.bytes_max = kBytes;
  fetch.wait_ms = 0;
}

bool HistoryMark::is_missing_in(const FetchedMetadata& answer) const {
  if (const auto& snapshot = answer.snapshot)
    return snapshot->offset < offset || (snapshot->offset > offset && snapshot->epoch < epoch);
  records::BatchSplitter batches(answer.records);
  for (records::BatchView batch; batches.next(batch) == records::SplitOutcome::kBatch;)
    if (batch.last_offset() == offset) return batch.crc() != crc;
  return true;
}

HistoryFile::HistoryFile(storage::FileSystem& files, const std::string& metadata_directory, bool writes)
    : files_(files), path_(storage::join_path(metadata_directory, kName)), writes_(writes) {
  const auto info = files_.info(path_);
  const auto bytes = storage::read_file(files_, path_);
  if (!info || !bytes) return;
  const std::vector<std::string> words = split(trim(as_text(*bytes)), ' ');
  if (words.size() != 5 || words[0] != "1") return;
  const auto offset = parse_number<std::int64_t>(words[1]);
  const auto epoch = parse_number<std::int32_t>(words[2]);
  const auto crc = parse_number<std::uint32_t>(words[3]);
  if (offset && epoch && crc) mark_ = {*offset, *epoch, *crc};
  was_copied_ = words[4] != concat(info->identity);
}

// Always of the same length, so that it can be overwritten, also on a full disk.
std::string HistoryFile::text() const {
  constexpr std::size_t kLength = 79;
  std::string line = concat("1 ", mark_.offset, " ", mark_.epoch, " ", mark_.crc, " ", identity_);
  line.resize(kLength, ' ');
  return line + "\n";
}

void HistoryFile::note(const HistoryMark& mark) {
  if (mark.offset <= mark_.offset) return;
  mark_ = mark;
  if (!writes_) return;
  if (file_) return static_cast<void>(file_->write_at(0, as_bytes(text())));
  // A new file in each process, so that an older copy differs even if it is written into this one.
  const std::string temporary = path_ + ".tmp";
  auto file = files_.open(temporary, storage::OpenMode::kTruncate);
  const auto info = files_.info(temporary);
  if (!file || !info) return;
  identity_ = info->identity;
  if (!(*file)->write_at(0, as_bytes(text())) || !(*file)->sync()) return;
  file->reset();
  if (files_.rename(temporary, path_))
    file_ = files_.open(path_, storage::OpenMode::kReadWrite).value_or(nullptr);
}

std::string HistoryFile::refusal(std::string_view leader) const {
  return other_history_message(
      leader, concat("it lacks offset ", mark_.offset, " of epoch ", mark_.epoch, ", which was committed"));
}

std::string other_history_message(std::string_view leader, std::string_view evidence) {
  return concat("The metadata log of controller ", leader, " has another history: ", evidence,
                ". This node keeps its data and waits. Restore or empty the directories of the nodes with ",
                "the wrong history (docs/cluster.md)");
}

}  // namespace barnabas::controller
