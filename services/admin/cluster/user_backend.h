// What a user may see and change over HTTP: as much as over Kafka's protocol.
#pragma once

#include <memory>

#include "security/authorizer.h"
#include "services/admin/backend.h"

namespace barnabas::admin::cluster {

// Checks the user's ACLs before each call of `all`, and leaves out of its answers what the user may not
// describe. The references outlive the result's answers; the result itself may be destroyed by one of them.
std::unique_ptr<Backend> backend_of_user(Backend& all, const security::Authorizer& authorizer, User user);

}  // namespace barnabas::admin::cluster
