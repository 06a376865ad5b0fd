#include "storage/files/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <functional>
#include <thread>

#include "common/mutex.h"
#include "common/strings/text.h"
#include "storage/files/cached_reads.h"

namespace barnabas::storage {
namespace {

std::unexpected<IoError> failed(std::string_view what, const std::string& path, int code = errno) {
  return std::unexpected(IoError{code, concat(what, " ", path)});
}

// Values of statfs::f_type that linux/magic.h lacks.
constexpr std::uint32_t kZfsType = 0x2fc12fc1, kBcachefsType = 0xca451a4e, kVirtualBoxType = 0x786f4256;
// Hosts share folders through many drivers, so an unknown one counts as shared.
constexpr auto kLocalTypes =
    std::to_array<std::uint32_t>({EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC, F2FS_SUPER_MAGIC,
                                  TMPFS_MAGIC, RAMFS_MAGIC, OVERLAYFS_SUPER_MAGIC, kZfsType, kBcachefsType});

bool is_unsupported(int code) {
  return code == EINVAL || code == EOPNOTSUPP || code == ENOSYS;
}

class PosixFile final : public File {
 public:
  PosixFile(int fd, std::string path, bool syncs) : fd_(fd), path_(std::move(path)), syncs_(syncs) {}
  ~PosixFile() override { ::close(fd_); }

  int descriptor() const override { return fd_; }
  bool can_be_sent() const override { return true; }

  IoResult<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> into) override {
    std::size_t filled = 0;
    if (CachedReadsOnly* const only = CachedReadsOnly::current()) {
      while (filled < into.size()) {
        const iovec rest{into.data() + filled, into.size() - filled};
        const auto got = ::preadv2(fd_, &rest, 1, position + static_cast<std::int64_t>(filled), RWF_NOWAIT);
        if (got < 0 && errno == EAGAIN) {
          only->miss();
          return failed("reading", path_);
        }
        // Linux 5.9 and 5.10 may return 0 before the end, and some file systems reject the flag.
        if (got <= 0) break;
        filled += static_cast<std::size_t>(got);
      }
    }
    while (filled < into.size()) {
      const auto got = ::pread(fd_, into.data() + filled, into.size() - filled,
                               position + static_cast<std::int64_t>(filled));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return failed("reading", path_);
      if (got == 0) break;
      filled += static_cast<std::size_t>(got);
    }
    return filled;
  }

  IoResult<void> write_at(std::int64_t position, std::span<const ByteView> pieces) override {
    std::array<iovec, 64> vectors;
    while (!pieces.empty()) {
      const std::size_t count = std::min(pieces.size(), vectors.size());
      for (std::size_t i = 0; i < count; ++i)
        vectors[i] = {const_cast<std::uint8_t*>(pieces[i].data()), pieces[i].size()};
      if (auto written = write_vectors(position, std::span(vectors).first(count)); !written)
        return std::unexpected(written.error());
      else
        position += *written;
      pieces = pieces.subspan(count);
    }
    return {};
  }

  IoResult<void> truncate(std::int64_t size) override {
    while (::ftruncate(fd_, size) != 0)
      if (errno != EINTR) return failed("truncating", path_);
    return {};
  }
  IoResult<void> sync() override {
    if (syncs_ && ::fsync(fd_) != 0) return failed("syncing", path_);
    return {};
  }
  IoResult<void> sync_data() override {
    if (syncs_ && ::fdatasync(fd_) != 0) return failed("syncing", path_);
    return {};
  }
  void begin_sync(std::int64_t position, std::int64_t length) override {
    if (syncs_) (void)::sync_file_range(fd_, position, length, SYNC_FILE_RANGE_WRITE);
  }
  IoResult<std::int64_t> size() override {
    struct stat state;
    if (::fstat(fd_, &state) != 0) return failed("looking at", path_);
    return state.st_size;
  }
  IoResult<void> allocate(std::int64_t bytes) override {
    while (::fallocate(fd_, 0, 0, bytes) != 0) {
      if (is_unsupported(errno)) return File::allocate(bytes);
      if (errno != EINTR) return failed("allocating", path_);
    }
    return {};
  }

