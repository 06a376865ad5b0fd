// The quorum, the brokers with their log directories, features, and the connections and damaged replicas of a
// node.
#include <algorithm>

#include "client/admin/first_error.h"
#include "client/admin/replicas.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"
#include "services/admin/time_text.h"

namespace barnabas::services::operations {
namespace {

Json quorum_members(std::vector<protocol::DescribeQuorumResponse::ReplicaState> members,
                    std::int64_t leader_end, std::int64_t leader_ms) {
  constexpr std::int64_t kSilenceMs = 5000;  // a node fetches at least every half second
  std::ranges::sort(members, {}, &protocol::DescribeQuorumResponse::ReplicaState::replica_id);
  Json list = Json::array();
  for (const auto& member : members) {
    const std::int64_t end = member.log_end_offset;
    const Uuid& directory = member.replica_directory_id;
    list.push_back({{"node_id", member.replica_id},
                    {"directory_id", directory == Uuid() ? Json() : Json(directory.to_string())},
                    {"log_end_offset", known_number(end)},
                    {"lag", end < 0 ? Json() : known_number(leader_end - end)},
                    {"is_silent", leader_ms - member.last_fetch_timestamp > kSilenceMs},
                    {"last_fetch_at", known_time(member.last_fetch_timestamp)},
                    {"last_caught_up_at", known_time(member.last_caught_up_timestamp)}});
  }
  return list;
}

Json get_quorum(Job& job) {
  job.require_controller();
  if (job.failed()) return {};
  const auto quorum = job.take(cluster::quorum_of(job.requester.call(client::describe_quorum())));
  std::int64_t leader_end = -1, leader_ms = -1;
  for (const auto& voter : quorum.current_voters) {
    if (voter.replica_id != quorum.leader_id) continue;
    leader_end = voter.log_end_offset;
    leader_ms = voter.last_fetch_timestamp;
  }
  return {{"leader_id", quorum.leader_id},
          {"leader_epoch", quorum.leader_epoch},
          {"high_watermark", known_number(quorum.high_watermark)},
          {"voters", quorum_members(quorum.current_voters, leader_end, leader_ms)},
          {"observers", quorum_members(quorum.observers, leader_end, leader_ms)}};
}

// Sorted by id. Brokers before Kafka 4.0 fail with kUnsupported (KIP-1073).
Outcome<std::vector<protocol::DescribeClusterResponse::DescribeClusterBroker>> registered_brokers(
    Requester& requester) {
  auto response = requester.call(client::describe_cluster({.with_fenced = true}));
  if (!response) return unexpected(response.error());
  std::ranges::sort(response->brokers, {}, [](const auto& broker) { return broker.broker_id; });
  return std::move(response->brokers);
}

Json list_registered_brokers(Job& job) {
  Json list = Json::array();
  for (const auto& broker : job.call(registered_brokers)) {
    const auto address =
        job.service.address_of(broker.broker_id, {broker.host, static_cast<std::uint16_t>(broker.port)});
    list.push_back({{"broker_id", broker.broker_id},
                    {"host", address ? Json(address->host) : Json()},
                    {"port", address ? Json(address->port) : Json()},
                    {"rack", text_or_null(broker.rack)},
                    {"is_fenced", broker.is_fenced}});
  }
  return list;
}

Json directory_json(client::LogDir& directory) {
  Json replicas = Json::array();
  std::int64_t size = 0;
  std::ranges::sort(directory.topics, {}, &protocol::DescribeLogDirsResponse::DescribeLogDirsTopic::name);
  for (auto& topic : directory.topics) {
    std::ranges::sort(topic.partitions, {}, [](const auto& one) { return one.partition_index; });
    for (const auto& replica : topic.partitions) {
      Json& json = replicas.emplace_back(partition_fields({topic.name, replica.partition_index}));
      json["size_bytes"] = replica.partition_size;
      json["is_future"] = replica.is_future_key;
      size += replica.partition_size;
    }
  }
  const bool is_online = directory.error_code == 0;
  return {{"path", directory.log_dir},
          {"is_online", is_online},
          {"is_cordoned", directory.is_cordoned},
          {"total_bytes", is_online ? known_number(directory.total_bytes) : Json()},
          {"usable_bytes", is_online ? known_number(directory.usable_bytes) : Json()},
          {"size_bytes", is_online ? Json(size) : Json()},
          {"replicas", is_online ? std::move(replicas) : Json()}};
}

Json list_log_dirs(Job& job) {
  std::map<std::int32_t, Outcome<std::vector<client::LogDir>>> found;
  const auto describe = [](std::int32_t broker) { return client::describe_log_dirs(broker); };
  for (auto& [broker, own] : job.ask_each(active_brokers(job), describe, std::chrono::seconds(5))) {
    if (!own && own.error().kind == client::Error::Kind::kRefused) job.fail(own.error());
    found.emplace(broker, std::move(own));
  }
  auto registered = registered_brokers(job.requester);
  if (registered || registered.error().kind != ClusterError::Kind::kUnsupported)
    for (const auto& broker : job.take(std::move(registered)))
      found.try_emplace(broker.broker_id,
                        unexpected(ClusterError(ClusterError::Kind::kRetriable, "The broker is fenced.")));
  Json list = Json::array();
  for (auto& [broker, own] : found) {
    Json directories = own ? Json::array() : Json();
    if (own) {
      std::ranges::sort(*own, {}, &client::LogDir::log_dir);
      for (client::LogDir& directory : *own) directories.push_back(directory_json(directory));
    }
    list.push_back({{"broker_id", broker},
                    {"error", own ? Json() : Json(own.error().message)},
                    {"log_dirs", std::move(directories)}});
  }
  return list;
}

std::int16_t level_in(const protocol::ApiVersionsResponse& response, std::string_view feature) {
  for (const auto& finalized : response.finalized_features)
    if (finalized.name == feature) return finalized.max_version_level;
  return 0;  // such features are not listed
}

// The levels are those of the broker with the newest metadata, the ranges those that all brokers support.
Json list_features(Job& job) {
  std::vector<protocol::ApiVersionsResponse> brokers;
  const auto describe = [](std::int32_t broker) { return client::describe_versions(client::node(broker)); };
  for (auto& [broker, response] : job.ask_each(active_brokers(job), describe))
    job.take(client::outcome_of(brokers.emplace_back(job.take(std::move(response)))));
  struct Range {
    std::int16_t min = 0, max = INT16_MAX;
    std::size_t brokers = 0;
  };
  std::map<std::string, Range> ranges;
  for (const auto& broker : brokers) {
    for (const auto& feature : broker.supported_features) {
      Range& range = ranges[feature.name];
      range = {std::max(range.min, feature.min_version), std::min(range.max, feature.max_version),
               range.brokers + 1};
    }
  }
  const auto newest =
      std::ranges::max_element(brokers, {}, &protocol::ApiVersionsResponse::finalized_features_epoch);
  Json list = Json::array();
  for (const auto& [name, range] : ranges)
    list.push_back({{"name", name},
                    {"level", newest->finalized_features_epoch < 0 ? Json() : Json(level_in(*newest, name))},
                    {"min_level", range.min},
                    {"max_level", range.brokers == brokers.size() ? range.max : 0}});
  return list;
}

Json update_feature(Job& job) {
  using enum client::FeatureChange;
  const std::string& name = job.parameter("feature_name");
  const auto level = static_cast<std::int16_t>(job.required_integer("level", 0, INT16_MAX));
  const bool is_dry_run = job.is_dry_run(), downgrades = job.body.boolean("downgrade").value_or(false);
  job.begin_change();
  job.take(job.ask(
      client::update_features({{name, level}}, downgrades ? kSafeDowngrade : kUpgrade, is_dry_run))[name]);
  if (!is_dry_run)
    job.await([&](Job& at) { return level_in(at.ask(client::describe_versions()), name) == level; });
  return list_features(job);
}

Json list_connections(Job& job) {
  if (job.service.node == nullptr) {
    job.fail({ClusterError::Kind::kUnsupported,
              "Only a broker knows its connections. Those of the proxy are at "
              "/barnabas/v1/proxy/connections."});
    return {};
  }
  auto open = job.service.node->connections();
  if (open.wait_for(job.requester.time_left()) != std::future_status::ready) {
    job.fail({ClusterError::Kind::kRetriable, "A network thread of the node does not respond."});
    return {};
  }
  Json list = Json::array();
  for (const OpenConnection& one : open.get())
    list.push_back({{"id", one.id},
                    {"listener", one.listener},
                    {"host", one.host},
                    {"port", one.port},
                    {"opened_at", format_time(one.opened_ms)},
                    {"principal", text_or_null(one.principal)},
                    {"client_id", text_or_null(one.client_id)},
                    {"software_name", text_or_null(one.software_name)},
                    {"software_version", text_or_null(one.software_version)},
                    {"received_bytes", one.received_bytes},
                    {"sent_bytes", one.sent_bytes}});
  return {{"node_id", job.service.node->id()}, {"data", std::move(list)}};
}

std::string_view repair_state_name(cluster::DamagedReplica::State state) {
  using enum cluster::DamagedReplica::State;
  switch (state) {
    case kWaiting:
      return "WAITING";
    case kCopying:
      return "COPYING";
    case kRepaired:
      return "REPAIRED";
    case kLost:
      return "LOST";
  }
  return "";
}

Json list_damaged_replicas(Job& job) {
  if (job.service.node == nullptr) {
    job.fail({ClusterError::Kind::kUnsupported, "Only a broker knows its damaged replicas."});
    return {};
  }
  Json list = Json::array();
  for (const cluster::DamagedReplica& one : job.service.node->damaged_replicas()) {
    if (!job.sees(ResourceType::kTopic, one.partition.topic)) continue;
    list.push_back({{"topic_name", one.partition.topic},
                    {"partition_id", one.partition.partition},
                    {"state", repair_state_name(one.state)},
                    {"first_offset", known_number(one.first_offset.value_or(-1))},
                    {"last_offset", known_number(one.last_offset.value_or(-1))},
                    {"cause", one.cause}});
  }
  return {{"node_id", job.service.node->id()}, {"data", std::move(list)}};
}

}  // namespace

Rows cluster_rows() {
  return {
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/quorum", "getQuorum",
          "The leader, the voters and the observers of the metadata log.", Right{Operation::kDescribe},
          get_quorum, "Quorum"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/brokers", "listRegisteredBrokers",
          "All registered brokers, also the fenced ones.", kNoRight, list_registered_brokers,
          "RegisteredBrokerList"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/log-dirs", "listLogDirs",
          "The log directories of all brokers, with the sizes of their replicas.",
          Right{Operation::kDescribe}, list_log_dirs, "BrokerLogDirsList"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/features", "listFeatures",
          "The levels of the cluster's features.", kNoRight, list_features, "FeatureList"),
      Row("PUT", "/barnabas/v1/clusters/{cluster_id}/features/{feature_name}", "updateFeature",
          "Changes the level of a feature. Returns all features.", Right{Operation::kAlter}, update_feature,
          "FeatureList", "UpdateFeatureRequest"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/connections", "listConnections",
          "The open connections of the node that responds.", Right{Operation::kDescribe}, list_connections,
          "ConnectionList"),
      Row("GET", "/barnabas/v1/damaged-replicas", "listDamagedReplicas",
          "The replicas that the responding node has found damaged since its start.",
          Right{Operation::kDescribe}, list_damaged_replicas, "DamagedReplicaList"),
  };
}

}  // namespace barnabas::services::operations
