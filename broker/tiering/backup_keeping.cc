#include "broker/tiering/backup_keeping.h"

#include "broker/tiering/backup_shares.h"
#include "broker/tiering/leader_tasks.h"
#include "common/resources/side_by_side.h"

namespace barnabas::broker {

BackupKeeping::BackupKeeping(TieringParts& parts, const Uuid& cluster, std::shared_ptr<Partition> partition,
                             std::int64_t overdue_ms)
    : parts_(parts),
      cluster_(cluster),
      partition_(std::move(partition)),
      keeper_(parts.store, root_, parts.clock, epoch_,
              {parts.backup_interval_ms, parts.history_ms, overdue_ms}) {}

BackupKeeping::Done BackupKeeping::confirm() {
  // A single broker has no rival, and cannot ask during its stop.
  if (parts_.shared.metadata.get()->brokers().size() > 1)
    if (auto done = await_newest_image(parts_); !done) return done;
  return is_current() ? Done() : storage::unavailable("Another broker now writes the points of the backup");
}

void BackupKeeping::define() {
  const auto image = parts_.shared.metadata.get();
  if (!scope_ || scope_->metadata_offset != image->offset())
    scope_ =
        std::make_shared<const storage::BackupScope>(backup_scope(*image, *parts_.shared.configs.layers()));
  keeper_.define(scope_);
}

BackupKeeping::Done BackupKeeping::begin_round(const storage::KeeperNote& stored) {
  if (auto done = keeper_.open([this] { return confirm(); }); !done) return done;
  if (!scope_ && keeper_.draft().history_ms > parts_.history_ms) collector_.warn_of_shorter_history();
  if (stored.term > keeper_.note().term)
    if (auto done = confirm(); !done) return done;
  define();
  std::vector<std::int32_t> others(scope_->brokers.begin(), scope_->brokers.end());
  std::erase(others, parts_.shared.identity.node_id);
  std::vector<storage::StoreResult<storage::Report>> reports(others.size());
  for_each_side_by_side(others.size(), backup_threads(), [&](std::size_t i) {
    reports[i] =
        storage::backup_codec::load<storage::Report>(parts_.store, root_ + storage::Report::key(others[i]));
  });
  define();
  // Without a report, the partitions of its broker become late.
  for (std::size_t i = 0; i < others.size(); ++i)
    if (reports[i]) keeper_.take(others[i], *reports[i]);
  return {};
}

void BackupKeeping::take_own(const storage::Report& report) {
  define();
  keeper_.take(parts_.shared.identity.node_id, report);
}

BackupKeeping::Done BackupKeeping::save(const storage::KeeperNote& stored) {
  if (!is_current()) return confirm();
  if (auto done = keeper_.save(); !done) return done;
  const storage::KeeperNote note = keeper_.note();
  if (scope_->brokers.size() <= 1 || note == stored) return {};
  return storage::backup_codec::put_fields(parts_.store, concat(root_, storage::KeeperNote::kKey),
                                           storage::backup_codec::fields_of(note));
}

bool BackupKeeping::awaits_brokers() const {
  return scope_ && scope_->brokers.size() > keeper_.draft().members.size();
}

void BackupKeeping::collect() {
  if (!scope_) return;
  const auto outcome = collector_.collect([this] { return confirm(); });
  if (outcome && parts_.is_running) parts_.health.note(partition_->name(), StoreWork::kDelete, *outcome);
}

}  // namespace barnabas::broker
