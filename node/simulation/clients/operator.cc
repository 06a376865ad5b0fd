// Changes the cluster during a round. Each request goes to any broker, also to one that starts or stops.
#include <algorithm>

#include "controller/balance/changes.h"
#include "node/simulation/clients/requests.h"
#include "node/simulation/clients/workload.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/delete_records_request.h"
#include "protocol/messages/delete_records_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"

namespace barnabas::node::simulation {
namespace {

// None of these values lets a record expire during a round.
const std::map<std::string, std::vector<const char*>> kTopicValues = {
    {"file.delete.delay.ms", {"0", "500", "60000"}},
    {"flush.messages", {"1", "20", "1000000000"}},
    {"index.interval.bytes", {"100", "1000", "4096"}},
    {"min.compaction.lag.ms", {"0", "500", "3000"}},
    {"retention.ms", {"86400000", "-1"}},
    {"segment.ms", {"300", "2000", "86400000"}},
};

class Operator final : public Workload {
 public:
  explicit Operator(Scene scene) : Workload(scene) {
    std::vector<Operation> all = {{"delete_records", &Operator::delete_records},
                                  {"renew_topic", &Operator::renew_topic},
                                  {"add_partition", &Operator::add_partition},
                                  {"reassign", &Operator::reassign},
                                  {"reassign", &Operator::reassign},
                                  {"change_setting", &Operator::change_setting},
                                  {"elect", &Operator::elect},
                                  {"throttle", &Operator::throttle}};
    if (plan_.brokers.size() > 1 && dice_.one_in(2))
      all.insert(all.end(), 3, {"change_nodes", &Operator::change_nodes});
    if (plan_.disks > 1) all.push_back({"move_to_disk", &Operator::move_to_disk});
    if (plan_.has_changing_voters && !plan_.resizes)
      all.insert(all.end(), 5, {"change_voter", &Operator::change_voter});
    operations_ = dice_.sample(all, dice_.pick<std::size_t>({1, 2, 3, 5, all.size()}));
  }

  void step() override {
    const auto [name, operate] = dice_.element(operations_);
    (this->*operate)();
    reach(name);
  }

  // Reads the registers on every broker. A last topic shows that a broker knows all earlier changes.
  void finish() override {
    if (has_used_planner_) require_ended_changes();
    const auto knows_all = [this](int node) {
      return std::ranges::any_of(client_.describe(node),
                                 [](const auto& one) { return one.first.topic == "last"; });
    };
    if (!knows_all(client_.any_broker())) create_topic(client_, "last", {{client_.any_broker()}}, {});
    for (const int node : plan_.brokers) {
      if (!knows_all(node)) throw Setback{concat("node ", node, " lacks the last topic")};
      std::map<std::string, std::string> shown;
      for (const Uuid& id : renewed_) shown[existence_of(id)] = "no";
      for (const auto& [partition, state] : client_.describe(node)) {
        shown[existence_of(partition.topic_id)] = "yes";
        if (!has_used_planner_) shown[concat("the replicas of ", partition)] = text_of(state.replica_nodes);
        shown["the last partition of " + partition.topic] = concat(partition.number);
      }
      protocol::DescribeConfigsRequest request;
      for (const char* topic : {kPlain, kKeyed}) {
        request.resources.emplace_back().resource_type = std::to_underlying(Resource::kTopic);
        request.resources.back().resource_name = topic;
        request.resources.back().configuration_keys.reset();
      }
      const auto response = client_.ask<protocol::DescribeConfigsResponse>(node, request, 4);
      for (const auto& topic : response.results)
        for (const auto& one : topic.configs)
          shown[concat(one.name, " of ", topic.resource_name)] = one.value.value_or("");
      for (const auto& [name, value] : shown) history_.check(name, value, node);
    }
  }

 private:
  using Operation = std::pair<const char*, void (Operator::*)()>;

  static std::string existence_of(const Uuid& topic) { return concat("the existence of topic ", topic); }

  template <class Response, class Request>
  void change(const std::string& name, const std::string& value, Request request, std::int16_t version) {
    request.timeout_ms = kWaitMs;
    note_detail(concat("The operator sets ", name, " to ", value));
    history_.registers[name].write(value,
                                   [&] { client_.ask<Response>(client_.any_broker(), request, version); });
  }

  Ids any_replicas() {
    return dice_.sample(plan_.brokers, dice_.between(plan_.is_redundant ? plan_.copies : 1, plan_.copies));
  }

