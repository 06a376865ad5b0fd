// ACLs and users that count in a cluster, but are kept in the ZooKeeper of its stack.
#pragma once

#include <functional>
#include <vector>

#include "controller/image/metadata_image.h"

namespace barnabas::controller {

// The controller cannot remove them, and so refuses a deletion that would leave them in effect. Any thread.
struct OtherEntries {
  std::function<std::vector<AclEntry>()> acls = [] { return std::vector<AclEntry>(); };
  std::function<bool(const ScramKey&)> has_user = [](const ScramKey&) { return false; };
};

}  // namespace barnabas::controller
