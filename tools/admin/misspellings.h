// Kafka's tools accept a name that cannot apply, and start scripts rely on that. So ours only warn.
#pragma once

#include <set>
#include <span>

#include "client/admin/spelling.h"
#include "tools/framework/print.h"

namespace barnabas::tools {

inline void warn_of_misspelling(const std::string& fault) {
  if (!fault.empty()) print_error_line("WARNING: This probably has no effect. ", fault);
}

inline void warn_of_misspellings(std::span<const protocol::AclEntry> acls) {
  std::set<std::string> faults;
  for (const protocol::AclEntry& acl : acls) faults.insert(client::misspelling_in_acl(acl));
  for (const std::string& fault : faults) warn_of_misspelling(fault);
}

}  // namespace barnabas::tools
