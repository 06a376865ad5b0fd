// Access control entries of a tenant: their patterns get and lose the tenant's prefix.
#pragma once

#include <string_view>

#include "proxy/filters/message.h"

namespace barnabas::proxy {

// These do nothing with the messages of other APIs.

// False if the request creates or deletes entries that are not about one name, or one prefix of names, of a
// type that tenants have.
bool changes_only_named_acls(Message& request);
// "*" becomes a pattern for all names with the prefix.
void add_prefix_to_acls(Message& request, std::string_view prefix);
// Also removes the entries that are not the tenant's.
void remove_prefix_from_acls(Message& response, std::string_view prefix);

}  // namespace barnabas::proxy
