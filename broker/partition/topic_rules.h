// The effective configuration of a topic for appends and reads.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "records/validation.h"
#include "storage/log/log_config.h"

namespace barnabas::broker {

// The value of leader.replication.throttled.replicas or follower.replication.throttled.replicas.
struct ThrottledReplicas {
  bool all = false;
  std::vector<std::pair<std::int32_t, std::int32_t>> replicas = {};  // partition and broker

  bool contains(std::int32_t partition, std::int32_t broker) const {
    return all || std::ranges::find(replicas, std::pair(partition, broker)) != replicas.end();
  }
};

// Immutable; replaced as a whole when the configuration changes. Names and units are Kafka's.
struct TopicRules {
  std::int32_t max_message_bytes = 1'048'588;
  std::int32_t max_decompressed_message_bytes = INT32_MAX;
  records::TopicCompression compression;  // none: compression.type=producer
  records::TimestampType timestamp_type = records::TimestampType::kCreateTime;
  std::int64_t timestamp_before_max_ms = INT64_MAX;
  std::int64_t timestamp_after_max_ms = 3'600'000;
  std::int32_t min_insync_replicas = 1;
  ThrottledReplicas throttled_leaders;
  ThrottledReplicas throttled_followers;
  bool has_backup = false;
  std::int32_t restored_epoch = 0;  // during a restore from the object store: the first new leader epoch
  std::shared_ptr<const storage::LogConfig> log = std::make_shared<storage::LogConfig>();
};

}  // namespace barnabas::broker
