#include "storage/remote/backup_folder.h"

#include <algorithm>

#include "common/logging.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger backup_folder_logger("broker.Backup");

constexpr std::size_t kEpochDigits = 10, kSequenceDigits = 20;
constexpr std::size_t kMaxBackupDocumentBytes = 64 << 20;
constexpr std::string_view kBackupDocumentSuffix = ".state";

std::int32_t epoch_in_backup_name(std::string_view name) {
  return name.size() > kEpochDigits ? parse_number<std::int32_t>(name.substr(0, kEpochDigits)).value_or(-1)
                                    : -1;
}

}  // namespace

StoreResult<Buffer> backup_codec::get_fields(ObjectStore& store, const std::string& key) {
  for (std::size_t most = 16 << 10; most <= kMaxBackupDocumentBytes; most *= 8) {
    Buffer bytes(most);
    const auto got = store.get(key, 0, bytes);
    if (!got) return std::unexpected(got.error());
    if (*got == most) continue;
    if (*got < 6 || load_be<std::uint32_t>(&bytes[*got - 4]) != crc32c(ByteView(bytes).first(*got - 4)))
      return corrupt(key + " has a wrong checksum");
    if (load_be<std::int16_t>(bytes.data()) != kVersion)
      return unavailable(key + " was written by a later version of Barnabas");
    return Buffer(bytes.data() + 2, bytes.data() + *got - 4);
  }
  return corrupt(key + " is larger than 64 MiB");
}

std::string backup_root(const Uuid& cluster) {
  return concat(kBackups, cluster, '/');
}

std::string backup_folder(const Uuid& cluster, const RemotePartition& partition) {
  // Name and id are separate parts, because together they can be too long for a file name.
  return concat(backup_root(cluster), "topics/", partition.name.topic, '/', partition.topic_id, '/',
                partition.name.partition, '/');
}

std::string backup_name(std::int32_t epoch, std::string_view rest) {
  return concat(offset_name(epoch).substr(kSequenceDigits - kEpochDigits), '-', rest);
}

StoreResult<BackupListing> list_backup(ObjectStore& store, const std::string& folder) {
  BackupListing found;
  const auto listed = store.list(folder, [&](const std::string& key) {
    const std::string name = key.starts_with(folder) ? key.substr(folder.size()) : "";
    if (epoch_in_backup_name(name) < 0) return;
    if (name.ends_with(kBackupDocumentSuffix)) found.document = std::max(found.document, name);
    found.names.insert(name);
  });
  if (!listed) return std::unexpected(listed.error());
  return found;
}

StoreResult<void> BackupFolder::look() {
  auto found = list_backup(store_, path_);
  if (!found) return std::unexpected(found.error());
  if (!found->names.empty() && epoch_in_backup_name(*found->names.rbegin()) > epoch_)
    return unavailable(concat("A later leader has written to ", path_,
                              ". If this cluster has gone back to older disks, move that folder away"));
  listing_ = std::move(*found);
  if (listing_.document.empty()) return {};
  const auto last = parse_number<std::int64_t>(listing_.document.substr(kEpochDigits + 1, kSequenceDigits));
  sequence_ = std::max(sequence_, last.value_or(0));
  return {};
}

StoreResult<void> BackupFolder::open() {
  if (const std::string mark = backup_name(epoch_, "leader"); !listing_.names.contains(mark))
    if (auto done = put_verified(store_, path_ + mark, as_bytes("\n")); !done) return done;
  return look();
}

StoreResult<void> BackupFolder::save(ByteView document, const std::set<std::string>& used) {
  if (document.size() >= kMaxBackupDocumentBytes)
    return unavailable(concat("The description of ", path_, " exceeds 64 MiB"));
  const std::string own = backup_name(epoch_, concat(offset_name(++sequence_), kBackupDocumentSuffix));
  if (auto done = put_verified(store_, path_ + own, document); !done) return done;
  if (auto done = look(); !done) return done;
  if (listing_.document != own) return unavailable(concat(path_, own, " is not the last in its folder"));
  for (const std::string& name : listing_.names) {
    if (name == own || name == backup_name(epoch_, "leader") || used.contains(name)) continue;
    const auto done = store_.remove(path_ + name);
    if (!done && !has_warned_)
      backup_folder_logger.warn("Unused objects stay in ", path_, " for now. ", done.error().message);
    has_warned_ = !done;
    if (!done) break;
  }
  return {};
}

}  // namespace barnabas::storage
