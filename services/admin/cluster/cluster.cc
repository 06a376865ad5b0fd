#include "services/admin/cluster/cluster.h"

#include <algorithm>

#include "common/text.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/metadata_request.h"
#include "security/authorizer.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {

Pending<protocol::MetadataResponse> ask_for_brokers(Requester& requester) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  return requester.to_any<protocol::MetadataResponse>(std::move(request));
}

Pending<protocol::DescribeQuorumResponse> ask_for_quorum(Requester& requester) {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back();
  return requester.to_any<protocol::DescribeQuorumResponse>(std::move(request));
}

Outcome<protocol::DescribeQuorumResponse::PartitionData> quorum_of(
    Outcome<protocol::DescribeQuorumResponse> response) {
  if (!response) return unexpected(std::move(response.error()));
  if (response->error_code != 0) return refuse(response->error_code, response->error_message);
  if (response->topics.empty() || response->topics.front().partitions.empty())
    return refuse(protocol::ErrorCode::kUnknownServerError);
  auto& quorum = response->topics.front().partitions.front();
  if (quorum.error_code != 0) return refuse(quorum.error_code, quorum.error_message);
  if (quorum.leader_id < 0)
    return refuse(protocol::ErrorCode::kLeaderNotAvailable, "There is no active controller.");
  return std::move(quorum);
}

ClusterSearch::ClusterSearch(Requester& requester)
    : brokers_(ask_for_brokers(requester)), quorum_([&] {
        Requester brief = requester.within(std::chrono::seconds(2));  // without a quorum, no response comes
        return ask_for_quorum(brief);
      }()) {}

Outcome<ClusterInfo> ClusterSearch::get() {
  const auto listed = brokers_.get();
  if (!listed) return unexpected(listed.error());
  const auto quorum = quorum_of(quorum_.get());
  const bool has_none = !quorum && quorum.error().kind == BackendError::Kind::kUnsupported;
  const std::int32_t controller = quorum ? quorum->leader_id : has_none ? listed->controller_id : -1;
  ClusterInfo info{listed->cluster_id.value_or("")};
  for (const auto& broker : listed->brokers)
    if (broker.node_id == controller) info.controller_id = controller;
  return info;
}

Outcome<std::vector<BrokerInfo>> brokers(Requester& requester, const AddressOf& address_of) {
  auto response = ask_for_brokers(requester).get();
  if (!response) return unexpected(std::move(response.error()));
  std::vector<BrokerInfo> infos;
  for (auto& broker : response->brokers) {
    const client::Address own{broker.host, static_cast<std::uint16_t>(broker.port)};
    if (const auto shown = address_of(broker.node_id, own))
      infos.push_back({broker.node_id, shown->host, shown->port, std::move(broker.rack)});
  }
  std::ranges::sort(infos, {}, &BrokerInfo::broker_id);
  return infos;
}

Outcome<Done> check_rights(Requester& requester) {
  const auto listed = ask_for_brokers(requester).get();
  if (!listed) return unexpected(listed.error());
  protocol::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  for (const auto& broker : listed->brokers) {
    const auto response = requester.to_node<protocol::DescribeClusterResponse>(broker.node_id, request).get();
    if (!response) return unexpected(response.error());
    if (response->error_code != 0) return refuse(response->error_code, response->error_message);
    if ((response->cluster_authorized_operations & 1 << static_cast<int>(security::Operation::kDescribe)) ==
        0)
      return refuse(protocol::ErrorCode::kClusterAuthorizationFailed,
                    concat("Broker ", broker.node_id, " does not allow this node to describe the cluster. ",
                           "Add the principal of the brokers to super.users."));
  }
  return Done{};
}

void await_change(Requester& requester, std::chrono::milliseconds patience,
                  const std::function<Outcome<bool>(Requester&)>& shows) {
  const auto await = [&shows](Requester at) {
    while (!shows(at).value_or(true))
      if (!at.pause()) return;
  };
  await(requester.within(patience));
  Requester brief = requester.within(std::chrono::seconds(1));
  const auto listed = ask_for_brokers(brief).get();
  if (!listed) return;
  for (const auto& broker : listed->brokers) await(brief.at(broker.node_id));
}

}  // namespace barnabas::admin::cluster
