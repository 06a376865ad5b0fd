#include "node/simulation/system/disks.h"

#include <cerrno>

#include "common/assert.h"
#include "node/simulation/report.h"
#include "node/simulation/system/stalls.h"
#include "storage/files/cached_reads.h"

namespace barnabas::node::simulation {
namespace {

using storage::IoResult;

enum class Access : std::uint8_t { kRead, kChange, kSync };

// A sync takes effect in the middle of its time, so it misses some of the writes that run beside it.
template <class Operation>
auto use_disk(Disk& disk, Access access, Operation operation) -> decltype(operation()) {
  Scheduler& turns = scheduler();
  if (access != Access::kRead && disk.changes_until_freeze > 0 && --disk.changes_until_freeze == 0) {
    turns.process().state = Process::State::kFrozen;
    turns.wake(&disk);
    turns.yield();
  }
  while ((access == Access::kSync && disk.hung_syncs > 0) ||
         (access != Access::kRead && disk.hung_changes > 0))
    turns.sleep(100ms);
  if (access == Access::kChange && disk.slow_changes > 0) turns.sleep(300ms);
  if (access == Access::kSync) turns.sleep(turns.dice().up_to(disk.sync_time / 2));
  if (disk.failures > 0) return std::unexpected(storage::IoError{EIO, "using " + disk.path});
  if (access != Access::kRead && disk.changes_until_error > 0 && --disk.changes_until_error == 0)
    return std::unexpected(storage::IoError{disk.error, "using " + disk.path});
  if (access == Access::kChange && disk.full_one_in > 0 && turns.dice().one_in(disk.full_one_in))
    return std::unexpected(storage::IoError{ENOSPC, "using " + disk.path});
  auto result = operation();
  if (access == Access::kSync) turns.sleep(turns.dice().up_to(disk.sync_time / 2));
  return result;
}

template <class Operation>
auto access_disk(Disk& disk, Access access, Operation operation) {
  if (access == Access::kSync) note_syncing(true);
  auto result = use_disk(disk, access, operation);
  if (access == Access::kSync) note_syncing(false);
  return result;
}

class MountedFile final : public storage::File {
 public:
  MountedFile(Disk& disk, std::shared_ptr<File> file) : disk_(disk), file_(std::move(file)) {}

  int descriptor() const override { return -1; }
  IoResult<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> into) override {
    if (auto* const hurried = storage::CachedReadsOnly::current(); hurried && scheduler().dice().one_in(20)) {
      hurried->miss();
      return std::unexpected(storage::IoError{EAGAIN, "reading from " + disk_.path});
    }
    return access_disk(disk_, Access::kRead, [&] { return file_->read_at(position, into); });
  }
  IoResult<void> write_at(std::int64_t position, std::span<const ByteView> pieces) override {
    return access_disk(disk_, Access::kChange, [&] { return file_->write_at(position, pieces); });
  }
  IoResult<void> truncate(std::int64_t size) override {
    return access_disk(disk_, Access::kChange, [&] { return file_->truncate(size); });
  }
  IoResult<void> allocate(std::int64_t bytes) override {
    return access_disk(disk_, Access::kChange, [&] { return file_->allocate(bytes); });
  }
  IoResult<void> sync() override { return sync_data(); }
  IoResult<void> sync_data() override {
    return access_disk(disk_, Access::kSync, [&] { return file_->sync_data(); });
  }
  IoResult<std::int64_t> size() override {
    return access_disk(disk_, Access::kRead, [&] { return file_->size(); });
  }

 private:
  Disk& disk_;
  const std::shared_ptr<File> file_;
};

class Mounts final : public storage::FileSystem {
  using Path = const std::string&;

