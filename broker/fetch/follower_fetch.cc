#include "broker/fetch/follower_fetch.h"

#include "broker/fetch/fetch_reader.h"
#include "common/logging.h"
#include "common/once_a_second.h"

namespace barnabas::broker {

using protocol::ErrorCode;

namespace {
const Logger follower_fetch_logger("kafka.server.ReplicaManager");
}  // namespace

void note_follower(const PartitionManager& manager, const std::vector<FetchPartition>& wanted,
                   const Follower& follower, const ProposeReplicas& propose) {
  for (const FetchPartition& want : wanted) {
    const auto found = is_current(want.replica) ? want.replica : find_partition(manager, want.key);
    if (!found || (*found)->check_leader(want.current_leader_epoch) != ErrorCode::kNone) continue;
    const storage::Log& log = (*found)->log();
    ErrorCode error = ErrorCode::kNone;
    if (find_divergence(log, want, error) || error != ErrorCode::kNone) continue;
    if (want.fetch_offset < log.log_start_offset()) continue;
    if (want.fetch_offset > log.log_end_offset()) {
      static OnceASecond complaints;
      if (complaints.is_due())
        follower_fetch_logger.warn("Broker ", follower.broker, " claims to have ", (*found)->name(),
                                   " up to offset ", want.fetch_offset, ", but the leader's log ends at ",
                                   log.log_end_offset());
      continue;
    }
    auto proposal =
        (*found)->watermark().fetched({follower.broker, follower.epoch, want.fetch_offset,
                                       want.log_start_offset, want.max_bytes == kBytesOfFullFollower},
                                      follower.session);
    if (proposal && propose) propose(*found, std::move(*proposal));
  }
}

}  // namespace barnabas::broker
