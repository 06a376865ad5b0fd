#include "broker/handlers/transactions/apis.h"

#include <algorithm>

#include "broker/access.h"
#include "coordinators/internal_topics.h"
#include "coordinators/runtime/gathering.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;
using transactions::Marker;
using Results = std::vector<transactions::MarkerSink::Result>;

Marker marker_of(const WriteTxnMarkersRequest::WritableTxnMarker& from) {
  Marker marker;
  marker.producer_id = from.producer_id;
  marker.producer_epoch = from.producer_epoch;
  marker.coordinator_epoch = from.coordinator_epoch;
  marker.commit = from.transaction_result;
  marker.transaction_version = from.transaction_version;
  return marker;
}

std::vector<TopicPartition> partitions_of(const WriteTxnMarkersRequest::WritableTxnMarker& marker) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : marker.topics)
    for (const std::int32_t index : topic.partition_indexes) partitions.push_back({topic.name, index});
  return partitions;
}

// A coordinator epoch is the leader epoch of a partition of __transaction_state.
std::int32_t latest_coordinator_epoch(const controller::MetadataImage& image) {
  std::int32_t latest = 0;
  if (const auto topic = image.topic(kTransactionStateTopic))
    for (const auto& partition : topic->partitions)
      if (partition) latest = std::max(latest, partition->leader_epoch);
  return latest;
}

// Whether one of the partitions already has a marker with this coordinator epoch or a later one. Such a
// marker can be from a deleted __transaction_state topic; tools that abort its remaining transactions send
// this epoch again.
bool is_known(const Marker& marker, const std::vector<TopicPartition>& names,
              const PartitionManager& partitions) {
  return std::any_of(names.begin(), names.end(), [&](const TopicPartition& name) {
    const auto found = partitions.find(name.topic, name.partition);
    const auto producer = found ? (*found)->log().find_producer(marker.producer_id) : std::nullopt;
    return producer && producer->coordinator_epoch >= marker.coordinator_epoch;
  });
}

// Returns the error if the marker must not be written at all. As in Kafka, a producer is required. A
// coordinator epoch that no coordinator has reached would fence the real coordinator: its markers would be
// rejected, and the producer's next transaction would stay open forever.
ErrorCode refusal_of(const Marker& marker, const std::vector<TopicPartition>& names,
                     const MarkerServices& services) {
  if (marker.producer_id < 0 || marker.producer_epoch < 0) return ErrorCode::kUnknownServerError;
  const auto image = services.metadata.get();
  if (marker.coordinator_epoch <= latest_coordinator_epoch(*image) ||
      is_known(marker, names, services.partitions))
    return ErrorCode::kNone;
  // Another broker can know a newer epoch than this one. It tries again.
  return image->brokers().size() > 1 ? ErrorCode::kNotLeaderOrFollower
                                     : ErrorCode::kTransactionCoordinatorFenced;
}

// Keeps the topic order of the request.
WriteTxnMarkersResponse response_of(const WriteTxnMarkersRequest& request, std::vector<Results>&& all) {
  WriteTxnMarkersResponse response;
  for (std::size_t i = 0; i < request.markers.size(); ++i) {
    auto& marker = response.markers.emplace_back();
    marker.producer_id = request.markers[i].producer_id;
    for (auto& [name, error] : all[i]) {
      if (marker.topics.empty() || marker.topics.back().name != name.topic)
        marker.topics.emplace_back().name = std::move(name.topic);
      auto& partition = marker.topics.back().partitions.emplace_back();
      partition.partition_index = name.partition;
      partition.error_code = static_cast<std::int16_t>(error);
    }
  }
  return response;
}

}  // namespace

void handle_write_txn_markers(const dispatch::RequestContext& context, const MarkerServices& services,
                              WriteTxnMarkersRequest&& request,
                              dispatch::Reply<WriteTxnMarkersResponse> reply) {
  const Access access(context);
  const bool may_write = access.allows_cluster(Operation::kAlter, Audit::kAllowed) ||
                         access.allows_cluster(Operation::kClusterAction);
  const auto kept = std::make_shared<const WriteTxnMarkersRequest>(std::move(request));
  const auto gathering = std::make_shared<coordinators::Gathering<std::vector<Results>>>(
      std::vector<Results>(kept->markers.size()), kept->markers.size(),
      [kept, reply = std::move(reply)](std::vector<Results>&& all) mutable {
        reply.send(response_of(*kept, std::move(all)));
      });
  for (std::size_t i = 0; i < kept->markers.size(); ++i) {
    const Marker marker = marker_of(kept->markers[i]);
    auto partitions = partitions_of(kept->markers[i]);
    const auto answer = [gathering, i](Results results) {
      gathering->part([&](auto& all) { all[i] = std::move(results); });
    };
    const ErrorCode refused =
        may_write ? refusal_of(marker, partitions, services) : ErrorCode::kClusterAuthorizationFailed;
    if (refused != ErrorCode::kNone) {
      Results results;
      for (TopicPartition& name : partitions) results.emplace_back(std::move(name), refused);
      answer(std::move(results));
      continue;
    }
    services.markers.write(marker, std::move(partitions), answer);
  }
}

}  // namespace barnabas::broker
