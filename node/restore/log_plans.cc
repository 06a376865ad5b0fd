#include "node/restore/log_plans.h"

#include <algorithm>

#include "services/admin/time_text.h"
#include "storage/backup/stored_segments.h"
#include "storage/remote/restoration.h"

namespace barnabas::node {
namespace {

void plan_segments(storage::ObjectStore& store, const storage::RemotePartition& name,
                   const storage::StoredPartition& stored, std::int64_t backed_up_from, PlannedLog& log) {
  storage::RemoteLog remote(name);
  for (const auto& event : missing_events(stored, remote)) remote.apply(event);
  const auto past =
      restored_value(storage::newest_prefix(store, remote, backed_up_from)).value_or(storage::RemotePrefix());
  log.start = past.start;
  log.end = std::max(past.start, past.end);
  if (stored.before_start > 0)
    log.lines.push_back(concat(stored.before_start, " segments lie before offset ", past.start,
                               ", where the log starts by its ", storage::kStateName,
                               "; they stay unused in the store"));
  for (std::int64_t offset = remote.covered_until(past.start); offset < log.end;
       offset = remote.covered_until(offset)) {
    const auto next = remote.at_or_after(offset);
    const std::int64_t first = std::exchange(offset, next ? next->start : log.end);
    log.gaps.push_back(concat("the store lacks the offsets ", first, " to ", offset - 1,
                              "; put them back and repeat this, or let consumers seek past them"));
  }
  if (storage::ProducerState producers; producers.load_snapshot(past.producers, 0, INT64_MAX))
    for (const storage::ProducerEntry& entry : producers.entries())
      if (entry.transaction_first_offset >= 0) log.open[entry.producer_id] = entry.transaction_first_offset;
}

void plan_copied_segments(const storage::StoredSegments& stored, PlannedLog& log) {
  const auto reach = [&log](std::int64_t offset) {
    if (log.end < offset)
      log.problems.push_back(
          concat("the store lacks the segments with the offsets ", log.end, " to ", offset - 1));
    log.end = std::max(log.end, offset);
  };
  log.start = log.end = stored.start;
  for (const storage::RemoteSegment& segment : stored.segments) {
    reach(segment.start);
    log.end = std::min(segment.end, stored.end);
  }
  reach(stored.end);
}

void plan_runs(const ChosenBackup& backup, const storage::BackedUpLog& stored, PlannedLog& log) {
  log.start = std::max(log.start, stored.start);
  log.end = std::max(log.end, log.start);
  if (const std::int64_t first =
          stored.runs.empty() ? stored.from : std::min(stored.from, stored.runs[0].start);
      log.end < first)
    log.gaps.push_back(concat("the store lacks the offsets ", log.end, " to ", first - 1));
  for (const storage::Run& run : stored.runs) {
    if (run.end <= log.end) continue;
    std::string missing;
    if (!run.piece.empty()) {
      if (!std::ranges::binary_search(backup.listing.others, run.piece)) missing = run.piece;
    } else if (const auto pack = backup.listing.missing_pack(run)) {
      missing = run.series.key(*pack);
    }
    if (!missing.empty())
      log.problems.push_back(concat("the store lacks ", backup.state.root(), missing,
                                    ", which may have any of the offsets ", run.start, " to ", run.end - 1));
    log.end = run.end;
    log.open = run.open;
  }
  for (const auto& entry : stored.committers)
    log.lines.push_back(concat("the last transactions of producer ", entry.first,
                               " are committed here, but may be missing in other partitions"));
}

void plan_delays(const ChosenBackup& backup, const std::map<std::int32_t, std::int64_t>& silent,
                 const storage::PartitionById& id, const storage::BackedUpLog& stored, PlannedLog& log) {
  if (stored.reached > log.end)
    log.problems.push_back(concat("its backup had not caught up, and lacks the offsets ", log.end,
                                  " to at least ", stored.reached - 1));
  else if (backup.state.point.late.contains(id))
    log.problems.push_back(concat("records from offset ", log.end, " on may be missing. Broker ",
                                  stored.broker,
                                  " was away or could not upload, or a transaction was open for long"));
  else if (stored.leader_epoch >= 0 && silent.contains(stored.broker))
    log.problems.push_back(concat("records from offset ", log.end, " on may be missing. Broker ",
                                  stored.broker, " has not reached the store since ",
                                  services::format_time(silent.at(stored.broker))));
}

}  // namespace

PlannedLog plan_log(storage::ObjectStore& store, const ChosenBackup& backup,
                    const std::map<std::int32_t, std::int64_t>& silent, const PlannedTopic& topic,
                    std::int32_t number) try {
  PlannedLog log;
  log.is_planned = true;
  const storage::RemotePartition name{topic.stored.id, {topic.stored.name, number}};
  const auto stored = backup.state.log(store, name);
  const auto tier = topic.stored.partitions.find(number);
  const bool has_tier = tier != topic.stored.partitions.end();
  if (topic.way != PlannedTopic::Way::kTakeOver && topic.is_tiered)
    plan_copied_segments(restored_value(storage::find_segments(store, name, stored ? &*stored : nullptr)),
                         log);
  else if (has_tier)
    plan_segments(store, name, tier->second, stored ? stored->from : INT64_MAX, log);
  std::int64_t reached = has_tier && tier->second.state ? tier->second.state->end : 0;
  if (stored) {
    plan_runs(backup, *stored, log);
    plan_delays(backup, silent, {name.topic_id, number}, *stored, log);
    reached = std::max(reached, stored->reached);
  } else if (backup.state.definitions.has_records) {
    log.problems.emplace_back("it has no backup yet");
  }
  std::string range = log.start < log.end ? concat("offsets ", log.start, " to ", log.end - 1) : "no records";
  if (reached > log.end) {
    range += concat("; the offsets ", log.end, " to at least ", reached - 1, " were never uploaded");
  } else if (!stored) {
    range += concat("; any records from offset ", log.end, " on were never uploaded");
  }
  if (stored && stored->reached == 0) range += "; last upload at " + services::format_time(stored->as_of_ms);
  if (topic.way == PlannedTopic::Way::kRefill)
    range += concat("; any records from offset ", log.end, " on are lost");
  log.lines.push_back(log.end == 0 ? "no records in the store; the log begins again at offset 0" : range);
  for (const auto& [producer, offset] : log.open)
    log.lines.push_back(concat("the transaction of producer ", producer, " from offset ", offset,
                               " has no end in the store, and is aborted"));
  return log;
} catch (const RestoreFailure& failure) {
  return {.refusal = failure.what()};
}

}  // namespace barnabas::node
