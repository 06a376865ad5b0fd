// Gives QuorumCore its disk and its network.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "controller/driver/metadata_replica.h"
#include "controller/driver/recovery.h"
#include "controller/measurements.h"
#include "controller/quorum/quorum_link.h"
#include "controller/quorum/voter_addresses.h"

namespace barnabas::controller {

// Carries out the actions of the core, and appends and commits the leader's batches. Used on the controller's
// thread; the arguments must outlive it.
//
// If the disk is full, a write of the only voter fails with KAFKA_STORAGE_ERROR and can be retried; one of
// several voters leaves its work to the others until it has space. After any other failure of the log, it
// does so until the next start.
class QuorumDriver {
 public:
  // Called in the middle of the core's actions.
  class Listener {
   public:
    virtual ~Listener() = default;
    // This node has won an election and has replayed its whole log. It can append from now on.
    virtual MetadataResult<void> on_elected() = 0;
    virtual void on_stepped_down() = 0;
    virtual void on_leader_changed() = 0;
    virtual void on_arbiter_needed(const VoteRequest& request) = 0;
  };
  static constexpr std::int64_t kCheckSpaceMs = 500;

  QuorumDriver(MetadataReplica& replica, storage::FileSystem& files, const Clock& clock,
               const ControllerConfig& config, ControllerMeasurements& measurements, Listener& listener)
      : replica_(replica),
        files_(files),
        clock_(clock),
        config_(config),
        measurements_(measurements),
        listener_(listener) {}

  // Runs a task on this object's thread.
  using Post = std::function<void(std::move_only_function<void()>)>;
  // Allows a quorum of several voters. Call before start(); the link must outlive this object.
  void connect(QuorumLink& link, Post post);
  // The only voter leads when this returns, without a call of on_elected().
  MetadataResult<void> start(const QuorumStart& from, Random& random);
  // Writes nothing, so it also works after a failure of the log.
  void resign();
  // Call after the thread has waited, before any other function: the quorum's delays count from then on.
  void wake() { core_->set_time(clock_.monotonic_ms()); }

  // --- the core, after start() ---
  // Pass the actions that it returns to perform() or react().
  QuorumCore& core() { return *core_; }
  const QuorumCore& core() const { return *core_; }
  MetadataResult<void> perform(QuorumActions actions);
  // perform(), then takes up the work of the leader if this node has won. Errors go to fail().
  void react(QuorumActions actions);
  // Call when the replica may name other voters than the core has.
  MetadataResult<void> use_named_voters();
  bool is_only_voter() const { return core_->is_voter() && core_->voters().size() == 1; }
  QuorumDescription describe() const;
  // Whether the committed image has once reached what the quorum had committed. Before, it may be old or
  // empty.
  bool has_caught_up() const { return has_caught_up_; }
  void note_caught_up() { has_caught_up_ = true; }
  // Whether its disk has lately needed half an election's time for the election state.
  bool is_slow() const { return clock_.monotonic_ms() < slow_until_ms_; }
  // Everything in the log is committed and replayed.
  bool is_settled() const;

  // --- on the leader ---
  // Whether decisions can be made here.
  bool leads() const { return core_ && core_->is_leader() && has_taken_over_ && !waits_for_space(); }
  // These two say why nothing can be appended now, and why the voters cannot change now.
  ApiError unwritable() const;
  ApiError check_voter_change() const;
  ApiError append(ByteView batch, MetadataLoader::Next next);
  ApiError append_facts(const QuorumFacts& facts);
  // Makes all appended records durable. That commits them if this node is the only voter; otherwise, a
  // majority of the voters must fetch them first. Without a link, a later call repeats a sync that has
  // lacked space.
  ApiError commit();
  std::int64_t unflushed_bytes() const { return unflushed_bytes_; }

  // --- other controllers ---
  VoteAnswer vote(const VoteRequest& request);
  LeaderNotice note_leader(const LeaderNotice& leader);
  void note_resignation(const LeaderNotice& leader, const std::vector<ReplicaKey>& successors);
  bool has_link() const { return link_ != nullptr; }
  QuorumLink& link() { return *link_; }
  VoterAddresses& addresses() { return addresses_; }
  template <class Reply, class Take>
  QuorumLink::Done<Reply> here(Take take) {  // a callback that runs `take` on this object's thread
    return [this, take = std::move(take)](std::optional<Reply> reply) mutable {
      post_([take = std::move(take), reply = std::move(reply)]() mutable { take(std::move(reply)); });
    };
  }

  // --- failures ---
  // Takes this node out of the quorum, and returns the error for clients.
  ApiError fail(std::string_view what, const MetadataError& why);
  // Call every kCheckSpaceMs while waits_for_space().
  void check_space();
  // These three are thread-safe.
  bool is_out() const { return state_ != State::kWorking; }
  bool waits_for_space() const { return state_ == State::kWaitingForSpace; }
  // Whether it lacks file descriptors, and not disk space.
  bool lacks_descriptors() const { return waits_for_space() && lacks_descriptors_; }
  bool failed() const { return state_ == State::kFailed; }

 private:
  enum class State : std::uint8_t {
    kWorking,
    kWaitingForSpace,  // neither votes nor fetches
    kFailed,           // memory and disk may differ; lasts until the next start
  };

  MetadataResult<void> store_election_state(const ElectionState& state);
  MetadataResult<void> take_over();
  void step_down();
  MetadataResult<void> append_leader_change(const AppendLeaderChange& change);
  ApiError finish_append(const MetadataResult<void>& written, std::size_t bytes);
  ApiError refuse_for_space(const MetadataError& why);
  void log_shortage(const MetadataError& why, std::string_view effect);
  void log_relief(std::string_view effect) const;
  void note_space();
  void remember_voters(const VoterSet& voters);
  void measure_election(bool has_leader);
  void send(const AskForVotes& ask);
  void send(const AnnounceLeader& news);
  void send(const AnnounceResignation& leaving);

  MetadataReplica& replica_;
  storage::FileSystem& files_;
  const Clock& clock_;
  const ControllerConfig& config_;
  ControllerMeasurements& measurements_;
  Listener& listener_;
  QuorumLink* link_ = nullptr;
  Post post_;
  VoterAddresses addresses_{config_.node_id, config_.static_voters, config_.bootstrap_nodes};
  std::unique_ptr<QuorumCore> core_;
  std::atomic<State> state_ = State::kWorking;
  std::int64_t check_space_ms_ = 0;                  // monotonic
  std::int64_t slow_until_ms_ = INT64_MIN;           // monotonic
  std::optional<std::int64_t> leaderless_since_ns_;  // monotonic
  bool has_caught_up_ = false;
  bool has_taken_over_ = false;     // after its election
  bool must_name_voters_ = false;   // in the first batch of the next epoch that this node leads
  std::string shortage_;            // the refusal, if the last append or flush found no space
  bool lacks_descriptors_ = false;  // at the last shortage
  bool has_failed_flush_ = false;   // for lack of space; nothing is appended until it succeeds
  bool needs_flush_ = false;
  std::int64_t unflushed_bytes_ = 0;
};

}  // namespace barnabas::controller
