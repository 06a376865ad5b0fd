// Access control entries.
#pragma once

#include <vector>

#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

// Returned entries are sorted.
Outcome<std::vector<AclEntry>> find_acls(Requester& requester, const AclFilter& filter);
// Invalid entries are rejected here, so that the cluster creates all entries or none.
Outcome<Done> create_acls(Requester& requester, const std::vector<AclEntry>& entries);
Outcome<std::vector<AclEntry>> delete_acls(Requester& requester, const AclFilter& filter);

}  // namespace barnabas::admin::cluster
