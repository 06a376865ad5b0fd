// Share groups (KIP-932).
#pragma once

#include <string>
#include <vector>

#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

Outcome<std::vector<ShareGroupInfo>> share_groups(Requester& requester);  // sorted by id
Outcome<ShareGroupInfo> share_group(Requester& requester, const std::string& group_id);
Outcome<std::vector<ShareOffset>> share_offsets(Requester& requester, const std::string& group_id);

}  // namespace barnabas::admin::cluster
