#include "broker/tiering/confirmed_copies.h"

#include <algorithm>
#include <set>

#include "broker/tiering/replica_starts.h"
#include "common/strings/text.h"
#include "storage/log/log_tiering.h"
#include "storage/remote/remote_reader.h"

namespace barnabas::broker {
namespace {

using StoreErrorKind = storage::StoreError::Kind;

// The end of the copies that continue the log's local start, by the metadata. Nullopt until the owner of the
// topic is known.
std::optional<std::int64_t> named_end(TieringParts& parts, const storage::Log& log, std::int64_t start) {
  const auto remote = parts.segments.log_of(remote_name(log));
  storage::align(*remote, log);
  const std::int64_t end = remote->covered_until(start);
  if (end == start) return end;
  const auto owns = parts.owns(log.topic_id());
  if (!owns) return std::nullopt;
  return *owns ? end : start;  // another owner may delete the copies
}

struct FoundCopies {
  std::int64_t end = 0;
  storage::StoreResult<void> outcome = {};  // for the segment at `end`
  std::optional<storage::RemoteSegment> lost = {};
};

// The store may be an old or incomplete copy of the right one, so each segment is looked for.
FoundCopies find_copies(TieringParts& parts, const storage::RemoteLog& remote, std::int64_t from,
                        std::int64_t to) {
  const storage::PartitionObjects objects(parts.store, remote.partition());
  FoundCopies found{.end = from};
  while (found.end < to) {
    auto segment = remote.at_or_after(found.end);
    if (!segment || segment->start > found.end) break;
    found.outcome = objects.check(*segment);
    if (found.outcome) {
      found.end = segment->end;
      continue;
    }
    if (found.outcome.error().kind == StoreErrorKind::kUnavailable) break;
    found.outcome.error().message +=
        concat(". The local segments stay until the leader has copied the offsets ", segment->start, " to ",
               segment->end - 1, " again, or they are deleted. All brokers need the same store");
    found.lost = std::move(segment);
    break;
  }
  found.end = std::min(found.end, to);
  return found;
}

// Otherwise this broker may be the one with a wrong store, and the others read copies that it cannot see.
bool is_store_of_all_replicas(TieringParts& parts, const storage::Log& log) {
  constexpr std::int64_t kFreshMs = 4 * storage::Heartbeat::kMaxIntervalMs;
  const auto topic = parts.shared.metadata.get()->topic(log.topic_id());
  const auto* partition = topic ? topic->partition(log.partition().partition) : nullptr;
  if (partition == nullptr) return false;
  std::set<std::int32_t> unseen(partition->replicas.begin(), partition->replicas.end());
  unseen.erase(parts.shared.identity.node_id);
  if (unseen.empty()) return true;
  const auto heartbeats = storage::read_heartbeats(parts.store);
  if (!heartbeats) return false;
  for (const auto& [key, beat] : *heartbeats)
    if (beat && beat->cluster == parts.cluster() && parts.clock.wall_ms() - beat->written_ms < kFreshMs)
      unseen.erase(beat->broker);
  return unseen.empty();
}

void set_confirmed(TieringParts& parts, storage::Log& log, const storage::CleaningView& view,
                   const storage::RemoteLog& remote, std::int64_t end) {
  const auto topic = parts.shared.metadata.get()->topic(kRemoteLogMetadataTopic);
  if (!topic || end == log.tiering().copied_end()) return;
  // A power loss must not keep the deletion of a segment and lose the record of its copy.
  if (const auto events =
          parts.partitions.find(topic->id, event_partition(remote.partition(), topic->partition_count())))
    if (!(*events)->log().flush_to((*events)->log().log_end_offset())) return;
  storage::StoreResult<Buffer> producers;
  if (const auto last = log.is_damaged() ? remote.at_or_after(end - 1) : std::nullopt;
      last && last->end == end) {
    producers = storage::PartitionObjects(parts.store, remote.partition())
                    .index(*last, storage::IndexKind::kProducers);
    parts.health.note(log.partition(), StoreWork::kStart, without_value(producers));
    if (!producers && producers.error().kind == StoreErrorKind::kUnavailable) return;
  }
  log.tiering().set_copied_end(view, end, producers.value_or(Buffer()));
}

}  // namespace

bool are_copies_confirmed(TieringParts& parts, const storage::Log& log) {
  if (!log.config()->is_tiered) return true;
  const std::int64_t start = log.local_start_offset();
  return !log.is_damaged() && named_end(parts, log, start) == log.tiering().copied_end() &&
         (log.tiering().copied_end() == start || parts.identity.is_proven());
}

std::optional<storage::RemoteSegment> confirm_copies(TieringParts& parts, storage::Log& log) {
  if (are_copies_confirmed(parts, log)) return std::nullopt;
  const storage::CleaningView view = log.cleaning_view();
  const std::int64_t start = view.log_start_offset;
  const auto remote = parts.segments.log_of(remote_name(log));
  // The metadata may have been lost together with the records.
  if (log.is_damaged() && !parts.segments.has_events(remote->partition()) &&
      parts.health.note(log.partition(), StoreWork::kStart, adopt_stored(parts, remote->partition())) > 0)
    return std::nullopt;
  const auto named = named_end(parts, log, start);
  if (!named) return std::nullopt;
  FoundCopies found{.end = *named};
  if (*named > start || log.is_damaged()) {
    const auto known = parts.identity.check();
    if (!known && !parts.identity.is_proven()) log.tiering().set_copied_end(view, -1);
    if (known) found = find_copies(parts, *remote, std::max(start, log.tiering().copied_end()), *named);
    if (parts.is_running) parts.health.note(log.partition(), StoreWork::kRead, known ? found.outcome : known);
    // A damaged log gives up the records after the confirmed end, so that end must be certain.
    const bool is_certain = found.outcome || found.outcome.error().kind == StoreErrorKind::kMissing;
    if (!known || (log.is_damaged() && !is_certain)) return std::nullopt;
  }
  set_confirmed(parts, log, view, *remote, found.end);
  return found.lost && is_store_of_all_replicas(parts, log) ? found.lost : std::nullopt;
}

}  // namespace barnabas::broker