  // It leaves most records, so that losses still show. A follower of kIdle may miss nothing but a deletion.
  void delete_records() {
    const Partition partition = client_.any_partition(dice_.pick({kPlain, kIdle}));
    Ledger& ledger = history_.ledger(partition);
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = kWaitMs;
    request.topics.emplace_back().name = partition.topic;
    auto& wanted = request.topics[0].partitions.emplace_back();
    wanted.partition_index = partition.number;
    ledger.ask_deletion(partition.topic == kIdle ? std::min(ledger.deletable() + 1, ledger.end())
                                                 : dice_.between<std::int64_t>(0, ledger.end() / 2));
    wanted.offset = ledger.deletable();
    note_detail(concat("The operator deletes ", partition, " below ", wanted.offset));
    client_.ask<protocol::DeleteRecordsResponse>(client_.leader(partition), request, 2);
    ledger.confirm_deletion(wanted.offset);
  }

  void renew_topic() {
    for (const auto& [partition, state] : client_.describe(client_.any_broker())) {
      if (partition.topic != kRenewed) continue;
      history_.ledger(partition).ask_deletion_of_topic();
      protocol::DeleteTopicsRequest request;
      request.topics.emplace_back().topic_id = partition.topic_id;
      change<protocol::DeleteTopicsResponse>(existence_of(partition.topic_id), "no", request, 6);
    }
    const Settings settings = plan_.topic_settings(dice_.one_in(2));
    renewed_.push_back(create_topic(client_, kRenewed, {any_replicas()}, settings));
    history_.registers[existence_of(renewed_.back())].acknowledged = "yes";
  }

  void add_partition() {
    constexpr int kMaxPartitions = 4;
    protocol::CreatePartitionsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = dice_.pick({kPlain, kKeyed});
    for (const auto& [partition, state] : client_.describe(client_.any_broker()))
      if (partition.topic == topic.name) topic.count = partition.number + 2;
    if (topic.count > kMaxPartitions) return;
    topic.assignments.emplace().emplace_back().broker_ids = any_replicas();
    change<protocol::CreatePartitionsResponse>("the last partition of " + topic.name, concat(topic.count - 1),
                                               request, 3);
  }

  void reassign() {
    const Partition partition =
        dice_.one_in(2) ? client_.any_partition(kPlain) : dice_.element(client_.states()).first;
    if (partition.topic == kRenewed) return;
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.emplace_back().name = partition.topic;
    auto& wanted = request.topics[0].partitions.emplace_back();
    wanted.partition_index = partition.number;
    wanted.replicas = any_replicas();
    if (!plan_.is_redundant && dice_.one_in(3)) wanted.replicas->assign(1, client_.any_broker());
    change<protocol::AlterPartitionReassignmentsResponse>(concat("the replicas of ", partition),
                                                          text_of(*wanted.replicas), request, 0);
  }

