#include "node/simulation/copy_check.h"

#include <algorithm>

#include "common/topic_partition.h"
#include "node/server.h"
#include "records/batch.h"
#include "storage/journal/journal_entry.h"

namespace barnabas::node::simulation {
namespace {

std::vector<storage::DirectoryEntry> entries_of(storage::SimulatedFileSystem& files,
                                                const std::string& folder) {
  return files.list(folder).value_or(std::vector<storage::DirectoryEntry>());
}

std::int64_t end_of_batches(ByteView batches) {
  std::int64_t end = 0;
  records::BatchSplitter splitter(batches);
  for (records::BatchView batch; splitter.next(batch) == records::SplitOutcome::kBatch;)
    end = std::max(end, batch.last_offset() + 1);
  return end;
}

// The names of segments and snapshots begin with an offset.
std::int64_t end_in_folder(storage::SimulatedFileSystem& files, const std::string& folder) {
  constexpr std::size_t kDigits = 20;
  std::int64_t end = 0;
  std::string last;
  for (const storage::DirectoryEntry& entry : entries_of(files, folder)) {
    if (entry.name.ends_with(".log")) last = std::max(last, entry.name);
    if (entry.name.ends_with(".log") || entry.name.ends_with(".checkpoint"))
      end = std::max(end, parse_number<std::int64_t>(entry.name.substr(0, kDigits)).value_or(0));
  }
  return last.empty() ? end : std::max(end, end_of_batches(files.content(folder + "/" + last).value()));
}

// Empty without a folder. During a move between disks, the folder has a suffix for a moment.
std::optional<std::int64_t> end_on_disks(Host& host, const std::string& partition) {
  std::optional<std::int64_t> end;
  for (Disk& disk : host.disks())
    for (const storage::DirectoryEntry& entry : entries_of(*disk.files, disk.path + "/data"))
      if (entry.name == partition ||
          (entry.name.starts_with(partition + ".") && entry.name.ends_with("-future")))
        end = std::max(end.value_or(0), end_in_folder(*disk.files, concat(disk.path, "/data/", entry.name)));
  return end;
}

// A log that a full disk has kept from loading still has its last records in the journal.
std::int64_t end_with_journals(Host& host, const Partition& partition, std::int64_t log_end) {
  constexpr std::string_view kPrefix = "barnabas.journal.";
  std::int64_t end = log_end;
  for (Disk& disk : host.disks()) {
    std::map<std::int64_t, std::string> journals;
    for (const storage::DirectoryEntry& file : entries_of(*disk.files, disk.path + "/data"))
      if (file.name.starts_with(kPrefix))
        journals[parse_number<std::int64_t>(file.name.substr(kPrefix.size())).value_or(0)] = file.name;
    for (const auto& [number, name] : journals) {
      const auto file = disk.files->open(concat(disk.path, "/data/", name), storage::OpenMode::kRead).value();
      Buffer bytes;
      for (std::int64_t at = 0; const auto entry = storage::read_entry(*file, at, bytes).value();
           at += std::ssize(bytes)) {
        if (entry->topic != partition.topic || entry->partition != partition.number) continue;
        if (entry->batches.empty()) end = log_end;  // It cancels the earlier entries.
        if (entry->topic_id == partition.topic_id && entry->from <= end)
          end = std::max(end, end_of_batches(entry->batches));
      }
    }
  }
  return end;
}

// The state held when its last record was written, however late a node has learned of it.
Time time_of(const controller::MetadataImage& image) {
  return image.timestamp_ms() * 1ms - Scheduler::kMidnight - most_clock_error();
}

const controller::PartitionImage* state_in(const controller::MetadataImage& image,
                                           const Partition& partition) {
  const auto topic = image.topic(partition.topic_id);
  return topic && partition.topic != kRenewed ? topic->partition(partition.number) : nullptr;
}

}  // namespace

void CopyCheck::see(const Server& server) {
  const Image image = server.metadata().get();
  scheduler().without_interruptions([&] {
    take(image);
    check_starts(server, *image);
  });
}

void CopyCheck::check_starts(const Server& server, const controller::MetadataImage& image) const {
  const int node = server.node().node_id();
  if (hosts_.at(node).whole_since() > time_of(image)) return;
  for (const auto& [partition, ledger] : history_.ledgers) {
    const std::int64_t deleted = ledger.deleted(time_of(image));
    const auto* const state = deleted > 0 ? state_in(image, partition) : nullptr;
    if (state == nullptr || !has(state->isr, node)) continue;
    const auto log = server.node().parts().logs.find({partition.topic, partition.number});
    if (log && log->log_start_offset() < deleted && image.offset() == server.metadata().get()->offset())
      violate("candidates_are_complete",
              concat(partition, " starts at ", log->log_start_offset(), " on node ", node,
                     ", which is in sync after a deletion to ", deleted));
  }
}

void CopyCheck::take(Image image) {
  if (image->offset() <= newest_->offset()) return;
  check_moves(*image);
  newest_ = std::move(image);
  for (const auto& [id, host] : hosts_)
    if (std::exchange(found_since_[id], host.whole_since()) != host.whole_since())
      std::erase_if(found_ends_, [id](const auto& one) { return one.first.second == id; });
  for (const auto& [partition, ledger] : history_.ledgers)
    if (const auto* const state = state_in(*newest_, partition))
      check_replicas(partition, *state, time_of(*newest_));
}

void CopyCheck::check_replicas(const Partition& partition, const controller::PartitionImage& state,
                               Time time) {
  const std::int64_t promised = history_.ledgers.at(partition).placed_end(time);
  const std::string name = partition.to_string();
  const bool is_empty = promised <= history_.ledgers.at(partition).deletable();  // Then it needs no segment.
  for (const Ids* nodes : {&state.isr, &state.elr})
    for (const int node : *nodes) {
      if (!state.has_replica(node))
        violate("candidates_are_complete", concat("node ", node, " may lead ", name, ", but has no replica"));
      const auto host = hosts_.find(node);
      if (is_empty || host == hosts_.end() || host->second.whole_since() > time ||
          history_.damaged.at(name).contains(node))
        continue;
      std::int64_t& end = found_ends_[{partition, node}];
      // A node removes its folder before it shows the metadata that has moved the replica away.
      if (end < promised) end = end_on_disks(host->second, name).value_or(promised);
      // The journal is read each time, because the node may delete it without having replayed it.
      if (end < promised && end_with_journals(host->second, partition, end) < promised)
        violate("candidates_are_complete",
                concat(name, " ends at offset ", end, " on node ", node, ", but had reached ", promised,
                       " at ", time / 1ms, " ms. In sync are ", text_of(state.isr), ", and eligible ",
                       text_of(state.elr)));
    }
}

void CopyCheck::check_moves(const controller::MetadataImage& next) const {
  next.for_each_topic([this](const auto& topic) {
    const auto earlier = newest_->topic(topic->id);
    for (int number = 0; earlier && earlier != topic && number < earlier->partition_count(); ++number) {
      const controller::PartitionImage &before = *earlier->partition(number),
                                       &now = *topic->partition(number);
      const auto has_left = [&now](int node) { return !now.has_replica(node); };
      if (now.partition_epoch != before.partition_epoch + 1 ||
          std::ranges::none_of(before.replicas, has_left))
        continue;
      const std::size_t least = plan_.copies == 3 && topic->name != kUnclean ? 2 : 1;
      // A canceled move may rely on eligible replicas, too.
      const bool is_canceled = std::ranges::any_of(before.adding_replicas, has_left);
      const auto copies = [is_canceled](const auto& state) {
        return state.isr.size() + (is_canceled ? state.elr.size() : 0);
      };
      if (copies(now) < std::min({least, now.replicas.size(), copies(before)}))
        violate("moves_keep_copies", concat(topic->name, "-", number, " had ", text_of(before.isr),
                                            " in sync, and has only ", text_of(now.isr), " after its move"));
    }
  });
}

void CopyCheck::check_voters() const {
  if (plan_.has_changing_voters) return;
  const auto may_have_all = [this](int node) {
    Host& host = hosts_.at(node);
    return host.has_lost_files() || end_on_disks(host, concat(kMetadataTopic, "-0")) > newest_->offset();
  };
  if (2 * std::ranges::count_if(plan_.controllers, may_have_all) <= std::ssize(plan_.controllers))
    violate("candidates_are_complete",
            concat("no majority has the metadata up to offset ", newest_->offset()));
}

}  // namespace barnabas::node::simulation
