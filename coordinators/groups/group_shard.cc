#include "coordinators/groups/group_shard.h"

#include <algorithm>

#include "common/logging.h"

namespace barnabas::groups {
namespace {

const Logger group_shard_logger("broker.groups.GroupShard");

}  // namespace

void GroupShard::replay(const GroupRecord& record, std::int64_t record_offset, std::int64_t producer_id,
                        Instant now, Effects& effects) {
  if (const auto* offset = std::get_if<OffsetRecord>(&record)) {
    const std::string& group_id = offset->key.group;
    // A commit without membership creates a simple group: empty, without a protocol type.
    if (offset->value && table_.find(group_id) == nullptr && !table_.foreign.contains(group_id)) {
      table_.create(group_id, now.wall_ms);
    }
    offsets_.replay(*offset, record_offset, producer_id);
  } else if (const auto* group = std::get_if<GroupMetadataRecord>(&record)) {
    replay_group(*group, effects);
  } else if (const auto* consumer = std::get_if<consumer::Record>(&record)) {
    replay_consumer(*consumer, effects);
  } else if (const auto* of_share = std::get_if<share::Record>(&record)) {
    shares_.replay(*of_share, now);
    update_table(shares_, group_of(*of_share), share::kGroupType, effects);
  } else if (const auto* of_streams = std::get_if<streams::Record>(&record)) {
    streams_.replay(*of_streams);
    update_table(streams_, group_of(*of_streams), streams::kGroupType, effects);
  }
}

void GroupShard::replay_group(const GroupMetadataRecord& record, Effects& effects) {
  const std::string& group_id = record.key.group;
  if (ClassicGroup* former = table_.find(group_id)) classic_.erase(*former, effects);
  if (!record.value) return;
  table_.foreign.erase(group_id);
  table_.create(group_id, *record.value);
}

void GroupShard::replay_consumer(const consumer::Record& record, Effects& effects) {
  const std::size_t groups = consumers_.groups().size();
  consumers_.replay(record);
  if (consumers_.groups().size() == groups) return;
  update_table(consumers_, group_of(record), consumer::kGroupType, effects);
}

template <class Protocol>
void GroupShard::update_table(const Protocol& groups, const std::string& group_id, std::string_view type,
                              Effects& effects) {
  if (groups.find(group_id) == nullptr) {
    const auto known = table_.foreign.find(group_id);
    if (known != table_.foreign.end() && known->second == type) table_.foreign.erase(known);
    return;
  }
  // Replaces a simple group that the replay of offsets created, or a classic group that was converted.
  if (ClassicGroup* former = table_.find(group_id)) classic_.erase(*former, effects);
  table_.foreign[group_id] = type;
}

void GroupShard::end_transaction(const transactions::Marker& marker, Answerer<ErrorCode> answerer,
                                 Effects& effects) {
  Write& write = effects.add_write();
  write.marker = marker;
  write.done = [answerer = std::move(answerer)](ErrorCode error, Instant, Effects& more) mutable {
    more.answer(std::move(answerer), std::move(error));
  };
}

void GroupShard::loaded(Instant now, Effects& effects) {
  classic_.loaded(now, effects);
  consumers_.loaded(now);
  shares_.loaded(now);
  streams_.loaded(now);
  await_expiry(now);
  // Topics may have been deleted during the load, or while no broker led the partition.
  deadlines_.set(orphans_, now.mono_ms, {.kind = DeadlineKind::kFindOrphans});
  if (!table_.groups().empty()) {
    group_shard_logger.info("Loaded ", table_.groups().size(), " groups with ", offsets_.size(), " offsets.");
  }
}

void GroupShard::await_expiry(Instant now) {
  deadlines_.set(expiry_, now.mono_ms + settings_.offsets_retention_check_interval_ms,
                 {.kind = DeadlineKind::kExpireOffsets});
}

std::optional<std::int64_t> GroupShard::next_deadline_ms() const {
  std::optional<std::int64_t> first;
  for (const auto& next : {deadlines_.next_ms(), consumers_.next_deadline_ms(), shares_.next_deadline_ms(),
                           streams_.next_deadline_ms()}) {
    if (next && (!first || *next < *first)) first = next;
  }
  return first;
}

template <class Records, class Protocol>
bool GroupShard::run_due_of(Protocol& groups, Instant now, Effects& effects) {
  const auto event = groups.take_due(now);
  if (!event) return false;
  Records records;
  groups.run(*event, now, records);
  if (records.empty()) return true;
  Write& write = effects.add_write();
  for (auto& record : records) write.records.emplace_back(std::move(record));
  write.done = [&groups, event = *event](ErrorCode error, Instant then, Effects&) {
    if (error != ErrorCode::kNone) groups.repeat(event, then);
  };
  return true;
}

bool GroupShard::run_due(Instant now, Effects& effects) {
  const auto event = deadlines_.take_due(now.mono_ms);
  if (!event)
    return run_consumer_due(now, effects) || run_due_of<share::Records>(shares_, now, effects) ||
           run_due_of<streams::Records>(streams_, now, effects);
  if (event->kind == DeadlineKind::kExpireOffsets) {
    expire_offsets(now, effects);
  } else if (event->kind == DeadlineKind::kFindOrphans) {
    remove_orphans(effects);
  } else {
    classic_.expire(*event, now, effects);
  }
  return true;
}

template <class Records, class Groups>
void GroupShard::expire_offsets_of(const Groups& groups, Instant now,
                                   std::vector<GroupRecord>& records) const {
  for (const auto& [id, group] : groups) {
    const bool nothing_left = offset_rules_.expire(id, now, records);
    if (nothing_left && group.members().empty()) add_tombstones<Records>(group, records);
  }
}

void GroupShard::expire_offsets(Instant now, Effects& effects) {
  std::vector<GroupRecord> records;
  for (const auto& [id, group] : table_.groups()) {
    const bool nothing_left = offset_rules_.expire(id, now, records);
    if (nothing_left && group.in(GroupState::kEmpty)) records.emplace_back(group_tombstone(id));
  }
  expire_offsets_of<consumer::Records>(consumers_.groups(), now, records);
  expire_offsets_of<streams::Records>(streams_.groups(), now, records);
  await_expiry(now);
  if (records.empty()) return;
  group_shard_logger.info("Removing ", records.size(), " expired offsets and groups.");
  Write& write = effects.add_write();
  write.records = std::move(records);
  write.atomic = false;
  write.done = [](ErrorCode error, Instant, Effects&) {
    if (error != ErrorCode::kNone)
      group_shard_logger.warn("Expired offsets could not be removed; retrying at the next expiry check.");
  };
}

}  // namespace barnabas::groups
