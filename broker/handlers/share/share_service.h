// The dependencies of ShareFetch and ShareAcknowledge.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/advertised_addresses.h"
#include "broker/metadata_cache.h"
#include "broker/partition/response_files.h"
#include "broker/partition/topic_traffic.h"
#include "broker/share/share_partition_manager.h"
#include "common/monitoring/metrics.h"
#include "common/scheduler.h"
#include "coordinators/delivery/share_session.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// The referenced objects must outlive the requests.
struct ShareService {
  share::SharePartitionManager& partitions;
  share::ShareSessions& sessions;
  const MetadataCache& metadata;
  const AdvertisedAddresses& addresses;
  Scheduler& scheduler;
  TopicTraffic& traffic;
  std::int32_t max_bytes = 57'671'680;                         // fetch.max.bytes of the broker
  std::shared_ptr<Gauge> waiting = std::make_shared<Gauge>();  // number of share fetches that currently wait
  std::shared_ptr<ResponseFiles> files = {};                   // null: no limit

  bool is_served() const { return metadata.get()->feature("share.version") >= 1; }
  // Closes a session and releases the records that its member has acquired.
  void end_session(const std::string& group_id, const std::string& member_id);
  // Closes the session when the connection of `client` closes. Call on the connection's thread.
  void end_with_connection(const std::shared_ptr<dispatch::ClientConnection>& client,
                           const std::string& group_id, const std::string& member_id);
};

// Longer member ids are rejected, as in Kafka.
inline constexpr std::size_t kMaxShareMemberIdLength = 36;

// Adds the address of the broker `leader` to `endpoints` if it is missing, so that the client can connect to
// the new leader.
template <class Endpoint>
void add_leader_endpoint(std::vector<Endpoint>& endpoints, const ShareService& service,
                         const dispatch::ClientConnection& client, std::int32_t leader) {
  for (const Endpoint& known : endpoints) {
    if (known.node_id == leader) return;
  }
  const auto image = service.metadata.get();
  const auto* broker = image->broker(leader);
  const auto* endpoint = broker != nullptr && broker->active() ? broker->endpoint(client.listener) : nullptr;
  if (endpoint == nullptr) return;
  Endpoint& added = endpoints.emplace_back();
  added.node_id = leader;
  Address address = service.addresses.of(leader, *endpoint, client);
  added.host = std::move(address.host);
  added.port = address.port;
  added.rack = broker->rack;
}

// Sets the current leader of a partition if the error reports a leader change (KIP-951).
template <class PartitionData, class Endpoint>
void tell_leader(PartitionData& data, std::vector<Endpoint>& endpoints, const ShareService& service,
                 const dispatch::ClientConnection& client, const Uuid& topic_id, protocol::ErrorCode error) {
  if (error != protocol::ErrorCode::kNotLeaderOrFollower &&
      error != protocol::ErrorCode::kFencedLeaderEpoch) {
    return;
  }
  const auto topic = service.metadata.get()->topic(topic_id);
  const auto* partition = topic != nullptr ? topic->partition(data.partition_index) : nullptr;
  data.current_leader.leader_id = partition != nullptr ? partition->leader : -1;
  data.current_leader.leader_epoch = partition != nullptr ? partition->leader_epoch : -1;
  if (partition != nullptr) add_leader_endpoint(endpoints, service, client, partition->leader);
}

}  // namespace barnabas::broker
