// Copies the leader's log and snapshots.
#pragma once

#include <atomic>
#include <optional>

#include "controller/driver/quorum_driver.h"

namespace barnabas::controller {

// Has one request to the leader under way at a time. Used on the controller's thread; the references must
// outlive it.
class QuorumFollower {
 public:
  QuorumFollower(QuorumDriver& quorum, MetadataReplica& replica, const Clock& clock,
                 const ControllerConfig& config, const ControllerRegistration& registration)
      : quorum_(quorum), replica_(replica), clock_(clock), config_(config), registration_(registration) {}

  // Sends the next request if it is due.
  void fetch_from_leader();
  // Monotonic; nullopt if this node does not follow, or waits for an answer.
  std::optional<std::int64_t> next_fetch_ms() const;

  // Whether the present leader is known to have this node's history.
  bool trusts_leader() const { return checked_epoch_ == quorum_.core().epoch(); }
  // Whether the last leader that was checked has another history. Thread-safe.
  bool refuses_leader() const { return refuses_leader_; }
  void forget_refusal() { refuses_leader_ = false; }
  std::int64_t fetched_records() const { return fetched_records_; }
  std::int64_t current_at_ms() const { return current_at_ms_; }  // see QuorumStatus

 private:
  struct Download {
    OffsetAndEpoch id;
    Buffer bytes;
  };

  void check_history(const FetchedMetadata& answer);
  void fetched(const LeaderNotice& asked, bool checks_history, std::optional<FetchedMetadata> answer);
  MetadataResult<void> copy(const FetchedMetadata& answer);
  MetadataResult<void> lost(std::int64_t offset) const;  // the error: the leader lacks committed records
  MetadataResult<void> truncate(const OffsetAndEpoch& leader_end);
  void download(const Voter& leader);
  void downloaded(const LeaderNotice& asked, std::optional<FetchedSnapshot> part);
  MetadataResult<void> take_snapshot(const Download& snapshot);
  void register_with_leader();
  const Voter* node_to_fetch_from();

  QuorumDriver& quorum_;
  MetadataReplica& replica_;
  const Clock& clock_;
  const ControllerConfig& config_;
  const ControllerRegistration& registration_;
  bool fetches_ = false;                      // a request to the leader is under way
  std::int64_t fetch_again_ms_ = 0;           // monotonic
  std::optional<Download> download_;          // a snapshot of the leader
  bool leader_is_silent_ = false;             // so that an observer asks other nodes
  std::int32_t checked_epoch_ = -1;           // whose leader has the history's mark
  std::atomic<bool> refuses_leader_ = false;  // because it lacks the mark
  std::int32_t registered_epoch_ = 0;         // in which the leader knows this controller
  std::int64_t fetched_records_ = 0;
  std::int64_t current_at_ms_ = clock_.monotonic_ms();
};

}  // namespace barnabas::controller
