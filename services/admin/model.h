// The data that the HTTP endpoint shows and changes, as plain structs, independent of Kafka's messages and of
// JSON.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/bytes.h"
#include "common/topic_partition.h"

namespace barnabas::admin {

// Why a call failed; `message` is Kafka's own where Kafka has one.
struct BackendError {
  enum class Kind : std::uint8_t {
    kBadRequest,               // rejected by Kafka's rules: 400, code 40002
    kUnauthorized,             // 403, code 40301
    kUnknownTopicOrPartition,  // 404, code 40403, always with the same message
    kNotFound,                 // something else that does not exist: 404, code 404
    kTooLarge,                 // 413, code 413
    kRetriable,                // temporarily unavailable: 503, code 50003
    kInternal,                 // 500, code 50002
    kUnsupported               // not possible with this cluster: 501, code 501
  };
  Kind kind = Kind::kInternal;
  std::string message = {};
  std::int16_t kafka_code = 0;  // of the broker's response; 0 if the error has another source
};

struct ClusterInfo {
  std::string cluster_id;
  std::optional<std::int32_t> controller_id = {};
  std::string name = {};  // stands for the id in URLs, too; empty: only the id does
};

struct BrokerInfo {
  std::int32_t broker_id = 0;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack = {};
};

struct PartitionInfo {
  std::int32_t partition = 0;
  std::int32_t leader = -1;  // -1: none
  std::vector<std::int32_t> replicas = {};
  std::vector<std::int32_t> in_sync_replicas = {};
  std::vector<std::int32_t> adding_replicas = {};
  std::vector<std::int32_t> removing_replicas = {};
};

struct TopicInfo {
  std::string name;
  std::string topic_id;  // in the form of Uuid::to_string()
  bool internal = false;
  std::vector<PartitionInfo> partitions = {};  // by number, from 0
};

struct NewTopic {
  std::string name;
  std::optional<std::int32_t> partitions_count = {};
  std::optional<std::int32_t> replication_factor = {};
  // Broker ids of partition 0, 1, ...; empty: the controller places them.
  std::vector<std::vector<std::int32_t>> replicas_assignments = {};
  std::vector<std::pair<std::string, std::string>> configs = {};
  bool validate_only = false;
};

// The offsets that a read_committed consumer can read: the first one, and the last stable offset (exclusive).
struct OffsetRange {
  std::int64_t earliest_offset = 0;
  std::int64_t latest_offset = 0;
};

struct ConfigResource {
  enum class Type : std::uint8_t { kTopic, kBroker, kBrokerDefaults };
  Type type = Type::kTopic;
  std::string name = {};        // topic name, broker id, or empty for the defaults of all brokers
  bool may_be_deleted = false;  // a topic that does not exist has no configs, instead of being an error
  auto operator<=>(const ConfigResource&) const = default;
};

enum class ConfigSource : std::uint8_t {
  kDynamicTopic,
  kDynamicBroker,
  kDynamicBrokerDefault,
  kStaticBroker,
  kDefault,
  kUnknown
};

struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value = {};
  ConfigSource source = ConfigSource::kUnknown;
};

struct ConfigEntry {
  std::string name;
  std::optional<std::string> value = {};  // empty for sensitive ones
  bool is_read_only = false;
  bool is_sensitive = false;
  ConfigSource source = ConfigSource::kDefault;
  std::vector<ConfigSynonym> synonyms = {};  // the effective value first
};

struct ResourceConfigs {
  ConfigResource resource;
  std::vector<ConfigEntry> entries = {};
};

struct ConfigChange {
  std::string name;
  std::optional<std::string> value = {};  // none: delete, so that the next lower level applies
};

// Types and operations by Kafka's names: "TOPIC", "LITERAL", "READ", "ALLOW".
struct AclEntry {
  std::string resource_type;
  std::string resource_name;
  std::string pattern_type;
  std::string principal;
  std::string host;
  std::string operation;
  std::string permission;
};

// Selects entries; fields that are not set match everything.
struct AclFilter {
  std::string resource_type = "ANY";
  std::optional<std::string> resource_name = {};
  std::string pattern_type = "ANY";
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  std::string operation = "ANY";
  std::string permission = "ANY";
};

struct GroupMember {
  std::string member_id;
  std::optional<std::string> instance_id = {};
  std::string client_id = {};
  std::string client_host = {};
  std::vector<TopicPartition> assignment = {};
};

struct GroupInfo {
  std::string group_id;
  std::string state;               // Kafka's name: "Stable", "PreparingRebalance", "Empty", ...
  std::string type = "classic";    // "classic", "consumer", ...
  std::string protocol_type = {};  // "consumer"; empty for a group that only commits offsets
  std::string assignor = {};
  std::int32_t coordinator = -1;  // broker id
  std::vector<GroupMember> members = {};
};

struct GroupOffset {
  TopicPartition partition;
  std::int64_t committed_offset = 0;
  std::optional<std::int64_t> log_end_offset = {};  // none: the partition has no leader

  // An offset beyond the end of the log (the topic was recreated) counts as no lag.
  std::optional<std::int64_t> lag() const {
    if (!log_end_offset) return std::nullopt;
    return *log_end_offset > committed_offset ? *log_end_offset - committed_offset : 0;
  }
};

