#include "broker/tiering/backup_collector.h"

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

const Logger backup_collector_logger("broker.Backup");

// So the requests of a day do not grow with the history.
constexpr std::int64_t kCollectionsInHistory = 16;
constexpr std::size_t kDeletedInRound = 5000;

}  // namespace

void BackupCollector::warn_of_shorter_history() {
  const auto listing = storage::list_backup(parts_.store, root_, storage::kPointsFolder);
  const std::string expired =
      listing ? storage::describe_expired(*listing, keeper_.draft(),
                                          listing->oldest_kept(parts_.clock.wall_ms(), parts_.history_ms))
              : "all older points";
  if (expired.empty()) return;
  backup_collector_logger.warn("barnabas.backup.retention.ms has fallen from ", keeper_.draft().history_ms,
                               " to ", parts_.history_ms, ". In ", parts_.grace_ms() / 1000,
                               " s, this deletes ", expired,
                               ". To keep them, restart the brokers with the former value");
  collect_at_ms_ = parts_.clock.monotonic_ms() + parts_.grace_ms();
}

// A full store refuses the reports, too. Partitions whose leaders do not answer keep their records.
void BackupCollector::ask_for_starts() {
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
BackupCollector::Done BackupCollector::sweep_abandoned_lines(const storage::BackupListing& listing,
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
        if (unknown->times_ms.at(segment.id) >= last[1].clock_ms()) continue;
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

// A running restore keeps its point, but an abandoned one must not stop the collector.
std::int64_t BackupCollector::oldest_in_use(const storage::BackupListing& listing,
                                            std::int64_t now_ms) const {
  std::int64_t oldest_ms = INT64_MAX;
  const std::int64_t earliest_ms =
      now_ms - parts_.history_ms - std::min(parts_.history_ms, storage::kLongestCollectionPauseMs);
  parts_.shared.metadata.get()->for_each_config(
      [&](const controller::ConfigResource&, const controller::ConfigMap& own) {
        const auto restored = controller::RestoredTopic::in(own);
        if (!restored || !restored->source || restored->source->cluster != cluster_) return;
        if (const auto* point = listing.at(restored->source->point_ms);
            point != nullptr && point->clock_ms() >= earliest_ms)
          oldest_ms = std::min(oldest_ms, point->time_ms);
      });
  return oldest_ms;
}

// True if more is left.
storage::StoreResult<bool> BackupCollector::delete_expired(FunctionRef<Done()> confirm) {
  const auto listing = storage::list_backup(parts_.store, root_);
  if (!listing) return unexpected(listing.error());
  const std::int64_t now_ms = parts_.clock.wall_ms();
  const std::int64_t kept_ms = keeper_.trusts_clock() ? listing->oldest_kept(now_ms, parts_.history_ms) : -1;
  storage::Expiry expiry{std::min(kept_ms, oldest_in_use(*listing, now_ms)), nullptr, parts_.history_ms};
  if (keeper_.unsaved_since_ms().value_or(INT64_MAX) < now_ms - parts_.history_ms)
    expiry.unsaved = &keeper_.draft();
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

std::optional<BackupCollector::Done> BackupCollector::collect(FunctionRef<Done()> confirm) {
  const std::int64_t now_ms = parts_.clock.monotonic_ms();
  if (now_ms < collect_at_ms_) return std::nullopt;
  const auto has_more = delete_expired(confirm);
  const std::int64_t pause_ms =
      std::min(parts_.history_ms / kCollectionsInHistory, storage::kLongestCollectionPauseMs);
  // The doctor forgets a failure that is not repeated.
  collect_at_ms_ = now_ms + (!has_more   ? std::min(pause_ms, parts_.grace_ms() / 10)
                             : *has_more ? 0
                                         : pause_ms);
  return without_value(has_more);
}

}  // namespace barnabas::broker
