// The controller of this node: the only writer of the cluster's metadata.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/random.h"
#include "common/uuid.h"
#include "controller/balance/changes.h"
#include "controller/commands.h"
#include "controller/config_schema.h"
#include "controller/controller_config.h"
#include "controller/image/image_changes.h"
#include "controller/image/metadata_image.h"
#include "controller/measurements.h"
#include "controller/metadata_error.h"
#include "controller/metadata_writer.h"
#include "controller/node_commands.h"
#include "controller/quorum/quorum_core.h"
#include "controller/quorum/quorum_description.h"
#include "controller/quorum/quorum_link.h"
#include "controller/quorum/voter_set.h"
#include "controller/record.h"

namespace barnabas::storage {
struct LogEnvironment;
}

namespace barnabas::controller {

// Has one thread, which owns all state and is the only one that accesses the metadata log. Every method but
// start and stop may be called from any thread and does not block. Commands are queued; queued commands share
// one fsync. A callback is called once, on the controller's thread, after the change is committed and
// published; it must not block. After stop() the callback runs on the caller's thread, with NOT_CONTROLLER.
// A node that is not the active controller refuses commands with the same error.
//
// The log environment, clock, random source and schema must outlive the controller.
class Controller final : public MetadataWriter {
 public:
  // Gets the newest committed image and the changes since the previous call; the first call lists everything.
  using Publisher = std::move_only_function<void(std::shared_ptr<const MetadataImage>, const ImageChanges&)>;

  Controller(storage::LogEnvironment& environment, const Clock& clock, Random& random,
             const ConfigSchema& schema, ControllerConfig config);
  ~Controller() override;
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  // Reads snapshot and log, wins the election, writes the first records of a new cluster, publishes the first
  // image and starts the thread. The error says why this directory cannot be used. `publisher` is first
  // called from start(), then on the controller's thread, in log order. Each image is published before the
  // replies to the commands that it contains.
  MetadataResult<void> start(Publisher publisher);
  // Completes the queued commands, writes a snapshot if one is due and closes the log. Idempotent.
  void stop();

  // Allows a quorum of several voters. Call before start(); the link must outlive this object.
  void connect(QuorumLink& link);
  // Whether this node is the active controller, which accepts commands.
  bool is_active() const;

  // The newest published image; never null after start().
  std::shared_ptr<const MetadataImage> image() const;
  // Whether an image has reached what the quorum had committed; earlier ones may be old or empty. The
  // publisher is called when this becomes true, also without changes.
  bool has_caught_up() const;
  // The state after the whole log, committed or not. Call from the publisher. Null from the second call on.
  std::shared_ptr<const MetadataImage> take_stored_image();
  // Why this controller takes no part in the quorum, as a sentence; empty if it does.
  std::string_view trouble() const;
  const ControllerMeasurements& measurements() const;

  // --- brokers ---
  // Registers a broker's process, fenced; the reply is the broker epoch. Brokers other than this node's must
  // then send heartbeats.
  void register_broker(BrokerDescription broker, Done<ApiResult<std::int64_t>> done);
  // For a broker whose process is known to have ended. The next one may register at once.
  void fence_broker(std::int32_t broker, std::int64_t broker_epoch, Done<ApiError> done);
  // Unfences the broker and elects leaders for its leaderless partitions.
  void unfence_broker(std::int32_t broker, std::int64_t broker_epoch, Done<ApiError> done);
  // Moves leadership away from the broker and removes it from all in-sync replica sets.
  void begin_controlled_shutdown(std::int32_t broker, std::int64_t broker_epoch, Done<ApiError> done);
  void heartbeat(BrokerHeartbeat beat, Done<ApiResult<HeartbeatReply>> done);
  // The part of a heartbeat that concerns health, for this process.
  void report_vitals(std::int32_t broker, Vitals vitals, Done<ApiResult<HealthVerdict>> done);
  // While an I/O thread of this process is stuck, some nodes cannot reach this controller. So it resigns, and
  // campaigns last.
  void set_stuck_thread(bool is_stuck);
  // For the broker of this process, which sends no heartbeats. It repeats the report while that applies.
  void report_replicas(std::int32_t broker, ReplicaReport report);
  void unregister_broker(std::int32_t broker, Done<ApiError> done);
  void unregister_controller(std::int32_t id, Done<ApiError> done);
  // `online` holds the broker's log directories that have not failed.
  void change_directories(std::int32_t broker, std::int64_t broker_epoch, std::vector<Uuid> online,
                          Done<ApiError> done);
  // Records which log directory holds each replica, for a broker with several directories.
  void assign_directories(std::int32_t broker, std::int64_t broker_epoch,
                          std::vector<ReplicaDirectory> replicas, Done<ApiError> done) override;

