// ConsumerGroupHeartbeat of members that join or stay.
#include <algorithm>

#include "common/logging.h"
#include "common/text.h"
#include "coordinators/groups/consumer/protocol.h"
#include "coordinators/groups/consumer/reconciliation.h"
#include "coordinators/groups/heartbeats/assignment.h"
#include "coordinators/groups/heartbeats/heartbeat.h"
#include "coordinators/groups/heartbeats/member_records.h"
#include "coordinators/groups/heartbeats/next_heartbeat.h"
#include "coordinators/runtime/java_text.h"

namespace barnabas::groups::consumer {
namespace {

const Logger consumer_heartbeat_logger("broker.groups.consumer.Protocol");

// Delays the answer to a changed subscription about as long as Kafka takes. librdkafka 2.15 loses its
// subscription if partitions are revoked while the application, which has just changed the subscription,
// unsubscribes.
constexpr std::int32_t kChangedSubscriptionDelayMs = 5;

}  // namespace

std::optional<MemberReply> refuse(const HeartbeatCommand& command, const Settings& settings) {
  const std::int32_t epoch = command.member_epoch;
  const auto blank = [](const std::optional<std::string>& text) { return text && is_blank(*text); };
  if ((command.needs_member_id || epoch > 0 || epoch == kLeaveEpoch) && is_blank(command.member_id)) {
    return invalid("MemberId can't be empty.");
  }
  if (is_blank(command.group_id)) return invalid("GroupId can't be empty.");
  if (blank(command.instance_id)) return invalid("InstanceId can't be empty.");
  if (blank(command.rack_id)) return invalid("RackId can't be empty.");
  if (epoch == kJoinEpoch) {
    if (command.rebalance_timeout_ms == -1) {
      return invalid("RebalanceTimeoutMs must be provided in first request.");
    }
    if (!command.owned || !command.owned->empty()) {
      return invalid("TopicPartitions must be empty when (re-)joining.");
    }
    if (!command.topics && !command.regex) {
      return invalid(
          "Either SubscribedTopicNames or SubscribedTopicRegex must "
          "be non-null when (re-)joining.");
    }
  } else if (epoch == kStaticLeaveEpoch) {
    if (!command.instance_id) return invalid("InstanceId can't be null.");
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
    if (group_.is_full(limit) && group_.find(command_.member_id) == nullptr) {
      return group_is_full(kGroupType, limit);
    }
    id_ = command_.member_id.empty() ? Uuid::random(protocol_.random_).to_string() : command_.member_id;
    return command_.instance_id ? find_static_member(*command_.instance_id) : find_dynamic_member();
  }

  std::optional<MemberReply> find_dynamic_member() {
    if (auto refused = start_from(group_.find(id_), id_)) return refused;
    if (joins()) {
      consumer_heartbeat_logger.info("[GroupId ", group_.id(), "] Member ", id_,
                                     " joins the consumer group using the consumer protocol.");
    }
    return check_epoch();
  }

  std::optional<MemberReply> find_static_member(const std::string& instance_id) {
    const std::string* holder = group_.static_member(instance_id);
    const Member* known = holder != nullptr ? group_.find(*holder) : nullptr;
    // A classic member with a member id is rejoining, not new.
    const bool is_new = joins() && !(command_.classic && !command_.member_id.empty());
    if (is_new && known != nullptr) return replace_static_member(*known);
    if (is_new) {
      start_from(group_.find(id_), id_);
      consumer_heartbeat_logger.info("[GroupId ", group_.id(), "] Static member ", id_, " with instance id ",
                                     instance_id, " joins the consumer group using the consumer protocol.");
      return std::nullopt;
    }
    if (auto refused = refuse_instance(known, id_, instance_id)) return refused;
    before_ = known;
    return check_epoch();
  }

  std::optional<MemberReply> check_epoch() const {
    if (command_.classic) return std::nullopt;
    return groups::check_epoch(kGroupType, *before_, command_.member_epoch, [&] {
      return command_.owned && is_within(*command_.owned, before_->assigned);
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
    consumer_heartbeat_logger.info("[GroupId ", group_.id(), "] Static member with instance id ",
                                   *old.instance_id,
                                   " re-joins the consumer group using the consumer protocol. "
                                   "Created a new member ",
                                   id_, " to replace the existing member ", old.id, ".");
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
                                      "` is not a valid regular expression: ", *command_.regex_error, "."));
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
    update_epoch<EpochRecord>(consumer_heartbeat_logger, raise, hash, cluster_->version());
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
    consumer_heartbeat_logger.info("[GroupId ", group_.id(), "] Computed a new target assignment for epoch ",
                                   epoch_, " with '", assignor->name(), "' assignor.");
  }

  std::optional<MemberReply> take_assignment(bool subscription_changed) {
    if (!subscription_changed && updated_.is_reconciled_to(target_epoch_)) return std::nullopt;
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

  HeartbeatReply reply() const {
    auto out = accepted<HeartbeatReply>(updated_.id, updated_.epoch,
                                        next_heartbeat_ms(timing_.heartbeat_interval_ms, wait_ms()));
    const bool says_all =
        command_.rebalance_timeout_ms != -1 && (command_.topics || command_.regex) && command_.owned;
    if (!joins() && !says_all && updated_.assigned == before_->assigned) return out;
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

}  // namespace barnabas::groups::consumer
