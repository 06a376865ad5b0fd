// The Raft state machine of the metadata log (KIP-595, KIP-853).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "common/random.h"
#include "controller/quorum/election_state.h"
#include "controller/quorum/quorum_description.h"
#include "controller/quorum/voter_set.h"

namespace barnabas::controller {

// Actions that the core returns to its caller. The caller must carry them out in order and complete each one
// before the next; a stored state must be durable. The safety of elections depends on this order.
struct StoreElectionState {
  ElectionState state;
};
// The first batch of a leader's epoch.
struct AppendLeaderChange {
  std::int32_t epoch = 0;
  std::vector<std::int32_t> voters;
  std::vector<std::int32_t> granted_by;
};
// All records below `offset` are committed.
struct AdvanceHighWatermark {
  std::int64_t offset = 0;
};
// The leader changed; -1 if the epoch has none. Records can be appended only while this node leads.
struct ChangeLeader {
  std::int32_t epoch = 0;
  std::int32_t leader_id = -1;
};
// The response to a candidate. Send it only after the actions returned with it are complete, because a
// granted vote must be durable.
struct VoteAnswer {
  bool granted = false;
  std::int32_t epoch = 0;
  std::int32_t leader_id = -1;
  bool is_replaced = false;  // the node has another directory than the voter that was asked
};
struct VoteRequest {
  ReplicaKey candidate;
  std::int32_t epoch = 0;
  std::int32_t last_epoch = 0;  // of the candidate's log
  std::int64_t end_offset = 0;
  // Asks whether the voter would grant its vote in the next epoch (KIP-996). Changes nothing there, so that a
  // node without a majority does not disturb the others.
  bool preliminary = false;
  Uuid voter_directory = {};  // as the candidate knows it; zero: any
};
// Each response goes to vote_answered().
struct AskForVotes {
  VoteRequest request;
  std::vector<std::int32_t> voters;
  bool asks_arbiter = false;  // its consent goes to arbiter_agreed()
};
// To voters that do not follow this leader yet (BeginQuorumEpoch).
struct AnnounceLeader {
  std::int32_t epoch = 0;
  std::vector<std::int32_t> voters;
};
// This leader stops (EndQuorumEpoch). The most up-to-date voters are the first successors.
struct AnnounceResignation {
  std::int32_t epoch = 0;
  std::vector<ReplicaKey> successors;
};
using QuorumAction = std::variant<StoreElectionState, AppendLeaderChange, AdvanceHighWatermark, ChangeLeader,
                                  AskForVotes, AnnounceLeader, AnnounceResignation>;
using QuorumActions = std::vector<QuorumAction>;

struct LogEnd {
  std::int64_t offset = 0;
  std::int32_t epoch = 0;  // of the last record; in an empty log, of the snapshot before it
};

struct QuorumTimes {
  std::int64_t election_ms = 1000;  // controller.quorum.election.timeout.ms
  std::int64_t backoff_ms = 1000;   // controller.quorum.election.backoff.max.ms
  std::int64_t fetch_ms = 2000;     // controller.quorum.fetch.timeout.ms
};

// Takes events (start, time, append, fsync, fetch by another replica, votes) and returns actions. Has no I/O,
// clock or threads of its own; used by the controller's thread. A node never leads twice in one epoch, so
// each start of a single voter begins a new epoch.
//
// With several voters, a node that misses its leader asks the others for preliminary votes, and only with a
// majority of them begins an election; may_skip_preliminary_votes() has the one exception. A node without
// data may have lost records that it had confirmed, so it votes only if it knows the logs of all others.
// The same holds for a node whose directory is a copy. A candidate without a majority wins only if the other
// voters' disks are known to be lost, or with an arbiter's consent; it then removes those voters.
// Times are monotonic milliseconds.
class QuorumCore {
 public:
  enum class Role : std::uint8_t { kUnattached, kResigned, kCandidate, kLeader, kFollower };

