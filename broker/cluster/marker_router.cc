#include "broker/cluster/marker_router.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

#include "broker/cluster/partition_errors.h"
#include "coordinators/runtime/gathering.h"
#include "protocol/messages/write_txn_markers_request.h"
#include "protocol/messages/write_txn_markers_response.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using transactions::Marker;

constexpr std::chrono::milliseconds kMarkerTimeout(30'000);

}  // namespace

void MarkerRouter::write(const Marker& marker, std::vector<TopicPartition> partitions, Done done) {
  if (peers_ == nullptr) return local_.write(marker, std::move(partitions), std::move(done));
  const auto image = metadata_.get();
  std::map<std::int32_t, std::vector<TopicPartition>> by_leader;
  PartitionErrors unsent;
  for (TopicPartition& name : partitions) {
    const auto topic = image->topic(name.topic);
    const auto* partition = topic ? topic->partition(name.partition) : nullptr;
    if (partition == nullptr)  // deleted: only partitions that exist are added to a transaction
      unsent.emplace_back(std::move(name), ErrorCode::kUnknownTopicOrPartition);
    else if (!partition->has_leader())
      unsent.emplace_back(std::move(name), ErrorCode::kLeaderNotAvailable);
    else
      by_leader[partition->leader].push_back(std::move(name));
  }
  const auto gathering = std::make_shared<coordinators::Gathering<PartitionErrors>>(
      std::move(unsent), by_leader.size(),
      [done = std::move(done)](PartitionErrors&& results) mutable { done(std::move(results)); });
  for (auto& [leader, names] : by_leader) {
    auto part = [gathering](PartitionErrors results) {
      gathering->part([&](PartitionErrors& into) { std::ranges::move(results, std::back_inserter(into)); });
    };
    if (leader == broker_id_)
      local_.write(marker, std::move(names), std::move(part));
    else
      send(leader, marker, std::move(names), std::move(part));
  }
}

void MarkerRouter::send(std::int32_t broker, const Marker& marker, std::vector<TopicPartition> partitions,
                        Done done) {
  protocol::WriteTxnMarkersRequest request;
  auto& wanted = request.markers.emplace_back();
  wanted.producer_id = marker.producer_id;
  wanted.producer_epoch = marker.producer_epoch;
  wanted.coordinator_epoch = marker.coordinator_epoch;
  wanted.transaction_result = marker.commit;
  wanted.transaction_version = static_cast<std::int8_t>(marker.transaction_version);
  for (const TopicPartition& name : partitions) {
    if (wanted.topics.empty() || wanted.topics.back().name != name.topic)
      wanted.topics.emplace_back().name = name.topic;
    wanted.topics.back().partition_indexes.push_back(name.partition);
  }
  peers_->send<protocol::WriteTxnMarkersResponse>(
      broker, std::move(request), {.timeout = kMarkerTimeout},
      [partitions = std::move(partitions), done = std::move(done)](
          barnabas::Result<protocol::WriteTxnMarkersResponse, client::Error> response) mutable {
        if (!response || response->markers.size() != 1)
          return done(each_with(partitions, ErrorCode::kNetworkException));
        PartitionErrors results;
        for (const auto& topic : response->markers.front().topics) {
          for (const auto& partition : topic.partitions) {
            ErrorCode error = protocol::error_from_wire(partition.error_code);
            // The other broker has older metadata. Taken for a deletion, this would leave the transaction
            // open in the partition.
            if (error == ErrorCode::kUnknownTopicOrPartition) error = ErrorCode::kNotLeaderOrFollower;
            results.emplace_back(TopicPartition{topic.name, partition.partition_index}, error);
          }
        }
        done(std::move(results));
      });
}

}  // namespace barnabas::broker
