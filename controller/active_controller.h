// The controller without its thread. Loads the metadata, leads the quorum or follows its leader, and writes
// and replays the records of decisions.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/controller.h"
#include "controller/image/metadata_loader.h"
#include "controller/log/history_file.h"
#include "controller/log/metadata_log.h"
#include "controller/log/voter_history.h"
#include "controller/managers/acls.h"
#include "controller/managers/broker_sessions.h"
#include "controller/managers/brokers.h"
#include "controller/managers/configs.h"
#include "controller/managers/decision.h"
#include "controller/managers/delegation_tokens.h"
#include "controller/managers/features_manager.h"
#include "controller/managers/in_sync_replicas.h"
#include "controller/managers/reassignments.h"
#include "controller/managers/scram.h"
#include "controller/managers/topics.h"
#include "controller/measurements.h"
#include "controller/node_commands.h"
#include "controller/quorum/arbiter.h"
#include "controller/quorum/quorum_core.h"
#include "controller/quorum/quorum_link.h"
#include "controller/quorum/voter_addresses.h"

namespace barnabas::controller {

// Used by one thread at a time: Controller's worker, or a test. Decisions see all appended records, committed
// or not. Send a reply only when high_watermark() has reached the end that the log had after the decision.
//
// If the disk is full, a write of the only voter fails with KAFKA_STORAGE_ERROR and can be retried; one of
// several voters leaves its work to the others until it has space. After any other failure of the log, it
// does so until the next start.
class ActiveController {
 public:
  ActiveController(storage::LogEnvironment& environment, const Clock& clock, Random& random,
                   const ConfigSchema& schema, const ControllerConfig& config);
  ~ActiveController();

  // Runs a task on this object's thread.
  using Post = std::function<void(std::move_only_function<void()>)>;
  // Allows a quorum of several voters. Call before start(); the link must outlive this object.
  void connect(QuorumLink& link, Post post);

  // When it returns, the only voter leads the quorum and the first records of the cluster are committed. With
  // other voters, the leader is elected later, by housekeep().
  MetadataResult<void> start();
  // Gives up leadership and closes the log.
  void stop();

  // Calls `decide_on` with the latest image, and appends and replays the records of its decision. Send the
  // reply after the next commit(). If the returned error is set, the records were not written.
  template <class Decide>
  auto decide(Decide&& decide_on) {
    auto decision = decide_on(*loader_->latest());
    ApiError error = decision.kraft_version ? raise_kraft_version(*decision.kraft_version) : ApiError();
    if (error.ok()) error = append(std::move(decision.records));
    return std::pair(std::move(decision.reply), std::move(error));
  }
  // decide() for a command whose reply must be current, even if it changes nothing. A leader that others have
  // replaced does not know it yet, and sees old metadata. So it appends a record, which it cannot commit.
  template <class Decide>
  auto serve(Decide&& decide_on) {
    const std::int64_t before = next_offset();
    auto decided = decide(std::forward<Decide>(decide_on));
    if (decided.second.ok() && next_offset() == before && !is_only_voter())
      decided.second = append({protocol::NoOpRecord()});
    return decided;
  }
  ApiError append(MetadataRecords records);
  // Makes all appended records durable. That commits them if this node is the only voter; otherwise, a
  // majority of the voters must fetch them first.
  ApiError commit();
  // Whether decisions can be made here.
  bool leads() const { return core_ && core_->is_leader() && is_active_ && !waits_for_space_; }
  std::int32_t epoch() const { return core_->epoch(); }
  // All records below are committed; -1 if unknown.
  std::int64_t high_watermark() const { return core_->high_watermark(); }
  // Bytes that are appended but not yet durable.
  std::int64_t uncommitted_bytes() const { return uncommitted_bytes_; }
  // Whether all writes fail until the next start. Thread-safe.
  bool failed() const { return failed_; }
  // See Controller::trouble. Thread-safe.
  std::string_view trouble() const;

