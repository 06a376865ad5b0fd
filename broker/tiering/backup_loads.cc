#include "broker/tiering/backup_loads.h"

#include <algorithm>
#include <deque>

#include "broker/tiering/backup_shares.h"
#include "broker/tiering/replica_starts.h"
#include "common/logging.h"
#include "common/resources/side_by_side.h"
#include "storage/backup/first_format.h"
#include "storage/backup/log_download.h"
#include "storage/log/log_tiering.h"
#include "storage/remote/restoration.h"

namespace barnabas::broker {
namespace {

const Logger backup_loads_logger("broker.Backup");

storage::StoreResult<storage::Point> point_to_load(TieringParts& parts, const std::string& root,
                                                   std::int64_t point_ms) {
  if (point_ms == 0) return {};
  const bool is_own = point_ms == BackupLoad::kNewest;
  if (is_own)
    if (auto known = parts.identity.check(); !known) return unexpected(known.error());
  const auto listing = storage::list_backup(parts.store, root, storage::kPointsFolder);
  if (!listing) return unexpected(listing.error());
  if (is_own) {
    auto newest = storage::load_last_point(parts.store, root, listing->points);
    if (!newest) return unexpected(newest.error());
    return *newest ? std::move((*newest)->second) : storage::Point();
  }
  const storage::PointName* name = listing->at(point_ms);
  if (name == nullptr || name->time_ms != point_ms)
    return storage::unavailable(concat("The store lacks the point ", point_ms, " in ", root));
  return storage::load_point(parts.store, root, *name);
}

// One partition. It must stay in its place.
class LeaderLoad {
 public:
  LeaderLoad(TieringParts& parts, const BackupLoad& load) : parts_(parts), load_(load) {}

  // Adds the segments of tiered storage, and returns what is to follow them.
  storage::StoreResult<storage::WantedRuns> begin(const std::string& root, const storage::Point& point) {
    const PartitionById id{load_.source.topic_id, partition_.name().partition};
    const auto topic = point.topics.find(id.first);
    const storage::RemotePartition name{
        id.first, {topic == point.topics.end() ? partition_.name().topic : topic->second, id.second}};
    // First, because a running cluster drops the runs that its tier has got.
    const auto entry = point.logs.find(id);
    const auto backup = storage::best_backup_of(parts_.store, root, name,
                                                entry == point.logs.end() ? nullptr : &entry->second);
    if (!backup) return unexpected(backup.error());
    storage::StoreResult<void> done;
    if (is_own() && *backup)
      done = as_store_result(guard([this] { return partition_.log().tiering().begin_loading(); }));
    if (done && id.first != partition_.topic_id())
      done = download_.add_segments(name, *backup ? &**backup : nullptr);
    else if (done && partition_.rules()->log->is_tiered)
      done = skip_tiered_part(name, *backup && !is_own() ? (*backup)->from : INT64_MAX);
    if (!done) return unexpected(done.error());
    return download_.want(id, backup->value_or(storage::BackedUpLog()));
  }

  storage::StoreResult<void> finish() {
    storage::Log& log = partition_.log();
    // Before lead_after(), which holds up changes of the metadata.
    auto led = log.flush();
    const std::int64_t end = log.log_end_offset();
    const std::int64_t next =
        is_own() ? parts_.read_offsets.next_offset(partition_.name(), end, end > own_end_) : 0;
    if (led && !parts_.is_running) return storage::unavailable("The broker stops");
    if (led) led = partition_.lead_after(load_.leader_epoch, std::nullopt, next);
    if (!led || next <= own_end_) return as_store_result(led);
    // A power loss must not bring the mark of the download back.
    (void)log.files().sync_directory(log.directory());
    backup_loads_logger.warn(
        "The log of ", partition_.name(),
        " was empty, and has got the records in the object store. Any records from offset ", end,
        " on were never uploaded, and are lost. It continues at offset ", next);
    return {};
  }

 private:
  static storage::StoreResult<void> as_store_result(const storage::StorageResult<void>& done) {
    return done ? storage::StoreResult<void>() : storage::unavailable(done.error().message);
  }
  bool is_own() const { return load_.source.point_ms == BackupLoad::kNewest; }
  storage::StorageResult<void> guard(storage::LogDownload::Change change) {
    return partition_.while_awaiting(load_.leader_epoch, change);
  }
  storage::StoreResult<void> skip_tiered_part(const storage::RemotePartition& name,
                                              std::int64_t backed_up_from) {
    // The lost disk may have had the metadata, too.
    if (auto done = is_own() ? adopt_stored(parts_, name) : parts_.segments.catch_up(name); !done)
      return done;
    const auto past = storage::newest_prefix(parts_.store, *parts_.segments.log_of(name), backed_up_from);
    return past && *past ? download_.skip(**past) : without_value(past);
  }

  TieringParts& parts_;
  const BackupLoad& load_;
  Partition& partition_ = *load_.partition;
  // A follower whose leader has deleted all records has an empty log, too, but lacks nothing.
  const std::int64_t own_end_ =
      partition_.log().tiering().is_loading() ? 0 : partition_.log().log_end_offset();
  storage::LogDownload download_{parts_.store, partition_.log(),
                                 [this](storage::LogDownload::Change change) { return guard(change); }};
};

std::vector<storage::StoreResult<void>> load_one_point(TieringParts& parts,
                                                       const std::vector<const BackupLoad*>& loads) {
  const std::string root = storage::backup_root(loads.front()->source.cluster);
  const auto point = point_to_load(parts, root, loads.front()->source.point_ms);
  std::vector<storage::StoreResult<void>> outcomes(loads.size(), without_value(point));
  if (!point) return outcomes;
  std::deque<LeaderLoad> leaders;
  for (const BackupLoad* load : loads) leaders.emplace_back(parts, *load);
  std::vector<storage::WantedRuns> wanted(loads.size());
  for_each_side_by_side(loads.size(), backup_threads(), [&](std::size_t i) {
    auto runs = leaders[i].begin(root, *point);
    if (runs)
      wanted[i] = std::move(*runs);
    else
      wanted[i].outcome = unexpected(runs.error());
  });
  for (const std::string& problem : storage::read_runs(parts.store, root, wanted, 2 * backup_threads()))
    backup_loads_logger.error(problem);
  for_each_side_by_side(loads.size(), backup_threads(), [&](std::size_t i) {
    outcomes[i] = wanted[i].outcome ? leaders[i].finish() : wanted[i].outcome;
  });
  return outcomes;
}

}  // namespace

int load_backups(TieringParts& parts, std::span<const BackupLoad> loads) {
  // Two copies of one topic cannot share a reading of the packs.
  std::map<std::tuple<Uuid, std::int64_t, int>, std::vector<const BackupLoad*>> groups;
  std::map<PartitionById, int> copies;
  for (const BackupLoad& load : loads)
    groups[{load.source.cluster, load.source.point_ms,
            copies[{load.source.topic_id, load.partition->name().partition}]++}]
        .push_back(&load);
  int failures = 0;
  for (const auto& [source, group] : groups) {
    const auto outcomes = load_one_point(parts, group);
    for (std::size_t i = 0; i < group.size() && parts.is_running; ++i)
      failures =
          std::max(failures, parts.health.note(group[i]->partition->name(), StoreWork::kStart, outcomes[i]));
  }
  return failures;
}

}  // namespace barnabas::broker
