// Names with which an ACL, a quota or a user cannot apply as it was meant. Kafka's protocol accepts them.
//
// Each function returns sentences with the fault and, if it is clear, the right spelling. They are empty for
// a usual name.
#pragma once

#include <string>
#include <string_view>

#include "protocol/acl.h"

namespace barnabas::client {

std::string misspelling_in_acl(const protocol::AclEntry& acl);
// `type` is "user", "client-id" or "ip".
std::string misspelling_in_quota(std::string_view type, std::string_view name);
std::string misspelling_in_user(std::string_view name);

}  // namespace barnabas::client
