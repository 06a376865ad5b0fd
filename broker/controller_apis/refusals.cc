#include "broker/controller_apis/refusals.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "common/logging.h"
#include "common/mutex.h"
#include "common/once_a_second.h"

namespace barnabas::broker {
namespace {

const Logger registration_logger("broker.Nodes");
const Logger epoch_logger("kafka.server.ControllerApis");

class RecentRefusals {
 public:
  using Refusal = std::pair<Uuid, protocol::ErrorCode>;

  // Returns false if it is known already.
  bool add(const Refusal& refusal) {
    const MutexLock lock(mutex_);
    if (std::ranges::count(known_, refusal) > 0) return false;
    if (known_.size() == kMax) known_.pop_front();
    known_.push_back(refusal);
    return true;
  }

 private:
  static constexpr std::size_t kMax = 256;
  Mutex mutex_;
  std::deque<Refusal> known_ GUARDED_BY(mutex_);
};

}  // namespace

void note_refused_registration(const Registrant& registrant, const controller::ApiError& error) {
  static RecentRefusals refusals;
  if (refusals.add({registrant.incarnation_id, error.code}))
    registration_logger.warn("Broker ", registrant.id, " at ", registrant.host,
                             " cannot register: ", error.message);
}

void note_stale_epoch(const controller::ApiError& error) {
  static OnceASecond complaints;
  if (error.code == protocol::ErrorCode::kStaleBrokerEpoch && complaints.is_due())
    epoch_logger.warn("Refused a broker's request: ", error.message);
}

}  // namespace barnabas::broker
