#include "services/admin/routes/list.h"
#include "services/admin/routes/routes.h"

namespace barnabas::admin {
namespace {

Json cluster_json(const Call& call) {
  Json json = call.item("KafkaCluster", {}, "");
  if (call.cluster.controller_id)
    json["controller"] = call.related({"brokers", std::to_string(*call.cluster.controller_id)});
  json["acls"] = call.related({"acls"});
  json["brokers"] = call.related({"brokers"});
  json["broker_configs"] = call.related({"broker-configs"});
  json["consumer_groups"] = call.related({"consumer-groups"});
  json["topics"] = call.related({"topics"});
  json["partition_reassignments"] = call.related({"topics", "-", "partitions", "-", "reassignment"});
  return json;
}

Json broker_json(const Call& call, const BrokerInfo& broker) {
  const std::string id = std::to_string(broker.broker_id);
  Json json = call.item("KafkaBroker", {"brokers", id}, "/broker=" + id);
  json["broker_id"] = broker.broker_id;
  json["host"] = broker.host;
  json["port"] = broker.port;
  json["rack"] = text_or_null(broker.rack);
  json["configs"] = call.related({"brokers", id, "configs"});
  json["partition_replicas"] = call.related({"brokers", id, "partition-replicas"});
  return json;
}

void list_clusters(Call call) {
  Backend& backend = call.backend;
  backend.clusters(then_list<ClusterInfo>(
      std::move(call), "KafkaClusterList",
      [](const ClusterInfo& cluster) { return list_key(cluster.cluster_id, cluster.name); },
      [](Call& asked, const ClusterInfo& cluster) {
        asked.cluster = cluster;
        return cluster_json(asked);
      }));
}

void get_cluster(Call call) {
  Backend& backend = call.backend;
  backend.cluster_with_controller(
      then<ClusterInfo>(std::move(call), [](Call asked, const ClusterInfo& found) {
        asked.cluster.controller_id = found.controller_id;
        asked.send(200, cluster_json(asked));
      }));
}

void list_brokers(Call call) {
  Backend& backend = call.backend;
  backend.brokers(
      then_list<BrokerInfo>(std::move(call), "KafkaBrokerList", &BrokerInfo::broker_id, broker_json));
}

void get_broker(Call call) {
  const auto id = call.number("broker_id");
  if (!id) return;
  Backend& backend = call.backend;
  backend.brokers(
      then<std::vector<BrokerInfo>>(std::move(call), [id](Call asked, std::vector<BrokerInfo> brokers) {
        for (const BrokerInfo& broker : brokers) {
          if (broker.broker_id == *id) return asked.send(200, broker_json(asked, broker));
        }
        asked.not_found("Broker " + std::to_string(*id) + " cannot be found.");
      }));
}

}  // namespace

void add_cluster_routes(Router& router, Backend& backend) {
  router.add(paged({.method = "GET",
                    .path = "/v3/clusters",
                    .operation_id = "listClusters",
                    .summary = "All clusters. A broker has one, a proxy may have several.",
                    .handler =
                        [&backend](RequestPtr request, Responder responder) {
                          list_clusters(begin_call(backend, std::move(request), std::move(responder)));
                        },
                    .response_schema = "ClusterDataList"}));
  router.add({.method = "GET",
              .path = "/v3/clusters/{cluster_id}",
              .operation_id = "getCluster",
              .summary = "The cluster and where its parts are.",
              .handler = in_cluster(backend, get_cluster),
              .response_schema = "ClusterData"});
  router.add(paged({.method = "GET",
                    .path = "/v3/clusters/{cluster_id}/brokers",
                    .operation_id = "listBrokers",
                    .summary = "The brokers.",
                    .handler = in_cluster(backend, list_brokers),
                    .response_schema = "BrokerDataList"}));
  router.add({.method = "GET",
              .path = "/v3/clusters/{cluster_id}/brokers/{broker_id}",
              .operation_id = "getBroker",
              .summary = "One broker.",
              .handler = in_cluster(backend, get_broker),
              .response_schema = "BrokerData"});
}

}  // namespace barnabas::admin
