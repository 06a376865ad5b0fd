// Access rules, with the texts of Kafka's tools.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/admin/acls.h"
#include "common/settings/properties.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

namespace acl_code = protocol::acl_code;
using protocol::AclEntry;

// The code of a name such as "DescribeConfigs" in any case; kUnknown if `names` lacks it.
std::int8_t parse_acl_code(std::span<const std::string_view> names, std::string_view text);

// The tools group entries by their resource. In a filter, the pattern may also be kAny or kMatch.
struct AclResource {
  security::ResourceType kind{};
  std::string name;
  std::int8_t pattern = acl_code::kLiteral;
  auto operator<=>(const AclResource&) const = default;
  protocol::AclFilter filter() const { return {std::to_underlying(kind), name, pattern}; }
  std::string to_string() const;  // "ResourcePattern(resourceType=TOPIC, name=orders, patternType=LITERAL)"
};
// "(principal=User:a, host=*, operation=READ, permissionType=ALLOW)"
std::string access_text(const AclEntry& entry);

using Acls = std::map<AclResource, std::set<AclEntry>>;
Acls by_resource(const std::vector<AclEntry>& entries);

// Where the rules are kept.
class AclStore {
 public:
  virtual ~AclStore() = default;
  virtual Acls describe(const protocol::AclFilter& filter) = 0;
  // There is at least one entry, and all have the same resource.
  virtual void create(const std::vector<AclEntry>& entries) = 0;
  // Deletes these rules of a resource; all without entries.
  virtual void remove(const AclResource& resource, const std::set<AclEntry>& entries) = 0;
};

std::unique_ptr<AclStore> acls_in_cluster(AdminSettings settings);
// `servers` is as in zookeeper.connect.
std::unique_ptr<AclStore> acls_in_zookeeper(const std::string& servers, const Properties& settings);

}  // namespace barnabas::tools
