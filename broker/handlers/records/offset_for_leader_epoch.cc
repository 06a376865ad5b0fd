#include "broker/handlers/records/apis.h"

#include "broker/access.h"

namespace barnabas::broker {

using protocol::ErrorCode;

void handle_offset_for_leader_epoch(const dispatch::RequestContext& context,
                                    const PartitionManager& partitions,
                                    protocol::OffsetForLeaderEpochRequest&& request,
                                    dispatch::Reply<protocol::OffsetForLeaderEpochResponse> reply) {
  const Access access(context);
  const bool is_broker = access.allows_cluster(Operation::kClusterAction, Audit::kAllowed);
  protocol::OffsetForLeaderEpochResponse response;
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.topic = topic.topic;
    const bool may_describe = is_broker || access.allows_topic(Operation::kDescribe, topic.topic);
    for (const auto& wanted : topic.partitions) {
      auto& end = answered.partitions.emplace_back();
      end.partition = wanted.partition;
      if (!may_describe) {
        end.error_code = protocol::wire(ErrorCode::kTopicAuthorizationFailed);
        continue;
      }
      const auto partition = partitions.find(topic.topic, wanted.partition);
      const ErrorCode error =
          partition ? (*partition)->check_leader(wanted.current_leader_epoch) : partition.error();
      end.error_code = static_cast<std::int16_t>(error);
      if (error != ErrorCode::kNone) continue;
      const auto found = (*partition)->log().end_of_epoch(wanted.leader_epoch);
      end.leader_epoch = found.epoch;
      end.end_offset = found.end_offset;
    }
  }
  reply.send(response);
}

}  // namespace barnabas::broker
