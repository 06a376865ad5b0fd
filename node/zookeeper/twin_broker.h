// Keeps a copy of a broker from replacing its running original in ZooKeeper.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "client/metadata.h"
#include "client/zookeeper/nodes.h"
#include "common/result.h"
#include "node/zookeeper/founding.h"

namespace barnabas::node {

// Fails if a broker with the cluster id and node id of `self` runs at another address than those in `own`.
// The entry of a killed process stays for a session, and another program may have its address by now. So this
// blocks for up to a session while the entry's address accepts connections. Succeeds without a connection to
// ZooKeeper. The error is a sentence for the operator.
Result<void, std::string> check_no_twin(const client::zookeeper::Nodes& nodes, const Founder& self,
                                        const std::vector<client::Address>& own,
                                        std::chrono::milliseconds session_timeout);

}  // namespace barnabas::node
