// Tells the doctor about this node itself, as a part of broker/observations.h.
#pragma once

#include "broker/access.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::broker {

struct SharedParts;

// Adds the version, the certificates, the full directories, the moves and the leftover throttles. The last
// two come from the metadata, so that the doctor needs no controller. Any thread.
void add_node_state(const SharedParts& node, const Access& access,
                    protocol::DescribeClusterResponse& response);

}  // namespace barnabas::broker
