#include "admin/cluster/coordinators.h"

#include <utility>

#include "admin/cluster/cluster.h"
#include "admin/cluster/errors.h"
#include "admin/cluster/topics.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;

// Brokers differ in the case of the letters. Those before Kafka 3.8 have only classic groups and no types.
std::string type_of(std::string_view type) {
  return type.empty() ? "classic" : lower_case(type);
}

}  // namespace

Outcome<GroupsByType> list_groups(Requester& requester) {
  // No broker lists the groups of a partition without a leader. A proxy's user may not see the topic.
  const auto storage = find_topics(requester, {std::string(kGroupsTopic)});
  if (!storage && storage.error().kind != BackendError::Kind::kUnauthorized)
    return unexpected(storage.error());
  if (const auto offline = storage ? first_offline(*storage) : std::nullopt)
    return refuse(ErrorCode::kLeaderNotAvailable,
                  concat("Not all groups are known: partition ", *offline, " has no leader."));
  const auto brokers = ask_for_brokers(requester).get();
  if (!brokers) return unexpected(brokers.error());
  std::vector<std::pair<std::int32_t, Pending<protocol::ListGroupsResponse>>> responses;
  for (const auto& broker : brokers->brokers) {
    responses.emplace_back(broker.node_id, requester.to_node<protocol::ListGroupsResponse>(
                                               broker.node_id, protocol::ListGroupsRequest()));
  }
  GroupsByType groups;
  for (auto& [broker, pending] : responses) {
    auto response = pending.get();
    if (!response) return unexpected(std::move(response.error()));
    if (response->error_code != 0) return refuse(response->error_code);
    for (auto& group : response->groups)
      groups[type_of(group.group_type)][broker].push_back(std::move(group.group_id));
  }
  return groups;
}

Outcome<std::int32_t> coordinator_of(Requester& requester, const std::string& group_id) {
  const auto storage = find_topics(requester, {std::string(kGroupsTopic)});
  if (storage && storage->empty()) return no_such_group(group_id);
  return find_coordinator(requester, group_id);
}

Outcome<std::int32_t> find_coordinator(Requester& requester, const std::string& group_id) {
  protocol::FindCoordinatorRequest request;
  request.key = group_id;
  constexpr std::int16_t kLastWithOneKey = 3;
  const auto response =
      requester.to_any<protocol::FindCoordinatorResponse>(std::move(request), kLastWithOneKey).get();
  if (!response) return unexpected(response.error());
  if (response->error_code != 0) return refuse(response->error_code, response->error_message);
  return response->node_id;
}

bool is_left_out(std::int16_t code) {
  const BackendError::Kind kind = backend_error(protocol::error_from_wire(code)).kind;
  return kind == BackendError::Kind::kNotFound || kind == BackendError::Kind::kUnauthorized;
}

std::unexpected<BackendError> no_such_group(std::string_view group_id) {
  return not_found(concat("Group ", group_id, " not found."));
}

}  // namespace barnabas::admin::cluster
