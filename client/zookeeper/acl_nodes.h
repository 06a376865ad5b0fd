// The access control lists that Kafka before 4.0 keeps in ZooKeeper: one node for each resource, such as
// /kafka-acl/Topic/orders, or /kafka-acl-extended/prefixed/Group/billing- for a prefix.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/zookeeper/nodes.h"
#include "security/acl/acl_table.h"

namespace barnabas::client::zookeeper {

using AclNodes = std::map<std::string, std::string>;  // the data by path

inline constexpr std::size_t kMaxAclNodes = 20'000;
inline constexpr std::size_t kMaxAclBytes = 32 * 1024 * 1024;  // of all paths and data

// Takes two requests for each node. The error is kMalformed beyond the limits.
Result<AclNodes, Error> read_acl_nodes(const Nodes& nodes);

// The two nodes at the top: that of literal names, and that of prefixes.
std::vector<std::string> acl_roots();
// The nodes below which ACLs are kept.
std::vector<std::string> acl_folders();

struct StoredAcls {
  std::vector<security::AclRule> rules;
  // Paths of nodes that are not valid. `rules` denies everything with their resources, because they may have
  // been meant to.
  std::vector<std::string> damaged;
};
StoredAcls acls_of(const AclNodes& nodes);

// Lets `change` edit the rules of the resource that `resource` names by type, name and is_prefix. It is
// called again if another program has changed them meanwhile.
using AclChange = std::function<void(std::vector<security::AclRule>&)>;
Result<void, Error> change_acls(const Nodes& nodes, const security::AclRule& resource,
                                const AclChange& change);

}  // namespace barnabas::client::zookeeper
