// Opens files on demand and limits how many stay open: 10,000 partitions need fewer than 20,000 descriptors.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

class CachedFile;

// Closes a file that was not used recently when more than `limit` are open. A closed entry's file stays open
// while a user holds it (a fetch response that is being sent), so descriptors can exceed the limit.
// Thread-safe; must outlive its CachedFiles.
class FileCache {
 public:
  FileCache(FileSystem& files, std::size_t limit);
  ~FileCache();
  FileCache(const FileCache&) = delete;
  FileCache& operator=(const FileCache&) = delete;

  std::size_t open_count() const;
  std::size_t limit() const { return limit_; }

 private:
  friend class CachedFile;
  // Returns the file to close.
  std::shared_ptr<File> evict() REQUIRES(mutex_);

  FileSystem& files_;
  const std::size_t limit_;
  mutable Mutex mutex_;
  std::list<CachedFile*> open_ GUARDED_BY(mutex_);  // the first is the next candidate for closing
};

// One cached file. It does not store the path, since ten thousand logs hold several of these each.
// Thread-safe.
class CachedFile {
 public:
  explicit CachedFile(FileCache& cache) : cache_(cache) {}
  ~CachedFile() { close(); }
  CachedFile(const CachedFile&) = delete;
  CachedFile& operator=(const CachedFile&) = delete;

  // The file if it is open, else null.
  std::shared_ptr<File> get();
  // Opens `path` and keeps the file open. If two threads open it at once, both get the first one's file.
  IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode);
  // Drops the file. It stays open while users hold it.
  void close();

 private:
  friend class FileCache;
  FileCache& cache_;
  Mutex mutex_;  // locked after that of the cache, which get() does not need
  std::shared_ptr<File> file_ GUARDED_BY(mutex_);
  bool is_used_ GUARDED_BY(mutex_) = false;                      // since it was last a candidate for closing
  std::list<CachedFile*>::iterator place_ GUARDED_BY(mutex_){};  // valid while file_ is set
};

}  // namespace barnabas::storage
