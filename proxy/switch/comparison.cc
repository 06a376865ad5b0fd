#include "proxy/switch/comparison.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/consumer/requests.h"
#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

using Partitions = std::map<TopicPartition, ComparedPartition>;
using Log = CheckedCluster::Log;
using Side = LogCursor ComparedPartition::*;
using ByLeader = std::map<std::int32_t, client::AskedPartitions>;

// The partitions share these numbers of marks in queues, entries in matchers, and fetched bytes.
constexpr std::size_t kMarks = 250'000, kEntries = 500'000, kBytes = 16 << 20;
constexpr std::size_t kPartitionsAtOnce = 256;

RecordMark mark_of(const client::ReceivedRecord& one, std::int64_t cleaned) {
  std::size_t hash = 0;
  const auto add = [&hash](const std::optional<ByteView>& bytes) {
    hash = hash * 0x9e3779b97f4a7c15U + (bytes ? std::hash<std::string_view>()(as_text(*bytes)) | 1U : 0);
    return hash;
  };
  const std::size_t key = add(one.record->key);
  add(one.record->value);
  add(one.record->headers.bytes());
  return {one.offset,
          one.timestamp,
          key,
          hash,
          cleaned,
          !one.record->value,
          one.timestamp_type != records::TimestampType::kCreateTime};
}

// Forgets the partitions whose log in this cluster does not continue what was read.
void drop_changed(Partitions& partitions, Side side, const CheckedCluster& cluster) {
  std::erase_if(partitions, [&](const auto& entry) {
    const LogCursor& cursor = entry.second.*side;
    const auto log = cluster.logs.find(entry.first);
    if (log == cluster.logs.end()) return !cluster.unreadable.contains(entry.first);
    return log->second.leader.topic_id != cursor.leader.topic_id ||
           (side == &ComparedPartition::target && log->second.first > cursor.next) ||
           log->second.appended < cursor.furthest.offset;
  });
  ByLeader doubted;
  for (const auto& [partition, log] : cluster.logs) {
    const auto found = partitions.find(partition);
    if (found == partitions.end()) continue;
    LogCursor& cursor = found->second.*side;
    if (std::exchange(cursor.leader, log.leader).epoch != log.leader.epoch && cursor.furthest.epoch >= 0)
      doubted[log.leader.id].push_back({partition, log.leader, cursor.furthest});
  }
  for (const auto& entry : doubted) {
    const client::AskedPartitions& asked = entry.second;
    const auto ask = [&](auto done) {
      client::validate_positions(cluster.requester().admin(), asked, std::move(done));
    };
    const auto answers = cluster.requester().begin<client::Answers<client::Position>>(ask).get();
    for (std::size_t at = 0; at < asked.size(); ++at)
      if (!answers || !(*answers)[at] || (*answers)[at]->offset < asked[at].position.offset)
        partitions.erase(asked[at].partition);
  }
}

void enqueue(const TopicPartition& partition, ComparedPartition& compared, Side side,
             const client::FetchedPartition& fetched, std::int64_t end, std::size_t enough) {
  LogCursor& cursor = compared.*side;
  client::Position position{cursor.next};
  const auto reach = [&cursor](std::int64_t offset) {
    cursor.queue.cleaned += offset - std::exchange(cursor.next, offset + 1);
  };
  const auto after_batch = [&](const records::BatchView& batch) {
    if (batch.is_control() && batch.base_offset() >= cursor.next && batch.base_offset() < end)
      reach(batch.base_offset());
  };
  const auto read =
      client::read_fetched(partition, fetched.records ? fetched.records->contiguous() : ByteView(),
                           {.aborted = fetched.aborted_transactions.value_or(client::AbortedTransactions()),
                            .shows_aborted = true,
                            .end = end,
                            .after_batch = after_batch},
                           position, [&](const client::ReceivedRecord& one) {
                             reach(one.offset);
                             if (!one.is_aborted)
                               cursor.queue.marks.push_back(mark_of(one, cursor.queue.cleaned));
                             else if (side == &ComparedPartition::source)
                               compared.matcher.note_aborted(mark_of(one, 0));
                             return cursor.queue.marks.size() < enough;
                           });
  if (!read) compared.error = concat(read.error());
  cursor.queue.cleaned += position.offset - std::exchange(cursor.next, position.offset);
  cursor.queue.is_at_end = cursor.next >= end;
  if (position.offset > cursor.furthest.offset) cursor.furthest = position;
}

// Sends one Fetch to each leader. Returns whether a cursor has moved.
bool fetch(Partitions& partitions, const std::vector<Partitions::iterator>& active, Side side,
           const CheckedCluster& cluster) {
  using Answers = client::Answers<client::FetchedPartition>;
  ByLeader wanted;
  for (const auto& one : active)
    if (const LogCursor& cursor = one->second.*side; cursor.queue.needs_more())
      wanted[cursor.leader.id].push_back({one->first, cursor.leader, {cursor.next}});
  std::map<std::int32_t, client::Pending<Answers>> pending;
  for (const auto& entry : wanted) {
    const client::FetchOptions options{.committed_only = true,
                                       .bytes = static_cast<std::int32_t>(kBytes / wanted.size())};
    pending.emplace(entry.first, cluster.requester().begin<Answers>([&](auto done) {
      client::fetch_records(cluster.requester().admin(), entry.second, options, std::move(done));
    }));
  }
  bool has_moved = false;
  for (const auto& [leader, asked] : wanted) {
    const auto answers = pending.at(leader).get();
    for (std::size_t at = 0; at < asked.size(); ++at) {
      const TopicPartition& partition = asked[at].partition;
      ComparedPartition& compared = partitions.at(partition);
      if (answers && (*answers)[at])
        enqueue(partition, compared, side, *(*answers)[at], cluster.logs.at(partition).readable_end(),
                kMarks / active.size());
      else
        compared.error = concat(answers ? (*answers)[at].error() : answers.error());
      has_moved |= (compared.*side).next != asked[at].position.offset;
    }
  }
  return has_moved;
}