  // --- other nodes ---
  // The errors of decide(): the reply holds if it is not set.
  template <class Reply>
  using Decided = std::pair<ApiResult<Reply>, ApiError>;
  // Registers this node's broker, or one of another process if the rules allow it.
  Decided<std::int64_t> register_broker(const BrokerDescription& broker);
  std::pair<ApiError, ApiError> fence_broker(std::int32_t broker, std::int64_t epoch);
  Decided<HeartbeatReply> heartbeat(const BrokerHeartbeat& beat);
  ApiError report_replicas(std::int32_t broker, const ReplicaReport& report);
  // Shows committed records.
  FetchedMetadata fetch(const MetadataFetch& fetch);
  FetchedSnapshot fetch(const SnapshotFetch& fetch);

  // Requests of other voters.
  VoteAnswer vote(const VoteRequest& request);
  LeaderNotice note_leader(const LeaderNotice& leader);
  void note_resignation(const LeaderNotice& leader, const std::vector<ReplicaKey>& successors);
  ApiError register_controller(const ControllerRegistration& registration);

  // --- voters named in the metadata log (active_controller_voters.cc) ---
  // Why the leader cannot add this voter; the rest is known when it has answered ask_for_versions().
  ApiError check_new_voter(const ReplicaKey& voter) const;
  void ask_for_versions(const Voter& voter, QuorumLink::Done<VersionRange> done);
  // The changes count as soon as they are appended; one must be committed before the next.
  ApiError add_voter(const Voter& voter);
  ApiError remove_voter(const ReplicaKey& voter);
  ApiError update_voter(std::int32_t leader_epoch, const Voter& voter);

  // Takes part in elections. Fences silent brokers, elects preferred and unclean leaders, writes NoOp
  // records and snapshots, when due. Returns the milliseconds until the next of these; nullopt if none is
  // planned.
  std::optional<std::int64_t> housekeep();
  // Call after the thread has waited, before any other function: the quorum's delays count from then on.
  void wake() { core_->set_time(clock_.monotonic_ms()); }
  // Writes a snapshot now, even if none is due.
  MetadataResult<void> write_snapshot();

  // Whether image() has once reached what the quorum had committed. Before, it may be old or empty.
  bool has_caught_up() const { return has_caught_up_; }
  // The state after the whole log, as it was at the start; null from the second call on.
  std::shared_ptr<const MetadataImage> take_stored_image() { return std::exchange(stored_image_, nullptr); }
  // The committed state.
  std::shared_ptr<const MetadataImage> image() const { return committed_->stable(); }
  ImageChanges take_changes() { return committed_->take_changes(); }
  // The offset of the next record.
  std::int64_t next_offset() const { return log_->end().offset; }
  QuorumDescription describe_quorum() const;
  // Copies the state of the quorum to measurements().
  void measure_quorum();
  ControllerMeasurements& measurements() { return measurements_; }
  const ControllerMeasurements& measurements() const { return measurements_; }

  const TopicManager& topics() const { return topics_; }
  const ConfigManager& configs() const { return configs_; }
  const FeatureManager& features() const { return features_; }
  const BrokerManager& brokers() const { return brokers_; }
  const InSyncManager& in_sync() const { return in_sync_; }
  std::int32_t node_id() const { return config_.node_id; }
  const ReassignmentManager& reassignments() const { return reassignments_; }
  const AclManager& acls() const { return acls_; }
  const ScramManager& scram() const { return scram_; }
  const DelegationTokenManager& tokens() const { return tokens_; }

 private:
  // The state after an appended batch.
  struct PendingState {
    std::int64_t end_offset;
    MetadataLoader state;  // with the changes of this batch
    HistoryMark mark;
    std::int64_t since_ns;  // monotonic
  };
  struct Arbitration {
    bool is_busy = false;                 // one update at a time
    std::int64_t next_ms = 0;             // monotonic: when the leader informs the arbiter again
    std::int64_t withdraws_until_ms = 0;  // monotonic: a change of the voters is wanted
    std::int32_t informed_epoch = -1;
    std::int32_t withdrawn_epoch = -1;  // in which the arbiter is known to have no pair
  };
  struct Download {
    OffsetAndEpoch id;
    Buffer bytes;
  };

