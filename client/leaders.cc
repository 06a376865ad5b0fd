#include "client/leaders.h"

namespace barnabas::client {

void find_leaders(const Admin& admin, const std::vector<std::string>& names, bool create,
                  Callback<FoundLeaders> done) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = create;
  for (const std::string& name : names) request.topics->emplace_back().name = name;
  const auto read = [names](const protocol::MetadataResponse& response) -> Result<FoundLeaders, Error> {
    FoundLeaders found{response.cluster_id.value_or(""), response.brokers.size()};
    for (const std::string& name : names) found.topics[name];
    for (const auto& topic : response.topics) {
      TopicLeaders& leaders = found.topics[topic.name.value_or("")];
      leaders = {protocol::error_from_wire(topic.error_code), std::vector<Leader>(topic.partitions.size())};
      for (const auto& partition : topic.partitions) {
        const auto index = static_cast<std::size_t>(partition.partition_index);
        if (index < leaders.partitions.size())
          leaders.partitions[index] = {partition.leader_id, partition.leader_epoch, topic.topic_id};
      }
    }
    return found;
  };
  admin.ask_for<protocol::MetadataResponse>(Target{}, std::move(request), read, std::move(done));
}

}  // namespace barnabas::client
