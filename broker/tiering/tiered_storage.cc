#include "broker/tiering/tiered_storage.h"

#include <algorithm>
#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/tiering/confirmed_copies.h"
#include "broker/tiering/replica_starts.h"
#include "common/logging.h"
#include "coordinators/internal_topics.h"
#include "storage/log/log_tiering.h"
#include "storage/remote/tiering_rules.h"

namespace barnabas::broker {
namespace {

const Logger tiering_logger("kafka.log.remote.RemoteLogManager");

// Changes of the metadata come in bursts.
constexpr std::chrono::milliseconds kRoundAfterChange(100);
// The metadata topic is briefly unavailable after its creation, and after a change of its leaders.
constexpr int kQuietRounds = 3;
// Each reads all packs that its partitions share, so the partitions that come meanwhile wait for each other.
constexpr std::size_t kMostLoads = 2;

std::size_t upload_threads(const TieringParts& parts) {
  constexpr std::string_view kKey = "remote.log.manager.copier.thread.pool.size";
  if (parts.shared.configs.layers()->is_set(kKey)) return parts.threads(kKey);
  return std::clamp<std::size_t>(shares::kUploads.size() >> 21, 1, parts.threads(kKey));
}

}  // namespace

TieredStorage::TieredStorage(SharedParts& shared, const PartitionManager& partitions,
                             client::Sender& own_client, TopicCreator& creator)
    : parts_(shared, partitions, own_client),
      creator_(creator),
      copy_quota_(parts_.clock, quota_samples(*shared.configs.layers(), "remote.log.manager.copy")),
      copiers_(work::kRemoteCopies.with_threads(upload_threads(parts_))),
      starters_(work::kRemoteStarts.with_threads(
          kMostLoads + parts_.threads("remote.log.manager.follower.thread.pool.size"))) {}

void TieredStorage::start(std::function<std::int64_t()> broker_epoch,
                          std::function<std::int64_t()> applied_offset) {
  parts_.broker_epoch = std::move(broker_epoch);
  parts_.applied_offset = std::move(applied_offset);
  metrics_ = parts_.shared.environment.metrics.collect([this](MetricsWriter& writer) {
    parts_.health.write(writer);
    backup_.write(writer);
  });
  parts_.is_running = true;
  rounds_.within({});
  heartbeat_.update_within({});
  backup_.start();
}

void TieredStorage::before_leaving() {
  const auto is_alone = [](const auto& one) {
    return one->is_leader() && one->leadership().replica_count == 1;
  };
  if (parts_.is_running && std::ranges::any_of(parts_.partitions.all(), is_alone)) backup_.finish();
}

void TieredStorage::stop() {
  if (parts_.is_running) backup_.finish();
  parts_.is_running = false;
  metrics_ = {};
  parts_.store.cancel();
  rounds_.stop();
  backup_.stop();
  heartbeat_.stop();
  copiers_.stop();
  starters_.stop();
  reads_.stop();
  leaders_.clear();
}

std::vector<StoreProblem> TieredStorage::problems() {
  std::vector<StoreProblem> found = parts_.health.problems();
  if (auto late = backup_.problem()) found.push_back(std::move(*late));
  return found;
}

void TieredStorage::metadata_changed() {
  if (!parts_.is_running) return;
  heartbeat_.update_within(kRoundAfterChange / 2);
  rounds_.within(kRoundAfterChange);
}

void TieredStorage::retry_after(int failures) {
  if (failures == 0) return;
  const std::int64_t first_ms =
      std::min<std::int64_t>(parts_.setting("remote.log.manager.task.retry.backoff.ms"), INT32_MAX);
  rounds_.within(
      std::chrono::milliseconds(std::min(first_ms << std::min(failures - 1, 16),
                                         parts_.setting("remote.log.manager.task.retry.backoff.max.ms"))));
}

void TieredStorage::round() {
  const auto sources = parts_.segments.catch_up_all();
  std::erase_if(leaders_, [](const auto& entry) { return !entry.second->is_current(); });
  const bool has_topic = parts_.shared.metadata.get()->topic(kRemoteLogMetadataTopic) != nullptr;
  bool has_failed = !has_topic && parts_.has_content();
  for (const auto& partition : parts_.partitions.all()) {
    if (!parts_.is_running) return;
    const storage::RemotePartition name = remote_name(partition->log());
    const bool is_tiered = partition->rules()->log->is_tiered;
    if (partition->awaits_remote_part()) {
      const storage::Log& log = partition->log();
      const bool is_restored = log.size_bytes() > 0 && log.latest_epoch() >= 0;
      if (partition->rules()->restored_epoch > 0 || loads_own_backup(*partition)) {
        if (!is_tiered) begin_leading(partition);
      } else if (!is_tiered || is_restored || (!has_topic && log.tiering().is_original())) {
        // A failure takes the directory offline.
        (void)partition->lead_after(partition->leader_epoch(), std::nullopt);
      }
    }
    if (!is_tiered) partition->log().tiering().drop_unwanted_remote_part();
    if (!is_tiered && !parts_.segments.has_events(name)) continue;
    const SegmentTopic::Done read = sources ? (*sources)[static_cast<std::size_t>(event_partition(
                                                  name, static_cast<std::int32_t>(sources->size())))]
                                            : without_value(sources);
    read ? tend(partition) : apply_retention(*partition);
    has_failed |= !read;
    if (!read && partition->is_leader() && failed_rounds_ >= kQuietRounds)
      parts_.health.note(name.name, StoreWork::kCopy, read);
  }
  begin_loads();
  if (sources) sweep_deleted_topics(*sources);
  if (has_failed && !has_topic)
    creator_.create({std::string(kRemoteLogMetadataTopic)}, [](const TopicCreator::Outcome&) {});
  parts_.segments.drop_unused();
  parts_.health.forget_old();
  failed_rounds_ = has_failed ? failed_rounds_ + 1 : 0;
  retry_after(failed_rounds_);
  rounds_.within(std::chrono::milliseconds(parts_.setting("remote.log.manager.task.interval.ms")));
}

void TieredStorage::tend(const std::shared_ptr<Partition>& partition) {
  storage::Log& log = partition->log();
  const storage::RemotePartition name = remote_name(log);
  if (!partition->is_leader()) {
    if (are_copies_confirmed(parts_, log)) return;
    return begin(copiers_, name, [this, partition] {
      confirm_copies(parts_, partition->log());
      return TaskOutcome();
    });
  }
  if (partition->awaits_remote_part()) return begin_leading(partition);
  auto& tasks = leaders_[name];
  if (!tasks) tasks = std::make_shared<LeaderTasks>(parts_, copy_quota_, copiers_, partition);
  if (log.config()->is_tiered) {
    apply_retention(*partition);
    const auto remote = parts_.segments.log_of(name);
    const std::int64_t local_start = log.local_start_offset();
    if (const auto whole = storage::RemoteReader(parts_.store, *remote, log)
                               .check_covered(log.log_start_offset(), local_start);
        !whole)
      parts_.health.note(name.name, StoreWork::kRead, whole);
  }
  begin(copiers_, name, [tasks] { return tasks->step(); });
}

// A log that has ended a restore from another backup keeps what it has got.
bool TieredStorage::loads_own_backup(const Partition& partition) const {
  const storage::Log& log = partition.log();
  return parts_.has_backup() && !parts_.cluster().is_zero() && !log.tiering().is_original() &&
         (log.latest_epoch() < 0 || log.tiering().is_loading());
}

void TieredStorage::begin_leading(const std::shared_ptr<Partition>& partition) {
  const std::int32_t epoch = partition->leader_epoch();
  if (partition->rules()->restored_epoch > 0) {
    const auto restored = controller::RestoredTopic::in(*parts_.shared.metadata.get()->configs(
        {controller::ConfigResourceType::kTopic, partition->name().topic}));
    if (restored && restored->id == partition->topic_id() && restored->source)
      due_loads_.push_back({partition, epoch, *restored->source});
  } else if (loads_own_backup(*partition)) {
    due_loads_.push_back({partition, epoch, {parts_.cluster(), partition->topic_id(), BackupLoad::kNewest}});
  } else {
    begin(starters_, remote_name(partition->log()), [this, partition, epoch] {
      const int failures =
          parts_.health.note(partition->name(), StoreWork::kStart, start_leader(parts_, *partition, epoch));
      if (failures == 0) metadata_changed();
      return TaskOutcome{false, failures};
    });
  }
}

void TieredStorage::begin_loads() {
  std::vector<BackupLoad> loads = std::exchange(due_loads_, {});
  const MutexLock lock(mutex_);
  if (running_loads_ == kMostLoads) return;
  std::erase_if(loads, [this](const BackupLoad& one) REQUIRES(mutex_) {
    return !busy_.insert(remote_name(one.partition->log())).second;
  });
  if (loads.empty()) return;
  ++running_loads_;
  starters_.run([this, loads = std::move(loads)] {
    const int failures = parts_.is_running ? load_backups(parts_, loads) : 0;
    const MutexLock inner(mutex_);
    for (const BackupLoad& one : loads) busy_.erase(remote_name(one.partition->log()));
    --running_loads_;
    failures == 0 ? metadata_changed() : retry_after(failures);
  });
}

void TieredStorage::apply_retention(Partition& partition) {
  storage::Log& log = partition.log();
  if (!log.config()->is_tiered) return;
  const auto remote = parts_.segments.log_of(remote_name(log));
  storage::align(*remote, log);
  const std::int64_t start = storage::retained_start(log, *remote);
  if (start > log.log_start_offset() && partition.is_leader() && log.delete_records_before(start))
    tiering_logger.info("Retention has moved the start of ", partition.name(), " to offset ", start);
}

// The leader of a partition's events deletes its objects, because the partition itself has no leader now.
void TieredStorage::sweep_deleted_topics(const std::vector<SegmentTopic::Done>& sources) {
  const auto image = parts_.shared.metadata.get();
  auto earlier = std::exchange(deleted_since_ms_, {});
  for (const storage::RemotePartition& name : parts_.segments.with_events()) {
    if (image->topic(name.topic_id)) continue;
    deleted_since_ms_[name] = earlier.try_emplace(name, parts_.clock.monotonic_ms()).first->second;
    const bool is_final = parts_.have_uploads_ended(deleted_since_ms_[name]);
    const std::int32_t number = event_partition(name, static_cast<std::int32_t>(sources.size()));
    const auto events = parts_.partitions.find(kRemoteLogMetadataTopic, number);
    if (events && (*events)->is_leader() && sources[static_cast<std::size_t>(number)])
      begin(copiers_, name, [this, name, is_final] { return delete_with_topic(parts_, name, is_final); });
  }
}

void TieredStorage::begin(WorkQueue& pool, const storage::RemotePartition& name, Step step) {
  const MutexLock lock(mutex_);
  if (busy_.insert(name).second) take_steps(pool, name, std::move(step));
}

// Each step goes to the end of the queue, so that a long backlog does not hold up other partitions.
void TieredStorage::take_steps(WorkQueue& pool, const storage::RemotePartition& name, Step step) {
  pool.run([this, &pool, name, step = std::move(step)]() mutable {
    const TaskOutcome outcome = parts_.is_running ? step() : TaskOutcome();
    if (outcome.has_more) return take_steps(pool, name, std::move(step));
    const MutexLock lock(mutex_);
    busy_.erase(name);
    retry_after(outcome.failures);
  });
}

void TieredStorage::skip_remote_part(std::shared_ptr<Partition> partition,
                                     const Partition::Following& following,
                                     std::function<void(std::string)> done) {
  if (!parts_.is_running) return done("this broker is starting or stopping");
  starters_.run([this, partition = std::move(partition), following, done = std::move(done)] {
    const auto started = start_follower(parts_, *partition, following);
    parts_.health.note(partition->name(), StoreWork::kStart, started);
    done(started ? std::string() : started.error().message);
  });
}

}  // namespace barnabas::broker
