#include "protocol/acl.h"

namespace barnabas::protocol {
namespace {

bool matches_code(std::int8_t wanted, std::int8_t held) {
  return wanted == acl_code::kAny || wanted == held;
}

bool matches_text(const std::optional<std::string>& wanted, const std::string& held) {
  return !wanted || *wanted == held;
}

}  // namespace

std::int8_t known_code(std::int8_t code, std::int8_t last) {
  return code >= 0 && code <= last ? code : acl_code::kUnknown;
}

bool AclFilter::unknown_pattern() const {
  return known_code(resource_type, acl_code::kLastResourceType) == acl_code::kUnknown ||
         known_code(pattern_type, acl_code::kPrefixed) == acl_code::kUnknown;
}

bool AclFilter::unknown_entry() const {
  return known_code(operation, acl_code::kLastOperation) == acl_code::kUnknown ||
         known_code(permission_type, acl_code::kAllow) == acl_code::kUnknown;
}

bool AclFilter::matches_resource(const AclEntry& entry) const {
  if (!matches_code(resource_type, entry.resource_type)) return false;
  if (pattern_type != acl_code::kMatch && !matches_code(pattern_type, entry.pattern_type)) return false;
  if (!resource_name) return true;
  if (pattern_type != acl_code::kMatch) return *resource_name == entry.resource_name;
  if (entry.pattern_type == acl_code::kPrefixed) return resource_name->starts_with(entry.resource_name);
  return *resource_name == entry.resource_name || entry.resource_name == "*";
}

bool AclFilter::matches(const AclEntry& entry) const {
  return matches_resource(entry) && matches_text(principal, entry.principal) &&
         matches_text(host, entry.host) && matches_code(operation, entry.operation) &&
         matches_code(permission_type, entry.permission_type);
}

}  // namespace barnabas::protocol
