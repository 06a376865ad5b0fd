#include "node/simulation/backup_check.h"

#include "broker/tiering/backup_documents.h"
#include "node/object_stores/folder_store.h"
#include "node/simulation/clients/requests.h"
#include "storage/recovery/log_loader.h"
#include "storage/remote/log_download.h"

namespace barnabas::node::simulation {
namespace {

template <class T, class Error>
T from_backup(std::expected<T, Error> outcome) {
  if (!outcome) throw Setback{outcome.error().message};
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

void check_backed_up_log(storage::ObjectStore& store, const Uuid& cluster,
                         const storage::RemotePartition& name, const Partition& partition, Ledger& ledger,
                         Client& client) {
  const std::string folder = storage::backup_folder(cluster, name);
  const auto backup = from_backup(storage::read_backup<storage::BackedUpLog>(store, folder));
  if (!backup) throw Setback{concat(name.name, " has no backup")};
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
  from_backup(download.add_segments(name));
  from_backup(download.add_pieces(folder, *backup));
  log->set_high_watermark(log->log_end_offset());
  const std::int64_t start = list_offset(client, partition, kEarliestOffset);
  const std::int64_t end = list_offset(client, partition, kLatestOffset);
  if (log->log_start_offset() < start || log->last_stable_offset() != end)
    throw Setback{concat("the backup of ", name.name, " has the offsets from ", log->log_start_offset(),
                         " to ", log->last_stable_offset(), ", and the leader from ", start, " to ", end)};
  for (std::int64_t offset = log->log_start_offset();;) {
    const auto read = from_backup(log->read(offset, 50'000, true, storage::ReadBound::kLastStable));
    Ledger::Fetched fetched;
    fetched.log_start_offset = read.log_start_offset;
    fetched.records = Payload::own(read.records.to_buffer());
    auto& aborted = fetched.aborted_transactions.emplace();
    for (const storage::AbortedTransaction& one : read.aborted) {
      aborted.emplace_back().producer_id = one.producer_id;
      aborted.back().first_offset = one.first_offset;
    }
    offset = ledger.read(fetched, offset, 0);
    if (read.records.empty()) return;
  }
}

}  // namespace

void check_backup(Disk& disk, History& history, Client& client) {
  const auto files = mount({&disk});
  const auto store = folder_store(*files, disk.path, "");
  Uuid cluster;
  from_backup(store->list(std::string(storage::kBackups), [&cluster](const std::string& key) {
    cluster = Uuid::parse(split(key, '/').at(1)).value_or(cluster);
  }));
  const auto definitions = from_backup(
      storage::read_backup<broker::BackupDefinitions>(*store, broker::BackupDefinitions::folder(cluster)));
  broker::BackedUpCommits commits;
  for (const auto& entry : PartitionStates(client.states())) {
    const std::string& topic = entry.first.topic;
    const bool has_commits = topic == "__consumer_offsets";
    if (topic.starts_with("__") && !has_commits) continue;
    if (!definitions || !definitions->topics.contains(topic) ||
        definitions->topics.at(topic).id != entry.first.topic_id)
      throw Setback{"the backup lacks " + topic};
    const storage::RemotePartition name{definitions->topics.at(topic).id, {topic, entry.first.number}};
    if (!has_commits)
      check_backed_up_log(*store, cluster, name, entry.first, history.ledger(entry.first), client);
    else if (auto found = from_backup(storage::read_backup<broker::BackedUpCommits>(
                 *store, storage::backup_folder(cluster, name))))
      commits.merge(*found);
  }
  for (const Transaction& one : history.transactions)
    if (!one.group.empty() &&
        commits.contains(one.group) != (one.outcome == Transaction::Outcome::kCommitted))
      throw Setback{"the backup differs in the commit of " + one.group};
  reach("restored_backups");
}

}  // namespace barnabas::node::simulation
