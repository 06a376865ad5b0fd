// The operations on access control entries.
#pragma once

#include <vector>

#include "client/admin/admin.h"
#include "protocol/acl.h"
#include "security/acl/acl_table.h"

namespace barnabas::client {

using protocol::AclEntry;
using protocol::AclFilter;

// From the parts of a response to DescribeAcls or DeleteAcls.
template <class Resource, class Entry>
AclEntry acl_of(const Resource& resource, const Entry& entry) {
  return {resource.resource_type, resource.resource_name, resource.pattern_type, entry.principal, entry.host,
          entry.operation,        entry.permission_type};
}

// Between an entry and the form in which an authorizer has it. The rule gets no range of hosts.
AclEntry acl_of(const security::AclRule& rule);
security::AclRule rule_of(const AclEntry& acl);
// Matches only this entry.
AclFilter filter_for(const AclEntry& acl);

// All three fail with the first error of an entry. Returned entries are sorted.
AdminCall<std::vector<AclEntry>> describe_acls(const AclFilter& filter);
AdminCall<void> create_acls(const std::vector<AclEntry>& acls);
AdminCall<std::vector<AclEntry>> delete_acls(const std::vector<AclFilter>& filters);

}  // namespace barnabas::client
