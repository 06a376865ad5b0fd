// Broker registration, fencing, leader elections and producer id blocks.
#pragma once

#include <cstdint>
#include <vector>

#include "common/random.h"
#include "controller/commands.h"
#include "controller/image/metadata_image.h"
#include "controller/managers/decision.h"
#include "controller/managers/log_elections.h"
#include "controller/managers/settings.h"

namespace barnabas::controller {

// Computes metadata records from an image; has no state of its own. Called on the controller's thread.
class BrokerManager {
 public:
  // With `logs`, unclean elections choose the most recent log.
  BrokerManager(const ControllerSettings& settings, Random& random, const LogElections* logs = nullptr)
      : settings_(settings), random_(random), logs_(logs) {}

  // `next_offset` is the log offset of the first record of the decision. The broker epoch is the offset of
  // the RegisterBroker record, so that it always increases.
  Decision<ApiResult<std::int64_t>> register_broker(const MetadataImage& image,
                                                    const BrokerDescription& broker,
                                                    std::int64_t next_offset) const;
  // Removes the broker from all in-sync replica sets and from the brokers that may lead.
  Decision<ApiError> fence(const MetadataImage& image, std::int32_t broker, std::int64_t epoch) const;
  Decision<ApiError> unfence(const MetadataImage& image, std::int32_t broker, std::int64_t epoch) const;
  Decision<ApiError> begin_shutdown(const MetadataImage& image, std::int32_t broker,
                                    std::int64_t epoch) const;
  Decision<ApiError> unregister(const MetadataImage& image, std::int32_t broker) const;
  Decision<ApiError> change_directories(const MetadataImage& image, std::int32_t broker, std::int64_t epoch,
                                        const std::vector<Uuid>& online) const;
  // Takes the replicas in full directories out of the in-sync replicas, where others can go on.
  MetadataRecords relieve(const MetadataImage& image, std::int32_t broker,
                          const std::vector<Uuid>& full) const;
  // The same for all replicas of a sick broker, where min.insync.replicas others can take over.
  MetadataRecords set_aside(const MetadataImage& image, std::int32_t broker) const;
  Decision<ApiError> assign_directories(const MetadataImage& image, std::int32_t broker, std::int64_t epoch,
                                        const std::vector<ReplicaDirectory>& replicas) const;
  Decision<std::vector<ElectedPartition>> elect(const MetadataImage& image,
                                                const ElectLeadersCommand& command) const;
  // Elects leaders for the partitions that have none and whose settings allow an unclean election.
  MetadataRecords elect_where_unclean(const MetadataImage& image) const;
  Decision<ApiResult<ProducerIdBlock>> allocate_producer_ids(const MetadataImage& image, std::int32_t broker,
                                                             std::int64_t epoch) const;

  // An error for an unknown broker or an epoch that is not its current one.
  ApiError check_epoch(const MetadataImage& image, std::int32_t broker, std::int64_t epoch) const;

 private:
  // Removes the broker from all in-sync replica sets; with `unclean`, also from the eligible leader replicas.
  // `next` is the registration that replaces the broker's, if any.
  void remove_from_isrs(const MetadataImage& image, std::int32_t broker, bool unclean,
                        MetadataRecords& records, const BrokerRegistration* next = nullptr) const;
  void prepare_elr(const MetadataImage& image, const BrokerRegistration& next,
                   MetadataRecords& records) const;
  ApiError elect_one(const MetadataImage& image, ElectionType type, const TopicImage& topic,
                     std::int32_t number, MetadataRecords& records) const;

  const ControllerSettings& settings_;
  Random& random_;
  const LogElections* const logs_;
};

// Removes the registration of the controller `id`. `active` is the id of the active controller.
Decision<ApiError> controller_removal(const MetadataImage& image, std::int32_t id, std::int32_t active);

}  // namespace barnabas::controller
