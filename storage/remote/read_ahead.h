// Downloads the bytes of remote segments before their reader needs them.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/resources/memory_shares.h"
#include "common/scheduler.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

// Batches can be verified only one after the other, but ranges of bytes can be downloaded side by side. The
// bytes here are not verified, so each is handed out only once. Thread-safe; it outlives its running tasks.
class ReadAhead {
 public:
  struct Hooks {
    std::function<void(Task)> run;  // on another thread; it may drop the task
    std::function<void(std::int64_t bytes)> on_download;
  };
  ReadAhead(ObjectStore& store, const Clock& clock, Hooks hooks,
            std::int64_t limit_bytes = shares::kRemoteReadAhead.bytes());

  // The most that one reader should request. It is 0 while the store responds as quickly as a disk.
  std::int64_t reach_bytes() const;
  // Begins the downloads of [from, until) of an object with `size` bytes. False if there is no room for all.
  bool request(const std::string& key, std::int64_t from, std::int64_t until, std::int64_t size);
  // Blocks. Downloads what was not requested, or has failed.
  StoreResult<SharedBytes> take(const std::string& key, std::int64_t from, std::int64_t bytes);
  // Keeps the beginning of a batch for the next take(), if there is room.
  void put_back(const std::string& key, std::int64_t from, ByteView bytes);
  // For an object that proves to be damaged, so that its bytes do not outlast a repair.
  void forget(const std::string& key);
  // Frees what no reader has come for. Returns whether anything is left.
  bool tidy();

 private:
  struct Range;
  using Place = std::pair<std::string, std::int64_t>;

  // Removes the range that begins at `from`, up to `until`. Also returns where it, or the gap, ends.
  std::pair<std::shared_ptr<Range>, std::int64_t> claim(const std::string& key, std::int64_t from,
                                                        std::int64_t until);
  std::int64_t gap_end(const std::string& key, std::int64_t from, std::int64_t until) const REQUIRES(mutex_);
  bool make_room(std::int64_t bytes) REQUIRES(mutex_);
  // Downloads the range, or waits for the thread that does. Null after a failure.
  const std::uint8_t* content_of(const std::string& key, Range& range);
  StoreResult<void> download(const std::string& key, std::int64_t from, std::span<std::uint8_t> into);

  ObjectStore& store_;
  const Clock& clock_;
  const Hooks hooks_;
  const std::int64_t limit_bytes_;
  std::atomic<bool> is_store_slow_ = false;
  std::atomic<std::int64_t> requested_bytes_ = 0, put_back_bytes_ = 0;
  mutable Mutex mutex_;
  std::map<Place, std::shared_ptr<Range>> ranges_ GUARDED_BY(mutex_);  // by their first byte not yet taken
};

}  // namespace barnabas::storage
