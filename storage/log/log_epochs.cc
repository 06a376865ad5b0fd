#include "storage/log/log_epochs.h"

namespace barnabas::storage {

std::optional<std::int32_t> LogEpochs::epoch_of(std::int64_t offset) const {
  const MutexLock state(locks_.state());
  return epochs_.epoch_of(offset);
}

EpochEndOffset LogEpochs::end_offset_for(std::int32_t epoch) const {
  // The end is read first, so that it includes no records of a later epoch.
  if (const std::int64_t end = offsets_.log_end(); epoch >= 0 && epoch == latest()) return {epoch, end};
  const MutexLock state(locks_.state());
  return epochs_.end_offset_for(epoch, offsets_.log_end());
}

std::vector<EpochEntry> LogEpochs::entries() const {
  const MutexLock state(locks_.state());
  const auto entries = epochs_.entries();
  return {entries.begin(), entries.end()};
}

LeaderEpochCache LogEpochs::copy() const {
  const MutexLock state(locks_.state());
  return epochs_;
}

StorageResult<void> LogEpochs::write(bool sync) {
  std::string text;
  {
    const MutexLock state(locks_.state());
    if (!dirty_) return {};
    dirty_ = !sync;
    text = epochs_.to_text();
  }
  const std::string path = join_path(folder_.directory(), kEpochsName);
  auto done = sync ? replace_file(folder_.files(), path, as_bytes(text))
                   : exchange_file(folder_.files(), path, as_bytes(text));
  if (done) return {};
  {
    const MutexLock state(locks_.state());
    dirty_ = true;
  }
  return folder_.io_failure(done.error());
}

}  // namespace barnabas::storage