  MetadataResult<void> settle_loss();
  MetadataResult<void> load(std::int64_t end);
  MetadataResult<void> load_snapshot(const SnapshotId& id);
  MetadataResult<void> replay_batch(const records::BatchView& batch);
  void learn(const QuorumFacts& facts, std::int64_t offset);
  MetadataResult<VoterSet> choose_voters() const;
  MetadataResult<void> open_history(ElectionState& stored);
  MetadataResult<void> begin_work();
  MetadataResult<void> join_quorum();
  MetadataResult<void> write_first_records();
  MetadataResult<MetadataRecords> bootstrap_records() const;
  ControllerRegistration own_registration() const;
  MetadataResult<void> perform(QuorumActions actions);
  MetadataResult<void> append_leader_change(const AppendLeaderChange& change);
  ApiError append_batch(const MetadataRecords& records);
  ApiError unwritable() const;
  // Appends to the log only. Call written() after the state machine has replayed the records.
  ApiError write(ByteView batch);
  void written(std::size_t bytes);
  ApiError refuse_for_space(const std::string& why);
  ApiError fail(std::string_view what, const MetadataError& why);
  bool is_out() const { return failed_ || waits_for_space_; }
  void wait_for_space();
  // Everything in the log is committed and replayed.
  bool is_settled() const;
  bool snapshot_due() const;
  // With other controllers, the broker of this node registers over the network, as all others do.
  IsCordoned cordons(const ConfigSchema& schema) const;
  bool is_remote(std::int32_t broker) const { return link_ != nullptr || broker != config_.node_id; }
  void begin_sessions();
  template <class Answer>
  Answer begin_answer(std::int32_t known_epoch) const;
  std::shared_ptr<const MetadataImage> empty_image() const;
  // The loader's state counts as soon as the log up to `end_offset` is committed.
  void remember(std::int64_t end_offset);
  void show_committed(std::int64_t high_watermark);

  // --- a quorum of several voters (active_controller_quorum.cc) ---
  template <class Reply, class Take>
  QuorumLink::Done<Reply> here(Take take) {  // a callback that runs `take` on this object's thread
    return [this, take = std::move(take)](std::optional<Reply> reply) mutable {
      post_([take = std::move(take), reply = std::move(reply)]() mutable { take(std::move(reply)); });
    };
  }
  // perform(), then takes up or gives up the work of the leader.
  void react(QuorumActions actions);
  MetadataResult<void> take_over();
  void step_down();
  void measure_election(bool has_leader);
  void resign();
  bool is_only_voter() const { return core_->is_voter() && core_->voters().size() == 1; }
  void send(const AskForVotes& ask);
  void send(const AnnounceLeader& news);
  void send(const AnnounceResignation& leaving);
  void fetch_from_leader();
  void check_history(const FetchedMetadata& answer);
  void fetched(const LeaderNotice& asked, bool checks_history, std::optional<FetchedMetadata> answer);
  MetadataResult<void> copy(const FetchedMetadata& answer);
  MetadataResult<void> lost(std::int64_t offset) const;  // the error: the leader lacks committed records
  MetadataResult<void> truncate(const OffsetAndEpoch& leader_end);
  MetadataResult<void> apply_until(std::int64_t offset);
  void download(const Voter& leader);
  void downloaded(const LeaderNotice& asked, std::optional<FetchedSnapshot> part);
  MetadataResult<void> take_snapshot(const Download& snapshot);
  void register_with_leader();
  const Voter* node_to_fetch_from();

  // --- voters named in the metadata log (active_controller_voters.cc) ---
  ReplicaKey own_key() const;
  Voter own_voter() const;
  ApiError check_voter_change() const;
  // Turns the quorum with configured voters into one with the same voters in the log.
  ApiError raise_kraft_version(std::int16_t version);
  ApiResult<VoterSet> named_static_voters() const;
  ApiError append_facts(const QuorumFacts& facts);
  // Copied records can name voters, which count before they are committed.
  MetadataResult<void> learn_voters(ByteView records, std::int64_t offset);
  MetadataResult<void> use_named_voters();
  void remember_voters(const VoterSet& voters);
  std::string other_voters_file() const;
  void keep_own_vote();
  void ask_to_vote();

