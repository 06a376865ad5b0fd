// Decides which writes may use the reserve of a full log directory.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/directories/disk_reserve.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

struct ReserveConfig {
  std::int64_t bytes = 0;                    // barnabas.log.reserve.bytes; 0: none; -1: by the logs
  std::vector<std::string> own_topics = {};  // whose records the node needs in order to free space
};

// While an object exists, the appends of its thread have ReservePriority::kCoordinator.
class CoordinatorAppends {
 public:
  CoordinatorAppends();
  ~CoordinatorAppends();
  CoordinatorAppends(const CoordinatorAppends&) = delete;
  CoordinatorAppends& operator=(const CoordinatorAppends&) = delete;

 private:
  const bool was_set_;
};

// Passes all calls to another file system. A write below one of the directories that finds no space draws on
// that directory's DiskReserve, and is repeated. A write that the reserve does not admit fails with ENOSPC.
// The path of a file gives the priority. Thread-safe; must outlive its files.
class ReservedFileSystem final : public FileSystem {
 public:
  ReservedFileSystem(FileSystem& files, const std::vector<std::string>& directories, ReserveConfig config);

  // See DiskReserve::prepare_start.
  void prepare_start(const std::string& directory);
  // Until this call, records have ReservePriority::kUpkeep, because a recovery writes them.
  void end_start() { is_starting_ = false; }
  // Makes the reserve fit so many logs, of which the directory has `log_bytes`. False while it is short.
  bool refill(const std::string& directory, std::size_t logs, std::int64_t log_bytes);
  // Whether a full reserve has the usual share for each of so many logs.
  bool has_reserve_for(const std::string& directory, std::size_t logs);
  // For a small file that is written without this class: frees a few blocks if the disk has none.
  void make_room(const std::string& directory) const;

  IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  IoResult<void> make_directory(const std::string& path) override;
  IoResult<void> rename(const std::string& from, const std::string& to) override;

  IoResult<FileInfo> info(const std::string& path) override { return files_.info(path); }
  IoResult<std::vector<DirectoryEntry>> list(const std::string& path) override { return files_.list(path); }
  IoResult<void> remove_file(const std::string& path) override { return files_.remove_file(path); }
  IoResult<void> remove_directory(const std::string& path) override { return files_.remove_directory(path); }
  IoResult<void> sync_directory(const std::string& path) override { return files_.sync_directory(path); }
  IoResult<void> sync_all(const std::string& path) override { return files_.sync_all(path); }
  bool is_shared(const std::string& path) override { return files_.is_shared(path); }
  IoResult<std::unique_ptr<FileLock>> lock(const std::string& path) override { return files_.lock(path); }
  IoResult<DiskSpace> disk_space(const std::string& path) override { return files_.disk_space(path); }
  IoResult<void> make_read_only(const std::string& path) override { return files_.make_read_only(path); }
  IoResult<void> set_modified_ms(const std::string& path, std::int64_t modified_ms) override {
    return files_.set_modified_ms(path, modified_ms);
  }

 private:
  class ReservedFile;
  struct Claim {
    DiskReserve* reserve = nullptr;  // null: the path neither uses a reserve nor waits for one
    ReservePriority priority = ReservePriority::kUpkeep;
  };

  template <class Write>
  auto with_reserve(DiskReserve* reserve, ReservePriority priority, const Write& write) const;
  bool draw(DiskReserve& own, ReservePriority priority, std::int64_t bytes) const;
  IoResult<void> write(File& file, Claim claim, std::int64_t position, std::span<const ByteView> pieces);
  DiskReserve* reserve_of(const std::string& directory) const;
  Claim claim_of(std::string_view path) const;
  std::optional<ReservePriority> priority_of(std::string_view folder, std::string_view name) const;

  FileSystem& files_;
  const ReserveConfig config_;
  std::vector<std::unique_ptr<DiskReserve>> reserves_;  // fixed after the construction
  std::atomic<bool> is_starting_{true};
  std::atomic<bool> has_had_records_{false};
};

}  // namespace barnabas::storage
