// Access control entries and their filters (KIP-290). acl_names.h has the names of their codes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace barnabas::protocol {

// Codes of Kafka's ResourceType, PatternType, AclOperation and AclPermissionType in requests and records.
// Codes above the last one count as UNKNOWN, like 0.
namespace acl_code {
inline constexpr std::int8_t kUnknown = 0, kAny = 1;
inline constexpr std::int8_t kCluster = 4, kLastResourceType = 7;
inline constexpr std::int8_t kMatch = 2, kLiteral = 3, kPrefixed = 4;
inline constexpr std::int8_t kLastOperation = 15;
inline constexpr std::int8_t kDeny = 2, kAllow = 3;
}  // namespace acl_code

// Returns `code` if it is in 0..last, else 0 (UNKNOWN).
std::int8_t known_code(std::int8_t code, std::int8_t last);

struct AclEntry {
  std::int8_t resource_type = 0;
  std::string resource_name;
  std::int8_t pattern_type = 0;
  std::string principal;
  std::string host;
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;
  auto operator<=>(const AclEntry&) const = default;
};

// The default of each member matches everything.
struct AclFilter {
  std::int8_t resource_type = acl_code::kAny;
  std::optional<std::string> resource_name = {};
  std::int8_t pattern_type = acl_code::kAny;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  std::int8_t operation = acl_code::kAny;
  std::int8_t permission_type = acl_code::kAny;

  // Whether the resource part, or the entry part, has an UNKNOWN code; such a filter matches nothing.
  bool unknown_pattern() const;
  bool unknown_entry() const;
  // Pattern type ANY compares names for equality. MATCH finds all entries that apply to the resource of that
  // name: literal entries for the name or '*', and prefixed entries for a prefix of it.
  bool matches(const AclEntry& entry) const;

 private:
  bool matches_resource(const AclEntry& entry) const;
};

}  // namespace barnabas::protocol
