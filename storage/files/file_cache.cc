#include "storage/files/file_cache.h"

#include <utility>

#include "common/assert.h"

namespace barnabas::storage {

FileCache::FileCache(FileSystem& files, std::size_t limit) : files_(files), limit_(limit) {
  ASSERT(limit > 0);
}

FileCache::~FileCache() {
  ASSERT(open_.empty());
}

std::size_t FileCache::open_count() const {
  const MutexLock lock(mutex_);
  return open_.size();
}

// A file that was used gets a second chance, but the search ends after one round.
std::shared_ptr<File> FileCache::evict() {
  for (std::size_t left = open_.size();; --left) {
    CachedFile& first = *open_.front();
    const MutexLock lock(first.mutex_);
    if (!std::exchange(first.is_used_, false) || left == 0) {
      open_.pop_front();
      return std::exchange(first.file_, nullptr);
    }
    open_.splice(open_.end(), open_, open_.begin());
  }
}

std::shared_ptr<File> CachedFile::get() {
  const MutexLock lock(mutex_);
  is_used_ = file_ != nullptr;
  return file_;
}

IoResult<std::shared_ptr<File>> CachedFile::open(const std::string& path, OpenMode mode) {
  if (auto file = get()) return file;
  auto opened = cache_.files_.open(path, mode);
  if (!opened) return opened;
  std::shared_ptr<File> evicted;  // closed after the mutexes are released
  const MutexLock all(cache_.mutex_);
  if (auto file = get()) return file;
  if (cache_.open_.size() == cache_.limit_) evicted = cache_.evict();
  const MutexLock lock(mutex_);
  file_ = *opened;
  place_ = cache_.open_.insert(cache_.open_.end(), this);
  return file_;
}

void CachedFile::close() {
  std::shared_ptr<File> closed;
  const MutexLock all(cache_.mutex_);
  const MutexLock lock(mutex_);
  if (!file_) return;
  closed = std::exchange(file_, nullptr);
  cache_.open_.erase(place_);
}

}  // namespace barnabas::storage
