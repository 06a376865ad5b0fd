#include "broker/cluster/metadata_fetch.h"

namespace barnabas::broker {

protocol::FetchRequest metadata_fetch_request(const std::string& cluster_id,
                                              const controller::MetadataFetch& fetch) {
  protocol::FetchRequest message;
  message.cluster_id = cluster_id;
  message.replica_state.replica_id = fetch.replica.id;
  message.max_wait_ms = static_cast<std::int32_t>(fetch.wait_ms);
  message.max_bytes = static_cast<std::int32_t>(fetch.bytes_max);
  auto& topic = message.topics.emplace_back();
  topic.topic = "__cluster_metadata";
  topic.topic_id = Uuid::reserved(1);
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = fetch.leader_epoch;
  partition.fetch_offset = fetch.offset;
  partition.last_fetched_epoch = fetch.last_epoch;
  partition.replica_directory_id = fetch.replica.directory_id;
  partition.high_watermark = fetch.high_watermark;
  partition.partition_max_bytes = message.max_bytes;
  return message;
}

controller::FetchedMetadata fetched_metadata(const protocol::FetchResponse& response) {
  controller::FetchedMetadata out;
  out.error = protocol::error_from_wire(response.error_code);
  if (response.responses.empty() || response.responses.front().partitions.empty()) {
    if (response.error_code == 0) out.error = protocol::ErrorCode::kUnknownServerError;
    return out;
  }
  const auto& partition = response.responses.front().partitions.front();
  out.error = protocol::error_from_wire(partition.error_code);
  out.leader_id = partition.current_leader.leader_id;
  out.leader_epoch = partition.current_leader.leader_epoch;
  for (const auto& node : response.node_endpoints) {
    if (node.node_id != out.leader_id) continue;
    auto& endpoint = out.leader_endpoints.emplace_back();
    endpoint.host = node.host;
    endpoint.port = static_cast<std::uint16_t>(node.port);
  }
  out.high_watermark = partition.high_watermark;
  out.start_offset = partition.log_start_offset;
  if (partition.snapshot_id.end_offset >= 0)
    out.snapshot = {partition.snapshot_id.end_offset, partition.snapshot_id.epoch};
  if (partition.diverging_epoch.end_offset >= 0)
    out.diverging = {partition.diverging_epoch.end_offset, partition.diverging_epoch.epoch};
  if (partition.records) out.records = partition.records->to_buffer();
  return out;
}

}  // namespace barnabas::broker
