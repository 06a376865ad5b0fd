#include "broker/tiering/backup_keeping.h"

#include <algorithm>

#include "broker/tiering/backup_shares.h"
#include "broker/tiering/leader_questions.h"
#include "broker/tiering/leader_tasks.h"
#include "client/admin/offsets.h"
#include "common/logging.h"
#include "common/resources/side_by_side.h"
#include "controller/managers/tiered_topics.h"
#include "storage/backup/collector.h"

namespace barnabas::broker {
namespace {

const Logger backup_keeping_logger("broker.Backup");

// So the requests of a day do not grow with the history.
constexpr std::int64_t kCollectionsInHistory = 16, kLongestCollectionPauseMs = 86'400'000;
constexpr std::size_t kDeletedInRound = 5000;

}  // namespace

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

void BackupKeeping::warn_of_shorter_history() {
  const auto listing = storage::list_backup(parts_.store, root_, storage::kPointsFolder);
  const std::string expired = listing ? storage::describe_expired(*listing, keeper_.draft(),
                                                                  parts_.clock.wall_ms() - parts_.history_ms)
                                      : "all older points";
  if (expired.empty()) return;
  backup_keeping_logger.warn("barnabas.backup.retention.ms has fallen from ", keeper_.draft().history_ms,
                             " to ", parts_.history_ms, ". In ", parts_.grace_ms() / 1000,
                             " s, this deletes ", expired,
                             ". To keep them, restart the brokers with the former value");
  collect_at_ms_ = parts_.clock.monotonic_ms() + parts_.grace_ms();
}

BackupKeeping::Done BackupKeeping::begin_round(const storage::KeeperNote& stored) {
  if (auto done = keeper_.open([this] { return confirm(); }); !done) return done;
  if (!scope_ && keeper_.draft().history_ms > parts_.history_ms) warn_of_shorter_history();
  // After a long rest, or with a wrong clock, the whole history would expire at once.
  if (const auto point = keeper_.note().point;
      !scope_ && point && parts_.clock.wall_ms() - point->time_ms > parts_.history_ms)
    collect_at_ms_ += std::min(parts_.history_ms, kLongestCollectionPauseMs);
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

// A full store refuses the reports, too. Partitions whose leaders do not answer keep their records.
void BackupKeeping::ask_for_starts() {
  const auto image = parts_.shared.metadata.get();
  client::Leaders leaders;
  for (const auto& [id, log] : keeper_.draft().logs) {
    const auto topic = image->topic(id.first);
    const auto* partition = topic ? topic->partition(id.second) : nullptr;
    if (partition != nullptr && partition->has_leader() &&
        partition->leader != parts_.shared.identity.node_id)
      leaders[{topic->name, id.second}] = partition->leader;
  }
  if (leaders.empty()) return;
  const auto starts =
      client::Requester(parts_.sender, kQuestionTime).call(client::list_offsets(leaders, client::kEarliest));
  // The question has only names, and a topic may have been replaced meanwhile.
  if (!starts || !await_newest_image(parts_) || parts_.shared.metadata.get()->offset() != image->offset())
    return;
  for (const auto& [name, start] : *starts)
    if (start && leaders.contains(name))
      keeper_.raise_start({image->topic(name.topic)->id, name.partition}, *start);
}

// The metadata on older disks does not know the segments that were copied later.
BackupKeeping::Done BackupKeeping::sweep_abandoned_lines(const storage::BackupListing& listing,
                                                         std::int64_t from_ms) {
  const storage::PointName* oldest = listing.at(from_ms);
  // The kept points of a further abandoned line may need the same segments.
  if (oldest == nullptr || oldest->term.line != listing.points.back().term.line) return {};
  for (const storage::PointName* last = listing.points.data(); last < oldest; ++last) {
    if (last->term.line == last[1].term.line) continue;
    const auto point = storage::load_point(parts_.store, root_, *last);
    if (!point && point.error().kind == storage::StoreError::Kind::kUnavailable) return without_value(point);
    if (!point) continue;
    for (const auto& [id, log] : point->logs) {
      const storage::RemotePartition name{id.first, {point->topics.at(id.first), id.second}};
      if (log.start == log.from) continue;
      if (auto done = parts_.segments.catch_up(name); !done) return done;
      const auto unknown = storage::scan_partition(parts_.store, *parts_.segments.log_of(name), 0);
      if (!unknown) return without_value(unknown);
      const storage::PartitionObjects objects(parts_.store, name);
      const bool is_gone = !parts_.shared.metadata.get()->topic(id.first);
      // The log may need a segment whose event it has lost.
      const auto known = parts_.segments.log_of(name);
      const auto now = keeper_.draft().logs.find(id);
      for (const storage::RemoteSegment& segment : unknown->segments) {
        // The event of a later one may have come after catch_up().
        if (unknown->times_ms.at(segment.id) >= last[1].time_ms) continue;
        if (is_gone || (now != keeper_.draft().logs.end() &&
                        (segment.end <= now->second.start || segment.start >= now->second.from ||
                         !known->all_with(std::max(segment.start, now->second.start)).empty())))
          if (auto done = objects.remove(segment); !done) return done;
      }
      if (is_gone && !parts_.segments.has_events(name))
        if (auto done = objects.remove_state(); !done) return done;
    }
  }
  return {};
}

// True if more is left.
storage::StoreResult<bool> BackupKeeping::delete_expired() {
  storage::Expiry expiry{parts_.clock.wall_ms() - parts_.history_ms, nullptr, parts_.history_ms};
  // A running restore keeps its point, but an abandoned one must not stop the collector.
  const std::int64_t earliest_ms = expiry.from_ms - std::min(parts_.history_ms, kLongestCollectionPauseMs);
  parts_.shared.metadata.get()->for_each_config([&](const controller::ConfigResource&,
                                                    const controller::ConfigMap& own) {
    if (const auto restored = controller::RestoredTopic::in(own); restored && restored->source &&
                                                                  restored->source->cluster == cluster_ &&
                                                                  restored->source->point_ms >= earliest_ms)
      expiry.from_ms = std::min(expiry.from_ms, restored->source->point_ms);
  });
  if (keeper_.unsaved_since_ms().value_or(INT64_MAX) < expiry.from_ms) expiry.unsaved = &keeper_.draft();
  const auto listing = storage::list_backup(parts_.store, root_);
  if (!listing) return unexpected(listing.error());
  if (const std::int64_t ahead_ms =
          listing->points.empty() ? 0 : listing->points.back().time_ms - parts_.clock.wall_ms();
      ahead_ms > storage::kMostClockErrorMs)
    return storage::unavailable(concat("The newest point of the backup is ", ahead_ms / 1000,
                                       " s ahead of this broker's clock. "
                                       "Correct the clock. If an earlier clock was wrong, move ",
                                       root_, " away, which begins a new history"));
  if (!listing->points.empty() && listing->points.back().time_ms <= expiry.from_ms) ask_for_starts();
  auto keys = storage::find_expired(parts_.store, root_, *listing, expiry);
  if (!keys) return unexpected(keys.error());
  // Deletions can wait for a long time after a takeover, which is no failure here.
  const bool may_delete = parts_.claim.check_deletion().has_value();
  keeper_.review(*listing, may_delete ? expiry.from_ms : INT64_MIN);
  if (keys->empty() || !may_delete) return false;
  if (auto done = confirm(); !done) return unexpected(done.error());
  if (auto done = sweep_abandoned_lines(*listing, expiry.from_ms); !done) return unexpected(done.error());
  // A point must not outlive its packs.
  const auto packs =
      std::ranges::find_if(*keys, [](const auto& key) { return !key.starts_with(storage::kPointsFolder); });
  std::size_t left = kDeletedInRound;
  for (const std::span<const std::string> part :
       {std::span(keys->begin(), packs), std::span(packs, keys->end())}) {
    std::vector<Done> outcomes(std::min(part.size(), left));
    std::atomic<bool> has_failed = false;
    for_each_side_by_side(outcomes.size(), backup_threads(), [&](std::size_t i) {
      if (!has_failed && !(outcomes[i] = parts_.store.remove(root_ + part[i]))) has_failed = true;
    });
    for (const Done& outcome : outcomes)
      if (!outcome) return unexpected(outcome.error());
    left -= outcomes.size();
  }
  // The next point must not count on what a full store has given up.
  if (expiry.unsaved != nullptr) {
    const auto rest = storage::list_backup(parts_.store, root_);
    if (!rest) return unexpected(rest.error());
    keeper_.review(*rest, expiry.from_ms);
  }
  return keys->size() > kDeletedInRound;
}

void BackupKeeping::collect() {
  const std::int64_t now_ms = parts_.clock.monotonic_ms();
  if (!scope_ || now_ms < collect_at_ms_) return;
  const auto has_more = delete_expired();
  if (parts_.is_running) parts_.health.note(partition_->name(), StoreWork::kDelete, without_value(has_more));
  const std::int64_t pause_ms =
      std::min(parts_.history_ms / kCollectionsInHistory, kLongestCollectionPauseMs);
  // The doctor forgets a failure that is not repeated.
  collect_at_ms_ = now_ms + (!has_more   ? std::min(pause_ms, parts_.grace_ms() / 10)
                             : *has_more ? 0
                                         : pause_ms);
}

}  // namespace barnabas::broker
