// Names the current leader of a partition in errors, so that clients need no metadata request (KIP-951).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/advertised_addresses.h"
#include "broker/metadata_cache.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// Thread-safe. The referenced objects must outlive it.
class LeaderHints {
 public:
  LeaderHints(const MetadataCache& metadata, const AdvertisedAddresses& addresses)
      : metadata_(metadata), addresses_(addresses) {}

  // Adds the leader to `partition`, and its address to `response`, unless the partition has none that the
  // client can reach. The topic is looked up by id if that is not zero, else by name.
  template <class Response, class Partition>
  void add(Response& response, Partition& partition, const Uuid& topic_id, const std::string& topic,
           std::int32_t number, const dispatch::ClientConnection& client) const {
    const auto leader = find(topic_id, topic, number, client);
    if (!leader) return;
    partition.current_leader.leader_id = leader->id;
    partition.current_leader.leader_epoch = leader->epoch;
    auto& nodes = response.node_endpoints;
    const auto is_leader = [&](const auto& node) { return node.node_id == leader->id; };
    if (std::ranges::any_of(nodes, is_leader)) return;
    auto& node = nodes.emplace_back();
    node.node_id = leader->id;
    node.host = leader->address.host;
    node.port = leader->address.port;
    node.rack = leader->rack;
  }

 private:
  struct Leader {
    std::int32_t id = -1;
    std::int32_t epoch = -1;
    Address address;
    std::optional<std::string> rack;
  };

  std::optional<Leader> find(const Uuid& topic_id, const std::string& name, std::int32_t number,
                             const dispatch::ClientConnection& client) const {
    const auto image = metadata_.get();
    const auto topic = topic_id.is_zero() ? image->topic(name) : image->topic(topic_id);
    const auto* partition = topic ? topic->partition(number) : nullptr;
    const auto* broker = partition != nullptr ? image->broker(partition->leader) : nullptr;
    const auto* endpoint =
        broker != nullptr && broker->active() ? broker->endpoint(client.listener) : nullptr;
    if (endpoint == nullptr) return std::nullopt;
    return Leader{broker->id, partition->leader_epoch, addresses_.of(broker->id, *endpoint, client),
                  broker->rack};
  }

  const MetadataCache& metadata_;
  const AdvertisedAddresses& addresses_;
};

}  // namespace barnabas::broker
