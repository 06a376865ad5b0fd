// Access rules, with the texts of Kafka's tools.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/properties.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

// The values are those of requests.
enum class ResourceKind : std::int8_t {
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7
};
enum class PatternKind : std::int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };
enum class Permission : std::int8_t { kAny = 1, kDeny = 2, kAllow = 3 };
enum class AclOperation : std::int8_t {
  kUnknown = 0,
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15
};

std::string_view name_of(ResourceKind kind);          // "TOPIC"
std::string_view name_of(AclOperation operation);     // "DESCRIBE_CONFIGS"
AclOperation parse_operation(std::string_view text);  // of "DescribeConfigs" in any case; kUnknown for others
// Of "literal" and the like in any case; nullopt for others.
std::optional<PatternKind> parse_pattern(std::string_view text);

struct AclResource {
  ResourceKind kind = ResourceKind::kAny;
  std::string name;
  PatternKind pattern = PatternKind::kLiteral;
  auto operator<=>(const AclResource&) const = default;
  std::string to_string() const;  // "ResourcePattern(resourceType=TOPIC, name=orders, patternType=LITERAL)"
};

struct AclEntry {
  std::string principal;
  std::string host;
  AclOperation operation = AclOperation::kAny;
  Permission permission = Permission::kAny;
  auto operator<=>(const AclEntry&) const = default;
  std::string to_string() const;  // "(principal=User:a, host=*, operation=READ, permissionType=ALLOW)"
};

using Acls = std::map<AclResource, std::set<AclEntry>>;

// Where the rules are kept.
class AclStore {
 public:
  virtual ~AclStore() = default;
  // The rules of a resource; all without one.
  virtual Acls describe(const std::optional<AclResource>& resource) = 0;
  virtual void create(const AclResource& resource, const std::vector<AclEntry>& entries) = 0;
  // Deletes these rules of a resource; all without entries.
  virtual void remove(const AclResource& resource, const std::set<AclEntry>& entries) = 0;
};

std::unique_ptr<AclStore> acls_in_cluster(AdminSettings settings);
// `servers` is as in zookeeper.connect.
std::unique_ptr<AclStore> acls_in_zookeeper(const std::string& servers, const Properties& settings);

}  // namespace barnabas::tools
