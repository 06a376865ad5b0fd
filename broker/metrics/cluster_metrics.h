// Metrics of brokers, topics and partition leaders, from the metadata image.
#pragma once

#include <cstdint>

#include "common/monitoring/metrics.h"
#include "controller/image/metadata_image.h"

namespace barnabas::broker {

// kafka_controller_kafkacontroller_*, kafka_server_kafkaserver_brokerstate, and kafka-exporter's
// kafka_brokers, kafka_broker_info, kafka_topic_partitions, kafka_topic_partition_{leader, replicas, ...}.
void write_cluster_metrics(MetricsWriter& writer, const controller::MetadataImage& image,
                           std::int32_t broker_id);

}  // namespace barnabas::broker
