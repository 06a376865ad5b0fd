#include "client/admin/acls.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_acls_request.h"
#include "protocol/messages/describe_acls_response.h"

namespace barnabas::client {
namespace {

// For DescribeAclsRequest and DeleteAclsFilter, whose fields have the same names.
template <class Out>
void put_filter(const AclFilter& filter, Out& out) {
  out.resource_type_filter = filter.resource_type;
  out.resource_name_filter = filter.resource_name;
  out.pattern_type_filter = filter.pattern_type;
  out.principal_filter = filter.principal;
  out.host_filter = filter.host;
  out.operation = filter.operation;
  out.permission_type = filter.permission_type;
}

}  // namespace

AclEntry acl_of(const security::AclRule& rule) {
  using namespace protocol::acl_code;
  return {std::to_underlying(rule.type),
          rule.name,
          rule.is_prefix ? kPrefixed : kLiteral,
          rule.principal,
          rule.host,
          std::to_underlying(rule.operation),
          rule.allows ? kAllow : kDeny};
}

security::AclRule rule_of(const AclEntry& acl) {
  return {security::ResourceType{acl.resource_type},
          acl.resource_name,
          acl.pattern_type == protocol::acl_code::kPrefixed,
          acl.principal,
          acl.host,
          security::Operation{acl.operation},
          acl.permission_type == protocol::acl_code::kAllow};
}

AclFilter filter_for(const AclEntry& acl) {
  return {acl.resource_type, acl.resource_name, acl.pattern_type,   acl.principal,
          acl.host,          acl.operation,     acl.permission_type};
}

AdminCall<std::vector<AclEntry>> describe_acls(const AclFilter& filter) {
  protocol::DescribeAclsRequest request;
  put_filter(filter, request);
  const auto read = [](const auto& response) {
    std::vector<AclEntry> found;
    for (const auto& resource : response.resources)
      for (const auto& entry : resource.acls) found.push_back(acl_of(resource, entry));
    std::ranges::sort(found);
    return outcome_of(response, std::move(found));
  };
  return admin_call<protocol::DescribeAclsResponse>("describeAcls", kAnyNode, std::move(request), read);
}

AdminCall<void> create_acls(const std::vector<AclEntry>& acls) {
  protocol::CreateAclsRequest request;
  for (const AclEntry& acl : acls) {
    auto& creation = request.creations.emplace_back();
    creation.resource_type = acl.resource_type;
    creation.resource_name = acl.resource_name;
    creation.resource_pattern_type = acl.pattern_type;
    creation.principal = acl.principal;
    creation.host = acl.host;
    creation.operation = acl.operation;
    creation.permission_type = acl.permission_type;
  }
  return admin_call<protocol::CreateAclsResponse>(
      "createAcls", kController, std::move(request),
      [](const auto& response) { return first_error_in(response.results); });
}

AdminCall<std::vector<AclEntry>> delete_acls(const std::vector<AclFilter>& filters) {
  protocol::DeleteAclsRequest request;
  for (const AclFilter& filter : filters) put_filter(filter, request.filters.emplace_back());
  const auto read = [](const auto& response) -> Result<std::vector<AclEntry>, Error> {
    std::vector<AclEntry> deleted;
    for (const auto& result : response.filter_results) {
      const auto fine = result.error_code != 0 ? outcome_of(result) : first_error_in(result.matching_acls);
      if (!fine) return unexpected(fine.error());
      for (const auto& entry : result.matching_acls) deleted.push_back(acl_of(entry, entry));
    }
    std::ranges::sort(deleted);
    return deleted;
  };
  return admin_call<protocol::DeleteAclsResponse>("deleteAcls", kController, std::move(request), read);
}

}  // namespace barnabas::client
