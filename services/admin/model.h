// What the routes show and change besides the structs of the admin client.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "client/admin/configs.h"
#include "client/admin/group_offsets.h"
#include "client/admin/groups.h"
#include "client/admin/requester.h"
#include "client/admin/topics.h"
#include "client/leaders.h"
#include "client/producer/key_hash.h"
#include "common/bytes.h"
#include "common/topic_partition.h"

namespace barnabas::services {

using client::ConfigChange;
using client::ConfigEntry;
using client::ConfigResource;
using client::ConfigType;
using client::Group;
using GroupMember = client::MemberDescription;
using client::NewTopic;
using client::Partition;
using client::Requester;
using client::ShareOffset;
using client::Time;
using client::Topic;

// Why a call failed; `message` is Kafka's own where Kafka has one.
struct ClusterError {
  enum class Kind : std::uint8_t {
    kInvalid,                  // rejected by the route itself: 400, code 400
    kBadRequest,               // rejected by Kafka's rules: 400, code 40002
    kUnauthorized,             // 403, code 40301
    kUnknownTopicOrPartition,  // 404, code 40403, always with the same message
    kNotFound,                 // something else that does not exist: 404, code 404
    kConflict,                 // the state is not the one that the request expects: 409, code 40901
    kRisky,                    // see routes/cautions.h: 409, code 40902
    kTooLarge,                 // 413, code 413
    kRetriable,                // temporarily unavailable: 503, code 50003
    kInternal,                 // 500, code 50002
    kUnsupported               // not possible with this cluster: 501, code 501
  };

  ClusterError(Kind its_kind, std::string text = {}) : kind(its_kind), message(std::move(text)) {}
  ClusterError(const client::Error& error);

  Kind kind;
  std::string message;
  std::int16_t kafka_code = 0;  // of the broker's response; 0 if the error has another source
};

template <class T>
using Outcome = Result<T, ClusterError>;

struct ClusterInfo {
  std::string cluster_id;
  std::optional<std::int32_t> controller_id = {};
  std::string name = {};  // stands for the id in URLs, too; empty: only the id does
};

// The offsets that a read_committed consumer can read: the first one, and the last stable offset (exclusive).
struct OffsetRange {
  std::int64_t earliest_offset = 0;
  std::int64_t latest_offset = 0;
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

struct ShareGroup : Group {
  std::vector<ShareOffset> offsets = {};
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
  std::vector<std::string> read_topics = {};  // those, and the repartition topics that it reads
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

// How the bytes of a key or a value become JSON.
enum class Decoding : std::uint8_t {
  kNone,
  kSchema,
  kPlain,  // with the schema, in serde::Form::kPlain
  kAuto,   // as kPlain, as a record of an internal topic, or by a guess
  kLong,
  kInteger,
  kDouble,
  kUuid,
  kMessagePack
};

// The schema that a key or a value names, or its format without a schema. Unless there is an error, its bytes
// have been replaced by JSON.
struct UsedSchema {
  std::int32_t id = 0;    // 0: none
  std::string guid = {};  // instead of the id
  std::string type = {};  // "AVRO", "LONG"; empty if it is unknown
  std::string error = {};
  bool is_guessed = false;
  Buffer stored = {};        // the bytes that were replaced
  std::string message = {};  // of Protobuf, unless it is the schema's first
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
  std::vector<std::pair<std::string, std::string>> fields = {};  // the requested ones, by their paths
};

struct FromOffsets {
  // By partition, in the order of the partitions read. Offsets that are missing or below the log's start:
  // from the start.
  std::vector<std::int64_t> offsets = {};
  // Empty, or those of the page that gave the offsets. Then the read begins where a new leader's log
  // diverges, and fails if the topic was created again.
  std::vector<client::Leader> leaders = {};
};
struct FromTime {
  std::int64_t timestamp_ms = 0;  // begins at the first record in each partition that is not older
};
struct FromTail {
  std::int64_t count = 0;  // number of records before the end
};

inline constexpr std::string_view kIncompleteHint =
    " To accept an incomplete result, use --allow-incomplete or allow_incomplete=true.";

struct RecordSearch {
  std::function<bool(const Record&)> matches = {};  // empty: all records do
  // The span of the records' timestamps, without its end. Timestamps can be in any order.
  std::optional<std::int64_t> time_ms = {}, end_time_ms = {};
  std::int64_t first_offset = 0;  // in each partition
  bool only_counts = false;       // the page gets the number of its matches instead of the records
  // One partition after the other, or all merged by time.
  enum class Order : std::uint8_t { kPartition, kNewest, kOldest };
  Order order = Order::kPartition;
  // By partition: everything before this offset of this partition was searched.
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  bool refuses_holes = false;  // fails if records from there on were deleted
  // Merged: of earlier pages. The search continues at the query's end offsets or start offsets.
  std::int64_t searched_offsets = 0;
  std::int64_t scan_bytes = 0;  // the page ends when so much was read or decompressed

  bool has_in_span(const Record& record) const {
    return record.offset >= first_offset && record.timestamp_ms >= time_ms.value_or(INT64_MIN) &&
           (!end_time_ms || record.timestamp_ms < *end_time_ms);
  }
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
  bool with_aborted = false;  // also the records of aborted transactions
  // The logs end before these offsets, in the order of the partitions read. Missing ones: at their ends.
  std::vector<std::int64_t> end_offsets = {};
  // A search looks at the result.
  Decoding key_decoding = Decoding::kNone, value_decoding = Decoding::kNone;
  // Set by read_decoded(). Returns false when it has no budget for another record.
  std::function<bool(Record&)> decode = {};
  std::function<void(Record&)> add_fields = {};  // for the records of the page; may be empty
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
  std::vector<client::Leader> leaders = {};       // of these partitions
  std::int64_t matches_count = 0;                 // of a search that only counts
  bool lacks_registry = false;                    // the schema registry did not answer
};

struct NewRecord {
  std::string topic;
  std::optional<std::int32_t> partition = {};     // none: chosen by the key's hash, or any
  std::optional<std::int64_t> timestamp_ms = {};  // none: now
  std::optional<Buffer> key = {};
  std::optional<Buffer> value = {};
  std::vector<RecordHeader> headers = {};
  client::KeyHash key_hash = client::KeyHash::kMurmur2;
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

}  // namespace barnabas::services
