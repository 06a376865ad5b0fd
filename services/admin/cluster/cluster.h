// The cluster and its brokers.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "client/metadata.h"
#include "protocol/messages/describe_quorum_response.h"
#include "protocol/messages/metadata_response.h"
#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

// Asks for the brokers, without topics.
Pending<protocol::MetadataResponse> ask_for_brokers(Requester& requester);

Pending<protocol::DescribeQuorumResponse> ask_for_quorum(Requester& requester);
Outcome<protocol::DescribeQuorumResponse::PartitionData> quorum_of(
    Outcome<protocol::DescribeQuorumResponse> response);

// Finds the id of a cluster and its active controller, if that is a broker. Metadata responses name any
// broker as the controller, except in clusters without a quorum.
class ClusterSearch {
 public:
  explicit ClusterSearch(Requester& requester);  // sends the requests
  Outcome<ClusterInfo> get();

 private:
  Pending<protocol::MetadataResponse> brokers_;
  Pending<protocol::DescribeQuorumResponse> quorum_;
};

// The address at which clients reach a broker, from its id and its address in the metadata.
using AddressOf = std::function<std::optional<client::Address>(std::int32_t, const client::Address&)>;
// Brokers without such an address are left out. Sorted by id.
Outcome<std::vector<BrokerInfo>> brokers(Requester& requester, const AddressOf& address_of);

// Fails unless every broker allows the sender to describe the cluster. Such a broker would leave groups out
// of its list without an error.
Outcome<Done> check_rights(Requester& requester);

// Waits until `shows` finds a change with to_any(): for `patience` at the sender's own choice of a broker,
// then for one second at all others. A broker that takes longer, or has an error, is passed over: the change
// is made.
void await_change(Requester& requester, std::chrono::milliseconds patience,
                  const std::function<Outcome<bool>(Requester&)>& shows);

}  // namespace barnabas::admin::cluster
