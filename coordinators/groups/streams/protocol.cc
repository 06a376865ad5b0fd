#include "coordinators/groups/streams/protocol.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "coordinators/groups/heartbeats/assignment.h"
#include "coordinators/groups/heartbeats/descriptions.h"
#include "coordinators/groups/heartbeats/heartbeat.h"
#include "coordinators/groups/heartbeats/member_records.h"
#include "coordinators/groups/heartbeats/next_heartbeat.h"
#include "coordinators/groups/heartbeats/refusals.h"
#include "coordinators/groups/streams/reconciliation.h"
#include "coordinators/groups/streams/target_assignment.h"
#include "coordinators/groups/streams/topology_description.h"

namespace barnabas::groups::streams {
namespace {

const Logger streams_logger("broker.groups.streams.Protocol");

std::optional<MemberReply> check_tasks(const std::optional<TaskSet>& owned,
                                       const std::map<std::string, ConfiguredSubtopology>& subtopologies) {
  if (!owned) return std::nullopt;
  for (const auto& [id, numbers] : *owned) {
    const auto found = subtopologies.find(id);
    if (found == subtopologies.end()) {
      return MemberReply(ErrorCode::kInvalidRequest, concat("Subtopology ", id, " is unknown."));
    }
    for (const std::int32_t number : numbers) {
      if (number >= 0 && number < found->second.tasks) continue;
      return MemberReply(ErrorCode::kInvalidRequest,
                         concat("Task ", number, " for subtopology ", id,
                                " is out of range. The task count is ", found->second.tasks));
    }
  }
  return std::nullopt;
}

// Leaves out unknown subtopologies, whose names could take any amount of memory.
TaskOffsets by_task(const std::vector<TaskOffset>& listed, const Topology& topology) {
  TaskOffsets out;
  for (const TaskOffset& task : listed)
    if (topology.subtopologies().contains(task.subtopology)) out[task.subtopology][task.number] = task.offset;
  return out;
}

// Whether a static member has changed in a way that an assignor could care about.
bool needs_assignment(const Member& before, const Member& after) {
  return before.topology_epoch != after.topology_epoch || before.rack_id != after.rack_id ||
         before.client_tags != after.client_tags || before.process_id != after.process_id;
}

// A static member keeps its tasks until its successor joins or its session ends.
Member while_away(Member member) {
  member.epoch = kStaticLeaveEpoch;
  member.pending_revocation.clear();
  for (auto& [subtopology, numbers] : member.assigned.active) {
    for (auto& [number, since] : numbers) since = 0;
  }
  return member;
}

MemberReply description_not_kept(const std::string& group_id, std::string reason) {
  streams_logger.warn("[GroupId ", group_id, "] ", reason);
  return {ErrorCode::kStreamsTopologyDescriptionUpdateFailed, std::move(reason)};
}

}  // namespace

// --- Members that join or stay ---

class Heartbeat : public GroupHeartbeat<Protocol, HeartbeatCommand, Record> {
 public:
  using GroupHeartbeat::GroupHeartbeat;

  HeartbeatReply run() {
    if (const Member* member = idle_member()) {
      start_session(member->id, config_.session_timeout_ms);
      return idle_reply(*member);
    }
    if (auto refused = find_member()) return std::move(*refused);
    updated_ = *before_;
    take_changes();
    const bool changed = updated_ != *before_;
    if (changed) {
      records_.push_back(member_record(group_.id(), updated_));
      log(" The member's metadata has changed.");
    }
    if (auto refused = take_topology()) return std::move(*refused);
    if (auto refused = configure_topology()) return std::move(*refused);
    take_offsets();
    update_epoch(command_.instance_id ? needs_assignment(*before_, updated_) : changed);
    update_target();
    if (auto refused = take_assignment()) return std::move(*refused);
    start_session(updated_.id, config_.session_timeout_ms);
    if (command_.shuts_application_down) protocol_.ask_to_shut_down(group_.id(), updated_.id);
    HeartbeatReply out = reply();
    if (records_.empty() && out.statuses.empty() && out.missing_topics.empty()) settle();
    add_standing_parts(updated_, *topology_, out);
    return out;
  }

