// What a client knows about a cluster, from the responses to Metadata requests.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"

namespace barnabas::client {

struct Address {
  std::string host;  // a name or an IP address; IPv6 without brackets
  std::uint16_t port = 0;

  auto operator<=>(const Address&) const = default;
  std::string to_string() const;  // "kafka:9092", "[::1]:9092"
};

struct Node {
  std::int32_t id = -1;
  Address address;
  std::optional<std::string> rack = std::nullopt;
  bool operator==(const Node&) const = default;
};

struct ClusterNodes {
  std::string cluster_id;           // empty if the server did not send it
  std::int32_t controller_id = -1;  // -1: none. Brokers with KRaft name any broker, which forwards requests.
  std::vector<Node> nodes;          // sorted by id

  const Node* find(std::int32_t id) const;  // null if unknown
};

// Asks for the nodes and these topics, or all topics. With `create`, the server may create missing ones.
protocol::MetadataRequest metadata_request(const std::optional<std::vector<std::string>>& topics,
                                           bool create);
// Without brokers whose port is invalid.
ClusterNodes nodes_in(const protocol::MetadataResponse& response);

// Single-threaded.
class Metadata {
 public:
  // Replaces the nodes. Returns true if the list of nodes has changed.
  bool update(const protocol::MetadataResponse& response);
  const ClusterNodes& cluster() const { return cluster_; }

 private:
  ClusterNodes cluster_;
};

}  // namespace barnabas::client
