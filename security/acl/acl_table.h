// Access control entries, indexed for decisions.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/address_range.h"
#include "common/strings/text_map.h"
#include "security/authorizer.h"

namespace barnabas::security {

struct AclRule {
  ResourceType type{};
  std::string name;  // "*": every resource of the type
  bool is_prefix = false;
  std::string principal;   // "User:alice"; "User:*": everybody
  std::string host = "*";  // an address, or "*"
  Operation operation{};
  bool allows = false;                     // false: denies
  std::optional<AddressRange> hosts = {};  // if `host` stands for a range
};

// What the rules say about an operation on a resource.
struct AclMatch {
  const AclRule* rule = nullptr;  // the rule that decides; null: none
  bool has_rules = false;         // the resource has rules, possibly for others
};

// Immutable, so any thread may read it. A decision looks up the name, each length of prefix that occurs, and
// "*"; the number of entries hardly matters.
class AclTable {
 public:
  explicit AclTable(std::vector<AclRule> rules);
  AclTable(const AclTable&) = delete;
  AclTable& operator=(const AclTable&) = delete;

  // A rule that denies wins over all that allow. Rules that allow an operation also allow what it implies:
  // Read, Write, Delete and Alter imply Describe; AlterConfigs implies DescribeConfigs.
  AclMatch match(const Subject& subject, Operation operation, ResourceType type, std::string_view name) const;
  // Whether the subject may do this with at least one resource that the rules name (KIP-679). As in Kafka,
  // implied operations do not count.
  bool allows_any(const Subject& subject, Operation operation, ResourceType type) const;
  // Differs between all tables, and is not 0.
  std::uint32_t serial() const { return serial_; }

 private:
  using Rules = std::vector<AclRule>;  // sorted by principal
  struct OfType {
    TextMap<Rules> literal;
    TextMap<Rules> prefixed;
    std::vector<std::size_t> prefix_lengths;  // longest first
    TextMap<std::vector<const AclRule*>> by_principal;
  };

  const OfType* rules_of(ResourceType type) const;

  const std::uint32_t serial_;
  std::array<OfType, 8> types_;  // by the code of the type
};

}  // namespace barnabas::security
