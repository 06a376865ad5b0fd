// Stores the state of share partitions with their share coordinator, which may be on another broker.
#pragma once

#include <cstdint>

#include "broker/cluster/peers.h"
#include "broker/metadata_cache.h"
#include "coordinators/share/persister.h"

namespace barnabas::broker {

// Thread-safe. The references must outlive the last callback. COORDINATOR_NOT_AVAILABLE: no broker
// coordinates the partition now, or its coordinator does not answer.
class PersisterRouter final : public share::Persister {
 public:
  PersisterRouter(share::Persister& local, const MetadataCache& metadata, std::int32_t broker_id)
      : local_(local), metadata_(metadata), broker_id_(broker_id) {}
  void use(Peers& peers) { peers_ = &peers; }  // before the first call of the next

  void initialize(share::SharePartitionKey key, std::int32_t state_epoch, std::int64_t start_offset,
                  coordinators::Answerer<share::StateResult> answerer) override;
  void read(share::SharePartitionKey key, std::int32_t leader_epoch,
            coordinators::Answerer<share::PartitionState> answerer) override;
  void read_summary(share::SharePartitionKey key, std::int32_t leader_epoch,
                    coordinators::Answerer<share::StateSummary> answerer) override;
  void write(share::SharePartitionKey key, share::StateWrite state,
             coordinators::Answerer<share::StateResult> answerer) override;
  void remove(share::SharePartitionKey key, coordinators::Answerer<share::StateResult> answerer) override;

 private:
  // This broker if there are no others, -1 if there is no coordinator.
  std::int32_t coordinator_of(const share::SharePartitionKey& key) const;
  // Sends a request for one partition, which `fill` completes. `take` converts its result.
  template <class Request, class Response, class Answer, class Fill, class Take>
  void ask(std::int32_t coordinator, const share::SharePartitionKey& key, Fill fill, Take take,
           coordinators::Answerer<Answer> answerer);

  share::Persister& local_;
  const MetadataCache& metadata_;
  const std::int32_t broker_id_;
  Peers* peers_ = nullptr;
};

}  // namespace barnabas::broker