  // It only plans a removal. A Resizer carries one out, and needs a broker to spare.
  void change_nodes() {
    using enum controller::balance::Change;
    const auto kind = dice_.pick({kRebalance, kRebalance, kFactor, kFactor, kCancel, kThrottle, kRemove});
    protocol::AlterPartitionReassignmentsRequest request;
    request.change = std::to_underlying(kind);
    request.is_dry_run = kind == kRemove;
    request.node_id = dice_.element(plan_.nodes);
    request.topic = dice_.pick({kPlain, kKeyed});
    request.replication_factor = static_cast<std::int16_t>(dice_.between(
        plan_.is_redundant ? plan_.copies : 1, plan_.resizes ? plan_.copies : plan_.brokers.size()));
    request.throttle = dice_.pick({-1, 0, 200'000});
    note_detail(concat("The operator asks for the change ", static_cast<int>(kind), " with ", request.topic,
                       " and the factor ", request.replication_factor));
    has_used_planner_ = true;
    // The controller may refuse it, for example while a broker is down.
    const auto response =
        client_.exchange<protocol::AlterPartitionReassignmentsResponse>(client_.any_broker(), request, 0);
    if (response.move_count > 0 && !request.is_dry_run)
      reach(kind == kCancel ? "cancelled_moves" : "planned_moves");
  }

  // throttle() sets only "*", and a rate for the whole cluster.
  void require_ended_changes() {
    constexpr std::int8_t kSetForBroker = 2;
    protocol::ListPartitionReassignmentsRequest list;
    list.include_nodes = true;
    const auto status =
        client_.ask<protocol::ListPartitionReassignmentsResponse>(client_.any_broker(), list, 0);
    if (!status.changes.empty()) throw Setback{"a change has not ended. " + status.changes[0].obstacle};
    if (!status.topics.empty()) throw Setback{status.topics[0].name + " is still moving"};
    for (const int node : plan_.brokers) {
      protocol::DescribeConfigsRequest request;
      const auto add = [&request](Resource type, const std::string& name, const char* key) {
        request.resources.emplace_back().resource_type = std::to_underlying(type);
        request.resources.back().resource_name = name;
        request.resources.back().configuration_keys = std::vector<std::string>{key};
      };
      add(Resource::kBroker, concat(node), "follower.replication.throttled.rate");
      for (const auto& [partition, state] : client_.describe(node))
        if (partition.number == 0)
          add(Resource::kTopic, partition.topic, "follower.replication.throttled.replicas");
      const auto response = client_.ask<protocol::DescribeConfigsResponse>(node, request, 4);
      for (const auto& resource : response.results)
        for (const auto& one : resource.configs)
          if (one.config_source == kSetForBroker || one.value.value_or("").contains(':'))
            throw Setback{concat(resource.resource_name, " keeps ", one.name)};
    }
  }

  void change_setting() {
    const std::string topic = dice_.pick({kPlain, kKeyed});
    const auto& row = dice_.element(kTopicValues);
    const std::string value = dice_.element(row.second);
    note_detail(concat("The operator sets ", row.first, " of ", topic, " to ", value));
    history_.registers[concat(row.first, " of ", topic)].write(
        value, [&] { configure(client_, Resource::kTopic, topic, row.first, value); });
  }

  void elect() { elect_leaders(client_, Election::kPreferred); }

  // Both rates are above that of the producers.
  void throttle() {
    configure(client_, Resource::kTopic, kPlain, "follower.replication.throttled.replicas", "*");
    configure(client_, Resource::kBroker, "", "follower.replication.throttled.rate",
              dice_.pick({"50000", "1000000"}));
  }

  void move_to_disk() {
    const auto [partition, state] = dice_.element(client_.states());
    const int node = dice_.element(state.replica_nodes);
    protocol::AlterReplicaLogDirsRequest request;
    auto& directory = request.dirs.emplace_back();
    directory.path = concat("/disk", dice_.between(0, plan_.disks - 1), "/data");
    directory.topics.emplace_back().name = partition.topic;
    directory.topics[0].partitions = {partition.number};
    note_detail(concat("The operator moves ", partition, " of node ", node, " to ", directory.path));
    client_.ask<protocol::AlterReplicaLogDirsResponse>(node, request, 2);
  }

  void change_voter() {
    const auto quorum = describe_quorum(client_);
    int node = dice_.one_in(4) ? quorum.leader_id : dice_.element(plan_.controllers);
    // Most operators keep three voters, and replace those that are behind.
    if (quorum.current_voters.size() < 3 && !quorum.observers.empty() && !dice_.one_in(3))
      node = dice_.element(quorum.observers).replica_id;
    for (const auto& voter : quorum.current_voters)
      if (voter.log_end_offset < quorum.high_watermark && dice_.one_in(2)) node = voter.replica_id;
    if (!has(plan_.controllers, node)) return;
    for (const auto& voter : quorum.current_voters) {
      if (voter.replica_id != node) continue;
      if (has(lasting_voters_, node) || quorum.current_voters.size() == 1) return;
      protocol::RemoveRaftVoterRequest request;
      request.cluster_id = kClusterId;
      request.voter_id = node;
      request.voter_directory_id = voter.replica_directory_id;
      note_detail(concat("The operator removes voter ", node));
      client_.ask<protocol::RemoveRaftVoterResponse>(client_.any_broker(), request, 0);
      return reach("removed_voters");
    }
    add_voter(client_, quorum, node);
  }

  std::vector<Operation> operations_;
  const Ids lasting_voters_ = dice_.sample(plan_.controllers, plan_.is_redundant ? 3 : 0);
  std::vector<Uuid> renewed_;
  bool has_used_planner_ = plan_.resizes;  // Then the controller chooses replicas, too.
};

}  // namespace

std::unique_ptr<Workload> cluster_operator(Scene scene) {
  return std::make_unique<Operator>(scene);
}

}  // namespace barnabas::node::simulation
