// The controller without its thread: turns commands and time into records, which the quorum commits.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "controller/balance/balancer.h"
#include "controller/driver/quorum_driver.h"
#include "controller/driver/quorum_follower.h"
#include "controller/driver/voter_changes.h"
#include "controller/driver/voter_enrollment.h"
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

namespace barnabas::controller {

// Used by one thread at a time: Controller's worker, or a test. Decisions see all appended records, committed
// or not. Send a reply only when the high watermark has reached the end that the log had after the decision.
class ActiveController final : QuorumDriver::Listener {
 public:
  ActiveController(storage::LogEnvironment& environment, const Clock& clock, Random& random,
                   const ConfigSchema& schema, const ControllerConfig& config);

  // When it returns, the only voter leads the quorum and the first records of the cluster are committed. With
  // other voters, the leader is elected later, by housekeep().
  MetadataResult<void> start();
  // Gives up leadership and closes the log.
  void stop();

  // Calls `decide_on` with the latest image, and appends and replays the records of its decision. Send the
  // reply after the next commit. If the returned error is set, the records were not written.
  template <class Decide>
  auto decide(Decide&& decide_on) {
    auto decision = decide_on(*replica_.latest());
    ApiError error =
        decision.kraft_version ? voters_.raise_kraft_version(*decision.kraft_version) : ApiError();
    if (error.ok()) error = append(std::move(decision.records));
    return std::pair(std::move(decision.reply), std::move(error));
  }
  // decide() for a command whose reply must be current, even if it changes nothing. A leader that others have
  // replaced does not know it yet, and sees old metadata. So it appends a record, which it cannot commit.
  template <class Decide>
  auto serve(Decide&& decide_on) {
    const std::int64_t before = next_offset();
    auto decided = decide(std::forward<Decide>(decide_on));
    if (decided.second.ok() && next_offset() == before && !quorum_.is_only_voter())
      decided.second = append({protocol::NoOpRecord()});
    return decided;
  }
  ApiError append(MetadataRecords records);
  // See Controller::trouble. Thread-safe.
  std::string_view trouble() const;
  // See Controller::set_stuck_thread. Thread-safe.
  void set_stuck_thread(bool is_stuck) { has_stuck_thread_ = is_stuck; }

  // --- other nodes ---
  // The errors of decide(): the reply holds if it is not set.
  template <class Reply>
  using Decided = std::pair<ApiResult<Reply>, ApiError>;
  // Registers this node's broker, or one of another process if the rules allow it.
  Decided<std::int64_t> register_broker(const BrokerDescription& broker);
  std::pair<ApiError, ApiError> fence_broker(std::int32_t broker, std::int64_t epoch);
  Decided<HeartbeatReply> heartbeat(const BrokerHeartbeat& beat);
  Decided<HealthVerdict> report_vitals(std::int32_t broker, const Vitals& vitals);
  ApiError report_replicas(std::int32_t broker, const ReplicaReport& report);
  ApiError register_controller(const ControllerRegistration& registration);
  FetchedMetadata fetch(const MetadataFetch& fetch);
  FetchedSnapshot fetch(const SnapshotFetch& fetch);

  // Takes part in elections. Fences silent brokers, elects preferred and unclean leaders, writes NoOp
  // records and snapshots, when due. Returns the milliseconds until the next of these; nullopt if none is
  // planned.
  std::optional<std::int64_t> housekeep();
  // Writes a snapshot now, even if none is due.
  MetadataResult<void> write_snapshot();

  // The committed state.
  std::shared_ptr<const MetadataImage> image() const { return replica_.committed().stable(); }
  // The offset of the next record.
  std::int64_t next_offset() const { return replica_.end().offset; }
  // Copies the state of the quorum to measurements().
  void measure_quorum();
  ControllerMeasurements& measurements() { return measurements_; }
  const ControllerMeasurements& measurements() const { return measurements_; }

  MetadataReplica& replica() { return replica_; }
  QuorumDriver& quorum() { return quorum_; }
  const QuorumDriver& quorum() const { return quorum_; }
  VoterChanges& voters() { return voters_; }
  // That of the current leadership. Do not keep the reference.
  balance::Balancer& balancer();
  const TopicManager& topics() const { return topics_; }
  const ConfigManager& configs() const { return configs_; }
  const FeatureManager& features() const { return features_; }
  const BrokerManager& brokers() const { return brokers_; }
  const InSyncManager& in_sync() const { return in_sync_; }
  const SickBrokers& sick_brokers() const { return sick_; }
  std::int32_t node_id() const { return config_.node_id; }
  const ReassignmentManager& reassignments() const { return reassignments_; }
  const AclManager& acls() const { return acls_; }
  const ScramManager& scram() const { return scram_; }
  const DelegationTokenManager& tokens() const { return tokens_; }

 private:
  MetadataResult<void> on_elected() override;
  void on_stepped_down() override;
  void on_leader_changed() override { enrollment_.leader_changed(); }
  void on_arbiter_needed(const VoteRequest& request) override { arbitration_.ask_arbiter(request); }

  MetadataResult<void> write_first_records();
  MetadataResult<MetadataRecords> bootstrap_records() const;
  ApiError append_batch(const MetadataRecords& records);
  IsCordoned cordons(const ConfigSchema& schema) const;
  // With other controllers, the broker of this node registers over the network, as all others do.
  bool is_remote(std::int32_t broker) const { return quorum_.has_link() || broker != config_.node_id; }
  void name_voters();
  void begin_sessions();
  void resign_if_sick();
  void fence_silent_brokers();
  void balance_leaders();
  void elect_unclean_leaders();
  // Returns the milliseconds until the next check; nullopt without tokens.
  std::optional<std::int64_t> remove_expired_tokens();

  const Clock& clock_;
  Random& random_;
  const ControllerConfig config_;
  storage::FileSystem& files_;
  const TopicManager topics_;
  const ConfigManager configs_;
  const FeatureManager features_;
  LogElections log_elections_{config_.settings};
  SickBrokers sick_{config_.settings.sick_backoff_ms};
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
  bool has_new_settings_ = false;         // that may allow unclean elections
  std::int64_t elected_ms_ = 0;           // monotonic
  std::int64_t last_led_ms_ = 0;          // monotonic
  std::int64_t next_resignation_ms_ = 0;  // monotonic
  std::int64_t resignation_pause_ms_ = 0;
  bool knows_own_sickness_ = false;       // this node's broker can tell the next controller
  bool is_sick_without_broker_ = false;   // until the next housekeeping
  std::int64_t last_balance_ms_ = 0;      // monotonic
  std::int64_t last_token_check_ms_ = 0;  // monotonic
  std::atomic<bool> has_stuck_thread_ = false;

  const ControllerRegistration registration_;  // of this process
  ControllerMeasurements measurements_;
  MetadataReplica replica_;
  QuorumDriver quorum_{replica_, files_, clock_, config_, measurements_, *this};
  QuorumFollower follower_{quorum_, replica_, clock_, config_, registration_};
  VoterEnrollment enrollment_{quorum_, replica_, files_, clock_, config_};
  Arbitration arbitration_{quorum_, replica_, clock_, config_};
  VoterChanges voters_{quorum_, replica_, arbitration_, clock_, config_.node_id};
  const IsCordoned is_cordoned_;
  std::unique_ptr<balance::Balancer> balancer_;
  std::int32_t balancer_epoch_ = -1;
};

}  // namespace barnabas::controller
