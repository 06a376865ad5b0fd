// Opens the log directories of a node, and formats new ones.
#pragma once

#include <string>

#include "broker/shared_parts.h"
#include "node/quorum_search.h"

namespace barnabas::node {

// Sets the cluster id in `shared`, if it is empty. The error is a message for the operator.
Result<void, std::string> open_directories(broker::SharedParts& shared, const QuorumPlace& place);

}  // namespace barnabas::node
