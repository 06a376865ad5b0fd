#include "node/simulation/inspector.h"

#include <algorithm>

#include "client/consumer/fetched_records.h"
#include "common/topic_partition.h"
#include "node/simulation/clients/requests.h"
#include "records/batch.h"

namespace barnabas::node::simulation {

std::size_t Inspector::require_whole() {
  for (const auto& [id, host] : hosts_)
    if (!host.trouble().empty()) throw Setback{concat("node ", id, " is not ready: ", host.trouble())};
  const std::int64_t committed = describe_quorum(client_).high_watermark;
  scheduler().sleep(100ms);
  for (const int node : plan_.brokers) {
    std::size_t brokers = 0;
    for (const auto& [partition, state] : client_.describe(node, &brokers))
      if (state.leader_id < 0 || state.isr_nodes.size() != state.replica_nodes.size() ||
          !state.offline_replicas.empty())
        throw Setback{concat(partition, " has the leader ", state.leader_id, ", the replicas ",
                             text_of(state.replica_nodes), ", in sync ", text_of(state.isr_nodes),
                             ", offline ", text_of(state.offline_replicas), " for node ", node)};
    if (brokers != plan_.brokers.size()) throw Setback{concat("node ", node, " knows ", brokers, " brokers")};
  }
  const auto quorum = describe_quorum(client_);
  for (const auto& voter : quorum.current_voters)
    if (committed < 0 || voter.log_end_offset < committed)
      throw Setback{concat("voter ", voter.replica_id, " is at ", voter.log_end_offset, " of ", committed)};
  for (const int node : plan_.controllers) {
    const auto follows = [&](const auto& one) {
      return one.replica_id == node && one.log_end_offset >= committed;
    };
    if (std::ranges::none_of(quorum.current_voters, follows) &&
        std::ranges::none_of(quorum.observers, follows))
      throw Setback{concat("controller ", node, " does not follow the leader")};
  }
  if (plan_.is_redundant && quorum.current_voters.size() < std::min<std::size_t>(3, plan_.controllers.size()))
    throw Setback{"a controller has not become a voter again"};
  return quorum.current_voters.size();
}

void Inspector::require_readable(const Partition& partition, std::int64_t end) {
  if (const std::int64_t shown = list_offset(client_, partition, kLatestOffset); shown < end)
    throw Setback{concat(partition, " ends at offset ", shown, ", but had reached ", end)};
  const std::int64_t deleted = history_.ledger(partition).deleted();
  if (deleted == 0) return;
  if (const std::int64_t start = list_offset(client_, partition, kEarliestOffset); start < deleted)
    violate("deleted_stays_deleted",
            concat(partition, " starts at ", start, " after a deletion to ", deleted));
}

void Inspector::require_preferred_leaders() {
  elect_leaders(client_, Election::kPreferred);
  for (const int node : plan_.brokers)
    for (const auto& [partition, state] : client_.describe(node))
      if (state.leader_id != state.replica_nodes.at(0))
        throw Setback{concat("node ", state.replica_nodes[0], " does not lead ", partition)};
}

void Inspector::read_replicas(const Partition& partition) {
  const Ledger& ledger = history_.ledger(partition);
  require_readable(partition, ledger.end());
  const std::int64_t start = list_offset(client_, partition, kEarliestOffset);
  const std::int64_t end = list_offset(client_, partition, kLatestOffset);
  if (partition.topic == kExpiring && start < end) throw Setback{concat(partition, " keeps expired records")};
  const bool is_remote =
      list_offset(client_, partition, kEarliestLocalOffset) > std::max(start, ledger.deletable());
  const Ids replicas = client_.states().at(partition).replica_nodes;
  const Ledger::LastValues first = read_replica(partition, replicas[0], start, end);
  for (const int node : std::span(replicas).subspan(1))
    if (read_replica(partition, node, start, end) != first)
      throw Setback{concat(partition, " differs on the nodes ", replicas[0], " and ", node)};
  if (const Sent* later = partition.topic == kKeyed ? ledger.successor_of(first) : nullptr)
    throw Setback{
        concat(partition, " shows a value that ", later->name, " has replaced at offset ", later->offset)};
  if (is_remote) reach("remote_reads");
}

Ledger::LastValues Inspector::read_replica(const Partition& partition, int node, std::int64_t start,
                                           std::int64_t end) {
  Ledger& ledger = history_.ledger(partition);
  Ledger::LastValues last_values;
  // A former leader may have carried out a deletion that was never acknowledged.
  const std::int64_t first =
      partition.topic == kPlain || partition.topic == kIdle ? ledger.deletable() : start;
  for (std::int64_t offset = first, empty_reads = 0;;) {
    const Ledger::Fetched fetched =
        fetch(client_, node, partition, offset, scheduler().dice().pick({500, 50'000}));
    const std::int64_t next = ledger.read(fetched, offset, node, &last_values);
    empty_reads = next == offset ? empty_reads + 1 : 0;
    if (fetched.log_start_offset < start || fetched.last_stable_offset < end || empty_reads > 5)
      throw Setback{concat(partition, " on node ", node, " is read up to ", offset, ". It is stable from ",
                           fetched.log_start_offset, " to ", fetched.last_stable_offset,
                           ", and the leader has the offsets from ", start, " to ", end)};
    if ((offset = next) >= end) return last_values;
  }
}

void Inspector::read_offset(Transaction& transaction) {
  using Outcome = Transaction::Outcome;
  const bool is_shown = committed_offset(client_, transaction.group) >= 0;
  if (is_shown && transaction.outcome == Outcome::kAborted)
    violate("aborted_is_hidden", transaction.group + " has an offset");
  if (!is_shown && transaction.outcome == Outcome::kCommitted)
    violate("transactions_are_whole", transaction.group + " has no offset");
  if (is_shown) transaction.outcome = Outcome::kCommitted;
}

void Inspector::show_records(const std::string& text) {
  for (auto& [node, host] : hosts_)
    for (Disk& disk : host.disks())
      for (const std::string& path : disk.files->paths()) {
        if (!path.ends_with(".log") || !text.contains(split(path.substr(1), '/').at(2))) continue;
        std::string line = concat("Node ", node, " has in ", path, " (offset:key, and ! for a tombstone):");
        const auto show = [&line](const client::ReceivedRecord& one) {
          line += concat(" ", one.offset, ":", as_text(one.record->key.value_or(ByteView())),
                         one.record->value ? "" : "!");
          return true;
        };
        client::Position position;
        const auto read = client::read_fetched({}, disk.files->content(path).value(), {}, position, show);
        note_detail(read ? line : concat(line, " ", read.error().to_string()));
      }
}

void Inspector::read_disks() {
  std::set<std::pair<int, std::string>> assigned;
  for (const auto& [partition, state] : client_.describe(client_.any_broker()))
    for (const int node : state.replica_nodes) assigned.emplace(node, partition.to_string());
  std::map<std::int64_t, std::uint32_t> checksums;
  for (auto& [node, host] : hosts_)
    for (Disk& disk : host.disks())
      for (const std::string& path : disk.files->paths()) {
        if (!path.ends_with(".log")) continue;
        const std::string folder = split(path.substr(1), '/').at(2);
        if (!folder.starts_with(kMetadataTopic)) {
          if (assigned.contains({node, folder}) || folder.ends_with("-delete") || folder.ends_with("-stray"))
            continue;
          throw Setback{concat("node ", node, " still has ", path)};
        }
        if (folder.contains('.')) continue;
        // Below a snapshot, an empty batch may stand for damaged ones.
        const Buffer content = disk.files->content(path).value();
        records::BatchSplitter splitter(content);
        for (records::BatchView batch; splitter.next(batch) == records::SplitOutcome::kBatch;)
          if (batch.crc_is_valid() && batch.count() > 0 &&
              checksums.emplace(batch.base_offset(), batch.crc()).first->second != batch.crc())
            throw Setback{concat("the metadata of node ", node, " differs at offset ", batch.base_offset())};
      }
}

}  // namespace barnabas::node::simulation
