#include "coordinators/groups/consumer/protocol.h"

#include <algorithm>

#include "common/logging.h"
#include "common/strings/text.h"
#include "coordinators/groups/consumer/classic_bridge.h"
#include "coordinators/groups/consumer/reconciliation.h"
#include "coordinators/groups/consumer_subscription.h"
#include "coordinators/groups/heartbeats/assignment.h"
#include "coordinators/groups/heartbeats/descriptions.h"
#include "coordinators/groups/heartbeats/heartbeat.h"
#include "coordinators/groups/heartbeats/member_records.h"
#include "coordinators/groups/heartbeats/next_heartbeat.h"
#include "coordinators/groups/heartbeats/refusals.h"

namespace barnabas::groups::consumer {
namespace {

const Logger consumer_logger("broker.groups.consumer.Protocol");

// Delays the answer to a changed subscription about as long as Kafka takes. librdkafka 2.15 loses its
// subscription if partitions are revoked while the application, which has just changed the subscription,
// unsubscribes.
constexpr std::int32_t kChangedSubscriptionDelayMs = 5;

// Whether the heartbeat contains no news. Ignores the owned partitions, because the caller accepts only
// members that have their whole target assignment.
bool says_nothing_new(const HeartbeatCommand& command, const Member& member) {
  return !command.topics && !command.regex && !command.assignor && !command.rack_id && !command.classic &&
         command.rebalance_timeout_ms == -1 && member.has(command);
}

bool reports_assignment(const HeartbeatCommand& command, const Member& member) {
  return command.owned && *command.owned == without_epochs(member.assigned);
}

// Enough to recognize members that return within milliseconds.
constexpr std::size_t kRememberedLeavers = 16;

}  // namespace

// --- Members that join or stay ---

std::optional<MemberReply> refuse(const HeartbeatCommand& command, const Settings& settings) {
  const std::int32_t epoch = command.member_epoch;
  const auto blank = [](const std::optional<std::string>& text) { return text && is_blank(*text); };
  if ((command.needs_member_id || epoch > 0 || epoch == kLeaveEpoch) && is_blank(command.member_id)) {
    return invalid("The request needs a MemberId.");
  }
  if (is_blank(command.group_id)) return invalid("GroupId can't be empty.");
  if (blank(command.instance_id)) return invalid("InstanceId is set but empty.");
  if (blank(command.rack_id)) return invalid("RackId is set but empty.");
  if (epoch == kJoinEpoch) {
    if (command.rebalance_timeout_ms == -1) {
      return invalid("A joining member must send RebalanceTimeoutMs.");
    }
    if (!command.owned || !command.owned->empty()) {
      return invalid("A joining member must send an empty list of TopicPartitions.");
    }
    if (!command.topics && !command.regex) {
      return invalid("A joining member must send SubscribedTopicNames or SubscribedTopicRegex.");
    }
  } else if (epoch == kStaticLeaveEpoch) {
    if (!command.instance_id) return invalid("A static member must send its InstanceId.");
  } else if (epoch < kStaticLeaveEpoch) {
    return invalid("MemberEpoch is invalid.");
  }
  const auto& known = settings.assignors;
  if (command.assignor && std::find(known.begin(), known.end(), *command.assignor) == known.end()) {
    std::string names;
    for (const std::string& name : known) names += (names.empty() ? "" : ", ") + name;
    return MemberReply(
        ErrorCode::kUnsupportedAssignor,
        concat("ServerAssignor ", *command.assignor, " is not supported. Supported assignors: ", names, "."));
  }
  if (std::max(command.group_id.size(), command.member_id.size()) > kMaxKeyTextBytes ||
      (command.regex && command.regex->size() > kMaxKeyTextBytes)) {
    return invalid("GroupId, MemberId or SubscribedTopicRegex is too long.");
  }
  return std::nullopt;
}

bool is_partial_join(const HeartbeatCommand& command) {
  return command.member_epoch == kJoinEpoch && command.rebalance_timeout_ms == -1 && !command.owned &&
         !is_blank(command.member_id);
}

HeartbeatReply Protocol::answer_partial_join(const HeartbeatCommand& command) const {
  const auto soft = soft_.find(command.group_id);
  const bool has_left = soft != soft_.end() && std::find(soft->second.left.begin(), soft->second.left.end(),
                                                         command.member_id) != soft->second.left.end();
  if (!has_left) return *refuse(command, settings_);
  // INVALID_REQUEST would be fatal for the client. UNKNOWN_MEMBER_ID makes it join again with all fields.
  return unknown_member(command.member_id, command.group_id);
}

class Heartbeat : public GroupHeartbeat<Protocol, HeartbeatCommand, Record> {
 public:
  using GroupHeartbeat::GroupHeartbeat;

