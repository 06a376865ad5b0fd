#include "services/admin/list.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

Json cluster_json(Call call, const ClusterInfo& cluster) {
  call.cluster = cluster;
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

Json broker_json(const Call& call, const client::Node& broker) {
  const std::string id = std::to_string(broker.id);
  Json json = call.item("KafkaBroker", {"brokers", id}, "/broker=" + id);
  json["broker_id"] = broker.id;
  json["host"] = broker.address.host;
  json["port"] = broker.address.port;
  json["rack"] = text_or_null(broker.rack);
  json["configs"] = call.related({"brokers", id, "configs"});
  json["partition_replicas"] = call.related({"brokers", id, "partition-replicas"});
  return json;
}

// With the active controller, which costs other processes than a node another request.
ClusterInfo own_cluster(Job& job) {
  if (job.service.node) return job.cluster;
  ClusterInfo found = job.take(cluster::ClusterSearch(job.requester).get());
  found.name = job.cluster.name;
  return found;
}

Json list_clusters(Job& job) {
  return send_list(
      job, "KafkaClusterList",
      job.service.clusters ? job.take(job.service.clusters()) : std::vector{own_cluster(job)},
      [](const ClusterInfo& cluster) { return list_key(cluster.cluster_id, cluster.name); }, cluster_json);
}

Json get_cluster(Job& job) {
  return cluster_json(job, own_cluster(job));
}

Json list_brokers(Job& job) {
  return send_list(job, "KafkaBrokerList", job.call(cluster::brokers, job.service.address_of),
                   &client::Node::id, broker_json);
}

Json get_broker(Job& job) {
  const std::int32_t id = job.number("broker_id");
  return broker_json(
      job, job.find(job.call(cluster::brokers, job.service.address_of), id, &client::Node::id, "Broker"));
}

}  // namespace

Rows broker_rows() {
  return {
      Row("GET", "/v3/clusters", "listClusters", "All clusters. A broker has one, a proxy may have several.",
          kNoRight, list_clusters, "ClusterDataList"),
      Row("GET", "/v3/clusters/{cluster_id}", "getCluster", "The cluster and where its parts are.", kNoRight,
          get_cluster, "ClusterData"),
      Row("GET", "/v3/clusters/{cluster_id}/brokers", "listBrokers", "The brokers.", kNoRight, list_brokers,
          "BrokerDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/brokers/{broker_id}", "getBroker", "One broker.", kNoRight,
          get_broker, "BrokerData"),
  };
}

}  // namespace barnabas::services
