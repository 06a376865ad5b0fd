// Tells the doctor of any node what this broker has observed, in our tagged fields of DescribeCluster.
#pragma once

#include <functional>
#include <vector>

#include "broker/access.h"
#include "broker/replication/replica_difference.h"
#include "broker/replication/replica_repairs.h"
#include "broker/tiering/store_health.h"
#include "common/clock.h"
#include "common/monitoring/client_events.h"
#include "common/monitoring/client_steps.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::broker {

// The referenced objects outlive the requests.
struct ObservationSources {
  const Clock& clock;
  std::function<std::vector<ClientEvent>()> events;
  std::function<std::vector<ReplicaDamage>()> damages;
  std::function<std::vector<StoreProblem>()> store_problems = {};    // may be empty
  std::function<std::vector<ReplicaDifference>()> differences = {};  // may be empty
  const ClientSteps* steps = nullptr;
  std::function<void(const Access&, protocol::DescribeClusterResponse&)> add_state = {};  // may be empty
};

// If the request asks for it, adds the events and steps of clients, the damaged and differing replicas and
// the failures of the object store. The client needs Describe on the cluster, and gets only the topics,
// groups and transactional ids that it may describe.
void add_observations(const ObservationSources& sources, const Access& access,
                      const protocol::DescribeClusterRequest& request,
                      protocol::DescribeClusterResponse& response);

}  // namespace barnabas::broker
