#include "broker/tiering/cluster_backup.h"

#include <algorithm>

#include "common/logging.h"

namespace barnabas::broker {
namespace {

const Logger cluster_backup_logger("broker.Backup");

constexpr std::int64_t kMinBackupPeriodMs = 50;
constexpr std::int64_t kFirstBackupRetryMs = 250;
constexpr std::int64_t kMinUploadTimeMs = 1000, kLastUploadTimeMs = 3500;
constexpr std::int64_t kBackupWarningMs = 60'000;
constexpr std::int64_t kOverduePeriods = 6, kMinOverdueMs = 10'000;
constexpr std::size_t kMostRememberedLooks = 64;
constexpr std::chrono::seconds kLastBackupTime(5);  // Docker kills after ten

}  // namespace

void ClusterBackup::start() {
  complete_ms_ = parts_.clock.monotonic_ms();
  task_.within({});
}

void ClusterBackup::finish() {
  if (!is_finishing_.exchange(true) && parts_.has_backup()) task_.run_and_wait(kLastBackupTime);
}

// Half of the interval remains for the uploads.
std::int64_t ClusterBackup::period_ms() const {
  return std::clamp<std::int64_t>(parts_.has_backup() ? parts_.backup_interval_ms / 2
                                                      : parts_.setting("remote.log.manager.task.interval.ms"),
                                  kMinBackupPeriodMs, INT32_MAX);
}

std::int64_t ClusterBackup::overdue_ms() const {
  return std::max(kOverduePeriods * period_ms(), kMinOverdueMs);
}

// The members begin together, and the keeper half a period later. With other clocks, commits only take
// longer.
std::int64_t ClusterBackup::pause_ms() const {
  const std::int64_t period = period_ms();
  std::int64_t pause = has_other_brokers()
                           ? period - (parts_.clock.wall_ms() + (keeping_ ? period / 2 : 0)) % period
                           : begun_ms_ + period - parts_.clock.monotonic_ms();
  if (hasty_rounds_ > 0) pause = std::min(pause, kFirstBackupRetryMs << hasty_rounds_);
  return std::max(has_more_ && !has_failed_ ? 0 : pause, kMinBackupPeriodMs);
}

bool ClusterBackup::note_outcome(const Done& outcome) {
  if (outcome) return true;
  const MutexLock lock(mutex_);
  if (!has_failed_.exchange(true)) cause_ = outcome.error().message;
  return false;
}

void ClusterBackup::round() {
  begun_ms_ = parts_.clock.monotonic_ms();
  is_last_round_ = is_finishing_;
  // The last round leaves time for its point.
  deadline_ms_ = begun_ms_ + (is_last_round_ ? kLastUploadTimeMs : std::max(period_ms(), kMinUploadTimeMs));
  has_failed_ = has_more_ = false;
  if (const Uuid cluster = parts_.cluster(); !cluster.is_zero()) {
    enter(cluster);
    back_up();
  } else if (parts_.has_content()) {
    note_outcome(storage::unavailable("The topic __remote_log_metadata does not exist yet"));
  } else {
    complete_ms_ = begun_ms_;
    tell_of_other_backups();
  }
  const bool is_hasty =
      has_failed_ || (keeping_ ? keeping_->awaits_brokers() : shares_ && !shares_->is_enrolled());
  hasty_rounds_ = is_hasty ? std::min(hasty_rounds_ + 1, 24) : 0;
  if (const auto late = problem(); late && begun_ms_ >= quiet_until_ms_ && parts_.is_running) {
    cluster_backup_logger.warn(late->cause);
    quiet_until_ms_ = begun_ms_ + kBackupWarningMs;
  }
  task_.within(std::chrono::milliseconds(pause_ms()));
}

// A stop ends the current round, and has one of its own.
bool ClusterBackup::has_time() const {
  return parts_.clock.monotonic_ms() < deadline_ms_ && is_finishing_ == is_last_round_;
}

void ClusterBackup::tell_of_other_backups() {
  if (!parts_.has_backup() || std::exchange(has_looked_around_, true)) return;
  if (const auto others = storage::read_heartbeats(parts_.store); others && !others->empty())
    cluster_backup_logger.info(
        "This cluster is empty, and another one has used its store. To get that one's "
        "topics, run barnabas storage restore before the applications start");
}

void ClusterBackup::enter(const Uuid& cluster) {
  if (std::exchange(cluster_, cluster) != cluster) {
    keeping_.reset();
    looked_ms_.clear();
    sent_report_ = -1;
    shares_.emplace(
        parts_, storage::backup_root(cluster),
        BackupShares::Rounds{period_ms(), [this] { return has_time(); },
                             [this](const storage::StoreError& error) { note_outcome(unexpected(error)); }});
  }
  if (keeping_ && !keeping_->is_current()) keeping_.reset();
  if (const auto first = parts_.partitions.find(cluster, 0);
      !keeping_ && first && (*first)->check_leader(-1) == protocol::ErrorCode::kNone)
    keeping_.emplace(parts_, cluster, *first, overdue_ms());
}

storage::StoreResult<storage::KeeperNote> ClusterBackup::read_note() {
  if (!has_other_brokers()) return {};
  auto note = storage::backup_codec::load<storage::KeeperNote>(
      parts_.store, concat(storage::backup_root(cluster_), storage::KeeperNote::kKey));
  return note || note.error().kind == storage::StoreError::Kind::kUnavailable ? note : storage::KeeperNote();
}

void ClusterBackup::back_up() {
  // Only remote segments tie a cluster to one store.
  if (!parts_.identity.is_proven() && !parts_.segments.with_events().empty() &&
      !note_outcome(parts_.identity.check()))
    return;
  const auto stored = read_note();
  if (!note_outcome(without_value(stored))) return;
  if (keeping_) {
    if (!note_outcome(keeping_->begin_round(*stored))) return;
    take_stock(work_as_keeper(*stored));
  } else {
    work_as_member(*stored);
    take_stock(*stored);
  }
  // A stop must not wait for these two.
  if (keeping_ && !is_finishing_) keeping_->collect();
  if (!is_finishing_) shares_->rewrite();
  uploaded_bytes_.add(shares_->take_uploaded_bytes());
}

// The own ends are taken after all commits of the cut, so they answer its ticket at once.
storage::KeeperNote ClusterBackup::work_as_keeper(const storage::KeeperNote& stored) {
  storage::Keeper& keeper = keeping_->keeper();
  const std::int64_t since_ms = parts_.clock.wall_ms();
  keeping_->take_own(shares_->report());
  shares_->look(keeper.note(), &keeper.draft());
  keeping_->take_own(shares_->report());
  keeper.cut(since_ms);
  has_more_ = shares_->upload(keeper.note().ticket);
  keeping_->take_own(shares_->report());
  note_outcome(keeping_->save(stored));
  // The next keeper must not find the report of an earlier process.
  if (sent_report_ < 0 && has_other_brokers()) send_report();
  return keeper.note();
}

void ClusterBackup::work_as_member(const storage::KeeperNote& note) {
  shares_->look(note, nullptr);
  has_more_ = shares_->upload(note.ticket);
  // A late request may have replaced the report with an older one.
  const bool is_settled =
      shares_->is_enrolled() && !note.awaited && note.members.at(own_id_).included >= shares_->report().news;
  if (!is_settled || sent_report_ != shares_->report().number) send_report();
}

void ClusterBackup::send_report() {
  if (note_outcome(storage::backup_codec::put_fields(
          parts_.store, storage::backup_root(cluster_) + storage::Report::key(own_id_),
          storage::backup_codec::fields_of(shares_->report()))))
    sent_report_ = shares_->report().number;
}

void ClusterBackup::take_stock(const storage::KeeperNote& note) {
  // The note of another broker may be older than a jump of the clock in this round.
  const std::int64_t before_ms = std::exchange(stock_wall_ms_, parts_.clock.wall_ms());
  if (stock_wall_ms_ < before_ms - storage::kMostClockErrorMs)
    parts_.steady_since_ms = parts_.clock.monotonic_ms();
  if (!note.doubts_clock) parts_.trusted_wall_ms = before_ms;
  if (has_failed_ && keeping_) return;
  std::string cause = "It waits for the leader of __remote_log_metadata-0, which writes the points";
  if (shares_->is_enrolled() && note.has_records == parts_.has_backup()) {
    if (!has_failed_) looked_ms_[shares_->report().news] = begun_ms_;
    const auto later = looked_ms_.upper_bound(note.members.at(own_id_).included);
    if (later != looked_ms_.begin()) complete_ms_ = std::prev(later)->second;
    looked_ms_.erase(looked_ms_.begin(), later);
    if (looked_ms_.size() > kMostRememberedLooks) looked_ms_.erase(looked_ms_.begin());
  } else if (shares_->is_enrolled()) {
    cause = "Only some brokers have barnabas.backup.interval.ms";
  }
  if (const auto topic = note.awaited ? parts_.shared.metadata.get()->topic(note.awaited->first) : nullptr)
    cause = concat("It waits for the leader of ", topic->name, '-', note.awaited->second,
                   ", which is away, is still uploading, has an open transaction, or lacks the setting");
  const MutexLock lock(mutex_);
  if (!has_failed_) cause_ = std::move(cause);
}

std::optional<StoreProblem> ClusterBackup::problem() const {
  if (age_ms() < overdue_ms()) return std::nullopt;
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
  writer.counter("barnabas_backup_bytes_total", "Bytes of packs that were uploaded for the backup.", {},
                 static_cast<double>(uploaded_bytes_.value()));
}

}  // namespace barnabas::broker
