#include "storage/directories/reserved_file_system.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/topic_partition.h"
#include "storage/log/inventory.h"
#include "storage/log/partition_metadata.h"

namespace barnabas::storage {
namespace {

thread_local bool appends_for_coordinator = false;

constexpr std::int64_t kFirstDrawBytes = 4096;
// A roll and a stop each write a producer snapshot and the ends of two indexes.
constexpr std::int64_t kReservePerLogBytes = 16 << 10;
// Rebuilt indexes have 20 bytes for each 4 KiB, and copies to the object store add records.
constexpr std::int64_t kLogBytesPerReservedByte = 200;
constexpr std::int64_t kMaxReserveBytes = 256 << 20;
constexpr std::int64_t kReserveStepBytes = 256 << 10;
constexpr std::int64_t kDiskBytesPerReservedByte = 16;

std::int64_t fitting_reserve(FileSystem& files, const std::string& directory, std::int64_t needed) {
  needed =
      std::min(DiskReserve::kMinBytes + needed / kReserveStepBytes * kReserveStepBytes, kMaxReserveBytes);
  const auto space = files.disk_space(directory);
  return space && space->total_bytes > 0 ? std::min(needed, space->total_bytes / kDiskBytesPerReservedByte)
                                         : needed;
}

bool is_new_and_empty(FileSystem& files, const std::string& partition_directory) {
  if (files.info(join_path(partition_directory, kEpochsName))) return false;
  const auto entries = files.list(partition_directory);
  return entries && std::ranges::none_of(*entries, [&](const DirectoryEntry& entry) {
           return entry.name.ends_with(".log") &&
                  files.info(join_path(partition_directory, entry.name)).value_or(FileInfo()).size > 0;
         });
}

}  // namespace

CoordinatorAppends::CoordinatorAppends() : was_set_(std::exchange(appends_for_coordinator, true)) {}

CoordinatorAppends::~CoordinatorAppends() {
  appends_for_coordinator = was_set_;
}

// The steps grow, because a file system may need much more than the bytes of a write.
template <class Write>
auto ReservedFileSystem::with_reserve(DiskReserve* reserve, ReservePriority priority,
                                      const Write& write) const {
  auto done = write();
  for (std::int64_t bytes = kFirstDrawBytes;
       !done && reserve != nullptr && done.error().is_no_space() && draw(*reserve, priority, bytes);
       bytes = std::min(2 * bytes, kMaxReserveBytes))
    done = write();
  return done;
}

bool ReservedFileSystem::draw(DiskReserve& own, ReservePriority priority, std::int64_t bytes) const {
  if (own.draw(priority, bytes)) return true;
  if (priority != ReservePriority::kMetadata) return false;
  // Directories with the same total size are probably on one disk. If not, the next refill() undoes this.
  const auto total_of = [this](const DiskReserve& one) {
    return files_.disk_space(one.directory()).value_or(DiskSpace()).total_bytes;
  };
  return std::ranges::any_of(reserves_, [&](const auto& other) {
    return total_of(*other) == total_of(own) && other->draw(priority, bytes);
  });
}

IoResult<void> ReservedFileSystem::write(File& file, Claim claim, std::int64_t position,
                                         std::span<const ByteView> pieces) {
  if (is_starting_ && claim.priority == ReservePriority::kRecords) claim.priority = ReservePriority::kUpkeep;
  if (appends_for_coordinator) claim.priority = std::max(claim.priority, ReservePriority::kCoordinator);
  // A producer can fill a small disk before the first refill(), and other directories may share that disk.
  if (claim.priority == ReservePriority::kRecords && !has_had_records_ && !has_had_records_.exchange(true))
    for (const auto& reserve : reserves_) reserve->admits(ReservePriority::kRecords);
  if (!claim.reserve->admits(claim.priority))
    return std::unexpected(IoError{ENOSPC, "writing in " + claim.reserve->directory()});
  return with_reserve(claim.reserve, claim.priority, [&] { return file.write_at(position, pieces); });
}

class ReservedFileSystem::ReservedFile final : public File {
 public:
  ReservedFile(std::shared_ptr<File> file, Claim claim, ReservedFileSystem& owner)
      : file_(std::move(file)), claim_(claim), owner_(owner) {}

  IoResult<void> write_at(std::int64_t position, std::span<const ByteView> pieces) override {
    return owner_.write(*file_, claim_, position, pieces);
  }

  int descriptor() const override { return file_->descriptor(); }
  bool can_be_sent() const override { return file_->can_be_sent(); }
  IoResult<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> into) override {
    return file_->read_at(position, into);
  }
  IoResult<void> truncate(std::int64_t size) override { return file_->truncate(size); }
  IoResult<void> sync() override { return file_->sync(); }
  IoResult<void> sync_data() override { return file_->sync_data(); }
  void begin_sync(std::int64_t position, std::int64_t length) override {
    file_->begin_sync(position, length);
  }
  IoResult<std::int64_t> size() override { return file_->size(); }

 private:
  const std::shared_ptr<File> file_;
  const Claim claim_;
  ReservedFileSystem& owner_;
};

ReservedFileSystem::ReservedFileSystem(FileSystem& files, const std::vector<std::string>& directories,
                                       ReserveConfig config)
    : files_(files), config_(std::move(config)) {
  for (const std::string& directory : directories)
    if (config_.bytes != 0 && !directory.empty() && reserve_of(directory) == nullptr)
      reserves_.push_back(std::make_unique<DiskReserve>(files, directory));
}

