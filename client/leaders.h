// The leaders of partitions, as producers and consumers need them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/uuid.h"

namespace barnabas::client {

struct Leader {
  std::int32_t id = -1;     // -1: none
  std::int32_t epoch = -1;  // -1 before Kafka 2.1
  Uuid topic_id = {};       // zero before Kafka 2.8

  bool operator==(const Leader&) const = default;
};

struct TopicLeaders {
  protocol::ErrorCode error = protocol::ErrorCode::kUnknownTopicOrPartition;
  std::vector<Leader> partitions = {};  // by index
};

struct FoundLeaders {
  std::string cluster_id = {};
  std::size_t broker_count = 0;
  std::map<std::string, TopicLeaders> topics = {};  // has an entry for each name
};

// With `create`, the server may create missing topics; a later call finds them.
void find_leaders(const Admin& admin, const std::vector<std::string>& names, bool create,
                  Callback<FoundLeaders> done);

}  // namespace barnabas::client
