#include "storage/remote/manifest.h"

#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/hashing/crc32c.h"
#include "common/strings/text.h"

namespace barnabas::storage {
namespace {

constexpr std::array<const char*, 5> kPartNames{"offset", "timestamp", "producerSnapshot", "leaderEpoch",
                                                "transaction"};
constexpr std::int32_t kChunkBytes = 4 << 20;  // in which the plugin reads

// An object with a version, these members and a checksum.
std::string sealed(const auto&... members) {
  const std::string text = concat(R"({"version":1,)", members...);
  return concat(text, R"(,"crc32c":)", crc32c(as_bytes(text)), '}');
}

std::string id_list(const std::set<Uuid>& ids, std::size_t most = SIZE_MAX) {
  std::string text;
  for (std::size_t count = 0; const Uuid& id : ids)
    if (count++ < most) text += concat(text.empty() ? "" : " ", id);
  return text;
}

// Reads members, and remembers the first one that is missing or invalid.
class Members {
 public:
  const json::Value& object(const json::Value& in, std::string_view name) {
    const json::Value* value = json::member(in, name);
    if (value != nullptr && value->is_object()) return *value;
    refuse(name);
    return empty_;
  }
  template <class Number>
  void number(const json::Value& in, std::string_view name, Number& into, std::int64_t min = 0,
              std::int64_t max = std::numeric_limits<Number>::max()) {
    const json::Value* value = json::member(in, name);
    const auto found = value == nullptr ? std::nullopt : json::integer_in(*value, min, max);
    if (!found) refuse(name);
    into = static_cast<Number>(found.value_or(0));
  }
  std::string text(const json::Value& in, std::string_view name) {
    const std::string* value = json::text_member(in, name);
    if (value == nullptr) refuse(name);
    return value == nullptr ? std::string() : *value;
  }
  Uuid id(const json::Value& in, std::string_view name) {
    const auto parsed = Uuid::parse(text(in, name));
    if (!parsed) refuse(name);
    return parsed.value_or(Uuid());
  }
  std::set<Uuid> ids(const json::Value& in, std::string_view name) {
    std::set<Uuid> found;
    for (const std::string& word : split(text(in, name), ' ')) {
      if (const auto parsed = Uuid::parse(word))
        found.insert(*parsed);
      else if (!word.empty())
        refuse(name);
    }
    return found;
  }
  // For the texts of sealed().
  void seal(const json::Value& all, std::string_view whole) {
    std::uint32_t version = 0, crc = 0;
    number(all, "version", version, 1, 1);
    number(all, "crc32c", crc);
    if (crc != crc32c(as_bytes(whole.substr(0, whole.rfind(','))))) refuse("crc32c");
  }
  void refuse(std::string_view name) {
    if (error.empty()) error = concat("it has no valid member ", name);
  }

  std::string error;

 private:
  const json::Value empty_ = json::Value::object();
};

void read_segment_members(Members& read, const json::Value& described, Manifest& manifest) {
  RemoteSegment& segment = manifest.segment;
  const json::Value& id = read.object(described, "remoteLogSegmentId");
  const json::Value& owner = read.object(id, "topicIdPartition");
  const json::Value& name = read.object(owner, "topicPartition");
  segment.id = read.id(id, "id");
  manifest.partition.topic_id = read.id(owner, "topicId");
  manifest.partition.name.topic = read.text(name, "topic");
  read.number(name, "partition", manifest.partition.name.partition, 0, kMaxStoredPartitions - 1);
  read.number(described, "startOffset", segment.start);
  read.number(described, "endOffset", segment.end, 0, INT64_MAX - 1);
  ++segment.end;
  read.number(described, "maxTimestampMs", segment.max_timestamp, -1);
  read.number(described, "brokerId", segment.broker, -1);
  read.number(described, "eventTimestampMs", manifest.written_ms);
  for (const auto& entry : read.object(described, "segmentLeaderEpochs").items()) {
    const auto epoch = parse_number<std::int32_t>(entry.key());
    const auto offset = json::integer_in(entry.value(), 0);
    if (!epoch || !offset) return read.refuse("segmentLeaderEpochs");
    segment.epochs.push_back({*epoch, *offset});
  }
  if (!segment.normalize()) read.refuse("remoteLogSegmentMetadata");
}

}  // namespace

std::string Manifest::to_text() const {
  std::string indexes, epochs;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const bool is_absent = i + 1 == parts.size() && !segment.may_have_aborts;
    indexes +=
        concat(i == 0 ? "\"" : ",\"", kPartNames[i], "\":",
               is_absent ? "null"
                         : concat(R"({"position":)", parts[i].position, R"(,"size":)", parts[i].bytes, '}'));
  }
  for (const EpochEntry& entry : segment.epochs)
    epochs += concat(epochs.empty() ? "\"" : ",\"", entry.epoch, "\":", entry.start_offset);
  const std::string chunks =
      concat(R"({"type":"fixed","originalChunkSize":)", kChunkBytes, R"(,"originalFileSize":)", segment.bytes,
             R"(,"transformedChunkSize":)", kChunkBytes, R"(,"finalTransformedChunkSize":)",
             (segment.bytes - 1) % kChunkBytes + 1, '}');
  const std::string id =
      concat(R"({"topicIdPartition":{"topicId":")", partition.topic_id, R"(","topicPartition":{"topic":)",
             json::print(partition.name.topic), R"(,"partition":)", partition.name.partition, R"(}},"id":")",
             segment.id, "\"}");
  return concat(R"({"version":"1","chunkIndex":)", chunks, R"(,"segmentIndexes":{)", indexes,
                R"(},"compression":false,"remoteLogSegmentMetadata":{"remoteLogSegmentId":)", id,
                R"(,"startOffset":)", segment.start, R"(,"endOffset":)", segment.end - 1,
                R"(,"maxTimestampMs":)", segment.max_timestamp, R"(,"brokerId":)", segment.broker,
                R"(,"eventTimestampMs":)", written_ms, R"(,"segmentLeaderEpochs":{)", epochs, "}}}");
}