 private:
  bool is_new_group() const { return protocol_.find(group_.id()) == nullptr; }

  template <class... Parts>
  void log(const Parts&... parts) const {
    streams_logger.info("[GroupId ", group_.id(), "][MemberId ", command_.member_id, "]", parts...);
  }

  // --- The member ---

  std::optional<MemberReply> find_member() {
    const std::int32_t limit = protocol_.settings_.max_size;
    const Member* known = group_.find(command_.member_id);
    const std::optional<std::string>& instance_id = command_.instance_id;
    const Member* holder = instance_id ? group_.static_member(*instance_id, command_.member_id) : nullptr;
    if (joins() && holder != nullptr && !holds_instance(*holder, command_.member_id))
      return replace(*holder, known);
    if (joins() && known == nullptr && group_.is_full(limit)) return group_is_full(kGroupType, limit);
    if (!joins() && instance_id) {
      if (auto refused = refuse_instance(holder, command_.member_id, *instance_id)) return refused;
    }
    if (auto refused = start_from(known, command_.member_id)) return refused;
    if (joins()) log(" The member joins.");
    return check_epoch(kGroupType, *before_, command_.member_epoch, [&] { return owns_nothing_else(); });
  }

  // A static member comes back and inherits the tasks of `holder`. `known` is the member with the new id.
  std::optional<MemberReply> replace(const Member& holder, const Member* known) {
    const std::string& id = command_.member_id;
    if (holder.epoch != kStaticLeaveEpoch) return unreleased_instance(holder, id, *command_.instance_id);
    if (known != nullptr && known != &holder) return invalid(concat("Another member has the id ", id, "."));
    former_id_ = holder.id;
    fresh_ = replace_member<CurrentRecord, TargetRecord, MemberRecord>(group_, holder, id, target_record,
                                                                       records_);
    before_ = &fresh_;
    log(" The instance ", *command_.instance_id, " replaces the member ", holder.id, ".");
    return std::nullopt;
  }

  // Whether all tasks that the member reports are assigned to it.
  bool owns_nothing_else() const {
    const AssignedTasks &assigned = before_->assigned, &to_revoke = before_->pending_revocation;
    return (!command_.active || is_within(*command_.active, assigned.active, to_revoke.active)) &&
           (!command_.standby || is_within(*command_.standby, assigned.standby, to_revoke.standby)) &&
           (!command_.warmup || is_within(*command_.warmup, assigned.warmup, to_revoke.warmup));
  }

  void take_changes() {
    updated_.take(command_);
    if (command_.rebalance_timeout_ms != -1) updated_.rebalance_timeout_ms = command_.rebalance_timeout_ms;
    if (command_.topology) updated_.topology_epoch = command_.topology->epoch;
    if (command_.process_id) updated_.process_id = *command_.process_id;
    if (command_.client_tags) updated_.client_tags = *command_.client_tags;
    if (command_.instance_id) updated_.instance_id = command_.instance_id;
    if (command_.endpoint || joins()) updated_.endpoint = command_.endpoint;
  }

  void take_offsets() {
    if (command_.task_offsets)
      soft_.reported[updated_.id].offsets = by_task(*command_.task_offsets, *topology_);
    if (command_.task_end_offsets)
      soft_.reported[updated_.id].end_offsets = by_task(*command_.task_end_offsets, *topology_);
  }

  // --- The topology ---

