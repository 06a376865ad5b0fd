// The lag of replicas, elections, reassignments and the deletion of records.
#include <algorithm>

#include "client/admin/replicas.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/routes/record_question.h"
#include "services/admin/row.h"

namespace barnabas::services::operations {
namespace {

using cluster::Reassignments;
using BrokerIds = std::vector<std::int32_t>;

// By partition and broker. Replicas that do not respond are missing.
using LogEnds = std::map<TopicPartition, std::map<std::int32_t, std::int64_t>>;

// DescribeLogDirs has a lag, too, but from the replica's own high watermark, so it is 0 for a slow follower.
LogEnds log_ends(Job& job, const Partitions& partitions) {
  const std::set<std::int32_t> active = active_brokers(job);
  std::map<std::int32_t, cluster::Leaders> held;
  for (const auto& [name, partition] : partitions)
    for (const std::int32_t broker : partition.replicas)
      if (active.contains(broker)) held[broker][name] = broker;
  LogEnds ends;
  const auto list = [](const auto& own) { return client::list_log_ends(own.second); };
  for (const auto& [broker, found] : job.ask_each(held, list, std::chrono::seconds(3))) {
    for (const auto& [name, end] : found.value_or(client::FoundOffsets())) {
      if (!end && end.error().code == ErrorCode::kTopicAuthorizationFailed) job.fail(end.error());
      if (end && *end >= 0) ends[name][broker] = *end;
    }
  }
  return ends;
}

Json list_replica_lags(Job& job) {
  Selection selection;
  for (const std::string& topic : job.request.query_values("topic")) {
    job.require(Operation::kDescribe, ResourceType::kTopic, topic);
    selection[topic] = {};
  }
  Partitions partitions = find_partitions(job, selection);
  std::erase_if(partitions,
                [&](const auto& one) { return !job.sees(ResourceType::kTopic, one.first.topic); });
  LogEnds ends = log_ends(job, partitions);
  Json list = Json::array();
  for (const auto& [name, partition] : partitions) {
    const auto& of_brokers = ends[name];
    const auto leader = of_brokers.find(partition.leader);
    for (const std::int32_t broker : partition.replicas) {
      const auto own = of_brokers.find(broker);
      Json& json = list.emplace_back(partition_fields(name));
      json["broker_id"] = broker;
      json["is_leader"] = broker == partition.leader;
      json["is_in_sync"] = std::ranges::count(partition.isr, broker) > 0;
      json["log_end_offset"] = own == of_brokers.end() ? Json() : Json(own->second);
      // A follower that responds later than its leader can be ahead of the leader's response.
      json["lag"] = own == of_brokers.end() || leader == of_brokers.end()
                        ? Json()
                        : Json(std::max<std::int64_t>(leader->second - own->second, 0));
    }
  }
  return list;
}

Json empty_topic(Job& job) {
  std::int64_t before = -1;  // the high watermark
  if (const auto text = job.request.query_value("before")) {
    before = parse_number<std::int64_t>(*text).value_or(-1);
    if (before < 0) job.refuse("'before' must be an offset.");
  }
  std::optional<FromOffsets> ends;
  if (const auto text = job.request.query_value("end_offsets")) {
    ends = parse_offsets(*text);
    if (!ends || before >= 0)
      job.refuse("'end_offsets' must be offsets separated by commas, without 'before'.");
  }
  const auto first = parse_number<std::uint32_t>(job.request.query_value("first_partition").value_or("0"));
  if (!first) job.refuse("'first_partition' must be the number of a partition.");
  require_topic_id(job);
  std::map<std::int32_t, cluster::Offsets> wanted;  // by leader
  for (const auto& [name, leader] : find_leaders(job, find_partitions(job, selection_in_path(job)))) {
    const std::int64_t at = std::int64_t{name.partition} - first.value_or(0);
    if (!ends)
      wanted[leader][name] = before;
    else if (at >= 0 && at < std::ssize(ends->offsets))
      wanted[leader][name] = ends->offsets[static_cast<std::size_t>(at)];
  }
  job.begin_change();
  cluster::Offsets starts;
  const auto remove = [](const auto& own) { return client::delete_records(own.first, own.second); };
  for (auto& [broker, found] : job.ask_each(wanted, remove)) {
    for (const auto& [name, start] : job.take(std::move(found))) {
      if (!start && start.error().code == ErrorCode::kPolicyViolation)
        job.refuse("Records can be deleted only from topics whose cleanup.policy contains 'delete'.");
      if (!start) job.fail_in(name, start.error());
      starts[name] = start.value_or(-1);
    }
  }
  Json list = Json::array();
  for (const auto& [name, start] : starts)
    list.emplace_back(partition_fields(name))["earliest_offset"] = start;
  return list;
}

Json placement_list(const Partitions& partitions) {
  Json list = Json::array();
  for (const auto& [name, partition] : partitions) {
    Json& json = list.emplace_back(partition_fields(name));
    json["leader_id"] = known_number(partition.leader);
    json["replicas"] = partition.replicas;
    json["in_sync_replicas"] = partition.isr;
    json["adding_replicas"] = partition.adding_replicas;
    json["removing_replicas"] = partition.removing_replicas;
  }
  return list;
}

// Waits until `shows` is true for each of the changed partitions, and returns them.
Json changed_placements(Job& job, const Selection& changed,
                        const std::function<bool(const TopicPartition&, const Partition&)>& shows) {
  if (changed.empty()) return Json::array();
  job.await([&](Job& at) {
    return std::ranges::all_of(find_partitions(at, changed, Reassignments::kIncluded),
                               [&](const auto& one) { return shows(one.first, one.second); });
  });
  return placement_list(find_partitions(job, changed, Reassignments::kIncluded));
}

Json elect_leaders(Job& job) {
  const std::string type = lower_case(job.body.text("type").value_or("preferred"));
  const bool is_unclean = type == "unclean";
  if (!is_unclean && type != "preferred") job.refuse("'type' must be PREFERRED or UNCLEAN.");
  client::PartitionChoice chosen;
  if (const Selection selection = selection_in_body(job); !selection.empty()) {
    chosen.emplace();
    for (const auto& [name, partition] : find_partitions(job, selection)) chosen->insert(name);
  }
  job.begin_change();
  Selection elected;
  using enum client::Election;
  for (const auto& [name, outcome] :
       job.ask(client::elect_leaders(is_unclean ? kUnclean : kPreferred, chosen))) {
    if (outcome) elected[name.topic].insert(name.partition);
    if (!outcome && outcome.error().code != ErrorCode::kElectionNotNeeded) job.fail_in(name, outcome.error());
  }
  return changed_placements(job, elected, [&](const TopicPartition&, const Partition& partition) {
    return partition.leader >= 0 && (is_unclean || partition.leader == partition.replicas.front());
  });
}

Partitions moving_partitions(Job& job, const Selection& selection) {
  Partitions partitions = find_partitions(job, selection, Reassignments::kIncluded);
  std::erase_if(partitions, [](const auto& one) {
    return one.second.adding_replicas.empty() && one.second.removing_replicas.empty();
  });
  return partitions;
}

Json list_moves(Job& job) {
  return placement_list(moving_partitions(job, {}));
}

BrokerIds without(BrokerIds brokers, const BrokerIds& others) {
  std::erase_if(brokers, [&](std::int32_t id) { return std::ranges::count(others, id) > 0; });
  return brokers;
}

// `targets`: the replicas that the partitions will have. A cancellation does not send them.
Json alter_reassignments(Job& job, const std::map<TopicPartition, BrokerIds>& targets, bool cancels) {
  if (targets.empty()) return Json::array();
  std::map<TopicPartition, std::optional<BrokerIds>> wanted;
  Selection changed;
  for (const auto& [name, replicas] : targets) {
    wanted[name] = cancels ? std::nullopt : std::optional(replicas);
    changed[name.topic].insert(name.partition);
  }
  find_partitions(job, changed);  // a misspelled name changes nothing
  job.begin_change();
  job.check(job.ask(client::alter_reassignments(wanted)));
  return changed_placements(job, changed, [&](const TopicPartition& name, const Partition& partition) {
    return without(partition.replicas, partition.removing_replicas) == targets.at(name);
  });
}

Json start_moves(Job& job) {
  std::map<TopicPartition, BrokerIds> targets;
  const Json* partitions = job.body.array("partitions");
  if (partitions == nullptr || partitions->empty()) {
    job.refuse("'partitions' is missing or empty.");
    return {};
  }
  for (const Json& partition : *partitions) {
    JsonFields fields(partition);
    const std::string topic = fields.required_text("topic_name");
    const auto number = fields.integer("partition_id", 0, INT32_MAX);
    const BrokerIds replicas = ids_in(fields, "replicas");
    if (!number || replicas.empty()) fields.fail("Each partition needs 'partition_id' and 'replicas'.");
    if (!fields.error().empty()) job.refuse(fields.error());
    const TopicPartition name{topic, static_cast<std::int32_t>(number.value_or(0))};
    if (!targets.emplace(name, replicas).second)
      job.refuse(concat("Partition ", name, " is given more than once."));
  }
  return alter_reassignments(job, targets, false);
}

Json cancel_moves(Job& job) {
  std::map<TopicPartition, BrokerIds> targets;
  for (const auto& [name, partition] : moving_partitions(job, selection_in_body(job)))
    targets[name] = without(partition.replicas, partition.adding_replicas);
  return alter_reassignments(job, targets, true);
}

}  // namespace

Rows partition_rows() {
  return {
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/replicas", "listReplicaLags",
          "The end of each replica's log, and how far it is behind its leader.", kRightForEach,
          list_replica_lags, "ReplicaLagList", "",
          {{"topic", "string", "Only the replicas of this topic.", false, true}}),
      Row("DELETE", "/barnabas/v1/clusters/{cluster_id}/topics/{topic_name}/records", "deleteRecords",
          "Deletes the records of a topic.", Right{Operation::kDelete, ResourceType::kTopic}, empty_topic,
          "PartitionStartList", "",
          {{"partition", "integer", "Only in this partition.", false, true},
           {"before", "integer", "Only the records before this offset."},
           {"end_offsets", "string",
            "Only those before these offsets of partitions 0, 1, ..., separated by commas."},
           {"first_partition", "integer", "The one with which end_offsets begins, if that is not 0."},
           kTopicId}),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/leaders:elect", "electLeaders",
          "Elects leaders. Returns the partitions that have a new one.", Right{Operation::kAlter},
          elect_leaders, "PlacementList", "ElectLeadersRequest"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/reassignments", "listMovingPartitions",
          "The partitions that are being reassigned.", Right{Operation::kDescribe}, list_moves,
          "PlacementList"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/reassignments", "reassignPartitions",
          "Begins to move partitions to other brokers.", Right{Operation::kAlter}, start_moves,
          "PlacementList", "ReassignRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/reassignments:cancel", "cancelReassignments",
          "Cancels reassignments. Returns the partitions that had one.", Right{Operation::kAlter},
          cancel_moves, "PlacementList", "CancelReassignmentsRequest"),
  };
}

}  // namespace barnabas::services::operations
