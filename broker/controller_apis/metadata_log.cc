#include "broker/controller_apis/apis.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/topic_partition.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::wire;

constexpr Uuid kTopicId = Uuid::reserved(1);
// A node asks for more when it has these; controller.quorum.fetch.max.bytes.
constexpr std::int64_t kMaxServedBytes = 1 << 20;
// Nodes wait half a second. A fetch whose connection has ended is kept for this time at most.
constexpr std::int32_t kMaxWaitMs = 10'000;

// Where the leader can be reached through the listener that the node has used. Metadata that is not current
// may have a former address, so `known` counts then: the address that this controller uses itself.
std::optional<Address> leader_address(const NodeService& service, std::int32_t id, std::int32_t epoch,
                                      const std::vector<controller::VoterEndpoint>& known,
                                      const dispatch::ClientConnection& client) {
  const auto image = service.metadata.get();
  const auto found = image->controllers().find(id);
  if (found == image->controllers().end()) return std::nullopt;
  if (!service.controller.has_caught_up() || image->epoch() < epoch) {
    const auto at = std::ranges::find(known, client.listener, &controller::VoterEndpoint::listener);
    return at == known.end() ? std::nullopt : std::optional(Address{at->host, at->port});
  }
  for (const controller::Endpoint& endpoint : found->second->endpoints)
    if (endpoint.listener == client.listener) return service.addresses.of(found->first, endpoint, client);
  return std::nullopt;
}

template <class Response>
void add_leader(Response& response, std::int32_t id, const std::optional<Address>& address) {
  if (id < 0 || !address) return;
  auto& node = response.node_endpoints.emplace_back();
  node.node_id = id;
  node.host = address->host;
  node.port = address->port;
}

bool is_metadata(const protocol::FetchRequest& request) {
  if (request.topics.size() != 1 || request.topics.front().partitions.size() != 1) return false;
  const auto& topic = request.topics.front();
  return topic.partitions.front().partition == 0 &&
         (topic.topic == kMetadataTopic || topic.topic_id == kTopicId);
}

protocol::FetchResponse response_of(controller::FetchedMetadata&& shown) {
  protocol::FetchResponse response;
  auto& topic = response.responses.emplace_back();
  topic.topic = kMetadataTopic;
  topic.topic_id = kTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.error_code = wire(shown.error);
  partition.high_watermark = partition.last_stable_offset = shown.high_watermark;
  partition.log_start_offset = shown.start_offset;
  partition.current_leader.leader_id = shown.leader_id;
  partition.current_leader.leader_epoch = shown.leader_epoch;
  if (shown.snapshot) {
    partition.snapshot_id.end_offset = shown.snapshot->offset;
    partition.snapshot_id.epoch = shown.snapshot->epoch;
  }
  if (shown.diverging) {
    partition.diverging_epoch.end_offset = shown.diverging->offset;
    partition.diverging_epoch.epoch = shown.diverging->epoch;
  }
  partition.records = Payload::own(std::move(shown.records));
  return response;
}

}  // namespace

void handle_metadata_fetch(const dispatch::RequestContext& context, const NodeService& service,
                           protocol::FetchRequest&& request, dispatch::Reply<protocol::FetchResponse> reply) {
  reply.from_follower();
  const auto refuse = [&reply](ErrorCode error) {
    protocol::FetchResponse response;
    response.error_code = wire(error);
    reply.send(response);
  };
  if (request.cluster_id && *request.cluster_id != service.metadata.get()->cluster_id())
    return refuse(ErrorCode::kInconsistentClusterId);
  if (!is_metadata(request)) return refuse(ErrorCode::kInvalidRequest);
  const auto& partition = request.topics.front().partitions.front();
  controller::MetadataFetch fetch;
  fetch.replica.id = std::max(request.replica_id, request.replica_state.replica_id);
  if (fetch.replica.id >= 0)
    service.liveness.watch(*context.client, fetch.replica.id, Liveness::Use::kMetadata);
  fetch.replica.directory_id = partition.replica_directory_id;
  if (fetch.replica.id >= 0)
    service.twins.fetched(context.client, fetch.replica, service.metadata.get()->epoch());
  fetch.leader_epoch = partition.current_leader_epoch;
  fetch.offset = partition.fetch_offset;
  fetch.last_epoch = partition.last_fetched_epoch;
  fetch.bytes_max = std::min<std::int64_t>(request.max_bytes, kMaxServedBytes);
  fetch.high_watermark = partition.high_watermark;
  fetch.wait_ms = std::min(request.max_wait_ms, kMaxWaitMs);
  if (fetch.offset < 0 || fetch.last_epoch < 0 || fetch.last_epoch > fetch.leader_epoch)
    return refuse(ErrorCode::kInvalidRequest);
  service.controller.fetch_metadata(
      std::move(fetch), [&service, client = context.client,
                         reply = std::move(reply)](controller::FetchedMetadata shown) mutable {
        const std::int32_t leader = shown.leader_id;
        const auto address =
            leader_address(service, leader, shown.leader_epoch, shown.leader_endpoints, *client);
        protocol::FetchResponse response = response_of(std::move(shown));
        add_leader(response, leader, address);
        reply.send(response);
      });
}

void handle_fetch_snapshot(const dispatch::RequestContext& context, const NodeService& service,
                           protocol::FetchSnapshotRequest&& request,
                           dispatch::Reply<protocol::FetchSnapshotResponse> reply) {
  protocol::FetchSnapshotResponse response;
  if (request.cluster_id && *request.cluster_id != service.metadata.get()->cluster_id()) {
    response.error_code = wire(ErrorCode::kInconsistentClusterId);
    return reply.send(response);
  }
  if (request.topics.size() != 1 || request.topics.front().name != kMetadataTopic ||
      request.topics.front().partitions.size() != 1) {
    response.error_code = wire(ErrorCode::kInvalidRequest);
    return reply.send(response);
  }
  const auto& wanted = request.topics.front().partitions.front();
  controller::SnapshotFetch fetch;
  fetch.replica = {request.replica_id, wanted.replica_directory_id};
  fetch.leader_epoch = wanted.current_leader_epoch;
  fetch.snapshot = {wanted.snapshot_id.end_offset, wanted.snapshot_id.epoch};
  fetch.position = wanted.position;
  fetch.bytes_max = std::min<std::int64_t>(request.max_bytes, kMaxServedBytes);
  service.controller.fetch_snapshot(
      fetch, [&service, fetch, response = std::move(response), client = context.client,
              reply = std::move(reply)](controller::FetchedSnapshot shown) mutable {
        auto& topic = response.topics.emplace_back();
        topic.name = kMetadataTopic;
        auto& partition = topic.partitions.emplace_back();
        partition.error_code = wire(shown.error);
        partition.snapshot_id.end_offset = fetch.snapshot.offset;
        partition.snapshot_id.epoch = fetch.snapshot.epoch;
        partition.current_leader.leader_id = shown.leader_id;
        partition.current_leader.leader_epoch = shown.leader_epoch;
        partition.size = shown.size;
        partition.position = fetch.position;
        partition.unaligned_records = Payload::own(std::move(shown.bytes));
        add_leader(response, shown.leader_id,
                   leader_address(service, shown.leader_id, shown.leader_epoch, {}, *client));
        reply.send(response);
      });
}

}  // namespace barnabas::broker