  // --- two voters with an arbiter (active_controller_pair.cc) ---
  bool is_arbitrated() const;
  void ask_arbiter(const VoteRequest& request);
  void inform_arbiter();
  // An error until the arbiter lets neither voter go on alone.
  ApiError withdraw_pair();

  void fence_silent_brokers();
  void balance_leaders();
  void elect_unclean_leaders();
  // Returns the milliseconds until the next check; nullopt without tokens.
  std::optional<std::int64_t> remove_expired_tokens();

  const Clock& clock_;
  Random& random_;
  const ControllerConfig config_;
  storage::LogEnvironment& environment_;
  const TopicManager topics_;
  const ConfigManager configs_;
  const FeatureManager features_;
  LogElections log_elections_{config_.settings};
  const BrokerManager brokers_;
  const InSyncManager in_sync_;
  const ReassignmentManager reassignments_;
  const AclManager acls_;
  const ScramManager scram_;
  const DelegationTokenManager tokens_;

  BrokerSessions sessions_;
  // Brokers whose last heartbeat cordoned all their directories. No record below metadata.version 4.3 holds
  // this.
  std::set<std::int32_t> cordoned_;
  std::unique_ptr<MetadataLog> log_;
  std::unique_ptr<MetadataLoader> loader_;     // with all appended records
  std::unique_ptr<MetadataLoader> committed_;  // with all committed records
  std::deque<PendingState> pending_;           // between the two
  VoterHistory named_voters_;
  bool must_name_voters_ = false;  // in the first batch of the next epoch that this node leads
  std::optional<std::vector<std::int32_t>> last_leader_change_;
  VoterAddresses addresses_{config_.node_id, config_.static_voters, config_.bootstrap_nodes};
  bool leader_is_silent_ = false;    // so that an observer asks other nodes
  bool is_joining_ = false;          // adds itself to the voters once
  bool was_voter_ = false;           // by its own log at the start; until it has caught up
  std::int64_t ask_to_vote_ms_ = 0;  // monotonic
  std::unique_ptr<QuorumCore> core_;
  QuorumLink* link_ = nullptr;
  Post post_;
  bool has_caught_up_ = false;
  std::shared_ptr<const MetadataImage> stored_image_;
  bool is_active_ = false;             // has taken over after its election
  std::int64_t committed_end_ = 0;     // the offset after the last batch in committed_
  std::int64_t applied_end_ = 0;       // the offset after the last batch that the loader has replayed
  bool fetches_ = false;               // a request to the leader is under way
  std::int64_t fetch_again_ms_ = 0;    // monotonic
  std::optional<Download> download_;   // a snapshot of the leader
  const Uuid incarnation_id_;          // of this process
  std::int32_t registered_epoch_ = 0;  // in which the leader knows this controller
  ControllerMeasurements measurements_;
  std::atomic<bool> failed_ = false;
  std::atomic<bool> waits_for_space_ = false;
  std::int64_t check_space_ms_ = 0;           // monotonic
  std::optional<HistoryFile> history_;        // with other controllers
  HistoryMark last_batch_;                    // that the loader has replayed
  std::int32_t checked_epoch_ = -1;           // whose leader has the history's mark
  std::atomic<bool> refuses_leader_ = false;  // because it lacks the mark
  Arbitration arbitration_;
  bool is_full_ = false;           // the last append found no space
  bool has_new_settings_ = false;  // that may allow unclean elections
  bool uncommitted_ = false;
  std::int64_t uncommitted_bytes_ = 0;
  std::optional<std::int64_t> leaderless_since_ns_;  // monotonic
  std::int64_t fetched_records_ = 0;
  std::int64_t current_at_ms_ = clock_.monotonic_ms();  // see QuorumStatus
  std::int64_t bytes_since_snapshot_ = 0;
  std::int64_t last_snapshot_ms_ = 0;     // monotonic
  std::int64_t last_append_ms_ = 0;       // monotonic
  std::int64_t last_balance_ms_ = 0;      // monotonic
  std::int64_t last_token_check_ms_ = 0;  // monotonic
};

}  // namespace barnabas::controller
