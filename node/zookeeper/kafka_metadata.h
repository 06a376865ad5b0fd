// The metadata that Apache Kafka before version 4 keeps in ZooKeeper, as records of a metadata log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "client/zookeeper/nodes.h"
#include "common/result.h"
#include "common/uuid.h"
#include "controller/image/metadata_image.h"
#include "controller/record.h"

namespace barnabas::node {

using KafkaNodes = std::map<std::string, client::zookeeper::Node>;  // by path

// Reads the nodes that translate_nodes() needs. Blocks for one request per partition.
Result<KafkaNodes, client::zookeeper::Error> read_kafka_nodes(const client::zookeeper::Nodes& nodes);

// The partition epoch of a partition that has never had a leader, and so may have no folder.
inline constexpr std::int32_t kNeverLed = 0;

struct KafkaMetadata {
  std::string cluster_id;
  std::string controller_epoch;  // changes whenever Kafka's brokers run again
  // Topics, settings, quotas, delegation tokens and producer ids. Users and ACLs: security_changes.h.
  controller::MetadataRecords records;
  std::shared_ptr<const controller::MetadataImage> image;  // of the records
  std::set<std::string> deleted_topics;                    // marked for deletion, and left out
  std::vector<std::string> warnings;                       // about settings that have changed or are left out
};

// No partition has a leader. Its in-sync replicas count as complete until they crashed, so that the
// controller compares the logs (controller::LogElections). Their brokers are registered as fenced.
// `fixed` has the broker's settings. The error is a sentence for the operator.
Result<KafkaMetadata, std::string> translate_nodes(const KafkaNodes& nodes, const broker::ConfigTexts& fixed);

// The id of a topic that has none in ZooKeeper. Every broker gets the same.
Uuid derived_topic_id(const std::string& cluster_id, const std::string& topic);

}  // namespace barnabas::node
