#include "tools/admin/acls.h"

#include <algorithm>

#include "common/strings/letter_case.h"
#include "protocol/acl_names.h"
#include "tools/admin/misspellings.h"

namespace barnabas::tools {
namespace {

using protocol::acl_name;

class ClusterAcls final : public AclStore {
 public:
  explicit ClusterAcls(AdminSettings settings) : admin_(std::move(settings)) {}

  Acls describe(const protocol::AclFilter& filter) override {
    return by_resource(admin_.call(client::describe_acls(filter)));
  }

  void create(const std::vector<AclEntry>& entries) override {
    admin_.call(client::create_acls(entries));
    warn_of_misspellings(entries);
  }

  void remove(const AclResource& resource, const std::set<AclEntry>& entries) override {
    std::vector<protocol::AclFilter> filters;
    for (const AclEntry& entry : entries) filters.push_back(client::filter_for(entry));
    if (entries.empty()) filters.push_back(resource.filter());
    admin_.call(client::delete_acls(filters));
  }

 private:
  AdminClient admin_;
};

}  // namespace

std::unique_ptr<AclStore> acls_in_cluster(AdminSettings settings) {
  return std::make_unique<ClusterAcls>(std::move(settings));
}

std::int8_t parse_acl_code(std::span<const std::string_view> names, std::string_view text) {
  const auto letters = [](std::string_view name) {
    std::string out = upper_case(name);
    std::erase(out, '_');
    return out;
  };
  const auto found = std::ranges::find(names, letters(text), letters);
  return found == names.end() ? acl_code::kUnknown : static_cast<std::int8_t>(found - names.begin());
}

std::string AclResource::to_string() const {
  return concat(
      "ResourcePattern(resourceType=", acl_name(protocol::kAclResourceTypes, std::to_underlying(kind)),
      ", name=", name, ", patternType=", acl_name(protocol::kAclPatternTypes, pattern), ")");
}

std::string access_text(const AclEntry& entry) {
  return concat("(principal=", entry.principal, ", host=", entry.host,
                ", operation=", acl_name(protocol::kAclOperations, entry.operation),
                ", permissionType=", acl_name(protocol::kAclPermissions, entry.permission_type), ")");
}

Acls by_resource(const std::vector<AclEntry>& entries) {
  Acls acls;
  for (const AclEntry& one : entries)
    acls[{security::ResourceType{one.resource_type}, one.resource_name, one.pattern_type}].insert(one);
  return acls;
}

}  // namespace barnabas::tools
