// Processing of acknowledgements, shared by ShareFetch and ShareAcknowledge.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/access.h"
#include "broker/handlers/share/share_service.h"

namespace barnabas::broker {

// Of ShareFetch and ShareAcknowledge.
inline constexpr std::int16_t kFirstVersionWithRenewal = 2;

using SharePartitionId = std::pair<Uuid, std::int32_t>;

// The acknowledgements of a request, by partition.
struct Acknowledgements {
  explicit Acknowledgements(const dispatch::RequestContext& context) : access(context) {}

  Access access;
  std::string group_id;
  std::string member_id;
  bool may_renew = false;  // the request version supports renewals (KIP-1222)
  bool is_renewal = false;
  std::map<SharePartitionId, std::vector<share::AcknowledgeBatch>> batches = {};
};

template <class Topics>
void add_batches(Acknowledgements& acknowledgements, Topics&& topics) {
  for (auto& topic : topics) {
    for (auto& partition : topic.partitions) {
      auto& batches = acknowledgements.batches[{topic.topic_id, partition.partition_index}];
      for (auto& batch : partition.acknowledgement_batches) {
        batches.push_back({batch.first_offset, batch.last_offset, std::move(batch.acknowledge_types)});
      }
    }
  }
}

using AcknowledgeResults = std::map<SharePartitionId, share::StateResult>;
using Acknowledged = std::move_only_function<void(AcknowledgeResults)>;

// Calls `done` with a result for each partition after all are persisted or rejected: immediately, or on the
// thread that delivers the last result.
void acknowledge_all(ShareService& service, Acknowledgements acknowledgements, Acknowledged done);

}  // namespace barnabas::broker
