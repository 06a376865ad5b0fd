#include "client/metadata.h"

#include <algorithm>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::client {

std::string Address::to_string() const {
  return host.contains(':') ? concat("[", host, "]:", port) : concat(host, ":", port);
}

const Node* ClusterNodes::find(std::int32_t id) const {
  const auto found = std::ranges::find(nodes, id, &Node::id);
  return found == nodes.end() ? nullptr : &*found;
}

protocol::MetadataRequest metadata_request(const std::optional<std::vector<std::string>>& topics,
                                           bool create) {
  protocol::MetadataRequest request;
  // Versions before 4 can only say "yes", which has no effect without names.
  request.allow_auto_topic_creation = create || !topics;
  if (topics) {
    for (const std::string& name : *topics) request.topics->emplace_back().name = name;
  } else {
    request.topics.reset();
  }
  return request;
}

ClusterNodes nodes_in(const protocol::MetadataResponse& response) {
  std::vector<Node> nodes;
  for (const auto& broker : response.brokers) {
    if (broker.port <= 0 || broker.port > 65535) continue;  // cannot be connected to
    nodes.push_back({broker.node_id, {broker.host, static_cast<std::uint16_t>(broker.port)}, broker.rack});
  }
  std::ranges::sort(nodes, {}, &Node::id);
  return {response.cluster_id.value_or(""), response.controller_id, std::move(nodes)};
}

bool Metadata::update(const protocol::MetadataResponse& response) {
  const ClusterNodes before = std::exchange(cluster_, nodes_in(response));
  return before.nodes != cluster_.nodes;
}

}  // namespace barnabas::client