 private:
  // Writes all vectors, which it modifies, and returns the number of bytes.
  IoResult<std::int64_t> write_vectors(std::int64_t position, std::span<iovec> vectors) {
    std::int64_t total = 0;
    while (!vectors.empty()) {
      const auto put = ::pwritev(fd_, vectors.data(), static_cast<int>(vectors.size()), position + total);
      if (put < 0 && errno == EINTR) continue;
      if (put < 0) return failed("writing", path_);
      total += put;
      auto left = static_cast<std::size_t>(put);
      while (!vectors.empty() && left >= vectors.front().iov_len) {
        left -= vectors.front().iov_len;
        vectors = vectors.subspan(1);
      }
      if (left > 0) {
        vectors.front().iov_base = static_cast<std::uint8_t*>(vectors.front().iov_base) + left;
        vectors.front().iov_len -= left;
      }
    }
    return total;
  }

  const int fd_;
  const std::string path_;
  const bool syncs_;
};

IoResult<std::shared_ptr<File>> open_posix_file(const std::string& path, int flags, bool syncs) {
  int fd;
  do fd = ::open(path.c_str(), flags, 0666);
  while (fd < 0 && errno == EINTR);
  if (fd < 0) return failed("opening", path);
  return std::make_shared<PosixFile>(fd, path, syncs);
}

// A file on a folder of VirtualBox, which renames no open file. It gives up its descriptor for a rename,
// while users such as the cleaner go on holding it. It cannot be sent: sendfile sends outdated pages there.
// Thread-safe.
class ReopeningFile final : public File {
 public:
  ReopeningFile(std::shared_ptr<File> file, int flags, bool syncs)
      : file_(std::move(file)), flags_(flags & ~(O_CREAT | O_TRUNC)), syncs_(syncs) {}

  // `rename` returns the path that the file has afterwards, and so does this. Calls that have begun keep the
  // old descriptor until they end; later calls wait.
  std::string while_closed(const std::function<std::string()>& rename) {
    const MutexLock lock(mutex_);
    file_ = nullptr;
    std::string path = rename();
    file_ = open_posix_file(path, flags_, syncs_);
    return path;
  }

  bool is(const struct stat& other) const {
    const auto file = current();
    struct stat own{};
    return file && ::fstat((*file)->descriptor(), &own) == 0 && own.st_dev == other.st_dev &&
           own.st_ino == other.st_ino;
  }

  int descriptor() const override {
    const auto file = current();
    return file ? (*file)->descriptor() : -1;
  }
  IoResult<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> into) override {
    return use([&](File& file) { return file.read_at(position, into); });
  }
  IoResult<void> write_at(std::int64_t position, std::span<const ByteView> pieces) override {
    return use([&](File& file) { return file.write_at(position, pieces); });
  }
  IoResult<void> truncate(std::int64_t size) override {
    return use([&](File& file) { return file.truncate(size); });
  }
  IoResult<void> sync() override { return use(&File::sync); }
  IoResult<void> sync_data() override { return use(&File::sync_data); }
  IoResult<std::int64_t> size() override { return use(&File::size); }
  IoResult<void> allocate(std::int64_t bytes) override {
    return use([&](File& file) { return file.allocate(bytes); });
  }

 private:
  IoResult<std::shared_ptr<File>> current() const {
    const MutexLock lock(mutex_);
    return file_;
  }
  template <class Act>
  std::invoke_result_t<Act, File&> use(Act act) {
    const auto file = current();
    if (!file) return std::unexpected(file.error());
    return std::invoke(act, **file);
  }

  mutable Mutex mutex_;
  IoResult<std::shared_ptr<File>> file_ GUARDED_BY(mutex_);
  const int flags_;
  const bool syncs_;
};

