#include "services/rights.h"

#include "common/assert.h"

namespace barnabas::services {

std::string_view Right::resource(const http::Request& request) const {
  // The names are those of the APIs that the routes follow.
  constexpr std::pair<ResourceType, std::string_view> kParameters[] = {
      {ResourceType::kTopic, "topic_name"}, {ResourceType::kTopic, "topic"},
      {ResourceType::kGroup, "group_id"},   {ResourceType::kGroup, "consumer_group_id"},
      {ResourceType::kGroup, "group"},      {ResourceType::kTransactionalId, "transactional_id"}};
  for (const auto& [own, name] : kParameters)
    if (own == type && request.parameters.contains(name)) return request.parameter(name);
  ASSERT(type == ResourceType::kCluster);
  return kClusterResource;
}

bool Rights::allows(Operation operation, ResourceType type, std::string_view name, Audit audit) const {
  return authorizer_ == nullptr ||
         authorizer_->allows({user_, address_, "Http"}, operation, type, name, audit);
}

bool Rights::allows(const Right& right, std::string_view name) const {
  if (!right.operation) return true;
  return (right.or_on_cluster &&
          allows(*right.operation, ResourceType::kCluster, kClusterResource, Audit::kAllowed)) ||
         allows(*right.operation, right.type, name);
}

}  // namespace barnabas::services
