#include "broker/handlers/groups/apis.h"

#include "broker/access.h"
#include "coordinators/runtime/java_text.h"

namespace barnabas::broker {

void handle_list_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                        protocol::ListGroupsRequest&& request,
                        dispatch::Reply<protocol::ListGroupsResponse> reply) {
  groups::GroupFilter filter;
  for (const std::string& state : request.states_filter) filter.states.push_back(coordinators::folded(state));
  for (const std::string& type : request.types_filter) filter.types.push_back(coordinators::folded(type));
  const Access access(context);
  const bool sees_all = access.allows_cluster(Operation::kDescribe, Audit::kAllowed);
  groups.list(
      std::move(filter), [access, sees_all, reply = std::move(reply)](groups::ListReply&& listed) mutable {
        protocol::ListGroupsResponse response;
        response.error_code = static_cast<std::int16_t>(listed.error);
        response.groups.reserve(listed.groups.size());
        for (auto& group : listed.groups) {
          if (!sees_all && !access.allows_group(Operation::kDescribe, group.group_id, Audit::kAllowed))
            continue;
          auto& out = response.groups.emplace_back();
          out.group_id = std::move(group.group_id);
          out.protocol_type = std::move(group.protocol_type);
          out.group_state = std::move(group.state);
          out.group_type = std::move(group.type);
        }
        reply.send(response);
      });
}

}  // namespace barnabas::broker
