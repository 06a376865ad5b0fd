#include "tools/admin/acls.h"

#include <algorithm>

#include "protocol/acl_names.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_acls_request.h"
#include "protocol/messages/describe_acls_response.h"

namespace barnabas::tools {
namespace {

template <class Enum, std::size_t count>
std::string_view name_in(const std::string_view (&names)[count], Enum value) {
  const auto index = static_cast<std::size_t>(value);
  return index < count ? names[index] : names[0];
}

// The index of a name, compared without case and underscores; 0 if there is none.
template <std::size_t count>
std::size_t index_in(const std::string_view (&names)[count], std::string_view text) {
  const auto letters = [](std::string_view name) {
    std::string out;
    for (const char letter : name)
      if (letter != '_') out += static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    return out;
  };
  const auto* found = std::ranges::find(names, letters(text), letters);
  return found == std::end(names) ? 0 : static_cast<std::size_t>(found - std::begin(names));
}

class ClusterAcls final : public AclStore {
 public:
  explicit ClusterAcls(AdminSettings settings) : admin_(std::move(settings)) {}

  Acls describe(const std::optional<AclResource>& resource) override;
  void create(const AclResource& resource, const std::vector<AclEntry>& entries) override;
  void remove(const AclResource& resource, const std::set<AclEntry>& entries) override;

 private:
  AdminClient admin_;
};

}  // namespace

std::unique_ptr<AclStore> acls_in_cluster(AdminSettings settings) {
  return std::make_unique<ClusterAcls>(std::move(settings));
}

std::string_view name_of(ResourceKind kind) {
  return name_in(protocol::kAclResourceTypes, kind);
}
std::string_view name_of(AclOperation operation) {
  return name_in(protocol::kAclOperations, operation);
}
AclOperation parse_operation(std::string_view text) {
  return static_cast<AclOperation>(index_in(protocol::kAclOperations, text));
}
std::optional<PatternKind> parse_pattern(std::string_view text) {
  const std::size_t index = index_in(protocol::kAclPatternTypes, text);
  return index == 0 ? std::nullopt : std::optional(static_cast<PatternKind>(index));
}

std::string AclResource::to_string() const {
  return concat("ResourcePattern(resourceType=", name_of(kind), ", name=", name,
                ", patternType=", name_in(protocol::kAclPatternTypes, pattern), ")");
}

std::string AclEntry::to_string() const {
  return concat("(principal=", principal, ", host=", host, ", operation=", name_of(operation),
                ", permissionType=", name_in(protocol::kAclPermissions, permission), ")");
}

Acls ClusterAcls::describe(const std::optional<AclResource>& resource) {
  protocol::DescribeAclsRequest request;
  request.resource_type_filter = static_cast<std::int8_t>(resource ? resource->kind : ResourceKind::kAny);
  request.resource_name_filter = resource ? std::optional(resource->name) : std::nullopt;
  request.pattern_type_filter = static_cast<std::int8_t>(resource ? resource->pattern : PatternKind::kAny);
  request.principal_filter = std::nullopt;
  request.host_filter = std::nullopt;
  request.operation = static_cast<std::int8_t>(AclOperation::kAny);
  request.permission_type = static_cast<std::int8_t>(Permission::kAny);
  const auto response = admin_.ask<protocol::DescribeAclsResponse>("describeAcls", kAnyNode, request);
  throw_if_error(response.error_code, response.error_message);
  Acls acls;
  for (const auto& found : response.resources) {
    auto& entries = acls[{static_cast<ResourceKind>(found.resource_type), found.resource_name,
                          static_cast<PatternKind>(found.pattern_type)}];
    for (const auto& acl : found.acls) {
      entries.insert({acl.principal, acl.host, static_cast<AclOperation>(acl.operation),
                      static_cast<Permission>(acl.permission_type)});
    }
  }
  return acls;
}

void ClusterAcls::create(const AclResource& resource, const std::vector<AclEntry>& entries) {
  protocol::CreateAclsRequest request;
  for (const AclEntry& entry : entries) {
    auto& creation = request.creations.emplace_back();
    creation.resource_type = static_cast<std::int8_t>(resource.kind);
    creation.resource_name = resource.name;
    creation.resource_pattern_type = static_cast<std::int8_t>(resource.pattern);
    creation.principal = entry.principal;
    creation.host = entry.host;
    creation.operation = static_cast<std::int8_t>(entry.operation);
    creation.permission_type = static_cast<std::int8_t>(entry.permission);
  }
  const auto response = admin_.ask<protocol::CreateAclsResponse>("createAcls", kController, request);
  for (const auto& result : response.results) throw_if_error(result.error_code, result.error_message);
}

void ClusterAcls::remove(const AclResource& resource, const std::set<AclEntry>& entries) {
  protocol::DeleteAclsRequest request;
  const auto add = [&](const AclEntry* entry) {
    auto& filter = request.filters.emplace_back();
    filter.resource_type_filter = static_cast<std::int8_t>(resource.kind);
    filter.resource_name_filter = resource.name;
    filter.pattern_type_filter = static_cast<std::int8_t>(resource.pattern);
    filter.principal_filter = entry ? std::optional(entry->principal) : std::nullopt;
    filter.host_filter = entry ? std::optional(entry->host) : std::nullopt;
    filter.operation = static_cast<std::int8_t>(entry ? entry->operation : AclOperation::kAny);
    filter.permission_type = static_cast<std::int8_t>(entry ? entry->permission : Permission::kAny);
  };
  for (const AclEntry& entry : entries) add(&entry);
  if (entries.empty()) add(nullptr);
  const auto response = admin_.ask<protocol::DeleteAclsResponse>("deleteAcls", kController, request);
  for (const auto& result : response.filter_results) throw_if_error(result.error_code, result.error_message);
}

}  // namespace barnabas::tools
