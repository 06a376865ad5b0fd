#include "controller/quorum/arbiter.h"

#include <tuple>

namespace barnabas::controller {

bool ArbiterState::permits(const VoteRequest& request, const std::vector<ReplicaKey>& voters) const {
  if (pair != voters ||
      std::tie(request.last_epoch, request.end_offset) < std::tie(committed.epoch, committed.offset))
    return false;
  if (survivor >= 0) return survivor == request.candidate.id && request.epoch >= epoch;
  return request.preliminary ? request.epoch >= epoch : request.epoch > epoch;
}

bool ArbiterState::vote(const VoteRequest& request, const std::vector<ReplicaKey>& voters) {
  if (request.preliminary || !permits(request, voters)) return false;
  epoch = request.epoch;
  survivor = request.candidate.id;
  return true;
}

// A withdrawal is always stored, so that it cannot rest on an outdated read.
bool ArbiterState::follow(const ArbiterState& of_leader) {
  const bool is_known = !pair.empty() && pair == of_leader.pair && epoch == of_leader.epoch && survivor < 0;
  if (epoch > of_leader.epoch || is_known) return false;
  *this = of_leader;
  return true;
}

}  // namespace barnabas::controller
