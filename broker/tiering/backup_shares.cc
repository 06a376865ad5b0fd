#include "broker/tiering/backup_shares.h"

#include <algorithm>

#include "broker/tiering/leader_tasks.h"
#include "common/logging.h"
#include "common/resources/memory_shares.h"

namespace barnabas::broker {
namespace {

const Logger backup_shares_logger("broker.Backup");

// The object "DOCUMENT.kept-TIME" keeps a former document until that time.
constexpr std::string_view kKeptDocumentMark = ".kept-";
constexpr std::int64_t kLostCommitsKeptMs = std::int64_t{7} * 86'400'000;

BackedUpCommits commits_in_document(ByteView document) {
  std::pair<std::int16_t, BackedUpCommits> with_version;
  storage::backup_codec::take(document, with_version);
  return std::move(with_version.second);
}

// Keeps the current document if it has a commit that is missing or lower in `next`.
storage::StoreResult<void> keep_lost_commits(storage::BackupFolder& folder, BackedUpCommits next,
                                             std::int64_t now_ms) {
  const std::string key = folder.path() + folder.listing().document;
  const auto stored = storage::backup_codec::load<BackedUpCommits>(folder.store(), key);
  if (!stored && stored.error().kind == storage::StoreError::Kind::kCorrupt) return {};
  if (!stored) return unexpected(stored.error());
  for (const auto& [group, commits] : *stored)
    for (const auto& [partition, commit] : commits) {
      if (next[group][partition].first >= commit.first) continue;
      backup_shares_logger.warn("Group ", group, " lacks commits that its backup has. The former backup, ",
                                key, ", stays for seven days");
      const auto done = storage::put_verified(
          folder.store(), concat(key, kKeptDocumentMark, now_ms + kLostCommitsKeptMs), as_bytes("\n"));
      return done ? folder.open() : done;
    }
  return {};
}

}  // namespace

std::size_t BackupShare::threads() {
  return std::clamp<std::size_t>(shares::kUploads.size() >> 22, 1, 16);
}

BackupShare::BackupShare(TieringParts& parts, const Uuid& cluster, std::shared_ptr<Partition> partition,
                         BackupKind kind)
    : parts_(parts),
      cluster_(cluster),
      partition_(std::move(partition)),
      kind_(kind),
      folder_(parts.store,
              kind == BackupKind::kDefinitions
                  ? BackupDefinitions::folder(cluster)
                  : storage::backup_folder(cluster, remote_name(partition_->log())),
              partition_->leader_epoch()) {
  if (kind != BackupKind::kRecords) return;
  const auto piece_bytes = std::clamp<std::size_t>(shares::kUploads.size() / threads() / 4, 1 << 20, 8 << 20);
  records_.emplace(
      folder_, partition_->log(),
      storage::LogBackup::Leader{parts.shared.identity.node_id, static_cast<std::int64_t>(piece_bytes),
                                 [this] { return is_current(); }});
}

bool BackupShare::is_current() const {
  return parts_.is_running && partition_->check_leader(epoch()) == protocol::ErrorCode::kNone &&
         parts_.cluster() == cluster_;
}

void BackupShare::distrust() {
  if (records_) records_->distrust();
  saved_.reset();
  must_sweep_ = true;
}

std::int64_t BackupShare::end() const {
  // The high watermark of a new leader may be below committed records.
  return records_ ? std::max(first_end_, partition_->log().high_watermark())
                  : parts_.shared.metadata.get()->offset();
}

storage::StoreResult<bool> BackupShare::step(std::int64_t confirmed_ms) {
  if (records_) return records_->step(confirmed_ms);
  if (auto done = save_definitions(); !done) return unexpected(done.error());
  // Deletions can wait for a long time after a takeover, and each attempt lists the whole backup.
  if (must_sweep_ && parts_.claim.check_deletion()) {
    const auto swept = remove_deleted_topics();
    if (parts_.is_running) parts_.health.note(partition_->name(), StoreWork::kDelete, swept);
    must_sweep_ = !swept;
  }
  return true;
}

storage::StoreResult<void> BackupShare::save(ByteView document) {
  // The store may have commits that this share has never read.
  const bool may_lack_commits = kind_ == BackupKind::kCommits &&
                                (!saved_ || *saved_ == storage::backup_codec::encode(BackedUpCommits()));
  if (!saved_)
    if (auto done = folder_.open(); !done) return done;
  saved_.reset();  // a request that fails may have arrived
  const std::int64_t now_ms = parts_.clock.wall_ms();
  if (may_lack_commits && !folder_.listing().document.empty()) {
    if (partition_->log().log_end_offset() == 0) return {};
    if (auto done = keep_lost_commits(folder_, commits_in_document(document), now_ms); !done) return done;
  }
  std::set<std::string> kept;
  for (const std::string& name : folder_.listing().names)
    if (const std::size_t at = name.find(kKeptDocumentMark);
        at != std::string::npos &&
        parse_number<std::int64_t>(name.substr(at + kKeptDocumentMark.size())).value_or(0) > now_ms)
      kept.insert({name, name.substr(0, at)});
  return folder_.save(document, kept);
}

storage::StoreResult<std::shared_ptr<const Buffer>> BackupShare::read_commits() {
  const storage::Log& log = partition_->log();
  if (log.high_watermark() < first_end_)
    return storage::unavailable(concat(partition_->name(), " waits for its followers"));
  return commits_.read(log, *parts_.shared.metadata.get(), [this] { return is_current(); });
}

storage::StoreResult<void> BackupShare::save_commits(const std::shared_ptr<const Buffer>& commits) {
  auto done = save(*commits);
  if (done) saved_ = commits;
  return done;
}

storage::StoreResult<void> BackupShare::save_definitions() {
  const auto image = parts_.shared.metadata.get();
  if (saved_ && image->offset() == defined_offset_) return {};
  BackupDefinitions definitions = BackupDefinitions::of(*image, *parts_.shared.configs.layers());
  if (Buffer content = storage::backup_codec::encode(definitions); !saved_ || *saved_ != content) {
    definitions.written_ms = parts_.clock.wall_ms();
    if (auto done = save(storage::backup_codec::encode(definitions)); !done) return done;
    saved_ = std::make_shared<const Buffer>(std::move(content));
    must_sweep_ |= std::erase_if(defined_topics_, [&image](const Uuid& id) { return !image->topic(id); }) > 0;
    for (const auto& entry : definitions.topics) defined_topics_.insert(entry.second.id);
  }
  defined_offset_ = image->offset();
  return {};
}

storage::StoreResult<void> BackupShare::remove_deleted_topics() {
  const std::string folder = storage::backup_root(cluster_) + "topics/";
  std::vector<std::pair<Uuid, std::string>> unknown;
  auto done = parts_.store.list(folder, [&](const std::string& key) {
    const std::vector<std::string> words = split(key.substr(folder.size()), '/');
    const auto id = words.size() == 4 ? Uuid::parse(words[1]) : std::nullopt;
    if (id && !defined_topics_.contains(*id)) unknown.emplace_back(*id, key);
  });
  if (done && !unknown.empty()) done = await_newest_image(parts_);
  for (const auto& [id, key] : unknown)
    if (done && !parts_.shared.metadata.get()->topic(id)) done = parts_.store.remove(key);
  return done;
}

}  // namespace barnabas::broker
