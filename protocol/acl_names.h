// Kafka's names for the codes in access control entries, indexed by code.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace barnabas::protocol {

inline constexpr std::string_view kAclResourceTypes[] = {
    "UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
inline constexpr std::string_view kAclPatternTypes[] = {"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"};
inline constexpr std::string_view kAclPermissions[] = {"UNKNOWN", "ANY", "DENY", "ALLOW"};
inline constexpr std::string_view kAclOperations[] = {"UNKNOWN",
                                                      "ANY",
                                                      "ALL",
                                                      "READ",
                                                      "WRITE",
                                                      "CREATE",
                                                      "DELETE",
                                                      "ALTER",
                                                      "DESCRIBE",
                                                      "CLUSTER_ACTION",
                                                      "DESCRIBE_CONFIGS",
                                                      "ALTER_CONFIGS",
                                                      "IDEMPOTENT_WRITE",
                                                      "CREATE_TOKENS",
                                                      "DESCRIBE_TOKENS",
                                                      "TWO_PHASE_COMMIT"};

// "UNKNOWN" for a code that `names` lacks.
inline std::string_view acl_name(std::span<const std::string_view> names, std::int8_t code) {
  return names[code >= 0 && code < std::ssize(names) ? static_cast<std::size_t>(code) : 0];
}

}  // namespace barnabas::protocol
