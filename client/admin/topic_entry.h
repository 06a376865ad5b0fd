// Groups the partitions of a request by topic.
#pragma once

#include <string>
#include <vector>

#include "common/topic_partition.h"

namespace barnabas::client {

// The entry of the partition's topic. Partitions are added in their order.
template <class Topic>
Topic& topic_entry(std::vector<Topic>& topics, const TopicPartition& partition) {
  const auto name_in = [](Topic& topic) -> std::string& {
    if constexpr (requires { topic.name; })
      return topic.name;
    else if constexpr (requires { topic.topic_name; })
      return topic.topic_name;
    else
      return topic.topic;
  };
  if (topics.empty() || name_in(topics.back()) != partition.topic)
    name_in(topics.emplace_back()) = partition.topic;
  return topics.back();
}

}  // namespace barnabas::client
