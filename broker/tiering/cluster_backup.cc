#include "broker/tiering/cluster_backup.h"

#include <algorithm>

#include "common/logging.h"
#include "common/resources/side_by_side.h"

namespace barnabas::broker {
namespace {

const Logger cluster_backup_logger("broker.Backup");

constexpr std::int64_t kMinBackupPeriodMs = 50;
constexpr std::int64_t kFirstBackupRetryMs = 250;
constexpr std::int64_t kBackupTrustedMs = std::int64_t{6} * 3'600'000;
constexpr std::int64_t kBackupWarningMs = 60'000;
constexpr std::int64_t kOverduePeriods = 6, kMinOverdueMs = 10'000;
constexpr std::size_t kMaxBackupCuts = 8;
constexpr std::chrono::seconds kLastBackupTime(5);  // Docker kills after ten

}  // namespace

void ClusterBackup::start() {
  complete_ms_ = parts_.clock.monotonic_ms();
  task_.within({});
}

void ClusterBackup::finish() {
  if (interval_ms_ > 0) task_.run_and_wait(kLastBackupTime);
}

// Half of the interval remains for the uploads.
std::int64_t ClusterBackup::period_ms() const {
  return std::clamp<std::int64_t>(
      interval_ms_ > 0 ? interval_ms_ / 2 : parts_.setting("remote.log.manager.task.interval.ms"),
      kMinBackupPeriodMs, INT32_MAX);
}

BackupKind ClusterBackup::kind_of(const std::string& topic, std::int32_t partition) const {
  if (topic == kRemoteLogMetadataTopic) return partition == 0 ? BackupKind::kDefinitions : BackupKind::kNone;
  if (is_internal_topic(topic))
    return topic == kGroupMetadataTopic ? BackupKind::kCommits : BackupKind::kNone;
  return interval_ms_ > 0 || topic == schemas_topic_ ? BackupKind::kRecords : BackupKind::kNone;
}

bool ClusterBackup::note(const Done& outcome) {
  if (outcome) return true;
  const MutexLock lock(mutex_);
  if (!has_failed_.exchange(true)) cause_ = outcome.error().message;
  return false;
}

void ClusterBackup::round() {
  const std::int64_t begun_ms = parts_.clock.monotonic_ms();
  std::int64_t pause_ms = period_ms();
  has_failed_ = false;
  std::erase_if(shares_, [](const auto& entry) { return !entry.second->is_current(); });
  if (const Uuid cluster = parts_.cluster(); !cluster.is_zero()) {
    if (back_up(cluster)) pause_ms = 0;
  } else if (parts_.has_content()) {
    note(storage::unavailable("The topic __remote_log_metadata does not exist yet"));
  } else {
    complete_ms_ = begun_ms;
  }
  failed_rounds_ = has_failed_ ? std::min(failed_rounds_ + 1, 24) : 0;
  if (has_failed_) pause_ms = std::min(pause_ms, kFirstBackupRetryMs << failed_rounds_);
  if (const auto late = problem(); late && begun_ms >= quiet_until_ms_ && parts_.is_running) {
    cluster_backup_logger.warn(late->cause);
    quiet_until_ms_ = begun_ms + kBackupWarningMs;
  }
  task_.within(std::chrono::milliseconds(
      std::max(begun_ms + pause_ms - parts_.clock.monotonic_ms(), kMinBackupPeriodMs)));
}

// True if a log has more to upload.
bool ClusterBackup::back_up(const Uuid& cluster) {
  // Only remote segments tie a cluster to one store.
  if (!parts_.identity.is_proven() && !parts_.segments.with_events().empty() &&
      !note(parts_.identity.check()))
    return false;
  if (interval_ms_ > 0 && !note(read_progress(cluster))) return false;
  const bool checks_all = parts_.clock.monotonic_ms() >= trusted_until_ms_;
  if (checks_all) {
    for (const auto& entry : shares_) entry.second->distrust();
    trusted_until_ms_ = parts_.clock.monotonic_ms() + kBackupTrustedMs;
  }
  Cut cut = take_cut(cluster);
  const bool has_more = upload(cut, checks_all);
  if (interval_ms_ == 0) {
    cut.is_whole = !has_failed_ && !has_more;
    complete(cut);
    return has_more;
  }
  cuts_.push_back(std::move(cut));
  answer();
  const auto newest =
      std::find_if(cuts_.rbegin(), cuts_.rend(), [this](const Cut& one) { return !awaited_by(one); });
  if (newest != cuts_.rend()) {
    // An unchanged ticket says nothing about uploads that have failed since.
    newest->is_whole &= !has_failed_;
    complete(*newest);
    cuts_.erase(cuts_.begin(), newest.base());
  } else if (!has_failed_) {
    const TopicPartition awaited = awaited_by(cuts_.front()).value_or(TopicPartition());
    const MutexLock lock(mutex_);
    cause_ = concat("It waits for the leader of ", awaited,
                    ", which is away, is still uploading, has an open transaction, or lacks the setting");
  }
  if (cuts_.size() > kMaxBackupCuts) cuts_.erase(cuts_.begin() + kMaxBackupCuts / 2);
  if (const BackupProgress& own = progress_[own_id_];
      own != written_ && note(storage::put_verified(parts_.store, BackupProgress::key(cluster, own_id_),
                                                    storage::backup_codec::encode(own))))
    written_ = own;
  return has_more;
}

ClusterBackup::Done ClusterBackup::read_progress(const Uuid& cluster) {
  const auto image = parts_.shared.metadata.get();
  for (const auto& entry : image->brokers()) {
    const auto found =
        storage::backup_codec::load<BackupProgress>(parts_.store, BackupProgress::key(cluster, entry.first));
    if (!found && found.error().kind == storage::StoreError::Kind::kUnavailable) return without_value(found);
    BackupProgress stored = found.value_or(BackupProgress());
    if (entry.first != own_id_) {
      progress_[entry.first] = std::move(stored);
    } else if (stored != written_) {  // after a start, or in another store
      BackupProgress& own = progress_[own_id_];
      own.ticket = std::max(own.ticket, stored.ticket);
      own.confirmed = std::max(own.confirmed, stored.confirmed);
      written_ = std::move(stored);
      trusted_until_ms_ = INT64_MIN;
    }
  }
  return {};
}

ClusterBackup::Cut ClusterBackup::take_cut(const Uuid& cluster) {
  Cut cut{parts_.clock.monotonic_ms()};
  for (const auto& partition : parts_.partitions.all()) {
    const BackupKind kind = kind_of(partition->name().topic, partition->name().partition);
    if (kind == BackupKind::kNone || partition->check_leader(-1) != protocol::ErrorCode::kNone) continue;
    Share& share = shares_[{partition->topic_id(), partition->name().partition}];
    if (!share) share = std::make_shared<BackupShare>(parts_, cluster, partition, kind);
  }
  const auto bytes = static_cast<std::int64_t>(uploaded_bytes_.value());
  bool has_news = std::exchange(bytes_at_ticket_, bytes) != bytes;
  // The commits come first, so that the ends include what was written before them.
  for (const auto& [id, share] : shares_) {
    if (share->kind() != BackupKind::kCommits) continue;
    const auto commits = share->read_commits();
    cut.is_whole &= note(without_value(commits));
    if (!commits || share->has_saved(*commits)) continue;
    cut.commits.emplace_back(share, *commits);
    has_news |= cuts_.empty() || std::ranges::count(cuts_.back().commits, cut.commits.back()) == 0;
  }
  cut.image = parts_.shared.metadata.get();
  for (const auto& [id, share] : shares_)
    if (share->kind() != BackupKind::kCommits) cut.ends.emplace_back(share, share->end());
  std::int64_t& ticket = progress_[own_id_].ticket;
  if (has_news) ticket = std::max(ticket + 1, parts_.clock.wall_ms());
  for (const auto& [broker, progress] : progress_) cut.tickets[broker] = progress.ticket;
  return cut;
}

bool ClusterBackup::upload(const Cut& cut, bool checks_all) {
  const std::int64_t confirmed_ms = progress_[own_id_].confirmed;
  const auto changed =
      static_cast<std::size_t>(std::ranges::count_if(cut.ends, [checks_all](const auto& one) {
        return checks_all || one.first->stable_end() < one.second;
      }));
  std::atomic<bool> has_more = false;
  for_each_side_by_side(cut.ends.size(), std::min(changed, BackupShare::threads()), [&](std::size_t i) {
    BackupShare& share = *cut.ends[i].first;
    if (!share.is_current()) return;
    const std::int64_t before = share.uploaded_bytes();
    const auto is_complete = share.step(confirmed_ms);
    uploaded_bytes_.add(share.uploaded_bytes() - before);
    if (note(without_value(is_complete)) && !*is_complete && share.uploaded_bytes() > before) has_more = true;
  });
  return has_more;
}

// Answers the tickets of the newest cut whose records and markers are in the store.
void ClusterBackup::answer() {
  BackupProgress& own = progress_[own_id_];
  for (Cut& cut : cuts_) {
    std::erase_if(cut.ends, [](const auto& one) { return !one.first->is_current(); });
    cut.is_stored =
        std::ranges::all_of(cut.ends, [](const auto& one) { return one.first->stable_end() >= one.second; });
    if (!cut.is_stored) continue;
    own.answered = cut.tickets;
    own.partitions.clear();
    for (const auto& one : cut.ends) own.partitions[one.first->id()] = one.first->epoch();
  }
}

// A partition whose backup may lack something from before the cut.
std::optional<TopicPartition> ClusterBackup::awaited_by(const Cut& cut) const {
  std::map<PartitionById, std::int32_t> covered;
  for (const auto& [broker, progress] : progress_) {
    const auto answered = progress.answered.find(own_id_);
    if (answered == progress.answered.end() || answered->second < cut.tickets.at(own_id_) ||
        (broker == own_id_ && !cut.is_stored))
      continue;
    for (const auto& [id, epoch] : progress.partitions) covered[id] = std::max(covered[id], epoch);
  }
  const auto image = parts_.shared.metadata.get();
  std::optional<TopicPartition> awaited;
  cut.image->for_each_topic([&](const std::shared_ptr<const controller::TopicImage>& topic) {
    if (!image->topic(topic->id)) return;
    for (std::int32_t number = 0; number < topic->partition_count() && !awaited; ++number) {
      const BackupKind kind = kind_of(topic->name, number);
      if (kind == BackupKind::kNone || kind == BackupKind::kCommits || topic->partition(number) == nullptr)
        continue;
      const auto found = covered.find({topic->id, number});
      if (found == covered.end() || found->second < topic->partition(number)->leader_epoch)
        awaited = TopicPartition{topic->name, number};
    }
  });
  return awaited;
}

void ClusterBackup::complete(const Cut& cut) {
  std::atomic<bool> is_whole = cut.is_whole;
  for_each_side_by_side(cut.commits.size(), BackupShare::threads(), [&](std::size_t i) {
    const auto& [share, commits] = cut.commits[i];
    if (share->is_current() && !share->has_saved(commits) && !note(share->save_commits(commits)))
      is_whole = false;
  });
  progress_[own_id_].confirmed = cut.tickets.at(own_id_);
  if (!is_whole) return;
  complete_ms_ = cut.taken_ms;
  const MutexLock lock(mutex_);
  cause_.clear();
}

std::optional<StoreProblem> ClusterBackup::problem() const {
  if (age_ms() < std::max(kOverduePeriods * period_ms(), kMinOverdueMs)) return std::nullopt;
  const MutexLock lock(mutex_);
  return StoreProblem{{std::string(kRemoteLogMetadataTopic), 0},
                      StoreWork::kBackup,
                      0,
                      concat("The last complete backup is at least ", age_ms() / 1000, " s old. ",
                             cause_.empty() ? "The uploads take long" : cause_)};
}

void ClusterBackup::write(MetricsWriter& writer) const {
  writer.gauge("barnabas_backup_age_seconds",
               "Age of the last complete backup of this broker's partitions, or the time since its start.",
               {}, static_cast<double>(age_ms()) / 1000);
  writer.gauge("barnabas_backup_overdue", "1 if that backup is too old for its interval, otherwise 0.", {},
               problem() ? 1.0 : 0.0);
  writer.counter("barnabas_backup_bytes_total", "Bytes of records that were uploaded for the backup.", {},
                 static_cast<double>(uploaded_bytes_.value()));
}

}  // namespace barnabas::broker