// Owns the descriptor of a folder's lock. syncfs reports a failed write-back once to each descriptor that was
// open at that time, but to a new one only if no other has got the error. So all syncs use this descriptor.
class LockedFolder {
 public:
  LockedFolder(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
  ~LockedFolder() { ::close(fd_); }
  LockedFolder(const LockedFolder&) = delete;

  bool contains(const std::string& path) const {
    return path == path_ || path.starts_with(join_path(path_, ""));
  }
  bool is_on(dev_t device) const {
    struct stat state{};
    return ::fstat(fd_, &state) == 0 && state.st_dev == device;
  }
  // The error stays, because the data of any caller may be lost.
  IoResult<void> sync_all() {
    const MutexLock lock(mutex_);
    if (error_ == 0 && ::syncfs(fd_) != 0) error_ = errno;
    if (error_ != 0) return failed("writing back any file of the disk of", path_, error_);
    return {};
  }

 private:
  const std::string path_;
  const int fd_;
  Mutex mutex_;
  int error_ GUARDED_BY(mutex_) = 0;
};

// A POSIX record lock on the whole file, as Java's FileChannel takes it. Closing any descriptor of the file
// in this process releases it, so the process must not open the file a second time.
class PosixLock final : public FileLock {
 public:
  explicit PosixLock(std::shared_ptr<LockedFolder> folder) : folder_(std::move(folder)) {}

 private:
  const std::shared_ptr<LockedFolder> folder_;
};

class PosixFileSystem final : public FileSystem {
 public:
  explicit PosixFileSystem(bool syncs) : syncs_(syncs) {}

  IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    int flags = O_CLOEXEC;
    if (mode == OpenMode::kRead)
      flags |= O_RDONLY;
    else
      flags |= O_RDWR;
    if (mode == OpenMode::kCreate || mode == OpenMode::kTruncate) flags |= O_CREAT;
    if (mode == OpenMode::kTruncate) flags |= O_TRUNC;
    auto file = open_posix_file(path, flags, syncs_);
    struct statfs state{};
    if (!file || ::fstatfs((*file)->descriptor(), &state) != 0 || state.f_type != kVirtualBoxType)
      return file;
    auto reopening = std::make_shared<ReopeningFile>(std::move(*file), flags, syncs_);
    const MutexLock lock(mutex_);
    if (reopening_.size() == reopening_.capacity())
      std::erase_if(reopening_, [](const auto& one) { return one.expired(); });
    reopening_.push_back(reopening);
    return reopening;
  }

