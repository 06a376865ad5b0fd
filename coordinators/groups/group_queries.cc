#include "coordinators/groups/group_queries.h"

#include <algorithm>

#include "common/strings/text.h"
#include "coordinators/groups/consumer_subscription.h"
#include "coordinators/runtime/java_text.h"

namespace barnabas::groups {
namespace {

bool passes(const std::vector<std::string>& filter, std::string_view value) {
  return filter.empty() || std::find(filter.begin(), filter.end(), value) != filter.end();
}

}  // namespace

std::vector<GroupListing> GroupQueries::list(const GroupFilter& filter) const {
  std::vector<GroupListing> out;
  const auto add = [&](const std::string& id, std::string protocol_type, std::string_view state,
                       std::string_view type) {
    // Kafka's coordinator calls this state not_ready, so clients may filter by either name.
    const bool is_state = passes(filter.states, coordinators::folded(state)) ||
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

GroupDescription GroupQueries::describe(const std::string& group_id) const {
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
Description GroupQueries::missing(const std::string& group_id, std::string_view type) const {
  Description out;
  out.group_id = group_id;
  out.error = ErrorCode::kGroupIdNotFound;
  const bool is_other = table_.find(group_id) != nullptr || table_.foreign.contains(group_id);
  out.error_message = is_other ? concat("Group ", group_id, " is not a ", type, " group.")
                               : concat("Group ", group_id, " not found.");
  return out;
}

consumer::Description GroupQueries::describe_consumer(const std::string& group_id) const {
  const consumer::Group* group = consumers_.find(group_id);
  return group != nullptr ? consumers_.describe(*group)
                          : missing<consumer::Description>(group_id, consumer::kGroupType);
}

share::Description GroupQueries::describe_share(const std::string& group_id) const {
  const share::Group* group = shares_.find(group_id);
  return group != nullptr ? shares_.describe(*group)
                          : missing<share::Description>(group_id, share::kGroupType);
}

streams::Description GroupQueries::describe_streams(const std::string& group_id) const {
  const streams::Group* group = streams_.find(group_id);
  return group != nullptr ? streams_.describe(*group)
                          : missing<streams::Description>(group_id, streams::kGroupType);
}

void GroupQueries::copy_causes_to(std::vector<ClientEvent>& all) const {
  for (const auto* causes : {&classic_.causes(), &consumers_.causes(), &shares_.causes(), &streams_.causes()})
    causes->copy_to(all);
}

GroupCounts GroupQueries::counts() const {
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