  // `random` spreads the elections of several voters, which need it; it must outlive the core.
  QuorumCore(ReplicaKey self, VoterSet voters, ElectionState stored, LogEnd log, QuorumTimes times = {},
             Random* random = nullptr);

  // The quorum has an arbiter (arbiter.h).
  void use_arbiter() { has_arbiter_ = true; }
  // While this is set, the node campaigns only after the others have had their turn. It votes as usual.
  void hold_back(bool holds_back) { holds_back_ = holds_back; }
  // Call once, before all other functions.
  QuorumActions start(std::int64_t now_ms = 0);
  // Begins and repeats elections, and ends a leadership without followers. Call it at the time of
  // next_tick_ms().
  QuorumActions tick(std::int64_t now_ms);
  std::int64_t next_tick_ms() const;  // the highest number if there is nothing to wait for
  // Delays that later events begin count from this time, or from that of the last tick().
  void set_time(std::int64_t now_ms) { now_ms_ = now_ms; }
  // The actions of an event are complete. The time that the disk took for them counts against no timeout.
  void actions_done(std::int64_t now_ms);
  // The actions that lead to the current state, after earlier ones have failed. Not on a leader.
  QuorumActions restate();
  // Gives up leadership. No records may be appended afterwards.
  QuorumActions resign();

  // This node, as leader, appended records up to `end_offset` (exclusive).
  void appended(std::int64_t end_offset);
  // All records below `end_offset` are durable on this node. The leader counts towards the majority only for
  // these.
  QuorumActions flushed(std::int64_t end_offset);
  // A voter or observer fetched from `offset`, so all records below it are durable there. `now_ms` is
  // wall-clock time.
  QuorumActions fetched(const ReplicaKey& replica, std::int64_t offset, std::int64_t now_ms);
  // A replica fetched a part of a snapshot. That confirms no record, but the replica counts as a follower.
  void fetched_snapshot(const ReplicaKey& replica);
  // Handles a vote request and fills `answer`. Send the answer after the actions are complete.
  QuorumActions vote_requested(const VoteRequest& request, VoteAnswer& answer);
  // The log names other voters from now on, committed or not (KIP-853). `self` has the id of this node's
  // directory, which counts with kraft.version 1.
  QuorumActions change_voters(const ReplicaKey& self, VoterSet voters, std::int64_t now_ms);
  // The response of a voter to `request`.
  QuorumActions vote_answered(std::int32_t voter, const VoteRequest& request, const VoteAnswer& answer);
  QuorumActions arbiter_agreed(const VoteRequest& request);
  // Another node reported an epoch, and its leader or -1.
  QuorumActions leader_announced(std::int32_t epoch, std::int32_t leader_id);
  // The leader of the epoch stops.
  QuorumActions resignation_announced(std::int32_t epoch, std::int32_t leader_id,
                                      const std::vector<ReplicaKey>& successors);

  // --- on followers ---
  // The leader has answered a fetch. Also on observers, which follow the leader without a vote.
  void leader_answered();
  // A fetch has ended without an answer. The leader may still live, and other voters may reach it.
  void leader_disconnected();
  // The log has a new end, which is durable: after an append, a truncation or a snapshot.
  void log_changed(const LogEnd& end);
  // The leader's high watermark.
  QuorumActions committed(std::int64_t offset);

