#include <atomic>

#include "common/encoding/base64.h"
#include "common/mutex.h"
#include "common/strings/text.h"
#include "services/admin/job.h"
#include "services/admin/routes/key_hash.h"
#include "services/admin/routes/record_write.h"
#include "services/admin/routes/schema_content.h"
#include "services/admin/row.h"
#include "services/admin/time_text.h"

namespace barnabas::services {
namespace {

constexpr std::size_t kMaxBatchEntries = 10'000;
constexpr QueryParameter kProducedKeyHash{"key_hash", "string",
                                          "How keys choose partitions: murmur2 (the default), crc32, fnv1a, "
                                          "fnv1a_reference, or auto for the hash of the topic's records."};

// A record's key or value, and the type it was sent as.
struct Content {
  std::string type;
  std::optional<Buffer> bytes;
  const Json* to_encode = nullptr;  // in the request; it names a schema
};

Buffer to_buffer(std::string_view text) {
  return Buffer(text.begin(), text.end());
}

Content read_content(JsonFields& fields, std::string_view name) {
  Content content;
  const Json* given = fields.any(name);
  if (!given) return content;
  if (!given->is_object()) {
    fields.fail(concat("'", name, R"(' must be an object, such as {"type": "STRING", "data": "text"}.)"));
    return content;
  }
  JsonFields inner(*given);
  content.type = inner.text("type").value_or("JSON");
  const Json* data = inner.any("data");
  if (names_schema(*given)) {
    if (data) content.to_encode = given;
  } else if (content.type == "JSON") {
    if (data) content.bytes = to_buffer(name == "key" ? confluent_key(*data) : to_text(*data));
  } else if (content.type == "STRING" || content.type == "BINARY") {
    if (auto text = inner.text("data")) {
      content.bytes = content.type == "STRING" ? to_buffer(*text) : base64_decode(*text, Base64::kStandard);
      if (!content.bytes) inner.fail(concat("data=", *text, " is not a base64 string."));
    }
  } else {
    inner.fail(
        concat("The type ", content.type, " is not BINARY, JSON, STRING, AVRO, PROTOBUF or JSONSCHEMA."));
  }
  if (!inner.error().empty()) fields.fail(concat(name, ": ", inner.error()));
  return content;
}

void read_headers(JsonFields& fields, NewRecord& record) {
  const Json* headers = fields.array("headers");
  for (std::size_t at = 0; headers && at < headers->size(); ++at) {
    JsonFields header((*headers)[at]);
    std::string name = header.required_text("name");
    std::optional<Buffer> value;
    if (const auto text = header.text("value")) {
      value = base64_decode(*text, Base64::kStandard);
      if (!value) header.fail(concat("'", *text, "' is not a base64 string."));
    }
    if (!header.error().empty()) fields.fail(concat("headers: ", header.error()));
    record.headers.emplace_back(std::move(name), std::move(value));
  }
}

// One record of the body, or the reason why it is invalid.
struct Entry {
  std::string id;  // batches only
  NewRecord record;
  std::string key_type, value_type;
  std::int32_t key_schema_id = 0, value_schema_id = 0;
  const Json *key_to_encode = nullptr, *value_to_encode = nullptr;
  std::string error;
  int error_code = 400;
};

Entry read_entry(const std::string& topic, const Json& json) {
  Entry entry;
  JsonFields fields(json);
  entry.record.topic = topic;
  if (const auto partition = fields.integer("partition_id", 0, INT32_MAX))
    entry.record.partition = static_cast<std::int32_t>(*partition);
  if (const auto timestamp = fields.text("timestamp")) {
    entry.record.timestamp_ms = parse_time(*timestamp);
    if (!entry.record.timestamp_ms)
      fields.fail(concat("timestamp: '", *timestamp, "' is not an ISO 8601 time."));
  }
  read_headers(fields, entry.record);
  Content key = read_content(fields, "key"), value = read_content(fields, "value");
  entry.record.key = std::move(key.bytes);
  entry.record.value = std::move(value.bytes);
  entry.key_type = std::move(key.type);
  entry.value_type = std::move(value.type);
  entry.key_to_encode = key.to_encode;
  entry.value_to_encode = value.to_encode;
  entry.error = fields.error();
  return entry;
}

Json content_json(const std::string& type, std::size_t bytes, std::int32_t schema_id) {
  Json json{{"size", bytes}, {"type", type}};
  if (schema_id != 0) json["schema_id"] = schema_id;
  return json;
}

// Collects the results of all entries of a request. The last result to arrive, from any thread, sends the
// response.
class Collector {
 public:
  Collector(Responder responder, std::size_t count, bool batch)
      : responder_(std::move(responder)), results_(count), left_(count + 1), batch_(batch) {}

  void set(std::size_t index, Json result) {
    {
      const MutexLock lock(mutex_);
      results_[index] = std::move(result);
    }
    arrived();
  }