  HeartbeatReply run() {
    if (auto refused = find_member()) return std::move(*refused);
    updated_ = *before_;
    take_changes();
    const bool names_changed = updated_.topics != before_->topics;
    if (updated_ != *before_) records_.push_back(member_record(group_.id(), updated_));
    if (auto refused = update_regexes()) return std::move(*refused);
    epoch_ = group_.epoch();
    homogeneous_ = group_.homogeneous();
    const bool raise = names_changed || regexes_ == Regexes::kChangedAndResolved;
    if (raise || !soft_.is_checked(cluster_->version(), epoch_)) compare_topics(raise);
    update_target();
    if (auto refused = take_assignment(names_changed || regexes_ != Regexes::kUnchanged)) {
      return std::move(*refused);
    }
    start_session(updated_.id,
                  updated_.classic ? updated_.classic->session_timeout_ms : timing_.session_timeout_ms);
    HeartbeatReply out = reply();
    if (names_changed && !joins() && out.assignment) out.delay_ms = kChangedSubscriptionDelayMs;
    return out;
  }

 private:
  enum class Regexes : std::uint8_t { kUnchanged, kChanged, kChangedAndResolved };

  // --- The member ---

  std::optional<MemberReply> find_member() {
    const std::int32_t limit = protocol_.settings_.max_size;
    const bool returns = command_.instance_id && group_.static_member(*command_.instance_id) != nullptr;
    if (group_.is_full(limit) && group_.find(command_.member_id) == nullptr && !returns) {
      return group_is_full(kGroupType, limit);
    }
    id_ = command_.member_id.empty() ? Uuid::random(protocol_.random_).to_string() : command_.member_id;
    return command_.instance_id ? find_static_member(*command_.instance_id) : find_dynamic_member();
  }

  std::optional<MemberReply> find_dynamic_member() {
    if (auto refused = start_from(group_.find(id_), id_)) return refused;
    if (joins()) {
      consumer_logger.info("[GroupId ", group_.id(), "] Member ", id_, " joins with the consumer protocol.");
    }
    return check_epoch();
  }

  std::optional<MemberReply> find_static_member(const std::string& instance_id) {
    const std::string* holder = group_.static_member(instance_id);
    const Member* known = holder != nullptr ? group_.find(*holder) : nullptr;
    // A classic member with a member id is rejoining, not new.
    const bool is_new = joins() && !(command_.classic && !command_.member_id.empty()) &&
                        !(known != nullptr && holds_instance(*known, id_));
    if (is_new && known != nullptr) return replace_static_member(*known);
    if (is_new) {
      start_from(group_.find(id_), id_);
      consumer_logger.info("[GroupId ", group_.id(), "] Static member ", id_, " with instance id ",
                           instance_id, " joins with the consumer protocol.");
      return std::nullopt;
    }
    if (auto refused = refuse_instance(known, id_, instance_id)) return refused;
    before_ = known;
    return check_epoch();
  }

  std::optional<MemberReply> check_epoch() const {
    if (command_.classic) return std::nullopt;
    return groups::check_epoch(kGroupType, *before_, command_.member_epoch, [&] {
      return !command_.owned || is_within(*command_.owned, before_->assigned, before_->pending_revocation);
    });
  }

  // A new process replaces the static member and inherits its assignment.
  std::optional<MemberReply> replace_static_member(const Member& old) {
    if (!command_.classic && !old.is_classic() && old.epoch != kStaticLeaveEpoch) {
      return unreleased_instance(old, id_, *old.instance_id);
    }
    fresh_ =
        replace_member<CurrentRecord, TargetRecord, MemberRecord>(group_, old, id_, target_record, records_);
    before_ = &fresh_;
    consumer_logger.info("[GroupId ", group_.id(), "] The instance ", *old.instance_id,
                         " returns with the consumer protocol as member ", id_, ", in place of ", old.id,
                         ".");
    return std::nullopt;
  }

  void take_changes() {
    if (command_.instance_id) updated_.instance_id = command_.instance_id;
    updated_.take(command_);
    if (command_.rebalance_timeout_ms != -1) updated_.rebalance_timeout_ms = command_.rebalance_timeout_ms;
    if (command_.assignor) updated_.assignor = command_.assignor;
    if (command_.topics) updated_.topics = {command_.topics->begin(), command_.topics->end()};
    if (command_.regex) updated_.regex = command_.regex;
    updated_.classic = command_.classic;
  }

  // --- Regular expressions ---