struct ShareGroupInfo {
  std::string group_id;
  std::string state;  // Kafka's name: "Stable", "Empty", ...
  std::int32_t coordinator = -1;
  std::vector<GroupMember> members = {};        // without instance ids
  std::vector<TopicPartition> partitions = {};  // those for which the group has a state; sorted
};

struct ShareOffset {
  TopicPartition partition;
  std::optional<std::int64_t> start_offset = {};  // none: not read yet
  std::optional<std::int64_t> lag = {};           // records still to be delivered, if known
};

// Partitions by subtopology, both ascending.
using StreamsTasks = std::map<std::string, std::vector<std::int32_t>>;

struct StreamsAssignment {
  StreamsTasks active = {};
  StreamsTasks standby = {};
  StreamsTasks warmup = {};
};

struct StreamsMember {
  std::string member_id;
  std::optional<std::string> instance_id = {};
  std::string client_id = {};
  std::string client_host = {};
  std::string process_id = {};
  std::int32_t member_epoch = 0;
  std::int32_t topology_epoch = -1;
  StreamsAssignment assignment = {};
  StreamsAssignment target = {};
};

struct StreamsSubtopology {
  std::string subtopology_id;
  std::vector<std::string> source_topics = {};
};

struct StreamsGroupInfo {
  std::string group_id;
  std::string state;  // Kafka's name: "NotReady", "Stable", ...
  std::int32_t coordinator = -1;
  std::int32_t group_epoch = 0;
  std::int32_t target_assignment_epoch = 0;
  std::int32_t topology_epoch = -1;
  std::vector<StreamsSubtopology> subtopologies = {};
  std::vector<StreamsMember> members = {};
};

using RecordHeader = std::pair<std::string, std::optional<Buffer>>;

// The schema that a key or a value names. Unless there is an error, its bytes have been replaced by JSON.
struct UsedSchema {
  std::int32_t id = 0;
  std::string guid = {};  // instead of the id
  std::string type = {};  // "AVRO"; empty if it is unknown
  std::string error = {};
};

struct Record {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
  bool log_append_time = false;
  std::optional<Buffer> key = {};
  std::optional<Buffer> value = {};
  std::vector<RecordHeader> headers = {};
  std::int32_t partition = 0;
  bool is_aborted = false;
  std::optional<UsedSchema> key_schema = {};
  std::optional<UsedSchema> value_schema = {};
};

struct FromOffsets {
  // By partition, in the order of the partitions read. Offsets that are missing or below the log's start:
  // from the start.
  std::vector<std::int64_t> offsets = {};
};
struct FromTime {
  std::int64_t timestamp_ms = 0;  // begins at the first record in each partition that is not older
};
struct FromTail {
  std::int64_t count = 0;  // number of records before the end
};

// Selects the records that contain a text.
struct RecordFilter {
  std::string text = {};  // any bytes; empty: all records
  bool in_key = true;
  bool in_value = true;
  bool in_headers = true;    // names and values
  bool ignore_case = false;  // of ASCII letters

  bool matches(const Record& record) const;
};

// Reads one partition after the other, each from the query's time or its first record.
struct RecordSearch {
  RecordFilter filter = {};
  std::optional<std::int64_t> end_time_ms = {};  // a partition ends before its first record that is not older
  // The cursor: everything before this offset of this partition was searched.
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t scan_bytes = 0;  // the page ends when so much was read or decompressed
};

struct RecordQuery {
  std::string topic = {};
  std::optional<std::int32_t> partition = {};  // none: all partitions, merged by time
  std::variant<FromOffsets, FromTime, FromTail> start = FromOffsets{};
  std::int32_t limit = 0;
  std::int64_t max_bytes = 0;  // size of keys, values and headers; at least one record is returned
  // With a search, the offsets of the page's partitions are the range that is searched, and the position in
  // it.
  std::optional<RecordSearch> search = {};
  bool is_poll = false;       // repeated by a live tail; may wait behind other polls
  bool with_aborted = false;  // also the records of aborted transactions
  // The logs end before these offsets, in the order of the partitions read. Missing ones: at their ends.
  std::vector<std::int64_t> end_offsets = {};
  // With their schemas, if there is a registry. A search looks at the result.
  bool decodes_key = false;
  bool decodes_value = false;
  std::function<bool(std::string_view)> sees_topic = {};  // for the subjects of schemas; empty: all
  std::function<void(Record&)> decode = {};               // set by the backend
};

struct PartitionOffsets {
  std::int32_t partition = 0;
  std::int64_t earliest_offset = 0;
  std::int64_t latest_offset = 0;
  std::int64_t next_offset = 0;  // where the next page begins
};

struct RecordPage {
  std::vector<Record> records = {};               // by time, then partition; each partition keeps its order
  std::vector<PartitionOffsets> partitions = {};  // the partitions read, by number
};

struct NewRecord {
  std::string topic;
  std::optional<std::int32_t> partition = {};     // none: chosen by the key's hash, or any
  std::optional<std::int64_t> timestamp_ms = {};  // none: now
  std::optional<Buffer> key = {};
  std::optional<Buffer> value = {};
  std::vector<RecordHeader> headers = {};
};

struct ProducedRecord {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
};

struct Readiness {
  bool ready = false;
  std::string reason = {};  // why it is not ready
};

}  // namespace barnabas::admin
