// Topics and their partitions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

inline constexpr std::string_view kGroupsTopic = "__consumer_offsets";
inline constexpr std::string_view kInternalTopics[] = {kGroupsTopic, "__transaction_state",
                                                       "__share_group_state"};

// The first partition that has no leader.
std::optional<TopicPartition> first_offline(const std::vector<Topic>& topics);

// They cost a request to the controller, which needs the right to describe the cluster.
enum class Reassignments : std::uint8_t { kOmitted, kIncluded };
Outcome<Topic> topic(Requester& requester, const std::string& name, Reassignments reassignments);
// The topics of `names` that exist, or all. Sorted by name.
Outcome<std::vector<Topic>> describe_topics(Requester& requester,
                                            const std::optional<std::vector<std::string>>& names,
                                            Reassignments reassignments);
// The topics of `names` that exist, without reassignments.
Outcome<std::vector<Topic>> find_topics(Requester& requester, const std::vector<std::string>& names);

// Changes return when the brokers have them in their metadata, so that a read that follows shows them.
// The partitions have the broker -1 instead of their replicas.
Outcome<Topic> create_topic(Requester& requester, const NewTopic& topic);
Outcome<void> delete_topic(Requester& requester, const std::string& name);
Outcome<void> create_partitions(Requester& requester, const std::string& name, std::int32_t count);

}  // namespace barnabas::services::cluster