  std::optional<MemberReply> update_regexes() {
    bool refresh = false;
    if (updated_.regex != before_->regex) {
      regexes_ = Regexes::kChanged;
      if (before_->has_regex() && group_.subscribers_of(*before_->regex) == 1) {
        records_.push_back(regex_tombstone(group_.id(), *before_->regex));
      }
      if (updated_.has_regex()) {
        if (group_.subscribers_of(*updated_.regex) == 0) {
          if (command_.regex_error) {
            return MemberReply(ErrorCode::kInvalidRegularExpression,
                               concat("SubscribedTopicRegex `", *updated_.regex,
                                      "` does not compile: ", *command_.regex_error, "."));
          }
          refresh = true;
        } else if (group_.resolved(*updated_.regex) != nullptr) {
          regexes_ = Regexes::kChangedAndResolved;
        }
      } else if (before_->has_regex()) {
        regexes_ = Regexes::kChangedAndResolved;
      }
    }
    if (refresh || !group_.regexes().empty()) maybe_resolve(refresh);
    return std::nullopt;
  }

  void maybe_resolve(bool refresh) {
    if (soft_.regexes().armed()) return;
    const auto& resolved = group_.resolved();
    if (!resolved.empty()) {
      const ResolvedRegex& last = resolved.begin()->second;
      const std::int64_t pause_ms = timing_.prompt ? kPromptRegexRefreshMs : kMinRegexRefreshMs;
      if (now_.wall_ms <= last.timestamp_ms + pause_ms) return;
      refresh |= now_.wall_ms > last.timestamp_ms + protocol_.settings_.regex_refresh_interval_ms;
    } else {
      refresh = true;
    }
    Counts regexes = group_.regexes();
    if (before_->has_regex() && regexes.contains(*before_->regex)) add_to(regexes, *before_->regex, -1);
    if (updated_.has_regex()) add_to(regexes, *updated_.regex, 1);
    const std::int64_t version = resolved.empty() ? 0 : resolved.begin()->second.version;
    refresh |= regexes.size() != resolved.size() || version < cluster_->newest_topic_version();
    if (!refresh || regexes.empty()) return;
    soft_.may_see = command_.may_see;
    // The deadline runs once this heartbeat is in the log.
    protocol_.deadlines_.set(soft_.regexes(), now_.mono_ms,
                             {.timer = Timer::kRegexes, .group_id = group_.id()});
  }

  // --- Epoch and target ---

  void compare_topics(bool raise) {
    const Subscriptions subscriptions = group_.subscriptions_with(before_, &updated_);
    Counts regexes = group_.regexes();
    if (before_->regex != updated_.regex) {
      if (before_->has_regex() && regexes.contains(*before_->regex)) add_to(regexes, *before_->regex, -1);
      if (updated_.has_regex()) add_to(regexes, *updated_.regex, 1);
    }
    std::size_t members = group_.members().size();
    const bool takes_place = updated_.instance_id && group_.static_member(*updated_.instance_id) != nullptr;
    if (group_.find(updated_.id) == nullptr && !takes_place) ++members;
    homogeneous_ = is_homogeneous(regexes, subscriptions, members);
    const std::uint64_t hash = protocol_.hashes_.of(subscriptions, *cluster_);
    update_epoch<EpochRecord>(consumer_logger, raise, hash, cluster_->version());
    soft_.timing = timing_;
    if (group_.has_partition_metadata()) records_.push_back(tombstone<PartitionMetadataRecord>(group_.id()));
  }

  void update_target() {
    const bool too_early = group_.is_too_early(timing_.assignment_interval_ms, now_.wall_ms);
    if (group_.target_epoch() >= epoch_ || too_early) {
      target_epoch_ = group_.target_epoch();
      const std::string* holder = &updated_.id;
      if (updated_.instance_id) holder = group_.static_member(*updated_.instance_id);
      if (holder != nullptr) target_ = group_.target(*holder);
      return;
    }
    Counts wishes = group_.assignors();
    if (before_->assignor && wishes.contains(*before_->assignor)) add_to(wishes, *before_->assignor, -1);
    if (updated_.assignor) add_to(wishes, *updated_.assignor, 1);
    const std::string name = Group::preferred(wishes).value_or(protocol_.settings_.assignors.front());
    const Assignor* assignor = find_assignor(name);
    if (assignor == nullptr) assignor = find_assignor("uniform");  // the log names another one
    target_epoch_ = epoch_;
    target_ =
        assign_target(group_, updated_, epoch_, homogeneous_, *assignor, *cluster_, now_.wall_ms, records_);
    consumer_logger.info("[GroupId ", group_.id(), "] Assigned the partitions for epoch ", epoch_, " with '",
                         assignor->name(), "' assignor.");
  }