Result<Manifest, std::string> Manifest::parse(std::string_view text) {
  const json::Value all = json::parse_or_null(text);
  for (const char* name : {"compression", "encryption"})
    if (const json::Value* value = json::member(all, name);
        value != nullptr && !value->is_null() && *value != false)
      return unexpected(concat("the segment was written with ", name, ", which Barnabas does not read"));
  Members read;
  Manifest manifest;
  if (read.text(all, "version") != "1") read.refuse("version");
  read.number(read.object(all, "chunkIndex"), "originalFileSize", manifest.segment.bytes);
  read_segment_members(read, read.object(all, "remoteLogSegmentMetadata"), manifest);
  const json::Value& indexes = read.object(all, "segmentIndexes");
  const json::Value* transactions = json::member(indexes, kPartNames.back());
  manifest.segment.may_have_aborts = transactions == nullptr || !transactions->is_null();
  auto& parts = manifest.parts;
  for (std::size_t i = 0; i < parts.size() - (manifest.segment.may_have_aborts ? 0 : 1); ++i) {
    const json::Value& part = read.object(indexes, kPartNames[i]);
    read.number(part, "position", parts[i].position, 0, INT32_MAX);
    read.number(part, "size", parts[i].bytes, 0, kMaxPartBytes);
    const std::int64_t gap = manifest.has_crcs() ? kCrcBytes : 0;
    if (parts[i].position != (i == 0 ? 0 : parts[i - 1].position + parts[i - 1].bytes + gap))
      read.refuse("position");
  }
  if (!read.error.empty()) return unexpected(std::move(read.error));
  return manifest;
}

std::string LogState::to_text() const {
  std::string settings;
  for (const auto& [key, value] : configs)
    settings += concat(settings.empty() ? "" : ",", json::print(key), ':', json::print(value));
  return sealed(R"("partitions":)", partitions, R"(,"replicas":)", replicas, R"(,"configs":{)", settings,
                R"(},"logStartOffset":)", start, R"(,"highWatermark":)", end, R"(,"copiedEnd":)", copied_end);
}

Result<LogState, std::string> LogState::parse(std::string_view text) {
  const json::Value all = json::parse_or_null(text);
  Members read;
  LogState state;
  read.seal(all, text);
  read.number(all, "partitions", state.partitions, 1, kMaxStoredPartitions);
  read.number(all, "replicas", state.replicas, 1);
  read.number(all, "logStartOffset", state.start);
  read.number(all, "highWatermark", state.end);
  read.number(all, "copiedEnd", state.copied_end);
  for (const auto& entry : read.object(all, "configs").items()) {
    if (entry.value().is_string())
      state.configs[entry.key()] = entry.value().get<std::string>();
    else
      read.refuse("configs");
  }
  if (!read.error.empty()) return unexpected(std::move(read.error));
  return state;
}

std::string TopicOwner::to_text() const {
  return sealed(R"("cluster":")", cluster, '"');
}

Result<TopicOwner, std::string> TopicOwner::parse(std::string_view text) {
  const json::Value all = json::parse_or_null(text);
  Members read;
  read.seal(all, text);
  const TopicOwner owner{read.id(all, "cluster")};
  if (!read.error.empty()) return unexpected(std::move(read.error));
  return owner;
}

std::string Heartbeat::to_text() const {
  return sealed(R"("cluster":")", cluster, R"(","broker":)", broker, R"(,"writtenMs":)", written_ms,
                R"(,"intervalMs":)", interval_ms, R"(,"topics":")", id_list(topics, kMaxTopics),
                R"(","place":")", place, R"(","boot":")", boot, R"(","takeover":")", takeover,
                R"(","members":")", id_list(members), '"');
}

Result<Heartbeat, std::string> Heartbeat::parse(std::string_view text) {
  const json::Value all = json::parse_or_null(text);
  Members read;
  read.seal(all, text);
  Heartbeat heartbeat{read.id(all, "cluster")};
  read.number(all, "broker", heartbeat.broker);
  read.number(all, "writtenMs", heartbeat.written_ms);
  read.number(all, "intervalMs", heartbeat.interval_ms, 1, kMaxIntervalMs);
  heartbeat.topics = read.ids(all, "topics");
  if (json::member(all, "place") != nullptr) {
    heartbeat.place = read.id(all, "place");
    heartbeat.boot = read.id(all, "boot");
    heartbeat.takeover = read.id(all, "takeover");
    heartbeat.members = read.ids(all, "members");
  }
  if (!read.error.empty()) return unexpected(std::move(read.error));
  return heartbeat;
}

std::string Takeover::to_text() const {
  return sealed(R"("id":")", id, R"(","untilMs":)", until_ms, R"(,"formerPlaces":")", id_list(former_places),
                R"(","members":")", id_list(members), '"');
}

Result<Takeover, std::string> Takeover::parse(std::string_view text) {
  const json::Value all = json::parse_or_null(text);
  Members read;
  read.seal(all, text);
  Takeover takeover{read.id(all, "id"), 0, read.ids(all, "formerPlaces"), read.ids(all, "members")};
  read.number(all, "untilMs", takeover.until_ms);
  if (!read.error.empty()) return unexpected(std::move(read.error));
  return takeover;
}

}  // namespace barnabas::storage
