// The cluster and its brokers.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "client/admin/cluster.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

// The ids of the brokers that are not fenced.
Outcome<std::set<std::int32_t>> broker_ids(Requester& requester);

// Fails without a leader.
Outcome<protocol::DescribeQuorumResponse::PartitionData> quorum_of(
    const Outcome<protocol::DescribeQuorumResponse>& response);

// Finds the id of a cluster and its active controller, if that is a broker. Metadata responses name any
// broker as the controller, except in clusters without a quorum.
class ClusterSearch {
 public:
  explicit ClusterSearch(const Requester& requester);  // sends the requests
  Outcome<ClusterInfo> get();

 private:
  client::Pending<client::ClusterNodes> brokers_;
  client::Pending<protocol::DescribeQuorumResponse> quorum_;
};

// The address at which clients reach a broker, from its id and its address in the metadata.
using AddressOf = std::function<std::optional<client::Address>(std::int32_t, const client::Address&)>;
// Brokers without such an address are left out. Sorted by id.
Outcome<std::vector<client::Node>> brokers(Requester& requester, const AddressOf& address_of);

// Fails unless every broker allows the sender to describe the cluster. Such a broker would leave groups out
// of its list without an error.
Outcome<void> check_rights(Requester& requester);

// Waits until `shows` finds a change with a request for any node: for `timeout` at the sender's own choice
// of a broker, then for one second at all others. A broker that takes longer, or has an error, is passed
// over: the change is made.
void await_change(Requester& requester, std::chrono::milliseconds timeout,
                  const std::function<Outcome<bool>(Requester&)>& shows);

}  // namespace barnabas::services::cluster
