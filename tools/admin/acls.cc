#include "tools/admin/acls.h"

#include <algorithm>

#include "client/admin/acls.h"
#include "protocol/acl_names.h"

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

client::Acl acl_of(const AclResource& resource, const AclEntry& entry) {
  return {static_cast<std::int8_t>(resource.kind),
          resource.name,
          static_cast<std::int8_t>(resource.pattern),
          entry.principal,
          entry.host,
          static_cast<std::int8_t>(entry.operation),
          static_cast<std::int8_t>(entry.permission)};
}

client::AclFilter all_acls_of(const AclResource& resource) {
  return {static_cast<std::int8_t>(resource.kind), resource.name, static_cast<std::int8_t>(resource.pattern)};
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
  Acls acls;
  for (const client::Acl& acl :
       admin_.call(client::describe_acls(resource ? all_acls_of(*resource) : client::AclFilter())))
    acls[{static_cast<ResourceKind>(acl.resource_type), acl.resource_name,
          static_cast<PatternKind>(acl.pattern_type)}]
        .insert({acl.principal, acl.host, static_cast<AclOperation>(acl.operation),
                 static_cast<Permission>(acl.permission_type)});
  return acls;
}

void ClusterAcls::create(const AclResource& resource, const std::vector<AclEntry>& entries) {
  std::vector<client::Acl> acls;
  for (const AclEntry& entry : entries) acls.push_back(acl_of(resource, entry));
  admin_.call(client::create_acls(acls));
}

void ClusterAcls::remove(const AclResource& resource, const std::set<AclEntry>& entries) {
  std::vector<client::AclFilter> filters;
  for (const AclEntry& entry : entries) filters.push_back(filter_for(acl_of(resource, entry)));
  if (entries.empty()) filters.push_back(all_acls_of(resource));
  admin_.call(client::delete_acls(filters));
}

}  // namespace barnabas::tools
