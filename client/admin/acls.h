// Access control entries. protocol/acl_names.h has the names of their codes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"

namespace barnabas::client {

struct Acl {
  std::int8_t resource_type = 0;
  std::string resource_name;
  std::int8_t pattern_type = 0;
  std::string principal;
  std::string host;
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;

  auto operator<=>(const Acl&) const = default;
};

// The default of each member matches everything.
struct AclFilter {
  static constexpr std::int8_t kAny = 1;

  std::int8_t resource_type = kAny;
  std::optional<std::string> resource_name = {};
  std::int8_t pattern_type = kAny;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  std::int8_t operation = kAny;
  std::int8_t permission_type = kAny;
};
// Matches only this entry.
AclFilter filter_for(const Acl& acl);

// All three fail with the first error of an entry. Returned entries are sorted.
AdminCall<std::vector<Acl>> describe_acls(const AclFilter& filter);
AdminCall<void> create_acls(const std::vector<Acl>& acls);
AdminCall<std::vector<Acl>> delete_acls(const std::vector<AclFilter>& filters);

}  // namespace barnabas::client