  std::optional<MemberReply> take_topology() {
    topology_ = group_.topology();
    if (!command_.topology) {
      if (topology_ != nullptr) return check_staleness();
      return MemberReply(ErrorCode::kUnknownServerError, "");  // the topology record is lost
    }
    const std::int32_t epoch = command_.topology->epoch;
    const auto told = std::make_shared<const Topology>(*command_.topology);
    if (topology_ == nullptr) {
      log(" The member sets the group's first topology, of epoch ", epoch);
      records_.push_back(topology_record(group_.id(), *command_.topology));
      topology_ = told;
    } else if (topology_->epoch() > epoch) {
      log(" The joining member has the outdated topology epoch ", epoch);
    } else if (*topology_ != *told) {
      return MemberReply(ErrorCode::kInvalidRequest, "The topology of an existing group cannot be changed.");
    }
    return check_staleness();
  }

  std::optional<MemberReply> check_staleness() {
    if (updated_.topology_epoch < topology_->epoch() && group_.topology() != nullptr) {
      add_status(StatusCode::kStaleTopology,
                 concat("The member runs the topology of epoch ", updated_.topology_epoch,
                        ", but the group is already at ", topology_->epoch(), "."));
    }
    return std::nullopt;
  }

  // Compares the hash of the topics if the metadata has changed, and configures the topology again if the
  // hash differs.
  std::optional<MemberReply> configure_topology() {
    hash_ = group_.metadata_hash();
    bool configures = group_.topology() == nullptr || soft_.topology == nullptr;
    if (configures || !soft_.is_checked(cluster_->version(), group_.epoch())) {
      hash_ = protocol_.hash_of(*topology_, *cluster_);
      configures |= hash_ != group_.metadata_hash();
      is_checked_ = true;
    }
    if (configures) {
      auto configured = configure(*topology_, *cluster_);
      if (!configured) {
        return MemberReply(ErrorCode::kStreamsInvalidTopology, std::move(configured.error()));
      }
      soft_.topology = std::make_shared<const ConfiguredTopology>(std::move(*configured));
      if (const auto& problem = soft_.topology->problem) {
        log(" The topics do not fit the topology of epoch ", topology_->epoch(), ": ", problem->detail);
      } else {
        log(" Valid topic configuration found, topology epoch ", topology_->epoch(), " is now initialized.");
      }
    }
    configured_ = soft_.topology;
    if (!configured_->is_ready()) return std::nullopt;
    for (const auto* owned : {&command_.active, &command_.standby, &command_.warmup}) {
      if (auto refused = check_tasks(*owned, *configured_->subtopologies)) return refused;
    }
    return std::nullopt;
  }

  // --- The target ---

  void update_epoch(bool member_changed) {
    const std::int32_t validated = configured_->is_ready() ? topology_->epoch() : -1;
    configs_[std::string(kStandbyReplicasConfig)] = std::to_string(config_.standby_replicas);
    for (const std::string& tag : config_.rack_aware_tags) {
      std::string& tags = configs_[std::string(kRackAwareTagsConfig)];
      tags += concat(tags.empty() ? "" : ",", tag);
    }
    epoch_ = group_.epoch();
    // The heartbeat can no longer be refused here.
    if (is_checked_) soft_.set_checked(cluster_->version(), epoch_);
    const bool raise = member_changed || hash_ != group_.metadata_hash() ||
                       validated != group_.validated_topology_epoch() || configs_ != group_.last_configs();
    if (!raise) return;
    records_.push_back(group_.next_epoch_record(hash_, validated, configs_));
    ++epoch_;
    count_rebalance(member_changed);
    soft_.checked_epoch = epoch_;
    log(" The group's epoch is now ", epoch_, " with metadata hash ", static_cast<std::int64_t>(hash_),
        " and validated topic epoch ", validated, ".");
  }

