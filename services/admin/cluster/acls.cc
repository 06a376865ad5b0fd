#include "services/admin/cluster/acls.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/text.h"
#include "protocol/acl_rules.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_acls_request.h"
#include "protocol/messages/describe_acls_response.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {
namespace {

using Names = std::span<const std::string_view>;

constexpr std::chrono::seconds kUntilAclsShow(5);

// An entry with the codes of Kafka's messages in place of names.
struct CodedAcl {
  std::int8_t resource_type;
  std::string resource_name;
  std::int8_t pattern_type;
  std::string principal;
  std::string host;
  std::int8_t operation;
  std::int8_t permission_type;

  auto operator<=>(const CodedAcl&) const = default;
};

// Converts names to codes and remembers the first unknown name.
struct CodeReader {
  std::int8_t code(Names names, std::string_view what, const std::string& name) {
    const auto found = std::ranges::find(names, name);
    if (found != names.end() && found != names.begin())
      return static_cast<std::int8_t>(found - names.begin());
    if (unknown.empty()) unknown = concat("'", what, "' cannot be ", name, ".");
    return 0;
  }
  std::string unknown;
};

// For DescribeAclsRequest and DeleteAclsFilter, whose fields have the same names.
template <class Out>
Outcome<Out> coded_filter(const AclFilter& filter) {
  CodeReader reader;
  Out out;
  out.resource_type_filter = reader.code(protocol::kAclResourceTypes, "resource_type", filter.resource_type);
  out.resource_name_filter = filter.resource_name;
  out.pattern_type_filter = reader.code(protocol::kAclPatternTypes, "pattern_type", filter.pattern_type);
  out.principal_filter = filter.principal;
  out.host_filter = filter.host;
  out.operation = reader.code(protocol::kAclOperations, "operation", filter.operation);
  out.permission_type = reader.code(protocol::kAclPermissions, "permission", filter.permission);
  if (!reader.unknown.empty()) return refuse(protocol::ErrorCode::kInvalidRequest, reader.unknown);
  return out;
}

Outcome<CodedAcl> coded_entry(const AclEntry& entry) {
  CodeReader reader;
  CodedAcl out{reader.code(protocol::kAclResourceTypes, "resource_type", entry.resource_type),
               entry.resource_name,
               reader.code(protocol::kAclPatternTypes, "pattern_type", entry.pattern_type),
               entry.principal,
               entry.host,
               reader.code(protocol::kAclOperations, "operation", entry.operation),
               reader.code(protocol::kAclPermissions, "permission", entry.permission)};
  if (!reader.unknown.empty()) return refuse(protocol::ErrorCode::kInvalidRequest, reader.unknown);
  return out;
}

std::string name_of(Names names, std::int8_t code) {
  return std::string(names[code >= 0 && code < std::ssize(names) ? static_cast<std::size_t>(code) : 0]);
}

std::vector<AclEntry> sorted_with_names(std::vector<CodedAcl> entries) {
  std::ranges::sort(entries);
  std::vector<AclEntry> out;
  for (CodedAcl& entry : entries) {
    out.push_back({name_of(protocol::kAclResourceTypes, entry.resource_type), std::move(entry.resource_name),
                   name_of(protocol::kAclPatternTypes, entry.pattern_type), std::move(entry.principal),
                   std::move(entry.host), name_of(protocol::kAclOperations, entry.operation),
                   name_of(protocol::kAclPermissions, entry.permission_type)});
  }
  return out;
}

// The entries of one request take effect together, so one of them stands for all.
void await_acl(Requester& requester, const AclEntry& entry, bool exists) {
  await_change(requester, kUntilAclsShow, [&](Requester& at) -> Outcome<bool> {
    const auto found = find_acls(at, {entry.resource_type, entry.resource_name, entry.pattern_type,
                                      entry.principal, entry.host, entry.operation, entry.permission});
    if (!found) return unexpected(found.error());
    return found->empty() != exists;
  });
}

}  // namespace

Outcome<std::vector<AclEntry>> find_acls(Requester& requester, const AclFilter& filter) {
  auto request = coded_filter<protocol::DescribeAclsRequest>(filter);
  if (!request) return unexpected(std::move(request.error()));
  const auto response = requester.to_any<protocol::DescribeAclsResponse>(std::move(*request)).get();
  if (!response) return unexpected(response.error());
  if (response->error_code != 0) return refuse(response->error_code, response->error_message);
  std::vector<CodedAcl> found;
  for (const auto& resource : response->resources)
    for (const auto& acl : resource.acls)
      found.push_back({resource.resource_type, resource.resource_name, resource.pattern_type, acl.principal,
                       acl.host, acl.operation, acl.permission_type});
  return sorted_with_names(std::move(found));
}

Outcome<Done> create_acls(Requester& requester, const std::vector<AclEntry>& entries) {
  protocol::CreateAclsRequest request;
  for (const AclEntry& named : entries) {
    auto entry = coded_entry(named);
    if (!entry) return unexpected(std::move(entry.error()));
    // Whether the cluster knows ranges of addresses is left to it, unless it would create only some entries.
    if (std::string fault = protocol::acl_fault(*entry, entries.size() > 1); !fault.empty())
      return refuse(protocol::ErrorCode::kInvalidRequest, std::move(fault));
    auto& creation = request.creations.emplace_back();
    creation.resource_type = entry->resource_type;
    creation.resource_name = std::move(entry->resource_name);
    creation.resource_pattern_type = entry->pattern_type;
    creation.principal = std::move(entry->principal);
    creation.host = std::move(entry->host);
    creation.operation = entry->operation;
    creation.permission_type = entry->permission_type;
  }
  const auto response = requester.to_controller<protocol::CreateAclsResponse>(std::move(request)).get();
  if (!response) return unexpected(response.error());
  for (const auto& result : response->results)
    if (result.error_code != 0) return refuse(result.error_code, result.error_message);
  if (!entries.empty()) await_acl(requester, entries.back(), true);
  return Done{};
}

Outcome<std::vector<AclEntry>> delete_acls(Requester& requester, const AclFilter& filter) {
  auto coded = coded_filter<protocol::DeleteAclsRequest::DeleteAclsFilter>(filter);
  if (!coded) return unexpected(std::move(coded.error()));
  protocol::DeleteAclsRequest request;
  request.filters.push_back(std::move(*coded));
  const auto response = requester.to_controller<protocol::DeleteAclsResponse>(std::move(request)).get();
  if (!response) return unexpected(response.error());
  std::vector<CodedAcl> deleted;
  for (const auto& result : response->filter_results) {
    if (result.error_code != 0) return refuse(result.error_code, result.error_message);
    for (const auto& acl : result.matching_acls) {
      if (acl.error_code != 0) return refuse(acl.error_code, acl.error_message);
      deleted.push_back({acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host,
                         acl.operation, acl.permission_type});
    }
  }
  std::vector<AclEntry> entries = sorted_with_names(std::move(deleted));
  if (!entries.empty()) await_acl(requester, entries.back(), false);
  return entries;
}

}  // namespace barnabas::admin::cluster
