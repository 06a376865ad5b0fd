// How a client gets access to ZooKeeper, from the settings of Kafka before 4.0.
#pragma once

#include <string>

#include "common/result.h"
#include "security/client_security.h"
#include "security/setting_lookup.h"

namespace barnabas::client::zookeeper {

struct Access {
  security::ClientSecurity security = {};
  // zookeeper.set.acl: only this client's identity may change the nodes that it creates, and read those with
  // credentials.
  bool protects_nodes = false;
};

// Reads zookeeper.ssl.* and zookeeper.set.acl, ZooKeeper's own system properties, and the context Client of
// the JAAS file. With `protects_by_default`, a login is enough to protect nodes, as in Kafka's tools. The
// error names the setting.
Result<Access, std::string> read_access(const security::SettingLookup& settings, bool protects_by_default);

}  // namespace barnabas::client::zookeeper
