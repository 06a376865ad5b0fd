#include "services/admin/cluster/cluster.h"

#include "common/strings/text.h"
#include "security/operation.h"

namespace barnabas::services::cluster {

Outcome<std::set<std::int32_t>> broker_ids(Requester& requester) {
  const auto listed = requester.call(client::find_brokers());
  if (!listed) return unexpected(listed.error());
  std::set<std::int32_t> ids;
  for (const client::Node& broker : listed->nodes) ids.insert(broker.id);
  return ids;
}

Outcome<protocol::DescribeQuorumResponse::PartitionData> quorum_of(
    const Outcome<protocol::DescribeQuorumResponse>& response) {
  if (!response) return unexpected(response.error());
  const auto& quorum = response->topics.front().partitions.front();
  if (quorum.leader_id < 0)
    return refuse(protocol::ErrorCode::kLeaderNotAvailable, "There is no active controller.");
  return quorum;
}

// Without a quorum, the second request gets no response.
ClusterSearch::ClusterSearch(const Requester& requester)
    : brokers_(requester.start(client::find_brokers())),
      quorum_(requester.within(std::chrono::seconds(2)).start(client::describe_quorum())) {}

Outcome<ClusterInfo> ClusterSearch::get() {
  const auto listed = brokers_.get();
  if (!listed) return unexpected(listed.error());
  const auto quorum = quorum_of(quorum_.get());
  const bool has_none = !quorum && quorum.error().kind == ClusterError::Kind::kUnsupported;
  const std::int32_t controller = quorum ? quorum->leader_id : has_none ? listed->controller_id : -1;
  ClusterInfo info{listed->cluster_id};
  if (listed->find(controller) != nullptr) info.controller_id = controller;
  return info;
}

Outcome<std::vector<client::Node>> brokers(Requester& requester, const AddressOf& address_of) {
  const auto listed = requester.call(client::find_brokers());
  if (!listed) return unexpected(listed.error());
  std::vector<client::Node> shown;
  for (const client::Node& broker : listed->nodes)
    if (const auto address = address_of(broker.id, broker.address))
      shown.push_back({broker.id, *address, broker.rack});
  return shown;
}

Outcome<void> check_rights(Requester& requester) {
  const auto ids = broker_ids(requester);
  if (!ids) return unexpected(ids.error());
  for (const std::int32_t broker : *ids) {
    const auto found =
        requester.call(client::describe_cluster({.with_operations = true}, client::node(broker)));
    if (!found) return unexpected(found.error());
    if ((found->cluster_authorized_operations & 1 << static_cast<int>(security::Operation::kDescribe)) == 0)
      return refuse(protocol::ErrorCode::kClusterAuthorizationFailed,
                    concat("Broker ", broker, " does not allow this node to describe the cluster. ",
                           "Add the principal of the brokers to super.users."));
  }
  return {};
}

void await_change(Requester& requester, std::chrono::milliseconds timeout,
                  const std::function<Outcome<bool>(Requester&)>& shows) {
  const auto await = [&shows](Requester at) {
    while (!shows(at).value_or(true))
      if (!at.pause()) return;
  };
  await(requester.within(timeout));
  Requester brief = requester.within(std::chrono::seconds(1));
  for (const std::int32_t broker : broker_ids(brief).value_or(std::set<std::int32_t>()))
    await(brief.at(broker));
}

}  // namespace barnabas::services::cluster