// The next check reads the queued records again.
void empty_queues(ComparedPartition& compared) {
  for (LogCursor* cursor : {&compared.source, &compared.target}) {
    if (cursor->queue.marks.empty()) continue;
    const RecordMark first = cursor->queue.marks.front();
    cursor->next = first.offset;
    cursor->queue = {.cleaned = first.cleaned};
  }
}

// Compares from the start of the source. In the target, it leaves out the offsets before `skip_to`.
void start(ComparedPartition& compared, const Log& from, const Log& to, std::size_t memory,
           std::int64_t skip_to = 0) {
  const std::int64_t next = std::max({to.first, compared.older_end, skip_to});
  compared = {
      .source = {from.leader,
                 from.first,
                 compared.source.furthest,
                 {.is_at_end = from.first >= from.readable_end()}},
      .target = {to.leader, next, compared.target.furthest, {.is_at_end = next >= to.readable_end()}},
      .matcher = LogMatcher({from.first, to.first, memory, static_cast<LogMatcher::Longer>(compared.attempt),
                             next > to.first ? next : 0}),
      .attempt = compared.attempt,
      .older_end = compared.older_end,
      .has_skipped = skip_to > compared.older_end};
}

// A cleaned tombstone takes the earlier records of its key along, which may have been matched already.
bool may_miss_tombstones(const ComparedPartition& compared, std::int64_t tombstone_ms) {
  constexpr std::int64_t kFirstPassMs = 3'600'000;  // so that it ends even if tombstones are short-lived
  const auto age = std::chrono::steady_clock::now() - compared.began;
  return age / std::chrono::milliseconds(1) >=
         std::max(tombstone_ms, compared.was_finished ? 0 : kFirstPassMs);
}

// Prepares the next check of a partition, and starts again where the earlier ones are of no use.
void resume(ComparedPartition& compared, const Log& from, const Log& to, std::size_t memory,
            bool is_compacted) {
  const bool has_match = compared.matcher.has_match();
  if (from.first > compared.source.next) {  // all compared originals are deleted
    if (has_match) compared.older_end = compared.matcher.place_of(from.first);
    compared.attempt = 0;
    return start(compared, from, to, memory, has_match || compared.is_finished ? 0 : compared.target.next);
  }
  // Timestamps can mislead about which log begins earlier, so both answers get their turn.
  if (compared.is_finished && !has_match && (to.first > 0 || compared.has_skipped) && from.first < from.end) {
    compared.attempt = (compared.attempt + 1) % 3;
    return start(compared, from, to, memory);
  }
  // The cleaner may have changed what was compared.
  if (compared.differs && is_compacted) return start(compared, from, to, memory);
  compared.was_finished |= std::exchange(compared.is_finished, false);
  compared.differs = false;
  compared.error.clear();
  compared.source.queue.is_at_end = compared.source.next >= from.readable_end();
  compared.target.queue.is_at_end = compared.target.next >= to.readable_end();
}

}  // namespace

void Comparison::advance(CheckedCluster& source, CheckedCluster& target, std::chrono::milliseconds time) {
  const auto deadline = std::chrono::steady_clock::now() + time;
  drop_changed(partitions, &ComparedPartition::source, source);
  drop_changed(partitions, &ComparedPartition::target, target);
  const auto memory = std::max<std::size_t>(kEntries / std::max<std::size_t>(source.logs.size(), 8), 64);
  std::vector<Partitions::iterator> waiting, active;
  for (const auto& [partition, from] : source.logs) {
    if (!target.logs.contains(partition)) continue;
    const Log& to = target.logs.at(partition);
    const CheckedCluster::Retention& kept = source.retention.at(partition.topic);
    const auto [one, is_new] = partitions.try_emplace(partition, ComparedPartition{{}, {}, LogMatcher({})});
    ComparedPartition& compared = one->second;
    if (is_new)
      start(compared, from, to, memory);
    else
      resume(compared, from, to, memory, kept.compacts || target.retention.at(partition.topic).compacts);
    if (from.first == from.end) compared.older_end = compared.target.next;
    compared.cleaned_max =
        may_miss_tombstones(compared, kept.tombstone_ms) ? compared.source.queue.cleaned : INT64_MAX;
    waiting.push_back(one);
  }
  for (auto next = waiting.begin();
       (next != waiting.end() || !active.empty()) && std::chrono::steady_clock::now() < deadline;) {
    while (next != waiting.end() && active.size() < kPartitionsAtOnce) active.push_back(*next++);
    bool has_moved = fetch(partitions, active, &ComparedPartition::source, source);
    has_moved |= fetch(partitions, active, &ComparedPartition::target, target);
    const auto ended = std::erase_if(active, [&](Partitions::iterator one) {
      ComparedPartition& compared = one->second;
      if (compared.source.queue.cleaned > compared.cleaned_max)
        start(compared, source.logs.at(one->first), target.logs.at(one->first), memory);
      compared.is_finished = !compared.matcher.advance(compared.source.queue, compared.target.queue);
      if (!compared.is_finished && compared.error.empty()) return false;
      empty_queues(compared);
      return true;
    });
    if (!has_moved && ended == 0) std::this_thread::sleep_for(std::chrono::milliseconds(50));  // a quota
  }
  for (const auto& one : active) empty_queues(one->second);
}

}  // namespace barnabas::proxy
