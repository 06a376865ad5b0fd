#include "services/admin/cluster/coordinators.h"

#include <algorithm>

#include "client/admin/groups.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {
namespace {

using protocol::ErrorCode;

// Brokers before Kafka 3.8 have only classic groups and no types.
std::string type_of(std::string_view type) {
  return type.empty() ? "classic" : lower_case(type);
}

auto find_storage(const Requester& requester) {
  Requester unfiltered = requester.unfiltered();
  return find_topics(unfiltered, {std::string(kGroupsTopic)});
}

}  // namespace

Outcome<GroupsByType> list_groups(Requester& requester) {
  // No broker lists the groups of a partition without a leader. A proxy's user may not see the topic.
  const auto storage = find_storage(requester);
  if (!storage && storage.error().kind != ClusterError::Kind::kUnauthorized)
    return unexpected(storage.error());
  if (const auto offline = storage ? first_offline(*storage) : std::nullopt)
    return refuse(ErrorCode::kLeaderNotAvailable,
                  concat("Not all groups are known: partition ", *offline, " has no leader."));
  const auto brokers = requester.call(client::find_brokers());
  if (!brokers) return unexpected(brokers.error());
  const auto listed = requester.call(client::list_groups(brokers->nodes));
  if (!listed) return unexpected(listed.error());
  GroupsByType groups;
  for (const client::GroupListing& group : *listed)
    groups[type_of(group.type)][group.coordinator].push_back(group.id);
  return groups;
}

Outcome<std::int32_t> coordinator_of(Requester& requester, const std::string& group_id) {
  const auto storage = find_storage(requester);
  if (!storage || !storage->empty()) return find_coordinator(requester, group_id);
  // A proxy hides the topic from its tenants, but lists their groups.
  const auto groups = list_groups(requester);
  if (!groups) return unexpected(groups.error());
  for (const auto& [type, by_coordinator] : *groups)
    for (const auto& [coordinator, ids] : by_coordinator)
      if (std::ranges::count(ids, group_id) > 0) return coordinator;
  return no_such_group(group_id);
}

Outcome<std::int32_t> find_coordinator(Requester& requester, const std::string& group_id) {
  const auto found = requester.call(client::find_coordinator({group_id}));
  if (!found) return unexpected(found.error());
  return found->id;
}

bool is_left_out(const ClusterError& error) {
  return error.kind == ClusterError::Kind::kNotFound || error.kind == ClusterError::Kind::kUnauthorized;
}

std::unexpected<ClusterError> no_such_group(std::string_view group_id) {
  return not_found(concat("Group ", group_id, " not found."));
}

}  // namespace barnabas::services::cluster