  void arrived() {
    if (--left_ == 0) send();
  }

 private:
  void send() {
    const MutexLock lock(mutex_);
    if (!batch_) return send_stream();
    Json successes = Json::array(), failures = Json::array();
    for (Json& result : results_) {
      const bool good = result["error_code"] == 200;
      if (good) result.erase("error_code");
      (good ? successes : failures).push_back(std::move(result));
    }
    responder_.send(
        json_response(207, {{"successes", std::move(successes)}, {"failures", std::move(failures)}}));
  }

  void send_stream() REQUIRES(mutex_) {
    Response response;
    for (const Json& result : results_) {
      if (!response.body.empty()) response.body += "\n";
      response.body += to_text(result);
    }
    // If the only record failed, the request failed; in a stream, each result has its own code.
    if (const int code = results_.front()["error_code"]; results_.size() == 1 && code != 200)
      response.status = code == 50003 ? 503 : code >= 40000 ? code / 100 : code;
    responder_.send(std::move(response));
  }

  Responder responder_;
  Mutex mutex_;
  std::vector<Json> results_ GUARDED_BY(mutex_);
  std::atomic<std::size_t> left_;
  const bool batch_;
};

Json delivery_report(const Entry& entry, const std::string& cluster_id, const ProducedRecord& made) {
  Json json = Json::object();
  if (!entry.id.empty()) json["id"] = entry.id;
  json["error_code"] = 200;
  json["cluster_id"] = cluster_id;
  json["topic_name"] = entry.record.topic;
  json["partition_id"] = made.partition;
  json["offset"] = made.offset;
  json["timestamp"] = format_time(made.timestamp_ms);
  return json;
}

Json failure(const std::string& id, int code, const std::string& message) {
  Json json = Json::object();
  if (!id.empty()) json["id"] = id;
  json["error_code"] = code;
  json["message"] = message;
  return json;
}

Json failure(const std::string& id, const ClusterError& error) {
  const Json body = json::parse_or_null(response_of(error).body);
  return failure(id, body["error_code"].get<int>(), body["message"].get<std::string>());
}

// Passes all entries to the producer in order, without waiting for results in between.
void produce_all(const Call& call, std::vector<Entry> entries, bool batch, Responder responder) {
  const auto collector = std::make_shared<Collector>(std::move(responder), entries.size(), batch);
  const bool may_write =
      call.rights.allows(Operation::kWrite, ResourceType::kTopic, call.parameter("topic_name"));
  for (std::size_t index = 0; index < entries.size(); ++index) {
    Entry& entry = entries[index];
    if (!entry.error.empty() || !may_write) {
      collector->set(index,
                     entry.error.empty()
                         ? failure(entry.id, cluster::cluster_error(ErrorCode::kTopicAuthorizationFailed))
                         : failure(entry.id, entry.error_code,
                                   (entry.error_code == 400 ? "Bad Request: " : "") + entry.error));
      continue;
    }
    const NewRecord record = std::move(entry.record);
    entry.record.topic = record.topic;
    Json key, value;
    if (record.key) key = content_json(entry.key_type, record.key->size(), entry.key_schema_id);
    if (record.value) value = content_json(entry.value_type, record.value->size(), entry.value_schema_id);
    cluster::produce(*call.service.producer, record,
                     [collector, index, cluster_id = call.cluster.cluster_id, entry = std::move(entry),
                      key = std::move(key), value = std::move(value)](Outcome<ProducedRecord> made) mutable {
                       if (!made) return collector->set(index, failure(entry.id, made.error()));
                       Json json = delivery_report(entry, cluster_id, *made);
                       if (!key.is_null()) json["key"] = std::move(key);
                       if (!value.is_null()) json["value"] = std::move(value);
                       collector->set(index, std::move(json));
                     });
  }
  collector->arrived();
}

void encode_entry(const Call& call, CallerSchemas& schemas, Entry& entry) {
  schemas.conversions.begin_record();
  for (const bool is_key : {true, false}) {
    const Json* content = is_key ? entry.key_to_encode : entry.value_to_encode;
    if (content == nullptr || !entry.error.empty()) continue;
    auto encoded = encode_content(call, schemas, entry.record.topic, *content, is_key);
    if (!encoded) {
      entry.error = concat(is_key ? "key: " : "value: ", encoded.error().message);
      entry.error_code = encoded.error().code;
      return;
    }
    (is_key ? entry.record.key : entry.record.value) = std::move(encoded->bytes);
    (is_key ? entry.key_type : entry.value_type) = std::move(encoded->type);
    (is_key ? entry.key_schema_id : entry.value_schema_id) = encoded->schema_id;
  }
}

Json encode_and_produce(Job& job, std::vector<Entry> entries, bool batch) {
  auto chosen = named_key_hash(job, job.request.query_value("key_hash").value_or("murmur2"));
  for (Entry& entry : entries) {
    if (entry.record.partition || (!entry.record.key && entry.key_to_encode == nullptr)) continue;
    if (!chosen) chosen = key_hash_of_topic(job, job.parameter("topic_name"));
    entry.record.key_hash = *chosen;
  }
  if (job.failed()) return {};
  CallerSchemas schemas(job.service, job.rights);
  for (Entry& entry : entries) encode_entry(job, schemas, entry);
  return job.answer_later([call = Call(job), all = std::move(entries), batch](Responder responder) mutable {
    produce_all(call, std::move(all), batch, std::move(responder));
  });
}

Json produce_stream(Job& job) {
  if (job.json->values.size() > most_written_records())
    return job.fail(
        {ClusterError::Kind::kTooLarge, concat("A request may have ", most_written_records(), " records.")});
  std::vector<Entry> entries;
  for (const Json& value : job.json->values)
    entries.push_back(read_entry(job.parameter("topic_name"), value));
  return encode_and_produce(job, std::move(entries), false);
}

Json produce_batch(Job& job) {
  JsonFields fields(job.document());
  const Json* given = fields.array("entries");
  if (!given || given->empty()) fields.fail("Payload error. Empty batch.");
  if (given && given->size() > kMaxBatchEntries) fields.fail("Payload error. Too many entries in batch.");
  std::vector<Entry> entries;
  for (std::size_t at = 0; fields.error().empty() && at < given->size(); ++at) {
    JsonFields item((*given)[at]);
    std::string id = item.required_text("id");
    if (id.empty() || id.size() > 80) item.fail("Payload error. 'id' must have 1 to 80 characters.");
    fields.fail(item.error());
    entries.push_back(read_entry(job.parameter("topic_name"), (*given)[at]));
    entries.back().id = std::move(id);
  }
  if (!fields.error().empty()) return job.answer(error_response(422, 42208, fields.error()));
  return encode_and_produce(job, std::move(entries), true);
}

Json write_one_record(Job& job) {
  Entry entry = read_entry(job.parameter("topic_name"), job.document());
  RecordWrite write(job,
                    {job.parameter("topic_name"), job.flag("allow_protected"), true, job.flag("dry_run"),
                     named_key_hash(job, job.request.query_value("key_hash").value_or("auto"))},
                    [](std::size_t) { return std::string(); });
  for (const Json* content : {entry.key_to_encode, entry.value_to_encode})
    if (content != nullptr && JsonFields(*content).any("schema") != nullptr)
      job.bad_request("Register the schema first, and name its subject or its id.");
  if (entry.record.partition >= write.partitions())
    job.refuse(concat("The topic ", write.to.topic, " has no partition ", *entry.record.partition, "."));
  if (job.failed()) return {};
  CallerSchemas schemas(job.service, job.rights);
  encode_entry(job, schemas, entry);
  using enum ClusterError::Kind;
  if (!entry.error.empty())
    return job.fail({entry.error_code == 50003   ? kRetriable
                     : entry.error_code == 40301 ? kUnauthorized
                                                 : kInvalid,
                     std::move(entry.error)});
  write.add(0, std::move(entry.record));
  write.check();
  Json json = write.write({{"kind", "BarnabasRecordWrite"}, {"topic_name", write.to.topic}});
  if (json.is_null()) return json;
  json["partition_id"] = write.to.is_dry_run ? Json() : Json(write.last_written().partition);
  json["offset"] = write.to.is_dry_run ? Json() : known_number(write.last_written().offset);
  return json;
}

}  // namespace

Rows produce_rows() {
  return {
      Row("POST", "/v3/clusters/{cluster_id}/topics/{topic_name}/records", "produceRecord",
          "Appends records: one JSON object, or several in a row, each with a result of its own.",
          kRightForEach, produce_stream, "ProduceResponse", "ProduceRequest", {kProducedKeyHash},
          {.body_is_stream = true}),
      Row("POST", "/v3/clusters/{cluster_id}/topics/{topic_name}/records:batch", "produceRecordsBatch",
          "Appends the records of a list.", kRightForEach, produce_batch, "ProduceBatchResponse",
          "ProduceBatchRequest", {kProducedKeyHash}, {.status = 207}),
      Row("POST", "/barnabas/v1/topics/{topic_name}/records:write", "writeRecord",
          "Appends one record. With the write_id of its dry run, a repetition does not store it again.",
          kWriteTopic, write_one_record, "RecordWriteData", "ProduceRequest",
          {{"key_hash", "string", "As in an import."},
           {"allow_protected", "boolean", "Whether the topic may be that of a schema registry."},
           {"dry_run", "boolean", "Whether the record is only checked."},
           kWriteId},
          {.timeout = kRecordsTimeout}),
  };
}

}  // namespace barnabas::services
