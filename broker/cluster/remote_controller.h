// The active controller in another process.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/cluster/controller_client.h"
#include "broker/cluster/directory_reports.h"
#include "broker/metadata_cache.h"
#include "common/scheduler.h"
#include "controller/metadata_writer.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// Thread-safe. If the controller does not answer in time, the result is REQUEST_TIMED_OUT; the change may
// have been made.
class RemoteController final : public controller::MetadataWriter {
 public:
  // All references must outlive the last callback.
  RemoteController(ControllerClient& client, Scheduler& scheduler, const MetadataCache& metadata);

  // Calls back when this broker knows the topics, too, because clients use them at once.
  void create_topics(controller::CreateTopicsCommand command,
                     Done<std::vector<controller::CreatedTopic>> done) override;
  void alter_configs(controller::AlterConfigsCommand command,
                     Done<std::vector<controller::AlteredResource>> done) override {
    alter_configs_for(nullptr, std::move(command), std::move(done));
  }
  // In an envelope with the name of `asker`, unless that is null. Apache Kafka's controller takes a new
  // cordon only in an envelope.
  void alter_configs_for(const dispatch::ClientConnection* asker, controller::AlterConfigsCommand command,
                         Done<std::vector<controller::AlteredResource>> done);
  void allocate_producer_ids(std::int32_t broker, std::int64_t broker_epoch,
                             Done<controller::ApiResult<controller::ProducerIdBlock>> done) override;
  void assign_directories(std::int32_t broker, std::int64_t broker_epoch,
                          std::vector<controller::ReplicaDirectory> replicas,
                          Done<controller::ApiError> done) override;
  void alter_partitions(std::int32_t broker, std::int64_t broker_epoch,
                        std::vector<controller::AlterPartition> partitions,
                        Done<controller::ApiResult<std::vector<controller::AlteredPartition>>> done) override;

 private:
  std::int16_t factor_of(const controller::CreateTopic& topic) const;

  ControllerClient& client_;
  Scheduler& scheduler_;
  const MetadataCache& metadata_;
  const std::shared_ptr<DirectoryReports> directory_reports_;
};

}  // namespace barnabas::broker