  void update_target() {
    if (group_.members().empty() && config_.initial_rebalance_delay_ms > 0 &&
        !soft_.initial_delay().armed()) {
      protocol_.deadlines_.set(soft_.initial_delay(), now_.mono_ms + config_.initial_rebalance_delay_ms,
                               {.timer = Timer::kInitialDelay, .group_id = group_.id()});
    }
    target_epoch_ = group_.target_epoch();
    if (soft_.initial_delay().armed()) {
      return add_status(StatusCode::kAssignmentDelayed,
                        "Assignment delayed due to the configured initial rebalance delay.");
    }
    if (target_epoch_ >= epoch_) {
      target_ = group_.target(std::string(former_id_));
      return;
    }
    if (group_.is_too_early(config_.assignment_interval_ms, now_.wall_ms)) {
      target_ = group_.target(std::string(former_id_));
      return add_status(StatusCode::kAssignmentDelayed,
                        "Assignment delayed due to the configured assignment interval.");
    }
    target_epoch_ = epoch_;
    target_ = assign_target({group_, *configured_, configs_, soft_.reported, &updated_, former_id_}, epoch_,
                            now_.wall_ms, records_);
    log(" Assigned the tasks for epoch ", epoch_, " with 'sticky' assignor.");
  }

  std::optional<Tasks> owned_tasks() const {
    if (!command_.active || !command_.standby || !command_.warmup) return std::nullopt;
    return Tasks{*command_.active, *command_.standby, *command_.warmup};
  }

  std::optional<MemberReply> take_assignment() {
    if (has_missed_epoch() || updated_.is_reconciled_to(target_epoch_)) return std::nullopt;
    const std::optional<Tasks> owned = owned_tasks();
    auto next = reconcile(updated_, {group_, target_epoch_, target_, owned});
    if (!next) return unknown_state(kGroupType, "tasks");
    if (*next == updated_) return std::nullopt;
    updated_ = std::move(*next);
    records_.push_back(current_record(group_.id(), updated_));
    log(" The member now has epoch=", updated_.epoch, ", previousEpoch=", updated_.previous_epoch,
        ", state=", static_cast<int>(updated_.state),
        ", active=", to_text(numbers_of(updated_.assigned.active)),
        ", standby=", to_text(updated_.assigned.standby), ".");
    start_rebalance();
    return std::nullopt;
  }

  // --- The answer ---

  void add_status(StatusCode code, std::string detail) { statuses_.push_back({code, std::move(detail)}); }

  // The time until the event that the member waits for may have happened; nullopt if it waits for nothing.
  std::optional<std::int64_t> wait_ms() const {
    if (!config_.prompt) return std::nullopt;
    if (soft_.initial_delay().armed()) {
      return protocol_.deadlines_.at_ms(soft_.initial_delay()).value_or(now_.mono_ms) - now_.mono_ms;
    }
    if (target_epoch_ < epoch_) return next_assignment_ms(config_.assignment_interval_ms);
    const bool waits = updated_.state == MemberState::kUnreleasedTasks;
    if (waits && is_target_recent(config_.heartbeat_interval_ms)) return kSoonMs;
    return std::nullopt;
  }

  HeartbeatReply reply() {
    auto out = accepted<HeartbeatReply>(updated_.id, updated_.epoch,
                                        next_heartbeat_ms(config_.heartbeat_interval_ms, wait_ms()));
    std::int32_t endpoint_epoch = soft_.endpoint_epoch;
    const bool has_other_tasks = updated_.assigned != before_->assigned;
    Tasks tasks{numbers_of(updated_.assigned.active), updated_.assigned.standby, updated_.assigned.warmup};
    // A member that reports other tasks may have missed the response that had them. It has not if it knows
    // the epoch that came with them. Then they must not look like the result of a delayed assignment.
    const bool knows_tasks =
        command_.member_epoch == updated_.epoch && updated_.previous_epoch != updated_.epoch;
    const bool repeats = owned_tasks().value_or(tasks) != tasks && !(knows_tasks && target_epoch_ < epoch_);
    if (joins() || has_missed_epoch() || has_other_tasks || repeats) out.assignment = std::move(tasks);
    if (updated_.endpoint != before_->endpoint || (has_other_tasks && updated_.endpoint)) ++endpoint_epoch;
    if (endpoint_epoch != command_.endpoint_epoch) {
      out.endpoints = Protocol::endpoints_of(group_, updated_, former_id_, *configured_, *cluster_);
    }
    // The endpoint epoch starts only after the group's first records are replayed.
    if (!is_new_group()) {
      soft_.endpoint_epoch = endpoint_epoch;
      out.endpoint_epoch = endpoint_epoch;
    }
    if (configured_->problem) add_status(configured_->problem->code, configured_->problem->detail);
    out.missing_topics = configured_->missing_topics;
    if (soft_.shut_down_by) {
      add_status(StatusCode::kShutdownApplication,
                 concat("Streams group member ", *soft_.shut_down_by,
                        " has failed and asks all instances of the application to shut down."));
    }
    out.statuses = std::move(statuses_);
    return out;
  }

