// Gives the HTTP routes the backup of the node's cluster.
#pragma once

#include <memory>

#include "node/node.h"
#include "services/backup/backup.h"

namespace barnabas::node {

// Null if the node has no object store. The node outlives the result.
std::shared_ptr<services::Backup> own_backup(const Node& node);

}  // namespace barnabas::node
