// Changes of the cluster's metadata that a broker asks for, wherever the active controller runs.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "controller/commands.h"
#include "controller/node_commands.h"

namespace barnabas::controller {

// Any thread may call. A callback is called once, from any thread, after the change is committed; it must not
// block.
class MetadataWriter {
 public:
  template <class Reply>
  using Done = std::move_only_function<void(Reply)>;

  virtual ~MetadataWriter() = default;

  virtual void create_topics(CreateTopicsCommand command, Done<std::vector<CreatedTopic>> done) = 0;
  virtual void alter_configs(AlterConfigsCommand command, Done<std::vector<AlteredResource>> done) = 0;

  // --- for a broker about itself ---
  virtual void allocate_producer_ids(std::int32_t broker, std::int64_t broker_epoch,
                                     Done<ApiResult<ProducerIdBlock>> done) = 0;
  // Records which log directory holds each replica, for a broker with several directories.
  virtual void assign_directories(std::int32_t broker, std::int64_t broker_epoch,
                                  std::vector<ReplicaDirectory> replicas, Done<ApiError> done) = 0;
  // Changes that the leader of partitions proposes. An error for all of them means that it is unknown whether
  // they were made, or a stale broker epoch.
  virtual void alter_partitions(std::int32_t broker, std::int64_t broker_epoch,
                                std::vector<AlterPartition> partitions,
                                Done<ApiResult<std::vector<AlteredPartition>>> done) = 0;
};

}  // namespace barnabas::controller
