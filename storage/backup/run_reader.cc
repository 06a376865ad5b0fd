#include "storage/backup/run_reader.h"

#include <algorithm>

#include "common/mutex.h"
#include "common/resources/side_by_side.h"
#include "storage/backup/first_format.h"

namespace barnabas::storage {
namespace {

// Runs of one series, at most one of each log.
struct RunGroup {
  struct Member {
    WantedRuns* log = nullptr;
    const Run* run = nullptr;
    std::int64_t skipped = 0;  // the log's `next` before any read
  };
  std::map<PartitionById, Member> members;
  std::uint32_t first = UINT32_MAX, last = 0;

  void add(WantedRuns& log, const Run& run) {
    members[log.log] = {&log, &run, log.next};
    first = std::min(first, run.first);
    last = std::max(last, run.last);
  }
  const Run& any() const { return *members.begin()->second.run; }
};

// Keeps the order of each log. Shared series come late and by their age, so that all logs reach them
// together.
std::vector<RunGroup> group_runs(std::span<WantedRuns> logs) {
  std::vector<RunGroup> groups;
  std::vector<std::size_t> done(logs.size());
  for (;;) {
    std::optional<std::pair<std::int64_t, Series>> oldest;
    for (std::size_t i = 0; i < logs.size(); ++i)
      for (; done[i] < logs[i].runs.size(); ++done[i]) {
        const Run& run = logs[i].runs[done[i]];
        if (run.end <= logs[i].next) continue;
        if (run.is_shared()) {
          const std::pair age(run.shared_ms, run.series);
          oldest = std::min(oldest.value_or(age), age);
          break;
        }
        groups.emplace_back().add(logs[i], run);
      }
    if (!oldest) return groups;
    groups.emplace_back();
    for (std::size_t i = 0; i < logs.size(); ++i)
      if (done[i] < logs[i].runs.size() && logs[i].runs[done[i]].series == oldest->second)
        groups.back().add(logs[i], logs[i].runs[done[i]++]);
  }
}

using PackContent = StoreResult<std::vector<UnpackedChunk>>;

PackContent download_pack(ObjectStore& store, const std::string& root, const RunGroup& group,
                          std::uint32_t pack) {
  if (const Run& run = group.any(); !run.piece.empty()) {
    auto bytes = read_piece(store, root, run);
    // A running cluster replaces its pieces, so the next attempt may find others.
    if (!bytes) return unavailable(bytes.error().message);
    return std::vector<UnpackedChunk>{
        {{group.members.begin()->first, run.start, run.end}, std::move(*bytes)}};
  }
  const auto read = [&] {
    return read_pack(store, root + group.any().series.key(pack), [&](const ChunkEntry& entry) {
      const auto found = group.members.find(entry.log);
      return found != group.members.end() && found->second.run->first <= pack &&
             pack <= found->second.run->last && entry.end > found->second.skipped;
    });
  };
  PackContent content = read();
  const bool is_sound = content
                            ? std::ranges::all_of(*content, [](const auto& one) { return one.lost.empty(); })
                            : content.error().kind == StoreError::Kind::kUnavailable;
  return is_sound ? std::move(content) : read();  // The damage may have been on the way.
}

void advance_reader(const RunGroup::Member& member, std::int64_t offset) {
  WantedRuns& log = *member.log;
  log.next = std::max(log.next, member.run->start);
  if (log.outcome && log.next < offset) log.outcome = log.lack({log.next, offset});
  log.next = std::max(log.next, offset);
}

void deliver_pack(const RunGroup& group, std::uint32_t pack, const PackContent& content) {
  if (content) {
    for (const UnpackedChunk& chunk : *content) {
      const RunGroup::Member& member = group.members.at(chunk.entry.log);
      advance_reader(member, chunk.entry.start);
      if (member.log->outcome) member.log->outcome = member.log->take(chunk);
      member.log->next = std::max(member.log->next, chunk.entry.end);
    }
  } else if (content.error().kind == StoreError::Kind::kUnavailable) {
    for (const auto& [id, member] : group.members)
      if (member.log->outcome && member.run->first <= pack && pack <= member.run->last)
        member.log->outcome = std::unexpected(content.error());
  }
  if (pack == group.last)
    for (const auto& entry : group.members) advance_reader(entry.second, entry.second.run->end);
}

}  // namespace

std::vector<std::string> read_runs(ObjectStore& store, const std::string& root, std::span<WantedRuns> logs,
                                   std::size_t threads) {
  const std::vector<RunGroup> groups = group_runs(logs);
  std::vector<std::pair<const RunGroup*, std::uint32_t>> packs;
  for (const RunGroup& group : groups)
    for (std::uint64_t pack = group.first; pack <= group.last; ++pack)
      packs.emplace_back(&group, static_cast<std::uint32_t>(pack));
  std::vector<std::string> problems;
  Mutex mutex;
  Condition turned;
  std::size_t turn = 0;
  for_each_side_by_side(packs.size(), threads, [&](std::size_t i) {
    const auto [group, pack] = packs[i];
    const bool is_wanted = [&] {
      const MutexLock lock(mutex);
      return std::ranges::any_of(group->members,
                                 [](const auto& one) { return one.second.log->outcome.has_value(); });
    }();
    const PackContent content = is_wanted ? download_pack(store, root, *group, pack) : PackContent();
    ReleasableLock lock(mutex);
    turned.wait(lock, [&] { return turn == i; });
    deliver_pack(*group, pack, content);
    if (!content && content.error().kind != StoreError::Kind::kUnavailable)
      problems.push_back(content.error().message);
    else if (content && !std::ranges::all_of(*content, [](const auto& one) { return one.lost.empty(); }))
      problems.push_back(concat(root, group->any().series.key(pack), " has damaged batches"));
    ++turn;
    turned.notify_all();
  });
  return problems;
}

}  // namespace barnabas::storage