  std::optional<MemberReply> take_assignment(bool subscription_changed) {
    if (has_missed_epoch() || (!subscription_changed && updated_.is_reconciled_to(target_epoch_)))
      return std::nullopt;
    const auto changed = reconcile(
        updated_, {group_, *cluster_, target_epoch_, target_, subscription_changed, command_.owned});
    if (!changed) return unknown_state(kGroupType, "partitions");
    if (!*changed) return std::nullopt;
    records_.push_back(current_record(group_.id(), updated_));
    start_rebalance();
    return std::nullopt;
  }

  // Whether other members may own the partitions that the next assignment gives to this member.
  bool waits_for_others() const {
    const std::size_t itself = group_.find(updated_.id) != nullptr ? 1 : 0;
    return updated_.assigned.empty() && group_.members().size() > itself;
  }

  // The time until the event that the member waits for may have happened; nullopt if it waits for nothing.
  std::optional<std::int64_t> wait_ms() const {
    if (!timing_.prompt) return std::nullopt;
    const std::int64_t until_assignment_ms = next_assignment_ms(timing_.assignment_interval_ms);
    if (target_epoch_ < epoch_) return until_assignment_ms + (waits_for_others() ? kHandOverMs : 0);
    if (updated_.has_regex() && soft_.regexes().armed()) return kResolvingMs;
    const bool waits = updated_.state == MemberState::kUnreleasedPartitions;
    if (waits && is_target_recent(timing_.heartbeat_interval_ms)) return kSoonMs;
    return may_get_company(group_, timing_, now_) ? std::optional(until_assignment_ms) : std::nullopt;
  }

  HeartbeatReply reply() {
    auto out = accepted<HeartbeatReply>(updated_.id, updated_.epoch,
                                        next_heartbeat_ms(timing_.heartbeat_interval_ms, wait_ms()));
    const bool says_all =
        command_.rebalance_timeout_ms != -1 && (command_.topics || command_.regex) && command_.owned;
    const bool is_news = joins() || has_missed_epoch() || updated_.assigned != before_->assigned;
    bool& has_confirmed = timers(updated_.id).has_confirmed;
    has_confirmed = (has_confirmed && !is_news) || reports_assignment(command_, updated_);
    // A repeat must not look like the result of a delayed assignment, so it waits for that.
    if ((has_confirmed || target_epoch_ < epoch_) && !is_news && !says_all) return out;
    TopicPartitions& assignment = out.assignment.emplace();
    for (const auto& [topic, partitions] : updated_.assigned) {
      for (const auto& [partition, since] : partitions) assignment[topic].push_back(partition);
    }
    return out;
  }

  const ClusterViewPtr cluster_ = protocol_.view_();
  const Timing timing_ = cluster_->timing(group_.id());