  Disk& disk_of(Path path) const {
    for (Disk* disk : disks_)
      if (path.starts_with(disk->path)) return *disk;
    return *disks_.front();
  }
  template <class Method, class... More>
  auto pass(Access access, Method method, Path path, const More&... more) {
    Disk& disk = disk_of(path);
    return access_disk(disk, access, [&] { return (*disk.files.*method)(path, more...); });
  }
  template <class Method, class... More>
  auto pass_with_descriptor(Access access, Method method, Path path, const More&... more)
      -> decltype(pass(access, method, path, more...)) {
    if (const Process& process = scheduler().process();
        process.shortages > 0 && scheduler().dice().one_in(process.short_one_in))
      return std::unexpected(
          storage::IoError{EMFILE, (access == Access::kSync ? "opening for a sync " : "opening ") + path});
    return pass(access, method, path, more...);
  }

 public:
  explicit Mounts(std::vector<Disk*> disks) : disks_(std::move(disks)) {}

  IoResult<std::shared_ptr<storage::File>> open(Path path, storage::OpenMode mode) override {
    auto file = pass_with_descriptor(mode == storage::OpenMode::kRead ? Access::kRead : Access::kChange,
                                     &FileSystem::open, path, mode);
    if (!file) return file;
    return std::make_shared<MountedFile>(disk_of(path), std::move(*file));
  }
  IoResult<storage::FileInfo> info(Path path) override {
    return pass(Access::kRead, &FileSystem::info, path);
  }
  IoResult<std::vector<storage::DirectoryEntry>> list(Path path) override {
    auto entries = pass_with_descriptor(Access::kRead, &FileSystem::list, path);
    if (!entries) return entries;
    return scheduler().dice().sample(std::move(*entries));
  }
  IoResult<void> make_directory(Path path) override {
    return pass(Access::kChange, &FileSystem::make_directory, path);
  }
  IoResult<void> rename(Path from, Path to) override {
    if (&disk_of(from) != &disk_of(to)) return std::unexpected(storage::IoError{EXDEV, "renaming " + from});
    return pass(Access::kChange, &FileSystem::rename, from, to);
  }
  IoResult<void> remove_file(Path path) override {
    return pass(Access::kChange, &FileSystem::remove_file, path);
  }
  IoResult<void> remove_directory(Path path) override {
    return pass(Access::kChange, &FileSystem::remove_directory, path);
  }
  IoResult<void> sync_directory(Path path) override {
    return pass_with_descriptor(Access::kSync, &FileSystem::sync_directory, path);
  }
  IoResult<void> sync_all(Path path) override {
    return pass_with_descriptor(Access::kSync, &FileSystem::sync_all, path);
  }
  bool is_shared(Path) override { return false; }
  // A host runs one process at a time, and a killed one could not release a lock.
  IoResult<std::unique_ptr<storage::FileLock>> lock(Path path) override {
    if (auto file = open(path, storage::OpenMode::kCreate); !file) return std::unexpected(file.error());
    return std::make_unique<storage::FileLock>();
  }
  IoResult<storage::DiskSpace> disk_space(Path path) override {
    return pass(Access::kRead, &FileSystem::disk_space, path);
  }
  IoResult<void> make_read_only(Path path) override {
    return pass(Access::kChange, &FileSystem::make_read_only, path);
  }
  IoResult<void> set_modified_ms(Path path, std::int64_t modified_ms) override {
    return pass(Access::kChange, &FileSystem::set_modified_ms, path, modified_ms);
  }

 private:
  const std::vector<Disk*> disks_;
};

}  // namespace

Disk::Disk(std::string mount, Time usual_sync_time) : path(std::move(mount)), sync_time(usual_sync_time) {
  replace();
}

void Disk::replace() {
  files = std::make_shared<storage::SimulatedFileSystem>(scheduler().dice().next());
  files->stamp_files([] { return scheduler().wall_ms(); });
  if (shows_log()) files->set_trace([](const std::string& change) { note_detail(change); });
  const auto made = storage::make_directories(*files, path);
  ASSERT(made);
}

std::shared_ptr<storage::FileSystem> mount(std::vector<Disk*> disks) {
  return std::make_shared<Mounts>(std::move(disks));
}

}  // namespace barnabas::node::simulation
