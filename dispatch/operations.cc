#include "dispatch/operations.h"

#include <algorithm>
#include <utility>

#include "dispatch/facts.h"

namespace barnabas::dispatch {
namespace {

using protocol::ApiKey;
using enum Operation;

constexpr std::pair<Operation, std::string_view> kNames[] = {
    {kRead, "Read"},
    {kWrite, "Write"},
    {kCreate, "Create"},
    {kDelete, "Delete"},
    {kAlter, "Alter"},
    {kDescribe, "Describe"},
    {kClusterAction, "ClusterAction"},
    {kDescribeConfigs, "DescribeConfigs"},
    {kAlterConfigs, "AlterConfigs"},
    {kIdempotentWrite, "IdempotentWrite"},
};

}  // namespace

std::string_view operation_name(Operation operation) {
  return std::ranges::find(kNames, operation, [](const auto& row) { return row.first; })->second;
}

std::optional<Operation> required_operation(ApiKey api, Resource resource) {
  const ApiFacts& facts = facts_of(api);
  switch (resource) {
    case Resource::kCluster:
      return facts.cluster;
    case Resource::kTopic:
      return facts.topic;
    case Resource::kGroup:
      return facts.group;
    case Resource::kTransactionalId:
      return facts.transactional_id;
    case Resource::kDelegationToken:
    case Resource::kUser:
      return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace barnabas::dispatch
