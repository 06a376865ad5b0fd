// ListGroups, DescribeGroups, DeleteGroups, and the clean-up after deleted topics.
#include <algorithm>

#include "common/logging.h"
#include "common/text.h"
#include "coordinators/groups/consumer_subscription.h"
#include "coordinators/groups/group_shard.h"
#include "coordinators/runtime/java_text.h"
#include "coordinators/runtime/log_errors.h"

namespace barnabas::groups {
namespace {

const Logger group_queries_logger("broker.groups.GroupShard");

bool passes(const std::vector<std::string>& filter, std::string_view value) {
  return filter.empty() || std::find(filter.begin(), filter.end(), value) != filter.end();
}

}  // namespace

std::vector<GroupListing> GroupShard::list(const GroupFilter& filter) const {
  std::vector<GroupListing> out;
  const auto add = [&](const std::string& id, std::string protocol_type, std::string_view state,
                       std::string_view type) {
    // Kafka's coordinator calls this state not_ready, so clients may filter by either name.
    const bool is_state = passes(filter.states, coordination::folded(state)) ||
                          (state == "NotReady" && passes(filter.states, "not_ready"));
    if (!is_state || !passes(filter.types, type)) return;
    out.push_back({id, std::move(protocol_type), std::string(state), std::string(type)});
  };
  for (const auto& [id, group] : table_.groups()) {
    add(id, group.protocol_type().value_or(""), group_state_name(group.state()), "classic");
  }
  for (const auto& [id, group] : consumers_.groups()) {
    add(id, std::string(kConsumerProtocolType), consumer::group_state_name(group.state()),
        consumer::kGroupType);
  }
  for (const auto& [id, group] : shares_.groups()) {
    add(id, std::string(share::kGroupType), share::group_state_name(group.state()), share::kGroupType);
  }
  for (const auto& [id, group] : streams_.groups()) {
    add(id, std::string(streams::kProtocolType), streams::group_state_name(group.state()),
        streams::kGroupType);
  }
  return out;
}

GroupDescription GroupShard::describe(const std::string& group_id) const {
  GroupDescription out;
  out.group_id = group_id;
  const ClassicGroup* group = table_.find(group_id);
  if (group == nullptr) {
    out.error = ErrorCode::kGroupIdNotFound;
    out.error_message = table_.foreign.contains(group_id)
                            ? concat("Group ", group_id, " is not a classic group.")
                            : concat("Group ", group_id, " not found.");
    out.state = "Dead";
    return out;
  }
  out.state = group_state_name(group->state());
  out.protocol_type = group->protocol_type().value_or("");
  const bool stable = group->in(GroupState::kStable);
  if (stable) out.protocol = group->protocol_name().value_or("");
  for (const auto& [id, member] : group->members()) {
    DescribedMember& described = out.members.emplace_back();
    described.member_id = id;
    described.instance_id = member.instance_id;
    described.client_id = member.client_id;
    described.client_host = member.client_host;
    described.assignment = member.assignment;
    const Buffer* metadata = stable ? member.metadata(out.protocol) : nullptr;
    if (metadata != nullptr) described.metadata = *metadata;
  }
  return out;
}

template <class Description>
Description GroupShard::missing(const std::string& group_id, std::string_view type) const {
  Description out;
  out.group_id = group_id;
  out.error = ErrorCode::kGroupIdNotFound;
  const bool is_other = table_.find(group_id) != nullptr || table_.foreign.contains(group_id);
  out.error_message = is_other ? concat("Group ", group_id, " is not a ", type, " group.")
                               : concat("Group ", group_id, " not found.");
  return out;
}

consumer::Description GroupShard::describe_consumer(const std::string& group_id) const {
  const consumer::Group* group = consumers_.find(group_id);
  return group != nullptr ? consumers_.describe(*group)
                          : missing<consumer::Description>(group_id, consumer::kGroupType);
}

share::Description GroupShard::describe_share(const std::string& group_id) const {
  const share::Group* group = shares_.find(group_id);
  return group != nullptr ? shares_.describe(*group)
                          : missing<share::Description>(group_id, share::kGroupType);
}

streams::Description GroupShard::describe_streams(const std::string& group_id) const {
  const streams::Group* group = streams_.find(group_id);
  return group != nullptr ? streams_.describe(*group)
                          : missing<streams::Description>(group_id, streams::kGroupType);
}

template <class Records, class Group>
ErrorCode GroupShard::delete_group(const Group& group, std::vector<GroupRecord>& records) const {
  if (!group.members().empty()) return ErrorCode::kNonEmptyGroup;
  offset_rules_.remove_all(group.id(), records);
  add_tombstones<Records>(group, records);
  return ErrorCode::kNone;
}

ErrorCode GroupShard::delete_group(const std::string& id, std::vector<GroupRecord>& records) const {
  if (const auto* group = shares_.find(id)) return delete_group<share::Records>(*group, records);
  if (const auto* group = streams_.find(id)) return delete_group<streams::Records>(*group, records);
  if (const auto* group = consumers_.find(id)) return delete_group<consumer::Records>(*group, records);
  const ClassicGroup* group = table_.find(id);
  if (group == nullptr) return ErrorCode::kGroupIdNotFound;
  if (!group->in(GroupState::kEmpty)) return ErrorCode::kNonEmptyGroup;
  offset_rules_.remove_all(id, records);
  records.emplace_back(group_tombstone(id));
  return ErrorCode::kNone;
}

void GroupShard::delete_groups(const std::vector<std::string>& group_ids,
                               Answerer<std::vector<DeletedGroup>> answerer, Effects& effects) {
  std::vector<DeletedGroup> results;
  std::vector<GroupRecord> records;
  for (const std::string& id : group_ids) {
    results.push_back({id, delete_group(id, records)});
  }
  if (records.empty()) return effects.answer(std::move(answerer), std::move(results));
  group_queries_logger.info("Deleting groups with ", records.size(), " tombstones.");
  effects.add_write().records = std::move(records);
  effects.write->done = [answerer = std::move(answerer), results = std::move(results)](
                            ErrorCode error, Instant, Effects& more) mutable {
    if (error != ErrorCode::kNone) {
      for (DeletedGroup& result : results) result.error = coordination::coordinator_error(error);
    }
    more.answer(std::move(answerer), std::move(results));
  };
}

void GroupShard::topics_deleted(const std::vector<DeletedTopic>& topics, Effects& effects) const {
  std::vector<GroupRecord> records;
  offset_rules_.remove_topics(topics, records);
  std::vector<Uuid> ids;
  for (const DeletedTopic& topic : topics) ids.push_back(topic.topic_id);
  share::Records of_shares;
  shares_.topics_deleted(ids, of_shares);
  write_removal(std::move(records), std::move(of_shares), effects);
}

void GroupShard::remove_orphans(Effects& effects) const {
  std::vector<GroupRecord> records;
  offset_rules_.remove_orphans(records);
  share::Records of_shares;
  shares_.forget_missing_topics(of_shares);
  write_removal(std::move(records), std::move(of_shares), effects);
}

void GroupShard::write_removal(std::vector<GroupRecord>&& records, share::Records&& of_shares,
                               Effects& effects) {
  for (share::Record& record : of_shares) records.emplace_back(std::move(record));
  if (records.empty()) return;
  group_queries_logger.info("Removing ", records.size(),
                            " records of deleted topics: committed offsets and state of share groups.");
  Write& write = effects.add_write();
  write.records = std::move(records);
  write.atomic = false;
  write.done = [](ErrorCode error, Instant, Effects&) {
    if (error != ErrorCode::kNone)
      group_queries_logger.warn("Offsets of deleted topics could not be removed.");
  };
}

void GroupShard::copy_causes_to(std::vector<ClientEvent>& all) const {
  for (const auto* causes : {&classic_.causes(), &consumers_.causes(), &shares_.causes(), &streams_.causes()})
    causes->copy_to(all);
}

GroupCounts GroupShard::counts() const {
  GroupCounts out;
  for (const auto& [id, group] : table_.groups())
    ++out.classic_by_state[static_cast<std::size_t>(group.state())];
  for (const auto& [id, group] : consumers_.groups())
    ++out.consumer_by_state[static_cast<std::size_t>(group.state())];
  for (const auto& [id, group] : shares_.groups())
    ++out.share_by_state[static_cast<std::size_t>(group.state())];
  out.consumer_rebalances = consumers_.rebalances();
  out.share_rebalances = shares_.rebalances();
  for (const auto& [id, group] : streams_.groups())
    ++out.streams_by_state[static_cast<std::size_t>(group.state())];
  out.streams_rebalances = streams_.rebalances();
  out.groups = table_.groups().size() + table_.foreign.size();
  out.offsets = offsets_.size();
  return out;
}

}  // namespace barnabas::groups