  // Adds what the fast path has to answer, too.
  void add_standing_parts(const Member& member, const Topology& topology, HeartbeatReply& out) {
    out.task_offset_interval_ms = config_.task_offset_interval_ms;
    out.acceptable_recovery_lag = config_.acceptable_recovery_lag;
    if (!command_.is_of_version_1) return;
    std::string missing;
    for (const std::string& tag : config_.rack_aware_tags) {
      if (!member.client_tags.contains(tag)) missing += concat(missing.empty() ? "" : ", ", tag);
    }
    if (!missing.empty()) {
      out.statuses.push_back({StatusCode::kMissingClientTags,
                              concat("Standby tasks are placed by tags that this client lacks: [", missing,
                                     "]. Set client.tag.NAME for each of them in the application.")});
    }
    out.asks_for_description = protocol_.settings_.descriptions != nullptr &&
                               member.topology_epoch >= topology.epoch() &&
                               soft_.description.asks(topology.epoch(), now_.mono_ms);
  }

  // --- The fast path for heartbeats that change nothing ---

  bool tells_something(const Member& member) const {
    return command_.topology || command_.active || command_.standby || command_.warmup ||
           command_.process_id || command_.endpoint || command_.client_tags || command_.task_offsets ||
           command_.task_end_offsets ||
           (command_.instance_id && command_.instance_id != member.instance_id) ||
           command_.shuts_application_down || !member.has(command_) ||
           (command_.rebalance_timeout_ms != -1 &&
            command_.rebalance_timeout_ms != member.rebalance_timeout_ms);
  }

  // The member, if it owns its whole target, sends no news, and the group has nothing to do; else nullptr.
  const Member* idle_member() const {
    const bool is_settled = soft_.settled_epoch == group_.epoch() &&
                            soft_.settled_version == cluster_->version() &&
                            soft_.settled_standby_replicas == config_.standby_replicas &&
                            soft_.endpoint_epoch == command_.endpoint_epoch && !soft_.shut_down_by;
    if (!is_settled) return nullptr;
    const Member* member = group_.find(command_.member_id);
    const bool is_idle = member != nullptr && member->epoch == command_.member_epoch &&
                         member->is_reconciled_to(group_.target_epoch()) &&
                         member->topology_epoch >= group_.topology()->epoch() && !tells_something(*member);
    return is_idle ? member : nullptr;
  }

  void settle() {
    soft_.settled_epoch = group_.epoch();
    soft_.settled_version = cluster_->version();
    soft_.settled_standby_replicas = config_.standby_replicas;
  }

  HeartbeatReply idle_reply(const Member& member) {
    auto out = accepted<HeartbeatReply>(member.id, member.epoch, idle_heartbeat_ms(config_, now_.mono_ms));
    out.endpoint_epoch = soft_.endpoint_epoch;
    add_standing_parts(member, *group_.topology(), out);
    return out;
  }

  const consumer::ClusterViewPtr cluster_ = protocol_.view_();
  const GroupConfig config_ = cluster_->streams_config(group_.id());

