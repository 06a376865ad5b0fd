#include <algorithm>
#include <string>

#include "broker/metrics/writers.h"
#include "common/strings/text.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

// Sums over the whole cluster.
struct Totals {
  double active_brokers = 0, fenced_brokers = 0;
  double offline_partitions = 0, not_preferred = 0, out_of_sync = 0, thin_internal = 0;
};

// Kafka's BrokerState numbers.
double broker_state(const controller::BrokerRegistration* broker) {
  constexpr double kNotRunning = 0, kStarting = 1, kRunning = 3, kControlledShutdown = 6;
  if (broker == nullptr) return kNotRunning;
  if (broker->in_controlled_shutdown) return kControlledShutdown;
  return broker->fenced ? kStarting : kRunning;
}

bool is_preferred(const controller::PartitionImage& partition) {
  return !partition.replicas.empty() && partition.leader == partition.replicas.front();
}

bool has_lagging_replica(const controller::PartitionImage& partition) {
  return std::ranges::any_of(partition.replicas, [&](std::int32_t broker) {
    return std::ranges::count(partition.isr, broker) +
               std::ranges::count(partition.adding_replicas, broker) ==
           0;
  });
}

void write_partition(MetricsWriter& writer, const std::string& topic, std::int32_t number,
                     const controller::PartitionImage& partition) {
  const MetricLabels labels{{"partition", std::to_string(number)}, {"topic", topic}};
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    writer.gauge(name, help, labels, value);
  };
  gauge("kafka_topic_partition_leader", "Broker that leads the partition, -1 for none.", partition.leader);
  gauge("kafka_topic_partition_replicas", "Replicas of the partition.",
        static_cast<double>(partition.replicas.size()));
  gauge("kafka_topic_partition_in_sync_replica", "In-sync replicas of the partition.",
        static_cast<double>(partition.isr.size()));
  gauge("kafka_topic_partition_leader_is_preferred", "1 if the preferred replica leads.",
        is_preferred(partition));
  gauge("kafka_topic_partition_under_replicated_partition", "1 if a replica is not in sync.",
        partition.isr.size() < partition.replicas.size());
}

void write_broker(MetricsWriter& writer, const controller::BrokerRegistration& broker) {
  if (broker.endpoints.empty()) return;
  const controller::Endpoint& first = broker.endpoints.front();
  writer.gauge("kafka_broker_info", "1 for each broker that is not fenced.",
               {{"address", concat(first.host, ":", first.port)}, {"id", std::to_string(broker.id)}}, 1);
}

void write_topics(MetricsWriter& writer, const controller::MetadataImage& image, Totals& totals) {
  image.for_each_topic([&](const auto& topic) {
    writer.gauge("kafka_topic_partitions", "Partitions of the topic.", {{"topic", topic->name}},
                 topic->partition_count());
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const controller::PartitionImage* partition = topic->partition(number);
      if (partition == nullptr) continue;
      totals.offline_partitions += !partition->has_leader();
      totals.not_preferred += !is_preferred(*partition);
      totals.out_of_sync += has_lagging_replica(*partition);
      totals.thin_internal +=
          is_internal_topic(topic->name) &&
          static_cast<double>(partition->replicas.size()) < std::min(totals.active_brokers, 3.0);
      write_partition(writer, topic->name, number, *partition);
    }
  });
}

void write_controller(MetricsWriter& writer, const controller::MetadataImage& image, const Totals& totals) {
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    writer.gauge(concat("kafka_controller_kafkacontroller_", name), help, {}, value);
  };
  gauge("activebrokercount", "Brokers that are not fenced.", totals.active_brokers);
  gauge("fencedbrokercount", "Brokers that are fenced.", totals.fenced_brokers);
  gauge("globaltopiccount", "Topics of the cluster.", static_cast<double>(image.topic_count()));
  gauge("globalpartitioncount", "Partitions of the cluster.", static_cast<double>(image.partition_count()));
  gauge("offlinepartitionscount", "Partitions without a leader.", totals.offline_partitions);
  gauge("preferredreplicaimbalancecount", "Partitions that their preferred replica does not lead.",
        totals.not_preferred);
}

}  // namespace

void write_cluster_metrics(MetricsWriter& writer, const controller::MetadataImage& image,
                           std::int32_t broker_id) {
  Totals totals;
  for (const auto& [id, broker] : image.brokers()) {
    ++(broker->fenced ? totals.fenced_brokers : totals.active_brokers);
    if (!broker->fenced) write_broker(writer, *broker);
  }
  write_topics(writer, image, totals);
  write_controller(writer, image, totals);
  writer.gauge("barnabas_cluster_out_of_sync_partitions",
               "Partitions with a replica that is neither in sync nor being added.", {}, totals.out_of_sync);
  writer.gauge("barnabas_cluster_internal_partitions_with_few_replicas",
               "Partitions of internal topics with fewer than three replicas, although more brokers run.", {},
               totals.thin_internal);
  writer.gauge("kafka_brokers", "Brokers that are not fenced.", {}, totals.active_brokers);
  writer.gauge("kafka_server_kafkaserver_brokerstate",
               "State of this broker: 1 starting, 3 running, 6 stopping.", {},
               broker_state(image.broker(broker_id)));
}

}  // namespace barnabas::broker
