#include "node/simulation/backup_check.h"

#include "node/object_stores/folder_store.h"
#include "node/restore/backup_state.h"
#include "node/simulation/clients/requests.h"
#include "storage/backup/log_download.h"
#include "storage/recovery/open_log.h"

namespace barnabas::node::simulation {
namespace {

template <class T, class Error>
T from_backup(std::expected<T, Error> outcome) {
  if (!outcome) throw Setback{outcome.error().message};
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

struct RestoredEnds {
  std::int64_t start = 0, stable = 0, end = 0;
};

// Gives the records to the ledger, which checks them.
RestoredEnds restore_log(storage::ObjectStore& store, const BackupState& state,
                         const storage::RemotePartition& name, storage::BackedUpLog backup, Ledger& ledger,
                         bool has_tier = true) {
  const std::int64_t start = backup.start;
  if (!has_tier) backup.start = backup.from;
  storage::SimulatedFileSystem files;
  storage::FileCache descriptors(files, 100);
  storage::PendingDeletions deletions;
  const SystemClock clock;
  storage::LogEnvironment environment{files, descriptors, deletions, clock, 86'400'000, {}};
  const std::string directory = concat("/data/", name.name);
  if (!storage::make_directories(files, directory)) throw Setback{"cannot make " + directory};
  const auto log = from_backup(storage::open_log(environment, {name.name, name.topic_id, directory},
                                                 std::make_shared<storage::LogConfig>(), {}));
  storage::LogDownload download(store, *log);
  from_backup(download.add_segments(name, &backup));
  storage::WantedRuns wanted = download.want({name.topic_id, name.name.partition}, backup);
  for (const std::string& problem : storage::read_runs(store, state.root(), {&wanted, 1}, 1))
    throw Setback{problem};
  from_backup(wanted.outcome);
  log->set_high_watermark(log->log_end_offset());
  for (std::int64_t offset = log->log_start_offset();;) {
    const auto read = from_backup(log->read(offset, 50'000, true, storage::ReadBound::kLastStable));
    Ledger::Fetched fetched;
    fetched.log_start_offset = start;
    fetched.records = Payload::own(read.records.to_buffer());
    auto& aborted = fetched.aborted_transactions.emplace();
    for (const storage::AbortedTransaction& one : read.aborted) {
      aborted.emplace_back().producer_id = one.producer_id;
      aborted.back().first_offset = one.first_offset;
    }
    offset = ledger.read(fetched, offset, 0);
    if (read.records.empty())
      return {log->log_start_offset(), log->last_stable_offset(), log->log_end_offset()};
  }
}

void check_point(storage::ObjectStore& store, const BackupState& state, History& history, bool has_tier) {
  const auto time_of = [](std::int64_t wall_ms) {
    return scheduler().now() - (scheduler().wall_ms() - wall_ms) * 1ms;
  };
  for (const auto& [id, backup] : state.point.logs) {
    const storage::RemotePartition name{id.first, {state.point.topics.at(id.first), id.second}};
    if (name.name.topic == kUnclean) continue;
    Ledger& ledger = history.ledger({name.name.topic, id.second, id.first});
    const RestoredEnds ends = restore_log(store, state, name, backup, ledger, has_tier);
    if (times_reached("jump_clock") > 0) continue;
    const std::int64_t least =
        state.point.commits_ms == 0 ? 0 : ledger.placed_end(time_of(state.point.commits_ms - 2));
    const std::int64_t most = ledger.first_sent_after(time_of(state.point_ms() + 2));
    if ((backup.reached == 0 && ends.end < least) || ends.end > most)
      violate("points_restore_their_past", concat(state.name->key(), " ends ", name.name, " at offset ",
                                                  ends.end, ", but not from ", least, " to ", most));
  }
  reach("restored_points");
}

}  // namespace

void check_points(Disk& disk, History& history, const Plan& plan) try {
  const auto files = mount({&disk});
  const auto store = folder_store(*files, disk.path, "");
  for (const auto& [cluster, listing] : list_backups(*store, {})) {
    if (listing.points.empty()) continue;
    const storage::PointName* oldest = listing.at(scheduler().wall_ms() - plan.history_ms);
    if (oldest == nullptr) oldest = listing.points.data();
    history.first_point_ms = std::min(history.first_point_ms, listing.points.front().time_ms);
    if (listing.points.front().time_ms > history.first_point_ms) reach("collected_points");
    std::set<std::int64_t> times{
        oldest->time_ms, std::max(oldest->time_ms, scheduler().dice().element(listing.points).time_ms)};
    for (const auto& entry : read_state(*store, cluster, listing, {}).point.deleted)
      if (entry.second.deleted_ms > oldest->time_ms && times.size() < 4) {
        times.insert(entry.second.deleted_ms - 1);
        reach("restored_deletions");
      }
    // Segments leave the store by the time of their deletion, which a point of a stalled backup does not
    // know.
    for (const std::int64_t time_ms : times) {
      const BackupState state = read_state(*store, cluster, listing, time_ms);
      try {
        check_point(*store, state, history,
                    plan.history_ms == Plan::kWeekMs && times_reached("jump_clock") == 0);
      } catch (const Setback& setback) {
        // The collector may have taken the point meanwhile. It deletes points before their packs.
        if (storage::load_point(*store, state.root(), *state.name))
          violate("points_restore_their_past", concat(state.name->key(), ": ", setback.text));
        throw;
      }
    }
  }
} catch (const RestoreFailure& failure) {
  throw Setback{failure.what()};
}

void check_backup(Disk& disk, History& history, Client& client) try {
  const auto files = mount({&disk});
  const auto store = folder_store(*files, disk.path, "");
  const BackupListings listings = list_backups(*store, {});
  if (listings.empty()) throw Setback{"the store has no backup"};
  const BackupState state = read_state(*store, listings.begin()->first, listings.begin()->second, {});
  for (const auto& entry : PartitionStates(client.states())) {
    const Partition& partition = entry.first;
    if (partition.topic.starts_with("__") || partition.topic == kUnclean) continue;
    const storage::RemotePartition name{partition.topic_id, {partition.topic, partition.number}};
    const auto backup = state.log(*store, name);
    if (!backup) throw Setback{concat(name.name, " has no backup")};
    const RestoredEnds ends = restore_log(*store, state, name, *backup, history.ledger(partition));
    const std::int64_t start = list_offset(client, partition, kEarliestOffset);
    const std::int64_t end = list_offset(client, partition, kLatestOffset);
    if (ends.start < start || ends.stable != end)
      throw Setback{concat("the backup of ", name.name, " has the offsets from ", ends.start, " to ",
                           ends.stable, ", and the leader from ", start, " to ", end)};
  }
  std::vector<std::string> lacks;
  const broker::BackedUpCommits commits = state.commits(*store, "__consumer_offsets", lacks);
  if (!lacks.empty()) throw Setback{lacks.front()};
  if (!state.point.late.empty()) throw Setback{"the backup of a partition is late"};
  for (const Transaction& one : history.transactions)
    if (!one.group.empty() &&
        commits.contains(one.group) != (one.outcome == Transaction::Outcome::kCommitted))
      throw Setback{"the backup differs in the commit of " + one.group};
  reach("restored_backups");
} catch (const RestoreFailure& failure) {
  throw Setback{failure.what()};
}

}  // namespace barnabas::node::simulation