  // The id that the group has for this member. It differs if a static member comes back.
  std::string_view former_id_ = command_.member_id;
  std::shared_ptr<const Topology> topology_;
  std::shared_ptr<const ConfiguredTopology> configured_;
  std::uint64_t hash_ = 0;
  bool is_checked_ = false;
  AssignmentConfigs configs_;
  Tasks target_;
  std::vector<Status> statuses_;
};

HeartbeatReply Protocol::heartbeat(const HeartbeatCommand& command, Instant now, Records& records) {
  if (command.leaves()) return leave(command, now, records);
  return join_or_stay<HeartbeatReply>(command, "Streams group", [&](const Group& group) {
    return run_heartbeat(Heartbeat(*this, command, group, now, records), records);
  });
}

// --- Members that leave, and deadlines ---

HeartbeatReply Protocol::leave(const HeartbeatCommand& command, Instant now, Records& records) {
  const Group* group = find(command.group_id);
  if (group == nullptr) return not_found("Group", command.group_id);
  if (command.shuts_application_down) ask_to_shut_down(group->id(), command.member_id);
  const Member* member = group->find(command.member_id);
  if (command.instance_id) {
    member = group->static_member(*command.instance_id, command.member_id);
    if (auto refused = refuse_instance(member, command.member_id, *command.instance_id)) return *refused;
  }
  if (member == nullptr) return unknown_member(command.member_id, group->id());
  if (command.member_epoch == kStaticLeaveEpoch) {
    streams_logger.info("[GroupId ", group->id(), "][MemberId ", member->id, "] Static member ", member->id,
                        " with instance id ", *member->instance_id,
                        " has left and keeps its tasks until its session ends.");
    records.push_back(current_record(group->id(), while_away(*member)));
    return accepted<HeartbeatReply>(command.member_id, command.member_epoch);
  }
  streams_logger.info("[GroupId ", group->id(), "][MemberId ", member->id, "] Member ", member->id,
                      " has left.");
  note_left(group->id(), *member, now);
  fence(*group, *member, now, records);
  return accepted<HeartbeatReply>(command.member_id, command.member_epoch);
}

void Protocol::fence(const Group& group, const Member& member, Instant now, Records& records) {
  add_member_tombstones<CurrentRecord, TargetRecord, MemberRecord>(group.id(), member.id, records);
  records.push_back(
      group.next_epoch_record(group.metadata_hash(), group.validated_topology_epoch(), group.last_configs()));
  // The empty assignment is complete, and without a time it does not delay the next one.
  if (group.members().size() == 1) {
    records.push_back(target_epoch_record<TargetEpochRecord>(group.id(), group.epoch() + 1, 0));
  }
  end_session(group.id(), member.id, now);
}

void Protocol::ask_to_shut_down(const std::string& group_id, const std::string& member_id) {
  auto& asked = soft_[group_id].shut_down_by;
  if (asked) return;
  streams_logger.info("[GroupId ", group_id, "][MemberId ", member_id,
                      "] The member asks the application to shut down.");
  asked = member_id;
}

// Runs without a request. Members learn of the assignment with their next heartbeat.
void Protocol::assign_after_delay(const Group& group, Instant now, Records& records) {
  if (group.members().empty()) {
    streams_logger.info("[GroupId ", group.id(), "] No member is left for the delayed assignment");
    return;
  }
  const auto topology = soft_[group.id()].topology;
  if (topology == nullptr || group.epoch() <= group.target_epoch()) return;
  if (group.is_too_early(view_()->streams_config(group.id()).assignment_interval_ms, now.wall_ms)) return;
  assign_target({group, *topology, group.last_configs(), soft_[group.id()].reported}, group.epoch(),
                now.wall_ms, records);
  streams_logger.info("[GroupId ", group.id(), "] Assigned the tasks for epoch ", group.epoch(),
                      " with 'sticky' assignor.");
}

// --- Deadlines ---

void Protocol::run(const TimerEvent& event, Instant now, Records& records) {
  if (event.timer == Timer::kInitialDelay) {
    const Group* group = find(event.group_id);
    if (group == nullptr) return forget(event.group_id);
    deadlines_.cancel(soft_[event.group_id].initial_delay());
    return assign_after_delay(*group, now, records);
  }
  const Member* member = overdue_member(event);
  if (member == nullptr) return forget_offsets(event.group_id, event.member_id);
  streams_logger.info("[GroupId ", event.group_id,
                      event.timer == Timer::kSession ? "] Streams member " : "] Member ", member->id,
                      " is removed because ", timeout_reason(event, *member));
  note_timeout(event, *member, now);
  fence(*find(event.group_id), *member, now, records);
}

void Protocol::loaded(Instant now) {
  const auto timeout_ms = [this](const std::string& id) {
    return view_()->streams_config(id).session_timeout_ms;
  };
  start_sessions(streams_logger, kGroupType, timeout_ms, now);
  start_rebalances(now);
}

// --- Endpoints for interactive queries ---

namespace {

// Leaves out tasks without a partition: a topic may have fewer partitions than the subtopology has tasks.
EndpointTopic partitions_of(const std::string& topic, std::int32_t count,
                            const std::set<std::int32_t>& tasks) {
  EndpointTopic out{topic, {}};
  std::copy_if(tasks.begin(), tasks.end(), std::back_inserter(out.partitions),
               [count](std::int32_t number) { return number < count; });
  return out;
}

std::vector<EndpointTopic> topics_of(const TaskSet& tasks, const ConfiguredTopology& topology,
                                     const consumer::ClusterView& cluster) {
  std::vector<EndpointTopic> out;
  if (!topology.subtopologies) return out;
  for (const auto& [id, numbers] : tasks) {
    const auto found = topology.subtopologies->find(id);
    if (found == topology.subtopologies->end()) continue;
    std::set<std::string> topics = found->second.source_topics;
    for (const auto& [name, topic] : found->second.repartition_sources) topics.insert(name);
    for (const std::string& topic : topics) {
      const auto known = cluster.topic(topic);
      EndpointTopic served = partitions_of(topic, known ? known->partitions : 0, numbers);
      if (!served.partitions.empty()) out.push_back(std::move(served));
    }
  }
  return out;
}

}  // namespace

std::vector<EndpointPartitions> Protocol::endpoints_of(const Group& group, const Member& updated,
                                                       std::string_view former_id,
                                                       const ConfiguredTopology& topology,
                                                       const consumer::ClusterView& cluster) {
  std::vector<EndpointPartitions> out;
  const auto add = [&](const Member& member) {
    if (!member.endpoint) return;
    out.push_back({*member.endpoint, topics_of(numbers_of(member.assigned.active), topology, cluster),
                   topics_of(member.assigned.standby, topology, cluster)});
  };
  for (const auto& [id, member] : group.members()) {
    if (id != former_id) add(member);
  }
  add(updated);
  return out;
}

// --- Replay and descriptions ---

namespace {

std::vector<InternalTopic> values_of(const std::map<std::string, InternalTopic>& topics) {
  std::vector<InternalTopic> out;
  for (const auto& [name, topic] : topics) out.push_back(topic);
  return out;
}

std::vector<InternalTopic> as_told(const std::vector<TopologyValue::TopicInfo>& topics) {
  std::map<std::string, InternalTopic> out;
  for (const auto& topic : topics) {
    InternalTopic& added = out[topic.name];
    added.name = topic.name;
    added.partitions = topic.partitions;
    added.replication_factor = topic.replication_factor;
    for (const auto& config : topic.topic_configs) added.configs[config.key] = config.value;
  }
  return values_of(out);
}

std::vector<std::string> sorted(const std::vector<std::string>& names) {
  const std::set<std::string> ordered(names.begin(), names.end());
  return {ordered.begin(), ordered.end()};
}

DescribedSubtopology described(const std::string& id, const Subtopology& subtopology) {
  return {id, sorted(subtopology.source_topics), sorted(subtopology.repartition_sink_topics),
          as_told(subtopology.state_changelog_topics), as_told(subtopology.repartition_source_topics)};
}

DescribedSubtopology described(const std::string& id, const ConfiguredSubtopology& subtopology) {
  return {id,
          {subtopology.source_topics.begin(), subtopology.source_topics.end()},
          {subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end()},
          values_of(subtopology.changelogs),
          values_of(subtopology.repartition_sources)};
}

}  // namespace

void Protocol::replay(const Record& record) {
  Group* group = group_for<EpochRecord>(record);
  if (group == nullptr) return;
  std::visit([&](const auto& one) { group->replay(one); }, record);
  if (!is_tombstone(record)) return;
  if (const auto* member = std::get_if<MemberRecord>(&record))
    forget_offsets(group->id(), member->key.member_id);
  if (!group->members().empty()) return;
  const auto soft = soft_.find(group->id());
  if (soft == soft_.end() || !soft->second.shut_down_by) return;
  streams_logger.info("[GroupId ", group->id(), "] The request to shut down the application has ended.");
  soft->second.shut_down_by.reset();
}

// Does nothing while the member is in the group.
void Protocol::forget_offsets(const std::string& group_id, const std::string& member_id) {
  const Group* group = find(group_id);
  const auto soft = soft_.find(group_id);
  if (group == nullptr || soft == soft_.end() || group->find(member_id) != nullptr) return;
  soft->second.reported.erase(member_id);
}

std::uint64_t Protocol::hash_of(const Topology& topology, const consumer::ClusterView& cluster) {
  consumer::Subscriptions topics;
  for (const std::string& topic : topology.required_topics()) topics[topic].by_name = 1;
  return hashes_.of(topics, cluster);
}

Description Protocol::describe(const Group& group) const {
  auto out = describe_group<Description>(group);
  const auto soft = soft_.find(group.id());
  const auto configured = soft == soft_.end() ? nullptr : soft->second.topology;
  if (configured != nullptr && configured->is_ready()) {
    out.topology_epoch = configured->epoch;
    for (const auto& [id, subtopology] : *configured->subtopologies) {
      out.subtopologies.push_back(described(id, subtopology));
    }
  } else if (group.topology() != nullptr) {
    out.topology_epoch = group.topology()->epoch();
    for (const auto& [id, subtopology] : group.topology()->subtopologies()) {
      out.subtopologies.push_back(described(id, subtopology));
    }
  }
  for (const auto& [id, member] : group.members()) out.members.push_back({member, group.target(id), {}});
  if (soft == soft_.end()) return out;
  for (DescribedMember& one : out.members) {
    const auto reported = soft->second.reported.find(one.member.id);
    if (reported != soft->second.reported.end()) one.reported = reported->second;
  }
  if (out.topology_epoch) out.topology_description = soft->second.description.of(*out.topology_epoch);
  return out;
}

MemberReply Protocol::take_description(const DescriptionCommand& command) {
  const Group* group = find(command.group_id);
  if (group == nullptr) return not_found("Group", command.group_id);
  if (group->find(command.member_id) == nullptr) return unknown_member(command.member_id, group->id());
  const std::int32_t epoch = group->topology() != nullptr ? group->topology()->epoch() : -1;
  if (command.topology_epoch != epoch) {
    return invalid(concat("Topology epoch ", command.topology_epoch, " differs from the group's, which is ",
                          epoch, "."));
  }
  if (!command.fault.empty()) return invalid(command.fault);
  DescriptionSlot& slot = soft_[group->id()].description;
  if (command.description.size() > kMaxDescriptionBytes) {
    slot.settle(epoch, slot.of(epoch));
    return description_not_kept(group->id(),
                                concat("The topology description has ", command.description.size(),
                                       " bytes, but the limit is ", kMaxDescriptionBytes, "."));
  }
  EncodedDescription kept = settings_.descriptions->keep(command.description);
  if (kept == nullptr) {
    return description_not_kept(group->id(), "The broker's memory for topology descriptions is full.");
  }
  slot.settle(epoch, std::move(kept));
  return {};
}

}  // namespace barnabas::groups::streams
