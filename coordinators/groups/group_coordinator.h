// The broker's group coordinator. It routes each request to the shard of its group, checks the fields that
// all requests have in common, and answers once the log records behind the answer are committed.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/random.h"
#include "common/scheduler.h"
#include "coordinators/groups/commands.h"
#include "coordinators/groups/group_settings.h"
#include "coordinators/groups/regex_resolver.h"
#include "coordinators/groups/shard_host.h"
#include "coordinators/share/persister.h"

namespace barnabas::groups {

// Thread-safe, with one lock per shard. Answer callbacks run on the thread that completes the operation,
// never under a lock. Lives as long as the broker. The constructor's references must outlive this object and
// its last timer.
class GroupCoordinator {
 public:
  GroupCoordinator(const GroupSettings& settings, const Clock& clock, Random& random, Scheduler& scheduler,
                   coordinators::CoordinatorLog& log);
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;
  ~GroupCoordinator() { regexes_->stop(); }

  // Sets the storage for the state of share partitions. Call it once, before the first request. `persister`
  // must outlive this object.
  void use_persister(barnabas::share::Persister& persister) { persister_ = &persister; }

  // --- Partitions of __consumer_offsets ---
  // The number of partitions of the topic; the configured number until the topic exists.
  void set_partition_count(std::int32_t count) { shards_.set_partition_count(count); }
  std::int32_t partition_count() const { return shards_.partition_count(); }
  std::int32_t partition_for(std::string_view group_id) const;
  // This broker became the leader of the partition, or stopped being its leader.
  void on_leader(std::int32_t partition, std::int32_t leader_epoch) { shards_.lead(partition, leader_epoch); }
  void on_resign(std::int32_t partition) { shards_.resign(partition); }
  // True while this broker creates its partitions of the topic. Other brokers may already send clients here,
  // and librdkafka gives up an OffsetFetch after NOT_COORDINATOR. So it gets COORDINATOR_LOAD_IN_PROGRESS.
  void set_creating_topic(bool creates) { is_creating_topic_ = creates; }
  // Drops every group because __consumer_offsets was deleted.
  void on_offsets_topic_deleted() { shards_.resign_all(); }
  // Appends a transaction marker to the partition. With the append, the transaction's offsets take effect
  // (commit) or are dropped (abort). Answers once the marker is committed. Answers NOT_LEADER_OR_FOLLOWER if
  // another broker leads the partition or if it is still loading; the transaction coordinator then retries.
  void end_transaction(std::int32_t partition, const transactions::Marker& marker,
                       Answerer<ErrorCode> answerer);
  // Removes the offsets of deleted topics and the state that share groups keep for them.
  void on_topics_deleted(const std::vector<DeletedTopic>& topics);
  // Removes the expired offsets now instead of at the next check. Returns false if a shard is still loading.
  bool expire_offsets();
  // Replaces the cluster metadata that the groups use.
  void set_cluster(consumer::ClusterViewPtr cluster) { cluster_->store(std::move(cluster)); }
  // Gives up every shard and refuses all later requests. Blocks while an operation holds a shard's lock or a
  // load reads the log. Afterwards nothing here uses the log or the clocks.
  void shut_down() {
    regexes_->stop();
    shards_.shut_down();
  }

  // --- Requests ---
  void join(JoinCommand&& command, JoinAnswerer answerer);
  void sync(SyncCommand&& command, SyncAnswerer answerer);
  void heartbeat(HeartbeatCommand&& command, Answerer<ErrorCode> answerer);
  void leave(LeaveCommand&& command, Answerer<LeaveReply> answerer);
  void consumer_heartbeat(consumer::HeartbeatCommand&& command, Answerer<consumer::HeartbeatReply> answerer);
  void streams_heartbeat(streams::HeartbeatCommand&& command, Answerer<streams::HeartbeatReply> answerer);
  void take_topology_description(const streams::DescriptionCommand& command, Answerer<MemberReply> answerer);

  // --- Offsets ---
  void commit_offsets(CommitCommand&& command, Answerer<CommitReply> answerer);
  void commit_in_transaction(TransactionalCommitCommand&& command, Answerer<CommitReply> answerer);
  void fetch_offsets(FetchOffsetsCommand&& command, Answerer<FetchOffsetsReply> answerer);
  void delete_offsets(DeleteOffsetsCommand&& command, Answerer<DeleteOffsetsReply> answerer);
  // Lists the groups that this broker coordinates.
  void list(GroupFilter filter, Answerer<ListReply> answerer);
  // Answers in the order of `group_ids`.
  void describe(std::vector<std::string> group_ids, Answerer<std::vector<GroupDescription>> answerer);
  void describe_consumers(std::vector<std::string> group_ids,
                          Answerer<std::vector<consumer::Description>> answerer);
  void describe_shares(std::vector<std::string> group_ids,
                       Answerer<std::vector<share::Description>> answerer);
  void describe_streams(std::vector<std::string> group_ids,
                        Answerer<std::vector<streams::Description>> answerer);
  void delete_groups(std::vector<std::string> group_ids, Answerer<std::vector<DeletedGroup>> answerer);

  // --- Share groups ---
  // Answers first and then initializes share-partition state that the group lacks.
  void share_heartbeat(share::HeartbeatCommand&& command, Answerer<share::HeartbeatReply> answerer);
  // The partitions with initialized state; none if the group does not exist.
  void share_partitions(const std::string& group_id, Answerer<share::InitializedPartitions> answerer);
  void alter_share_offsets(share::AlterOffsetsCommand&& command, Answerer<share::AlterOffsetsReply> answerer);
  void delete_share_offsets(share::DeleteOffsetsCommand&& command,
                            Answerer<share::DeleteOffsetsReply> answerer);

  const GroupSettings& settings() const { return settings_; }
  // Summed over the shards, for metrics.
  GroupCounts counts() const;
  // Appends the latest causes of rebalances, since this broker coordinates the groups.
  void copy_causes_to(std::vector<ClientEvent>& all) const;
  // Milliseconds to load a partition.
  const Summary& load_times() const { return *shards_.environment().load_times; }

 private:
  using HostPtr = std::shared_ptr<ShardHost>;

  HostPtr host_of(std::string_view group_id) const { return shards_.host(partition_for(group_id)); }
  std::vector<HostPtr> hosts() const { return shards_.all(); }

  // Runs `operation` in the group's shard, or answers with the reason why that is not possible.
  template <class Reply, class Operation>
  void run_for(std::string_view group_id, Answerer<Reply>& answerer, Operation operation);

  // Answers with what `describe` returns for each group, called with its shard and id, in the order of
  // `group_ids`. An empty id is refused with `for_empty_id` unless that is kNone.
  template <class Description, class Describe>
  void describe_each(const std::vector<std::string>& group_ids, ErrorCode for_empty_id,
                     Answerer<std::vector<Description>> answerer, Describe describe);

  // Removes the state of a share group's partitions before the group itself.
  void delete_group(const std::string& group_id, Answerer<ErrorCode> answerer);

  const GroupSettings settings_;
  barnabas::share::Persister* persister_ = nullptr;
  // Shared with the shards.
  const std::shared_ptr<std::atomic<consumer::ClusterViewPtr>> cluster_;
  Scheduler& scheduler_;
  const coordinators::CoordinatorLog& log_;
  const std::shared_ptr<RegexResolver> regexes_;
  std::atomic<bool> is_creating_topic_ = false;
  ShardTable shards_;
};

}  // namespace barnabas::groups