  Role role() const { return role_; }
  // The name of Kafka's state for the role and the campaign.
  std::string_view state_name() const;
  std::int32_t voted_id() const { return state_.voted ? state_.voted->id : -1; }
  bool is_leader() const { return role_ == Role::kLeader; }
  std::int32_t epoch() const { return state_.epoch; }
  // -1 if unknown, and on a leader that has resigned.
  std::int32_t leader_id() const { return role_ == Role::kResigned ? -1 : state_.leader_id.value_or(-1); }
  const VoterSet& voters() const { return voters_; }
  // A node that copies its lost log again may pass records from a time when it was the only voter.
  bool is_voter() const { return voters_.contains(self_) && !(is_new_ && voters_.size() == 1); }
  // The metadata directory of a fixed voter, if exactly one has fetched in its name lately; else zero.
  Uuid directory_of(std::int32_t voter) const;
  // Whether this node can be added to the voters without a delay of the next commits.
  bool is_caught_up(const ReplicaKey& observer, std::int64_t now_ms) const;
  // First offset of the leader's epoch, which is that of its LeaderChange record.
  std::int64_t epoch_start_offset() const { return epoch_start_offset_; }
  // Whether this node leads, and a majority has the first record of its epoch.
  bool is_established() const { return is_leader() && high_watermark_ > epoch_start_offset_; }
  std::int64_t high_watermark() const { return high_watermark_; }  // -1: unknown
  QuorumDescription describe(std::int64_t now_ms) const;

 private:
  enum class Campaign : std::uint8_t { kNone, kPreliminary, kElection };

  void store(QuorumActions& actions);
  bool is_complete(const VoteRequest& request);
  void raise_epoch();
  void become_leader(QuorumActions& actions);
  void become_unattached(std::int32_t epoch, QuorumActions& actions);
  void advance(QuorumActions& actions);
  void campaign(Campaign kind, QuorumActions& actions);
  void win(Campaign kind, QuorumActions& actions);
  void ask(QuorumActions& actions);
  void campaign_after(std::int64_t delay_ms);
  bool is_current(const VoteRequest& request) const;
  bool has_won() const;
  std::int64_t next_campaign_ms() const;
  bool is_arbitrated() const { return has_arbiter_ && voters_.size() == 2 && !is_new_; }
  void outrun(const VoteRequest& rival);
  bool may_skip_preliminary_votes() const;
  std::int64_t random_ms(std::int64_t below) const;
  std::int64_t last_heard_ms(std::int32_t voter) const;
  const ReplicaProgress* progress_of(const Voter& voter) const;
  void check_majority(QuorumActions& actions);
  void announce(QuorumActions& actions);

  const QuorumTimes times_;
  Random* const random_;
  std::int64_t now_ms_ = 0;
  Campaign campaign_ = Campaign::kNone;
  std::int64_t campaign_ms_ = 0;  // when to begin the next one
  std::int64_t ask_again_ms_ = 0;
  std::int64_t patience_ = 1;  // multiplies an election's timeout; doubles when one passes, for slow voters
  std::vector<std::int32_t> refused_by_;
  std::vector<std::int32_t> replaced_;  // would grant their vote, but have a new directory
  bool has_arbiter_ = false;
  bool holds_back_ = false;
  std::optional<std::int64_t> ask_arbiter_ms_;  // set from the first campaign until there is a leader
  std::int64_t started_ms_ = 0;
  bool is_needed_ = false;                      // a candidate with a shorter log has asked for its vote
  bool has_met_cluster_ = false;                // another voter has had records or a leader
  bool is_following_ = false;                   // the leader has answered, and not disconnected since
  std::int64_t leader_lost_ms_ = 0;             // when failed_fetches_ became 1
  std::int32_t failed_fetches_ = 0;             // since the leader's last answer; counts up to 2
  std::int64_t leads_since_ms_ = 0;             // as leader
  std::int64_t announce_ms_ = 0;                // as leader: the next announcement
  std::map<std::int32_t, std::int64_t> heard_;  // as leader: the last fetch of each voter

  // True from a start without a stored state, or with a copied one, until this node has all committed
  // records. Survives a restart.
  bool is_new_;
  std::map<std::int32_t, LogEnd> candidates_;  // while is_new_

  ReplicaKey self_;
  VoterSet voters_;
  ElectionState state_;
  LogEnd log_;
  Role role_ = Role::kUnattached;
  std::vector<std::int32_t> granted_by_;
  std::int64_t flushed_offset_ = 0;
  std::int64_t epoch_start_offset_ = -1;
  std::int64_t high_watermark_ = -1;
  std::map<ReplicaKey, ReplicaProgress> others_;
};

}  // namespace barnabas::controller
