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

template <class Request>
protocol::ErrorCode check_share_member(const ShareService& service, const Access& access,
                                       const Request& request) {
  if (!service.is_served()) return protocol::ErrorCode::kUnsupportedVersion;
  if (!access.allows_group(Operation::kRead, request.group_id.value_or("")))
    return protocol::ErrorCode::kGroupAuthorizationFailed;
  const bool is_valid = request.group_id && request.member_id && !request.member_id->empty() &&
                        request.member_id->size() <= kMaxShareMemberIdLength;
  return is_valid ? protocol::ErrorCode::kNone : protocol::ErrorCode::kInvalidRequest;
}

// The request must have passed check_share_member.
template <class Request>
void take_acknowledgements(Acknowledgements& acknowledgements, Request& request, std::int16_t version) {
  acknowledgements.group_id = *request.group_id;
  acknowledgements.member_id = *request.member_id;
  acknowledgements.may_renew = version >= kFirstVersionWithRenewal;
  acknowledgements.is_renewal = request.is_renew_ack;
  for (auto& topic : request.topics) {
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
