#include "broker/handlers/groups/apis.h"

#include <unordered_set>

#include "broker/access.h"

namespace barnabas::broker {

void handle_delete_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          protocol::DeleteGroupsRequest&& request,
                          dispatch::Reply<protocol::DeleteGroupsResponse> reply) {
  // Duplicate names get one result.
  const Access access(context);
  std::vector<std::string> names, refused;
  std::unordered_set<std::string> seen;
  for (std::string& name : request.groups_names) {
    if (!seen.insert(name).second) continue;
    auto& place = access.allows_group(Operation::kDelete, name) ? names : refused;
    place.push_back(std::move(name));
  }
  groups.delete_groups(std::move(names), [refused = std::move(refused), reply = std::move(reply)](
                                             std::vector<groups::DeletedGroup>&& deleted) mutable {
    for (std::string& name : refused)
      deleted.push_back({std::move(name), protocol::ErrorCode::kGroupAuthorizationFailed});
    protocol::DeleteGroupsResponse response;
    response.results.reserve(deleted.size());
    for (auto& group : deleted) {
      auto& out = response.results.emplace_back();
      out.group_id = std::move(group.group_id);
      out.error_code = static_cast<std::int16_t>(group.error);
    }
    reply.send(response);
  });
}

}  // namespace barnabas::broker
