#include "broker/tiering/leader_tasks.h"

#include <algorithm>

#include "broker/tiering/backup_documents.h"
#include "broker/tiering/confirmed_copies.h"
#include "broker/tiering/leader_questions.h"
#include "client/admin/cluster.h"
#include "common/strings/text.h"
#include "storage/log/log_tiering.h"

namespace barnabas::broker {
namespace {

// Returns the number of failures in a row. The wait for the claim is repeated like one, but is not reported.
int note_change(TieringParts& parts, const storage::RemotePartition& name, StoreWork work,
                const storage::StoreResult<bool>& done) {
  return !done && parts.claim.is_watching() ? 1 : parts.health.note(name.name, work, without_value(done));
}

storage::PublishSegments publisher_of(TieringParts& parts, const storage::RemotePartition& name) {
  return std::bind_front(&SegmentTopic::publish, &parts.segments, name);
}

storage::StoreResult<bool> delete_some_with_topic(TieringParts& parts, const storage::RemotePartition& name,
                                                  bool is_final) {
  const auto remote = parts.segments.log_of(name);
  auto garbage = remote->garbage(INT64_MAX, INT64_MAX, parts.released());
  if (garbage.empty() && remote->size() > 0) return false;  // The history of the backup needs them.
  if (auto done = await_newest_image(parts); !done) return unexpected(done.error());
  if (parts.shared.metadata.get()->topic(name.topic_id)) return false;
  const storage::PartitionObjects objects(parts.store, name);
  const bool has_segments = !garbage.empty();
  auto done = has_segments ? storage::delete_segments(objects, std::move(garbage), publisher_of(parts, name),
                                                      parts.has_backup())
                           : objects.remove_all();
  if (done && !has_segments && is_final) done = parts.segments.publish(name, {});
  if (!done) return unexpected(done.error());
  return has_segments;
}

}  // namespace

storage::StoreResult<void> await_newest_image(TieringParts& parts, std::chrono::seconds timeout) {
  client::Requester requester(parts.sender, timeout);
  const auto quorum = requester.call(client::describe_quorum());
  if (!quorum) return storage::unavailable(concat("Cannot ask the controller: ", quorum.error().to_string()));
  const std::int64_t committed = quorum->topics.front().partitions.front().high_watermark;
  while (committed <= 0 || parts.applied_offset() < committed - 1)
    if (committed <= 0 || !parts.is_running || !requester.pause())
      return storage::unavailable("This broker's metadata is behind the controller's");
  return {};
}

TaskOutcome delete_with_topic(TieringParts& parts, const storage::RemotePartition& name, bool is_final) {
  const auto deleted = delete_some_with_topic(parts, name, is_final);
  return {deleted.value_or(false),
          parts.is_running ? note_change(parts, name, StoreWork::kDelete, deleted) : 0};
}

LeaderTasks::LeaderTasks(TieringParts& parts, ReplicationQuota& quota, WorkQueue& copiers,
                         std::shared_ptr<Partition> partition)
    : parts_(parts),
      quota_(quota),
      copiers_(copiers),
      partition_(std::move(partition)),
      uploader_({parts.store, parts.shared.environment.random, parts.shared.identity.node_id,
                 publisher_of(parts, name_), [this] { return is_current(); }},
                parts.segments.log_of(name_)) {}

bool LeaderTasks::is_current() const {
  return parts_.is_running && partition_->check_leader(epoch_) == protocol::ErrorCode::kNone &&
         parts_.segments.log_of(name_) == uploader_.remote();
}

TaskOutcome LeaderTasks::step() {
  TaskOutcome outcome;
  // A store that refuses one kind of request must not hold up the other.
  for (const auto& [work, function] : {std::pair(StoreWork::kDelete, &LeaderTasks::delete_some),
                                       {StoreWork::kCopy, &LeaderTasks::copy_one}}) {
    const auto done = is_current() ? (this->*function)() : false;
    if (!is_current()) return {};
    outcome.has_more |= done.value_or(false);
    outcome.failures = std::max(outcome.failures, note_change(parts_, name_, work, done));
  }
  if (quota_.is_exceeded()) outcome.failures = std::max(outcome.failures, 1);
  return outcome;
}

storage::StoreResult<bool> LeaderTasks::delete_some() {
  storage::Log& log = partition_->log();
  if (parts_.have_uploads_ended(late_objects_ms_)) {
    if (auto done = uploader_.remove_late_objects(); !done) return unexpected(done.error());
    late_objects_ms_ = parts_.clock.monotonic_ms();
  }
  if (uploader_.garbage(log, parts_.released()).empty() && (log.config()->is_tiered || has_removed_state_))
    return false;
  if (auto done = await_newest_image(parts_); !done) return unexpected(done.error());
  log.tiering().drop_unwanted_remote_part();
  auto garbage = uploader_.garbage(log, parts_.released());
  if (!is_current()) return false;
  // The new log start must be durable first.
  if (auto done = log.store_inventory(); !done) return storage::unavailable(done.error().message);
  // Otherwise a restore would miss these segments. A full store refuses the write, but needs the deletion.
  if (log.config()->is_tiered) (void)store_state();
  const bool has_segments = !garbage.empty();
  auto done = storage::delete_segments(uploader_.objects(), std::move(garbage), publisher_of(parts_, name_),
                                       parts_.has_backup());
  if (!has_segments && !log.config()->is_tiered) {
    done = uploader_.objects().remove_state();
    has_removed_state_ = done.has_value();
  }
  if (!done) return unexpected(done.error());
  return has_segments;
}

storage::StoreResult<bool> LeaderTasks::copy_one() {
  storage::Log& log = partition_->log();
  if (!log.config()->is_tiered) return false;
  const auto lost = confirm_copies(parts_, log);
  // During an outage, this small object fails before a whole segment is read.
  if (auto done = store_state(); !done) return unexpected(done.error());
  const std::int64_t rate = parts_.setting("remote.log.manager.copy.max.bytes.per.second");
  quota_.set_rate(rate);
  if (quota_.is_exceeded()) return false;
  auto bytes = lost ? uploader_.replace(log, *lost) : std::nullopt;
  storage::OfferTask offer;  // several segments at once would overshoot a quota
  if (rate == INT64_MAX) offer = [this](Task task) { copiers_.run(std::move(task)); };
  if (bytes && !*bytes) bytes = uploader_.copy_next(log, offer);
  if (!bytes) return unexpected(bytes.error());
  quota_.record(bytes->value_or(0));
  parts_.health.copied_bytes.add(bytes->value_or(0));
  return bytes->has_value();
}

storage::StoreResult<void> LeaderTasks::store_state() {
  const auto image = parts_.shared.metadata.get();
  const auto topic = image->topic(name_.topic_id);
  // Without an event, the deletion of the topic would miss the object.
  if (!topic || !parts_.segments.has_events(name_)) return {};
  has_removed_state_ = false;
  const storage::Log& log = partition_->log();
  auto configs = configs_for_restore(*image, *parts_.shared.configs.layers(), topic->name);
  auto done = uploader_.store_state({topic->partition_count(), partition_->leadership().replica_count,
                                     std::move(configs), log.log_start_offset(), log.high_watermark(),
                                     std::max(log.tiering().copied_end(), log.local_start_offset())});
  return parts_.shared.metadata.get()->topic(name_.topic_id) ? done : uploader_.objects().remove_state();
}

}  // namespace barnabas::broker