  IoResult<FileInfo> info(const std::string& path) override {
    struct statx state{};
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BASIC_STATS | STATX_BTIME, &state) != 0)
      return failed("looking at", path);
    // A new file often gets the inode of one that was just deleted.
    const std::uint64_t born = (state.stx_mask & STATX_BTIME) != 0 ? state.stx_btime.tv_nsec : 0;
    return FileInfo{.size = static_cast<std::int64_t>(state.stx_size),
                    .modified_ms = state.stx_mtime.tv_sec * 1000LL + state.stx_mtime.tv_nsec / 1'000'000,
                    .is_directory = S_ISDIR(state.stx_mode),
                    .is_read_only = (state.stx_mode & 0222) == 0,
                    .identity = state.stx_ino ^ (born << 32)};
  }

  IoResult<std::vector<DirectoryEntry>> list(const std::string& directory) override {
    DIR* handle = ::opendir(directory.c_str());
    if (handle == nullptr) return failed("listing", directory);
    std::vector<DirectoryEntry> entries;
    errno = 0;
    while (const dirent* entry = ::readdir(handle)) {
      const std::string_view name = entry->d_name;
      if (name == "." || name == "..") continue;
      bool is_directory = entry->d_type == DT_DIR;
      if (entry->d_type == DT_UNKNOWN || entry->d_type == DT_LNK) {
        const auto state = info(join_path(directory, name));
        is_directory = state && state->is_directory;
      }
      entries.push_back({std::string(name), is_directory});
      errno = 0;
    }
    const int code = errno;
    ::closedir(handle);
    if (code != 0) return failed("listing", directory, code);
    return entries;
  }

  IoResult<void> make_directory(const std::string& path) override {
    if (::mkdir(path.c_str(), 0777) != 0) return failed("creating directory", path);
    return {};
  }
  IoResult<void> rename(const std::string& from, const std::string& to) override {
    const auto attempt = [&] { return ::rename(from.c_str(), to.c_str()); };
    if (attempt() == 0) return {};
    int code = errno;
    if (IoError{code, {}}.may_be_in_use()) {
      std::function<std::string()> repeat = [&] {
        code = outlast_users(from, to, attempt);
        return code == 0 ? to : from;
      };
      for (const auto& user : users_of(from)) repeat = [user, repeat] { return user->while_closed(repeat); };
      repeat();
    }
    if (code != 0) return failed(concat("renaming ", from, " to"), to, code);
    return {};
  }
  IoResult<void> remove_file(const std::string& path) override {
    const int code = outlast_users(path, path, [&] { return ::unlink(path.c_str()); });
    if (code != 0) return failed("removing", path, code);
    return {};
  }
  IoResult<void> remove_directory(const std::string& path) override {
    if (::rmdir(path.c_str()) != 0) return failed("removing directory", path);
    return {};
  }
  IoResult<void> sync_directory(const std::string& directory) override {
    // VirtualBox and older SMB clients have no such call. They send each change of a name at once.
    return with_directory(directory,
                          [](int fd) { return ::fsync(fd) == 0 || is_unsupported(errno) ? 0 : -1; });
  }
  IoResult<void> sync_all(const std::string& path) override {
    if (!syncs_) return {};
    struct stat own{}, other{};
    if (::stat(path.c_str(), &own) != 0) return failed("looking at", path);
    const auto entries = list(path);
    if (!entries) return std::unexpected(entries.error());
    // The folder of a partition may be a link to another disk.
    for (const DirectoryEntry& entry : *entries)
      if (const std::string folder = join_path(path, entry.name);
          entry.is_directory && ::stat(folder.c_str(), &other) == 0 && other.st_dev != own.st_dev)
        if (auto done = sync_each_file(folder); !done && !done.error().is_not_found()) return done;
    if (const auto locked = locked_folder_of(path, own.st_dev)) return locked->sync_all();
    return with_directory(path, [](int fd) { return ::syncfs(fd); });
  }
  bool is_shared(const std::string& path) override {
    struct statfs state{};
    if (::statfs(path.c_str(), &state) != 0) return errno != ENOENT;
    return std::ranges::count(kLocalTypes, static_cast<std::uint32_t>(state.f_type)) == 0;
  }

  IoResult<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (fd < 0) return failed("opening", path);
    struct flock whole{};
    whole.l_type = F_WRLCK;
    whole.l_whence = SEEK_SET;
    if (::fcntl(fd, F_SETLK, &whole) != 0) {
      const int code = errno == EACCES ? EAGAIN : errno;
      ::close(fd);
      return failed("locking", path, code);
    }
    auto folder = std::make_shared<LockedFolder>(parent_path(path), fd);
    const MutexLock lock(mutex_);
    std::erase_if(locked_, [](const auto& one) { return one.expired(); });
    locked_.push_back(folder);
    return std::make_unique<PosixLock>(std::move(folder));
  }

  IoResult<DiskSpace> disk_space(const std::string& path) override {
    struct statvfs state;
    if (::statvfs(path.c_str(), &state) != 0) return failed("asking for the space of", path);
    // A FUSE server without this call reports zeros, which do not mean a full disk.
    if (state.f_blocks == 0) return failed("asking for the space of", path, ENOSYS);
    const auto block = static_cast<std::int64_t>(state.f_frsize);
    return DiskSpace{static_cast<std::int64_t>(state.f_blocks) * block,
                     static_cast<std::int64_t>(state.f_bavail) * block};
  }

  IoResult<void> make_read_only(const std::string& path) override {
    if (::chmod(path.c_str(), S_IRUSR) != 0 && errno != EPERM && !is_unsupported(errno))
      return failed("making read-only", path);
    return {};
  }
  IoResult<void> set_modified_ms(const std::string& path, std::int64_t modified_ms) override {
    timespec times[2];
    times[0] = {.tv_sec = 0, .tv_nsec = UTIME_OMIT};
    times[1] = {.tv_sec = modified_ms / 1000, .tv_nsec = modified_ms % 1000 * 1'000'000};
    if (::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0 && errno != EPERM && !is_unsupported(errno))
      return failed("setting the time of", path);
    return {};
  }

 private:
  IoResult<void> sync_each_file(const std::string& folder) {
    const auto entries = list(folder);
    if (!entries) return std::unexpected(entries.error());
    for (const DirectoryEntry& entry : *entries) {
      if (entry.is_directory || entry.name == ".lock") continue;  // see PosixLock
      const auto file = open(join_path(folder, entry.name), OpenMode::kRead);
      auto done = file ? (*file)->sync() : std::unexpected(file.error());
      if (!done && !done.error().is_not_found()) return done;
    }
    return sync_directory(folder);
  }

  std::shared_ptr<LockedFolder> locked_folder_of(const std::string& path, dev_t device) {
    const MutexLock lock(mutex_);
    for (const auto& one : locked_)
      if (auto folder = one.lock(); folder && folder->contains(path) && folder->is_on(device)) return folder;
    return nullptr;
  }

  // In the order of their opening, so that all renames lock them in one order.
  std::vector<std::shared_ptr<ReopeningFile>> users_of(const std::string& path) {
    std::vector<std::shared_ptr<ReopeningFile>> users;
    {
      const MutexLock lock(mutex_);
      for (const auto& one : reopening_)
        if (auto file = one.lock()) users.push_back(std::move(file));
    }
    struct stat state{};
    if (users.empty() || ::stat(path.c_str(), &state) != 0 || S_ISDIR(state.st_mode)) return {};
    std::erase_if(users, [&state](const auto& file) { return !file->is(state); });
    return users;
  }

  // Windows refuses to rename or remove a file while a reader, a virus scanner or an indexer has it open. So
  // this repeats `act` for two seconds. `dropped` is the name whose file goes away. Returns errno, or 0.
  template <class Act>
  int outlast_users(const std::string& path, const std::string& dropped, Act act) {
    constexpr std::chrono::milliseconds kMaxPause(1024);
    for (std::chrono::milliseconds pause(1); act() != 0; pause *= 2) {
      const IoError error{errno, {}};
      // Directories, and the names that NFS gives to removed files, can stay in use for long.
      if (!error.may_be_in_use() || pause > kMaxPause || !is_shared(path) ||
          path.substr(path.rfind('/') + 1).starts_with(".nfs") ||
          info(path).value_or(FileInfo()).is_directory)
        return error.code;
      // Windows also keeps a file that is read-only.
      if (info(dropped).value_or(FileInfo()).is_read_only) (void)::chmod(dropped.c_str(), S_IRUSR | S_IWUSR);
      std::this_thread::sleep_for(pause);
    }
    return 0;
  }

  template <class Act>
  IoResult<void> with_directory(const std::string& directory, Act act) {
    if (!syncs_) return {};
    const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return failed("opening", directory);
    const int outcome = act(fd);
    const int code = errno;
    ::close(fd);
    if (outcome != 0) return failed("syncing", directory, code);
    return {};
  }

  const bool syncs_;
  Mutex mutex_;
  std::vector<std::weak_ptr<ReopeningFile>> reopening_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<LockedFolder>> locked_ GUARDED_BY(mutex_);
};

}  // namespace

std::unique_ptr<FileSystem> posix_file_system() {
  return std::make_unique<PosixFileSystem>(true);
}

std::unique_ptr<FileSystem> unsynced_file_system() {
  return std::make_unique<PosixFileSystem>(false);
}

}  // namespace barnabas::storage