  std::string id_;
  Regexes regexes_ = Regexes::kUnchanged;
  bool homogeneous_ = true;
  TopicPartitions target_;
};

HeartbeatReply Protocol::heartbeat(const HeartbeatCommand& command, const Group& group, Instant now,
                                   Records& records) {
  return run_heartbeat(Heartbeat(*this, command, group, now, records), records);
}

HeartbeatReply Protocol::heartbeat(const HeartbeatCommand& command, Instant now, Records& records) {
  if (command.leaves()) return leave(command, now, records);
  return join_or_stay<HeartbeatReply>(
      command, "Consumer group", [&](const Group& group) { return heartbeat(command, group, now, records); });
}

// --- The fast path for heartbeats that change nothing ---

bool may_get_company(const Group& group, const Timing& timing, Instant now) {
  return timing.prompt && group.members().size() == 1 &&
         now.wall_ms < group.target_timestamp_ms() + timing.assignment_interval_ms;
}

// Gives the same answer as heartbeat(), without copying the member.
std::optional<HeartbeatReply> Protocol::steady(const HeartbeatCommand& command, Instant now) {
  if (command.member_epoch <= kJoinEpoch) return std::nullopt;
  const auto group = groups_.find(command.group_id);
  if (group == groups_.end() || !group->second.regexes().empty()) return std::nullopt;
  const Member* member = group->second.find(command.member_id);
  if (member == nullptr || member->is_classic() || member->instance_id != command.instance_id ||
      member->epoch != command.member_epoch || !says_nothing_new(command, *member)) {
    return std::nullopt;
  }
  const std::int32_t target_epoch = group->second.target_epoch();
  if (group->second.epoch() != target_epoch || !member->is_reconciled_to(target_epoch)) return std::nullopt;
  const auto soft = soft_.find(command.group_id);
  const ClusterViewPtr cluster = view_();
  if (soft == soft_.end() || !soft->second.is_checked(cluster->version(), target_epoch)) return std::nullopt;
  const auto timers = soft->second.timers.find(command.member_id);
  const Timing& timing = soft->second.timing;
  if (may_get_company(group->second, timing, now)) return std::nullopt;
  if (timers == soft->second.timers.end()) return std::nullopt;
  bool& has_confirmed = timers->second.has_confirmed;
  has_confirmed = has_confirmed || reports_assignment(command, *member);
  if (!has_confirmed ||
      !deadlines_.move(timers->second[Timer::kSession], now.mono_ms + timing.session_timeout_ms)) {
    return std::nullopt;
  }
  return accepted<HeartbeatReply>(member->id, member->epoch, idle_heartbeat_ms(timing, now.mono_ms));
}

// --- Classic members ---
// JoinGroup, SyncGroup, Heartbeat and LeaveGroup of members that use the classic protocol in a consumer
// group. Their generation is the member epoch.

namespace {

bool speaks_with_all(const Group& group, const JoinCommand& command) {
  if (command.protocol_type != kConsumerProtocolType) return false;
  return std::any_of(command.protocols.begin(), command.protocols.end(), [&](const MemberProtocol& protocol) {
    const auto found = group.classic_protocols().find(protocol.name);
    const std::int32_t speakers = found == group.classic_protocols().end() ? 0 : found->second;
    return speakers == static_cast<std::int32_t>(group.classic_members());
  });
}

// Sets `member` and returns kNone, or returns the reason why the request is refused.
ErrorCode find_classic(const Group& group, const std::string& member_id,
                       const std::optional<std::string>& instance_id, std::int32_t generation_id,
                       const Member*& member) {
  member = group.find(member_id);
  if (instance_id) {
    const std::string* holder = group.static_member(*instance_id);
    if (holder == nullptr) return ErrorCode::kUnknownMemberId;
    if (*holder != member_id) return ErrorCode::kFencedInstanceId;
  }
  if (member == nullptr || !member->is_classic()) return ErrorCode::kUnknownMemberId;
  return member->epoch == generation_id ? ErrorCode::kNone : ErrorCode::kIllegalGeneration;
}

// Whether other members still own partitions of the member's target.
bool waits_for_others(const Group& group, const Member& member) {
  for (const auto& [topic, partitions] : group.target(member.id)) {
    const auto had = member.assigned.find(topic);
    for (const std::int32_t partition : partitions) {
      if (had != member.assigned.end() && had->second.contains(partition)) continue;
      if (group.partition_epoch(topic, partition)) return true;
    }
  }
  return false;
}

}  // namespace

JoinReply Protocol::join_classic(const JoinCommand& command, const Group& group, Instant now,
                                 Records& records) {
  if (settings_.migration == MigrationPolicy::kDisabled) {
    return {.error = ErrorCode::kInconsistentGroupProtocol};
  }
  const auto limit = static_cast<std::size_t>(settings_.max_size);
  if (group.members().size() >= limit && group.find(command.member_id) == nullptr && !command.instance_id) {
    return {.error = ErrorCode::kGroupMaxSizeReached};
  }
  if (!speaks_with_all(group, command)) {
    return {.error = ErrorCode::kInconsistentGroupProtocol};
  }
  if (command.needs_known_member_id && command.member_id.empty() && !command.instance_id) {
    return {.error = ErrorCode::kMemberIdRequired, .member_id = Uuid::random(random_).to_string()};
  }
  const auto as_heartbeat = heartbeat_of(command, *view_());
  if (!as_heartbeat) return {.error = ErrorCode::kInconsistentGroupProtocol};
  const HeartbeatReply told = heartbeat(*as_heartbeat, group, now, records);
  if (told.error != ErrorCode::kNone) return {.error = told.error};
  JoinReply reply;
  reply.generation_id = told.member_epoch;
  reply.protocol_type = kConsumerProtocolType;
  reply.protocol_name = command.protocols.front().name;
  reply.member_id = told.member_id.value_or("");
  MemberTimers& of_member = timers(group.id(), reply.member_id);
  deadlines_.cancel(of_member[Timer::kJoin]);
  start(of_member, Timer::kSync, group.id(), reply.member_id, command.rebalance_timeout_ms, now);
  return reply;
}

SyncReply Protocol::sync_classic(const SyncCommand& command, const Group& group, Instant now) {
  const Member* member = nullptr;
  const ErrorCode error =
      find_classic(group, command.member_id, command.instance_id, command.generation_id, member);
  if (error != ErrorCode::kNone) return {.error = error};
  const auto& protocol = member->classic->supported_protocols.front();
  if ((command.protocol_type && *command.protocol_type != kConsumerProtocolType) ||
      (command.protocol_name && *command.protocol_name != protocol.name)) {
    return {.error = ErrorCode::kInconsistentGroupProtocol};
  }
  if (group.target_epoch() > member->epoch && member->state != MemberState::kUnrevokedPartitions) {
    await_join(group, *member, now);
    return {.error = ErrorCode::kRebalanceInProgress};
  }
  MemberTimers& of_member = timers(group.id(), member->id);
  deadlines_.cancel(of_member[Timer::kSync]);
  start_session(of_member, group.id(), member->id, member->classic->session_timeout_ms, now);
  SyncReply reply;
  reply.protocol_type = command.protocol_type;
  reply.protocol_name = command.protocol_name;
  reply.assignment = embedded_assignment(without_epochs(member->assigned), protocol.metadata, *view_());
  return reply;
}

ErrorCode Protocol::heartbeat_classic(const groups::HeartbeatCommand& command, const Group& group,
                                      Instant now) {
  const Member* member = nullptr;
  const ErrorCode error =
      find_classic(group, command.member_id, command.instance_id, command.generation_id, member);
  if (error != ErrorCode::kNone) return error;
  start_session(timers(group.id(), member->id), group.id(), member->id, member->classic->session_timeout_ms,
                now);
  const bool must_rejoin =
      member->epoch < group.target_epoch() || member->state == MemberState::kUnrevokedPartitions ||
      (member->state == MemberState::kUnreleasedPartitions && !waits_for_others(group, *member));
  if (!must_rejoin) return ErrorCode::kNone;
  await_join(group, *member, now);
  return ErrorCode::kRebalanceInProgress;
}

LeaveReply Protocol::leave_classic(const LeaveCommand& command, const Group& group, Instant now,
                                   Records& records) {
  LeaveReply reply;
  std::vector<const Member*> leaving;
  for (const LeavingMember& one : command.members) {
    const Member* member = group.find(one.member_id);
    ErrorCode error = ErrorCode::kNone;
    if (one.instance_id) {
      const std::string* holder = group.static_member(*one.instance_id);
      member = holder != nullptr ? group.find(*holder) : nullptr;
      const bool other = member != nullptr && !one.member_id.empty() && one.member_id != member->id;
      if (other) error = ErrorCode::kFencedInstanceId;
    }
    if (member == nullptr) error = ErrorCode::kUnknownMemberId;
    reply.members.push_back({one.member_id, one.instance_id, error});
    if (error != ErrorCode::kNone) continue;
    consumer_logger.info("[GroupId ", group.id(), "] Member ", member->id,
                         " left with LeaveGroup. Its reason: ", one.reason);
    if (std::find(leaving.begin(), leaving.end(), member) == leaving.end()) leaving.push_back(member);
  }
  if (leaving.empty()) return reply;
  reply.delay_ms = kGoodbyeDelayMs;
  for (const Member* member : leaving) note_left(group.id(), *member, now);
  fence(group, leaving, now, records);
  return reply;
}

void Protocol::await_join(const Group& group, const Member& member, Instant now) {
  MemberTimers& of_member = timers(group.id(), member.id);
  if (of_member[Timer::kJoin].armed()) return;
  start(of_member, Timer::kJoin, group.id(), member.id, member.rebalance_timeout_ms, now);
}

// --- Whole groups ---

std::optional<HeartbeatReply> Protocol::refuse_upgrade(const ClassicGroup& classic) const {
  const auto refused = [&](std::string_view reason) {
    return HeartbeatReply(ErrorCode::kGroupIdNotFound, concat("Cannot upgrade classic group ", classic.id(),
                                                              " to consumer group because ", reason, "."));
  };
  if (!settings_.can_upgrade()) return refused("online upgrade is disabled");
  if (!classic.uses_consumer_protocol()) return refused("its protocol type is not 'consumer'");
  if (classic.size() > static_cast<std::size_t>(settings_.max_size)) {
    return refused("it has more members than group.consumer.max.size allows");
  }
  return std::nullopt;
}

HeartbeatReply Protocol::upgrade(const HeartbeatCommand& command, const ClassicGroup& classic, Instant now,
                                 Records& records) {
  if (auto refused = refuse_upgrade(classic)) return std::move(*refused);
  // The first generation has not started yet.
  if (!classic.protocol_name()) return {ErrorCode::kCoordinatorNotAvailable, ""};
  const auto group = upgraded(classic, *view_(), hashes_);
  if (!group) {
    return {ErrorCode::kGroupIdNotFound, concat("Cannot upgrade classic group ", classic.id(),
                                                " to consumer group because ", group.error())};
  }
  const std::size_t written = records.size();
  group->add_all(records);
  HeartbeatReply reply = heartbeat(command, *group, now, records);
  if (reply.error != ErrorCode::kNone) {
    records.resize(written, Record());
    forget(classic.id());
    return reply;
  }
  for (const auto& [id, member] : group->members()) {
    if (id == command.member_id) continue;
    start_session(timers(group->id(), id), group->id(), id, member.classic->session_timeout_ms, now);
  }
  consumer_logger.info("[GroupId ", classic.id(), "] The group's type changes from classic to consumer.");
  return reply;
}

bool Protocol::can_downgrade(const Group& group, const std::vector<const Member*>& leaving) const {
  const auto leaving_classic = std::count_if(leaving.begin(), leaving.end(),
                                             [](const Member* member) { return member->is_classic(); });
  const std::size_t staying = group.members().size() - leaving.size();
  if (staying == 0 || group.classic_members() - static_cast<std::size_t>(leaving_classic) != staying ||
      !settings_.can_downgrade() || staying > static_cast<std::size_t>(settings_.max_classic_size)) {
    return false;
  }
  // A classic group needs a protocol that all members support. Logs written by other brokers may contain
  // members without one.
  Counts speakers = group.classic_protocols();
  for (const Member* member : leaving) add_protocols(speakers, *member, -1);
  return std::any_of(speakers.begin(), speakers.end(), [&](const auto& protocol) {
    return protocol.second == static_cast<std::int32_t>(staying);
  });
}

bool Protocol::downgrade(const Group& group, const std::vector<const Member*>& leaving, Instant now,
                         Records& records) {
  if (!can_downgrade(group, leaving)) return false;
  group.add_tombstones(records);
  std::string_view reason;
  if (!leaving.empty()) {
    reason = "member leaving";
  } else if (group.state() != GroupState::kStable) {
    reason = "static member replacement with different subscription";
  }
  downgrade_ = Downgrade{downgraded(group, leaving, *view_(), now.wall_ms), reason};
  consumer_logger.info("[GroupId ", group.id(), "] The group's type changes from consumer to classic.");
  return true;
}

// --- Members that leave, and deadlines ---

HeartbeatReply Protocol::leave(const HeartbeatCommand& command, Instant now, Records& records) {
  const Group* known = find(command.group_id);
  if (known == nullptr) return not_found("Group", command.group_id);
  const Group& group = *known;
  const Member* member = group.find(command.member_id);
  if (command.instance_id) {
    const std::string* holder = group.static_member(*command.instance_id);
    member = holder != nullptr ? group.find(*holder) : nullptr;
    if (auto refused = refuse_instance(member, command.member_id, *command.instance_id)) return *refused;
  }
  if (member == nullptr) return unknown_member(command.member_id, group.id());
  auto reply = accepted<HeartbeatReply>(member->id, command.member_epoch);
  reply.delay_ms = kGoodbyeDelayMs;
  if (command.member_epoch == kLeaveEpoch) {
    consumer_logger.info("[GroupId ", group.id(), "] Member ", member->id, " has left.");
    std::deque<std::string>& left = soft_[group.id()].left;
    left.push_back(member->id);
    if (left.size() > kRememberedLeavers) left.pop_front();
    note_left(group.id(), *member, now);
    fence(group, {member}, now, records);
    return reply;
  }
  consumer_logger.info("[GroupId ", group.id(), "] Static member ", member->id, " with instance id ",
                       *member->instance_id, " has left and keeps its partitions until its session ends.");
  Member away = *member;
  away.epoch = kStaticLeaveEpoch;
  away.pending_revocation.clear();
  for (auto& [topic, partitions] : away.assigned) {
    for (auto& [partition, since] : partitions) since = 0;
  }
  records.push_back(current_record(group.id(), away));
  return reply;
}

void Protocol::fence(const Group& group, const std::vector<const Member*>& members, Instant now,
                     Records& records) {
  if (downgrade(group, members, now, records)) return;
  Subscriptions subscriptions = group.subscriptions();
  Counts regexes;
  for (const Member* member : members) {
    add_member_tombstones<CurrentRecord, TargetRecord, MemberRecord>(group.id(), member->id, records);
    add_names(subscriptions, *member, -1);
    if (member->has_regex()) add_to(regexes, *member->regex, 1);
    end_session(group.id(), member->id, now);
  }
  for (const auto& [regex, leaving] : regexes) {
    if (group.subscribers_of(regex) != leaving) continue;
    records.push_back(regex_tombstone(group.id(), regex));
    if (const ResolvedRegex* resolved = group.resolved(regex)) add_regex(subscriptions, *resolved, -1);
  }
  const std::uint64_t hash = hashes_.of(subscriptions, *view_());
  raise_epoch<EpochRecord>(consumer_logger, group.id(), group.epoch() + 1, hash, records);
}

std::optional<Expressions> Protocol::expressions(const std::string& group_id) {
  const Group* group = find(group_id);
  if (group == nullptr) {
    // The group's first heartbeat did not reach the log, or all members have left.
    forget(group_id);
    return std::nullopt;
  }
  Expressions out{.group_id = group_id, .regexes = {}, .cluster = view_()};
  for (const auto& [regex, subscribers] : group->regexes()) out.regexes.push_back(regex);
  if (const auto soft = soft_.find(group_id); soft != soft_.end()) out.may_see = soft->second.may_see;
  return out;
}

void Protocol::resolve(const Expressions& expressions, MatchingTopics&& found, Instant now,
                       Records& records) {
  const Group* known = find(expressions.group_id);
  if (known == nullptr) return forget(expressions.group_id);
  const Group& group = *known;
  SoftState& soft = soft_[group.id()];
  deadlines_.cancel(soft.regexes());
  const ClusterViewPtr cluster = view_();
  Subscriptions subscriptions = group.subscriptions();
  bool raise = false;
  for (auto& [regex, topics] : found) {
    if (group.subscribers_of(regex) == 0) continue;  // the last subscriber has left
    ResolvedRegex resolved;
    resolved.topics = std::move(topics);
    resolved.version = expressions.cluster->version();
    resolved.timestamp_ms = now.wall_ms;
    const ResolvedRegex* before = group.resolved(regex);
    if (before == nullptr ? !resolved.topics.empty() : before->topics != resolved.topics) {
      raise = true;
      if (before != nullptr) add_regex(subscriptions, *before, -1);
      add_regex(subscriptions, resolved, 1);
    }
    records.push_back(regex_record(group.id(), regex, resolved));
  }
  const std::uint64_t hash = hashes_.of(subscriptions, *cluster);
  if (!raise && hash == group.metadata_hash()) return;
  const std::int32_t epoch = group.epoch() + 1;
  raise_epoch<EpochRecord>(consumer_logger, group.id(), epoch, hash, records);
  causes_.note(group.id(), "Other topics match the regular expressions of the group.", now);
  soft.set_checked(cluster->version(), epoch);
  soft.timing = cluster->timing(group.id());
}

// --- Deadlines ---

void Protocol::run(const TimerEvent& event, Instant now, Records& records) {
  const Member* member = overdue_member(event);
  if (member == nullptr) return;
  consumer_logger.info("[GroupId ", event.group_id, "] Member ", member->id, " is removed because ",
                       timeout_reason(event, *member));
  note_timeout(event, *member, now);
  fence(*find(event.group_id), {member}, now, records);
}

void Protocol::loaded(Instant now) {
  const auto timeout_ms = [this](const std::string& id) { return view_()->timing(id).session_timeout_ms; };
  start_sessions(consumer_logger, kGroupType, timeout_ms, now);
  start_rebalances(now);
}

// --- Replay and descriptions ---

void Protocol::replay(const Record& record) {
  Group* group = group_for<EpochRecord>(record);
  if (group == nullptr) return;
  std::visit([&](const auto& one) { group->replay(one); }, record);
}

Description Protocol::describe(const Group& group) const {
  const ClusterViewPtr cluster = view_();
  auto out = describe_group<Description>(group);
  out.assignor = Group::preferred(group.assignors()).value_or(settings_.assignors.front());
  for (const auto& [id, member] : group.members()) {
    // The member still owns the partitions that it has to revoke.
    TopicPartitions has;
    for (const Assigned* some : {&member.assigned, &member.pending_revocation}) {
      for (const auto& [topic, partitions] : *some) {
        for (const auto& [partition, since] : partitions) has[topic].push_back(partition);
      }
    }
    out.members.push_back(describe_subscriber<DescribedMember>(member, with_names(has, *cluster)));
    DescribedMember& described = out.members.back();
    described.instance_id = member.instance_id;
    described.regex = member.regex;
    described.target = with_names(group.target(id), *cluster);
    described.is_classic = member.is_classic();
  }
  return out;
}

}  // namespace barnabas::groups::consumer
