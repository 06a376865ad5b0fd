// What code that sends requests of its own gets from the backend.
#pragma once

#include "services/admin/cluster/backend.h"
#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

class Watch;

inline constexpr std::string_view kNoRegistry =
    "There is no schema registry. Set barnabas.registry.listeners or admin.schema.registry.url in a broker, "
    "or pass --schema-registry.";

// Valid until the answer of Backend::with_access returns.
struct Access {
  Requester& requester;  // has the rights of the node or the proxy
  const Node* node;      // null in a proxy
  const AddressOf& address_of;
  Watch* watch = nullptr;                     // set by the backend
  client::RegistryClient* schemas = nullptr;  // null without a schema registry

  const security::Authorizer* authorizer() const { return node == nullptr ? nullptr : node->authorizer(); }
};

}  // namespace barnabas::admin::cluster
