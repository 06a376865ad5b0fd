#include "broker/handlers/transactions/apis.h"

#include <map>
#include <set>
#include <string_view>

#include "broker/access.h"
#include "controller/managers/topic_name.h"

namespace barnabas::broker {
namespace {

using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using protocol::ErrorCode;

ErrorCode topic_fault(const Access& access, const std::string& topic) {
  if (!controller::invalid_topic_name_reason(topic).empty()) return ErrorCode::kInvalidTopicException;
  return access.allows_topic(Operation::kRead, topic) ? ErrorCode::kNone
                                                      : ErrorCode::kTopicAuthorizationFailed;
}

ErrorCode describe(const PartitionManager& partitions, const std::string& topic, std::int32_t index,
                   DescribeProducersResponse::PartitionResponse& response) {
  const auto partition = partitions.find(topic, index);
  if (!partition) return partition.error();
  // Followers respond, too, so that tools can compare replicas (KIP-664).
  if (const ErrorCode error = (*partition)->check_replica(-1); error != ErrorCode::kNone) return error;
  for (const storage::ActiveProducer& known : (*partition)->log().active_producers()) {
    auto& producer = response.active_producers.emplace_back();
    producer.producer_id = known.producer_id;
    producer.producer_epoch = known.producer_epoch;
    producer.last_sequence = known.last_sequence;
    producer.last_timestamp = known.last_timestamp;
    producer.coordinator_epoch = known.coordinator_epoch;
    producer.current_txn_start_offset = known.transaction_start_offset;
  }
  return ErrorCode::kNone;
}

}  // namespace

void handle_describe_producers(const dispatch::RequestContext& context, const PartitionManager& partitions,
                               DescribeProducersRequest&& request,
                               dispatch::Reply<DescribeProducersResponse> reply) {
  const Access access(context);
  DescribeProducersResponse response;
  std::map<std::string_view, std::set<std::int32_t>>
      told;  // returns each partition once, even if the request repeats it
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    const ErrorCode fault = topic_fault(access, topic.name);
    auto& told_of_topic = told[topic.name];
    for (const std::int32_t index : topic.partition_indexes) {
      if (!told_of_topic.insert(index).second) continue;
      auto& partition = answered.partitions.emplace_back();
      partition.partition_index = index;
      partition.error_code = protocol::wire(
          fault != ErrorCode::kNone ? fault : describe(partitions, topic.name, index, partition));
    }
  }
  reply.send(response);
}

}  // namespace barnabas::broker
