// The rules of consumer groups (KIP-848), as in Kafka 4.3's coordinator: ConsumerGroupHeartbeat 0-1, the
// removal of members, and descriptions of groups. Rules read the state of the groups, write records and
// answer. The state changes when the records are replayed.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "common/random.h"
#include "coordinators/groups/classic_group.h"
#include "coordinators/groups/consumer/cluster_view.h"
#include "coordinators/groups/consumer/commands.h"
#include "coordinators/groups/consumer/group.h"
#include "coordinators/groups/consumer/regexes.h"
#include "coordinators/groups/consumer/settings.h"
#include "coordinators/groups/consumer/target_assignment.h"
#include "coordinators/groups/heartbeats/shard_groups.h"

namespace barnabas::groups::consumer {

inline constexpr std::string_view kGroupType = "consumer";  // the group type in ListGroups

struct SoftState : GroupSoftState {
  coordinators::Deadline& regexes() { return group_timer; }  // armed until they are resolved
  Timing timing;                                             // at checked_version
  std::deque<std::string> left;                              // ids of the members that left last, by request
  TopicFilter may_see;  // of the member whose heartbeat armed regexes(), as in Kafka
};

// The consumer groups of one shard. Used under the shard's lock. The constructor's references must outlive
// this object.
class Protocol : public ShardGroups<Group, SoftState> {
 public:
  using View = std::function<ClusterViewPtr()>;  // returns the newest view, never null

  Protocol(Settings settings, View view, Random& random)
      : settings_(std::move(settings)), view_(std::move(view)), random_(random) {}

  // --- Requests ---
  // The fast path for heartbeats that change nothing, as nearly all do. nullopt if the heartbeat may change
  // something: then call heartbeat().
  std::optional<HeartbeatReply> steady(const HeartbeatCommand& command, Instant now);
  // Handles a member that joins, stays or leaves. The answer is valid once the records are in the log.
  HeartbeatReply heartbeat(const HeartbeatCommand& command, Instant now, Records& records);
  // The same for a group that does not exist yet: the records so far create it from a classic group.
  HeartbeatReply heartbeat(const HeartbeatCommand& command, const Group& group, Instant now,
                           Records& records);

  // Answers a command for which is_partial_join() is true.
  HeartbeatReply answer_partial_join(const HeartbeatCommand& command) const;

  // Requests of members that use the classic protocol.
  JoinReply join_classic(const JoinCommand& command, const Group& group, Instant now, Records& records);
  SyncReply sync_classic(const SyncCommand& command, const Group& group, Instant now);
  ErrorCode heartbeat_classic(const groups::HeartbeatCommand& command, const Group& group, Instant now);
  LeaveReply leave_classic(const LeaveCommand& command, const Group& group, Instant now, Records& records);
  // Converts a live classic group to a consumer group, which the member joins. The caller writes the
  // tombstone of the classic group.
  HeartbeatReply upgrade(const HeartbeatCommand& command, const ClassicGroup& classic, Instant now,
                         Records& records);
  // Converts the group without its `leaving` members to a classic group, if all other members use the classic
  // protocol. take_downgrade() then returns the new group. False if the group is not converted.
  bool downgrade(const Group& group, const std::vector<const Member*>& leaving, Instant now,
                 Records& records);
  // The classic group that replaces a consumer group whose last member of the consumer protocol has gone. The
  // records so far remove the consumer group.
  struct Downgrade {
    GroupMetadataRecord record;       // the classic group, to be written with them
    std::string_view rebalances_for;  // the reason to rebalance; empty if there is none
  };
  std::optional<Downgrade> take_downgrade() { return std::exchange(downgrade_, std::nullopt); }

  // --- Groups ---
  Description describe(const Group& group) const;
  const Settings& settings() const { return settings_; }
  ClusterViewPtr cluster() const { return view_(); }

  // --- Time ---
  // Handles every timer but kRegexes, which takes too long to run under a shard's lock.
  void run(const TimerEvent& event, Instant now, Records& records);
  // The expressions to resolve for a kRegexes timer; nullopt if the group is gone. The group gets no other
  // kRegexes event until resolve().
  std::optional<Expressions> expressions(const std::string& group_id);
  void resolve(const Expressions& expressions, MatchingTopics&& found, Instant now, Records& records);

  // --- State ---
  void replay(const Record& record);
  // Call after the last record of the log has been replayed. Starts the sessions.
  void loaded(Instant now);

 private:
  friend class Heartbeat;

  HeartbeatReply leave(const HeartbeatCommand& command, Instant now, Records& records);
  // Removes members and raises the group epoch, or converts the remaining group to a classic one.
  void fence(const Group& group, const std::vector<const Member*>& members, Instant now, Records& records);
  std::optional<HeartbeatReply> refuse_upgrade(const ClassicGroup& classic) const;
  bool can_downgrade(const Group& group, const std::vector<const Member*>& leaving) const;
  void await_join(const Group& group, const Member& member, Instant now);

  const Settings settings_;
  const View view_;
  Random& random_;
  TopicHashes hashes_;
  std::optional<Downgrade> downgrade_;
};

// Validates a heartbeat before any group is looked up. nullopt if it is valid.
std::optional<MemberReply> refuse(const HeartbeatCommand& command, const Settings& settings);

// Whether the only member of a group, which was assigned everything when it joined, should return at the next
// assignment: members that started together with it may wait for its partitions.
bool may_get_company(const Group& group, const Timing& timing, Instant now);

// Whether a join omits fields that only the heartbeat of a current member may omit. Such a join is refused,
// but with an error that depends on the group (Protocol::answer_partial_join). librdkafka 2.15 sends it when
// the response to its leaving arrives before the next change of its subscription.
bool is_partial_join(const HeartbeatCommand& command);

}  // namespace barnabas::groups::consumer