DiskReserve* ReservedFileSystem::reserve_of(const std::string& directory) const {
  for (const auto& reserve : reserves_)
    if (reserve->directory() == directory) return reserve.get();
  return nullptr;
}

void ReservedFileSystem::prepare_start(const std::string& directory) {
  if (DiskReserve* reserve = reserve_of(directory))
    reserve->prepare_start(config_.bytes > 0 ? config_.bytes : fitting_reserve(files_, directory, 0));
  else
    (void)files_.remove_file(join_path(directory, DiskReserve::kName));  // of an earlier run, if any
}

bool ReservedFileSystem::refill(const std::string& directory, std::size_t logs, std::int64_t log_bytes) {
  DiskReserve* reserve = reserve_of(directory);
  if (reserve == nullptr) return true;
  const std::int64_t needed =
      static_cast<std::int64_t>(logs) * kReservePerLogBytes + log_bytes / kLogBytesPerReservedByte;
  reserve->refill(config_.bytes > 0 ? config_.bytes : fitting_reserve(files_, directory, needed));
  return !reserve->is_short();
}

bool ReservedFileSystem::has_reserve_for(const std::string& directory, std::size_t logs) {
  if (config_.bytes == 0 || reserve_of(directory) == nullptr) return false;
  const std::int64_t needed = static_cast<std::int64_t>(logs) * kReservePerLogBytes;
  // The reserve gets at most half of the free space.
  if (const auto space = files_.disk_space(directory); space && needed > space->usable_bytes / 2)
    return false;
  return needed <= (config_.bytes > 0 ? config_.bytes : fitting_reserve(files_, directory, needed));
}

void ReservedFileSystem::make_room(const std::string& directory) const {
  DiskReserve* reserve = reserve_of(directory);
  if (reserve == nullptr) return;
  if (const auto space = files_.disk_space(directory); space && space->usable_bytes < kFirstDrawBytes)
    reserve->draw(ReservePriority::kUpkeep, 2 * kFirstDrawBytes);
}

// `folder` is empty for a file of the log directory itself.
std::optional<ReservePriority> ReservedFileSystem::priority_of(std::string_view folder,
                                                               std::string_view name) const {
  // The journal's records are in their logs, too. The other file is the probe of has_space().
  if (folder.empty())
    return name.starts_with("barnabas.journal.") || name == "barnabas.space" ? ReservePriority::kRecords
                                                                             : ReservePriority::kUpkeep;
  // Compactions and snapshots of the metadata can wait, and could take the whole reserve.
  if (name.contains(".cleaned") || name.contains(".checkpoint") || name.contains(".damaged"))
    return std::nullopt;
  const std::string_view topic = folder.substr(0, folder.rfind('-'));
  if (topic == kMetadataTopic)
    return name.ends_with(".snapshot") || name.ends_with("index") ? ReservePriority::kUpkeep
                                                                  : ReservePriority::kMetadata;
  // It replaces a file of the same size. Without it, a log cannot be synced and the journal stays.
  if (name.starts_with(kEpochsName)) return ReservePriority::kMetadata;
  if (std::ranges::count(config_.own_topics, topic) > 0) return ReservePriority::kUpkeep;
  if (name.ends_with(".log")) return ReservePriority::kRecords;
  // Producers can create any number of topics.
  return name == kPartitionMetadataName ? ReservePriority::kCoordinator : ReservePriority::kUpkeep;
}

// The metadata directory may be inside a log directory, so the innermost one counts.
ReservedFileSystem::Claim ReservedFileSystem::claim_of(std::string_view path) const {
  if (reserves_.empty()) return {};
  const std::string parent = parent_path(path);
  std::string_view folder;
  DiskReserve* reserve = reserve_of(parent);
  if (reserve == nullptr) {
    reserve = reserve_of(parent_path(parent));
    folder = std::string_view(parent).substr(parent.rfind('/') + 1);
  }
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const auto priority = reserve ? priority_of(folder, name) : std::nullopt;
  // These files of many new partitions would leave no space for a start.
  const bool is_log_state =
      name.starts_with(kEpochsName) || name.starts_with(kInventoryName) || name.ends_with(".snapshot");
  if (priority && is_log_state && is_new_and_empty(files_, parent))
    return {reserve, ReservePriority::kCoordinator};
  return priority ? Claim{reserve, *priority} : Claim();
}

// A new name may need a block of its directory. A roll creates the file for records, so that counts as
// upkeep.
IoResult<std::shared_ptr<File>> ReservedFileSystem::open(const std::string& path, OpenMode mode) {
  const Claim claim = mode == OpenMode::kRead ? Claim() : claim_of(path);
  auto file = with_reserve(claim.reserve, std::max(claim.priority, ReservePriority::kUpkeep),
                           [&] { return files_.open(path, mode); });
  if (!file || claim.reserve == nullptr) return file;
  return std::make_shared<ReservedFile>(std::move(*file), claim, *this);
}

IoResult<void> ReservedFileSystem::make_directory(const std::string& path) {
  const Claim claim = claim_of(join_path(path, kPartitionMetadataName));
  return with_reserve(claim.reserve, claim.priority, [&] { return files_.make_directory(path); });
}

IoResult<void> ReservedFileSystem::rename(const std::string& from, const std::string& to) {
  const Claim claim = claim_of(to);
  return with_reserve(claim.reserve, std::max(claim.priority, ReservePriority::kUpkeep),
                      [&] { return files_.rename(from, to); });
}

}  // namespace barnabas::storage