  // Changes that the leader of partitions proposes. An error for all of them means a stale broker epoch.
  void alter_partitions(std::int32_t broker, std::int64_t broker_epoch,
                        std::vector<AlterPartition> partitions,
                        Done<ApiResult<std::vector<AlteredPartition>>> done) override;

  // --- nodes that follow the metadata ---
  // Replies when there are records to show, or after the fetch's time to wait.
  void fetch_metadata(MetadataFetch fetch, Done<FetchedMetadata> done);
  void fetch_snapshot(SnapshotFetch fetch, Done<FetchedSnapshot> done);

  // --- other controllers ---
  void vote(VoteRequest request, Done<VoteAnswer> done);
  void note_leader(LeaderNotice leader, Done<LeaderNotice> done);
  void note_resignation(LeaderNotice leader, std::vector<ReplicaKey> successors);
  void register_controller(ControllerRegistration registration, Done<ApiError> done);
  // Changes of the voters (KIP-853). `waits`: reply after the commit.
  void add_voter(Voter voter, bool waits, Done<ApiError> done);
  void remove_voter(ReplicaKey voter, Done<ApiError> done);
  void update_voter(std::int32_t leader_epoch, Voter voter, Done<ApiError> done);

  // --- topics ---
  void create_topics(CreateTopicsCommand command, Done<std::vector<CreatedTopic>> done) override;
  // Topics are looked up by id if it is not zero, else by name.
  void delete_topics(std::vector<DeletedTopic> topics, Done<std::vector<DeletedTopic>> done);
  void create_partitions(CreatePartitionsCommand command, Done<std::vector<NamedResult>> done);
  void elect_leaders(ElectLeadersCommand command, Done<std::vector<ElectedPartition>> done);
  void reassign_partitions(ReassignPartitionsCommand command, Done<std::vector<ReassignedPartition>> done);

  // --- changes that the controller plans itself ---
  // Both may first wait for the sizes of the brokers' logs: see balance/README.md.
  void change_nodes(balance::ChangeCommand command, Done<ApiResult<balance::ChangeReply>> done);
  void describe_nodes(Done<ApiResult<balance::ClusterStatus>> done);

  // --- security: stored and described; nothing is enforced here ---
  // One result per entry, or per filter, in order.
  void create_acls(std::vector<AclEntry> entries, Done<std::vector<ApiError>> done);
  void delete_acls(std::vector<AclFilter> filters, Done<std::vector<DeletedAcls>> done);
  // One result per user.
  void alter_scram_credentials(AlterScramCommand command, Done<std::vector<NamedResult>> done);
  // Writes the records that `decide` returns for the newest image, which it gets on the controller's thread.
  void write(std::function<MetadataRecords(const MetadataImage&)> decide, Done<ApiError> done);
  // The reply of the last two is the time at which the token expires now.
  void create_token(CreateTokenCommand command, Done<ApiResult<NewToken>> done);
  void renew_token(ChangeTokenCommand command, Done<ApiResult<std::int64_t>> done);
  void expire_token(ChangeTokenCommand command, Done<ApiResult<std::int64_t>> done);
  // One error per entity, in order.
  void alter_client_quotas(AlterQuotasCommand command, Done<std::vector<ApiError>> done);

  // --- the rest ---
  void alter_configs(AlterConfigsCommand command, Done<std::vector<AlteredResource>> done) override;
  void update_features(UpdateFeaturesCommand command, Done<ApiResult<std::vector<NamedResult>>> done);
  void allocate_producer_ids(std::int32_t broker, std::int64_t broker_epoch,
                             Done<ApiResult<ProducerIdBlock>> done) override;
  // The state that DescribeQuorum returns.
  void describe_quorum(Done<QuorumDescription> done);

 private:
  class Worker;
  std::unique_ptr<Worker> worker_;
};

}  // namespace barnabas::controller
