#include "services/rest_proxy/topics.h"

#include <algorithm>

#include "client/admin/gathering.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/cluster/configs.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/records.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/service.h"
#include "services/rest_proxy/formats.h"

namespace barnabas::services::rest_proxy {
namespace {

using cluster::OffsetSearch;

constexpr std::chrono::seconds kUntilCreated{2};
constexpr std::size_t kMaxProducedRecords = 100'000;

// One request, on a thread that may block.
struct Asked {
  const Parts& parts;
  const Request& request;
  Requester& requester;
  UserRights rights;

  const std::string& topic_name() const { return request.parameter("topic"); }
};

Checked<Topic> find_topic(const Asked& asked) {
  auto found = cluster::find_topics(asked.requester, {asked.topic_name()});
  if (!found) return refusal(found.error());
  if (found->empty())
    return refusal(Code::kNoTopic, concat("Topic ", asked.topic_name(), " does not exist."));
  return std::move(found->front());
}

Checked<Partition> partition_of(const Topic& topic, std::optional<std::int64_t> number) {
  if (!number || *number < 0 || *number >= std::ssize(topic.partitions))
    return refusal(Code::kNoPartition, concat("Topic ", topic.name, " has only the partitions 0 to ",
                                              topic.partitions.size() - 1, "."));
  return topic.partitions[static_cast<std::size_t>(*number)];
}

Checked<Partition> partition_in_path(const Asked& asked, const Checked<Topic>& topic) {
  if (!topic) return unexpected(topic.error());
  return partition_of(*topic, parse_number<std::int64_t>(asked.request.parameter("partition")));
}

Json partition_json(const Partition& partition) {
  Json replicas = Json::array();
  for (const std::int32_t broker : partition.replicas)
    replicas.push_back({{"broker", broker},
                        {"leader", broker == partition.leader},
                        {"in_sync", std::ranges::count(partition.isr, broker) > 0}});
  return {{"partition", partition.index}, {"leader", partition.leader}, {"replicas", std::move(replicas)}};
}

Json partitions_json(const Topic& topic) {
  Json list = Json::array();
  for (const Partition& partition : topic.partitions) list.push_back(partition_json(partition));
  return list;
}

Checked<Json> list_brokers(const Asked& asked) {
  const auto ids = cluster::broker_ids(asked.requester);
  if (!ids) return refusal(ids.error());
  return Json{{"brokers", *ids}};
}

Checked<Json> list_topics(const Asked& asked) {
  const auto topics =
      cluster::describe_topics(asked.requester, std::nullopt, cluster::Reassignments::kOmitted);
  if (!topics) return refusal(topics.error());
  Json names = Json::array();
  for (const Topic& topic : *topics)
    if (!topic.internal && asked.rights.sees(ResourceType::kTopic, topic.name)) names.push_back(topic.name);
  return names;
}

Checked<Json> get_topic(const Asked& asked) {
  const auto topic = find_topic(asked);
  if (!topic) return unexpected(topic.error());
  if (auto allowed = asked.rights.require({Operation::kDescribeConfigs, ResourceType::kTopic}, topic->name);
      !allowed)
    return unexpected(std::move(allowed.error()));
  const auto found = cluster::configs_of(asked.requester, {ConfigType::kTopic, topic->name});
  if (!found) return refusal(found.error());
  Json configs = Json::object();
  for (const ConfigEntry& entry : *found) configs[entry.name] = text_or_null(entry.value);
  return Json{
      {"name", topic->name}, {"configs", std::move(configs)}, {"partitions", partitions_json(*topic)}};
}

Checked<Json> list_partitions(const Asked& asked) {
  const auto topic = find_topic(asked);
  if (!topic) return unexpected(topic.error());
  return partitions_json(*topic);
}

Checked<Json> get_partition(const Asked& asked) {
  const auto partition = partition_in_path(asked, find_topic(asked));
  if (!partition) return unexpected(partition.error());
  return partition_json(*partition);
}

Checked<Json> get_offsets(const Asked& asked) {
  const auto partition = partition_in_path(asked, find_topic(asked));
  if (!partition) return unexpected(partition.error());
  if (partition->leader < 0) return refusal(Code::kRetriable, "The partition has no leader.");
  const TopicPartition name{asked.topic_name(), partition->index};
  Json offsets;
  for (const auto& [field, time] : {std::pair("beginning_offset", OffsetSearch::kEarliest),
                                    std::pair("end_offset", OffsetSearch::kLatest)}) {
    auto found =
        OffsetSearch(asked.requester, {{name, partition->leader}}, time, cluster::Isolation::kUncommitted)
            .get();
    if (!found) return refusal(found.error());
    offsets[field] = (*found)[name];
  }
  return offsets;
}

// Redpanda's way to read without a group. Returns the body; does not wait for new records.
Checked<std::string> records_from_offset(const Asked& asked, Format format) {
  constexpr std::int64_t kMaxBytes = 1 << 20;
  constexpr std::int32_t kMaxRecords = 10'000;
  const auto partition = partition_in_path(asked, find_topic(asked));
  if (!partition) return unexpected(partition.error());
  const auto number = [&asked](std::string_view name, std::int64_t otherwise) {
    return parse_number<std::int64_t>(asked.request.query_value(name).value_or(concat(otherwise)))
        .value_or(-1);
  };
  std::int64_t offset = number("offset", -1);
  const std::int64_t bytes = std::min(number("max_bytes", kMaxBytes), kMaxBytes);
  if (offset < 0 || bytes < 1) return invalid("'offset' must be 0 or more, and 'max_bytes' 1 or more.");
  std::vector<Record> records;
  // A page is empty after many aborted records, and the caller could not get past them.
  for (std::int64_t before = -1; records.empty() && offset > before;) {
    auto page = cluster::read_records(
        asked.requester, {asked.topic_name(), partition->index, FromOffsets{{offset}}, kMaxRecords, bytes});
    if (!page) return refusal(page.error());
    records = std::move(page->records);
    before = std::exchange(offset, page->partitions.at(0).next_offset);
  }
  CallerSchemas schemas(asked.parts.service, asked.rights);
  std::string text = "[";
  for (const Record& record : records) {
    text += concat(text.size() > 1 ? "," : "", R"({"topic":)", to_text(asked.topic_name()));
    for (const auto& [name, part] : {std::pair("key", &record.key), std::pair("value", &record.value)}) {
      const auto json = *part ? decode(schemas, format, **part, {}, {}) : Checked<std::string>("null");
      if (!json)
        return unexpected(in_context(concat("The ", name, " at offset ", record.offset, ": "), json.error()));
      text += concat(",\"", name, "\":", *json);
    }
    text += concat(R"(,"partition":)", record.partition, R"(,"offset":)", record.offset, "}");
  }
  return text + "]";
}

void send_partition_records(const Asked& asked, const RequestPtr&, Responder responder) {
  const Format format = format_in(asked.request.accept).value_or(Format::kBinary);
  if (format != Format::kBinary && format != Format::kJson)
    return responder.send(refusal(Code::kWrongFormat, "This route has the formats binary and json.").error());
  auto body = records_from_offset(asked, format);
  responder.send(body ? Response{.body = std::move(*body), .content_type = media_type_of(format)}
                      : std::move(body.error()));
}

// Has the brokers create a missing topic, if they do so for producers and the user may.
Checked<Topic> topic_to_write(const Asked& asked) {
  const std::string& name = asked.topic_name();
  if (auto allowed = asked.rights.require(kDescribeTopic, name); !allowed)
    return unexpected(std::move(allowed.error()));
  auto topic = find_topic(asked);
  if (topic || topic.error().status != 404) return topic;
  if (auto allowed = asked.rights.require({Operation::kCreate, ResourceType::kTopic, true}, name); !allowed)
    return unexpected(std::move(allowed.error()));
  Requester& requester = asked.requester;
  if (const auto begun = requester.call(client::find_topics(std::vector{name}, true)); !begun)
    return refusal(begun.error());
  cluster::await_change(requester, kUntilCreated, [&](Requester& at) -> Outcome<bool> {
    const auto found = cluster::find_topics(at, {name});
    return found && !found->empty() && !cluster::first_offline(*found);
  });
  return find_topic(asked);
}

struct Batch {
  std::vector<NewRecord> records;
  std::optional<client::KnownSchema> key_schema, value_schema;
};

Checked<NewRecord> read_record(const Json& given, Format format, const Batch& batch,
                               Conversions& conversions) {
  conversions.begin_record();
  if (auto known = check_fields(given, "key, value, partition"); !known)
    return unexpected(std::move(known.error()));
  JsonFields fields(given);
  NewRecord record;
  if (const auto partition = number_in(fields, "partition", INT32_MIN, INT32_MAX))
    record.partition = static_cast<std::int32_t>(*partition);
  if (!fields.error().empty()) return invalid(fields.error());
  for (const bool is_key : {true, false}) {
    const std::string_view part = is_key ? "key" : "value";
    const Json* content = fields.any(part);
    if (content == nullptr || content->is_null()) continue;
    auto bytes = encode(conversions, format, is_key ? batch.key_schema : batch.value_schema, part, *content);
    if (!bytes) return unexpected(std::move(bytes.error()));
    (is_key ? record.key : record.value) = std::move(*bytes);
  }
  return record;
}

Checked<Batch> read_batch(const Asked& asked) {
  const std::string& type = asked.request.content_type;
  const auto format = type.empty() || lower_case(type).contains("application/vnd.kafka.v2+json")
                          ? Format::kBinary
                          : format_in(type);
  if (!format)
    return unexpected(error_response(415,
                                     "The content type must be application/vnd.kafka.FORMAT.v2+json, with "
                                     "binary, json, avro, jsonschema or protobuf."));
  const auto body =
      body_of(asked.request, "records, key_schema, key_schema_id, value_schema, value_schema_id");
  if (!body) return unexpected(body.error());
  const Json* records = JsonFields(*body).array("records");
  const std::size_t most = std::min(kMaxProducedRecords, most_written_records());
  if (records == nullptr || records->empty() || records->size() > most)
    return invalid(concat("'records' must be a list of 1 to ", most, " records."));
  Batch batch;
  CallerSchemas schemas(asked.parts.service, asked.rights);
  for (const auto& [part, schema] :
       {std::pair("key", &batch.key_schema), std::pair("value", &batch.value_schema)}) {
    auto found = schema_for(asked.parts, schemas, *format, *body, part, asked.topic_name());
    if (!found) return unexpected(std::move(found.error()));
    *schema = std::move(*found);
  }
  for (const Json& given : *records) {
    auto record = read_record(given, *format, batch, schemas.conversions);
    if (!record)
      return unexpected(in_context(concat("Record ", batch.records.size() + 1, ": "), record.error()));
    batch.records.push_back(std::move(*record));
  }
  return batch;
}

// Nothing is written unless all records are valid.
Checked<Batch> checked_batch(const Asked& asked) {
  auto batch = read_batch(asked);
  if (!batch) return batch;
  const auto topic = topic_to_write(asked);
  if (!topic) return unexpected(topic.error());
  std::optional<std::int32_t> of_all;
  if (asked.request.parameters.contains("partition")) {
    const auto partition = partition_in_path(asked, topic);
    if (!partition) return unexpected(partition.error());
    of_all = partition->index;
  }
  for (NewRecord& record : batch->records) {
    record.topic = topic->name;
    if (!record.partition) record.partition = of_all;
    if (!record.partition) continue;
    if (const auto found = partition_of(*topic, record.partition); !found) return unexpected(found.error());
  }
  return batch;
}

Json written_json(const Result<ProducedRecord, ClusterError>& written) {
  if (written)
    return {{"partition", written->partition},
            {"offset", written->offset},
            {"error_code", nullptr},
            {"error", nullptr}};
  const ClusterError::Kind kind = written.error().kind;
  const Code code = kind == ClusterError::Kind::kUnauthorized ? Code::kForbidden
                    : kind == ClusterError::Kind::kRetriable  ? Code::kRetriable
                                                              : Code::kFinal;
  return {{"partition", nullptr},
          {"offset", nullptr},
          {"error_code", static_cast<int>(code)},
          {"error", written.error().message}};
}

void produce(const Asked& asked, const RequestPtr& request, Responder responder) {
  auto batch = checked_batch(asked);
  if (!batch) return responder.send(std::move(batch.error()));
  const auto id_of = [](const std::optional<client::KnownSchema>& known) {
    return known ? Json(known->id) : Json();
  };
  const auto all = std::make_shared<client::Gathering<Json>>(
      [request, own = std::move(responder), key = id_of(batch->key_schema),
       value = id_of(batch->value_schema)](Result<Json, client::Error> offsets) mutable {
        Response response = answer_with(
            *request, {{"offsets", *offsets}, {"key_schema_id", key}, {"value_schema_id", value}});
        for (const Json& one : *offsets)
          if (one["error_code"] == static_cast<int>(Code::kForbidden)) response.status = 403;
        own.send(std::move(response));
      });
  for (std::size_t index = 0; index < batch->records.size(); ++index)
    cluster::produce(*asked.parts.service.producer, batch->records[index], [all, index](const auto& written) {
      all->add([&](Json& offsets) { offsets[index] = written_json(written); });
    });
}

template <Checked<Json> (*read)(const Asked&)>
void show(const Asked& asked, const RequestPtr&, Responder responder) {
  auto json = read(asked);
  responder.send(json ? answer_with(asked.request, *json) : std::move(json.error()));
}

using TopicRoute = RouteRow<void (*)(const Asked&, const RequestPtr&, Responder)>;

const TopicRoute kTopicRoutes[] = {
    {"GET", "/brokers", kNoRight, show<list_brokers>},
    {"GET", "/topics", kRightForEach, show<list_topics>},
    {"GET", "/topics/{topic}", kDescribeTopic, show<get_topic>},
    {"GET", "/topics/{topic}/partitions", kDescribeTopic, show<list_partitions>},
    {"GET", "/topics/{topic}/partitions/{partition}", kDescribeTopic, show<get_partition>},
    {"GET", "/topics/{topic}/partitions/{partition}/offsets", kDescribeTopic, show<get_offsets>},
    {"GET", "/topics/{topic}/partitions/{partition}/records", kReadTopic, send_partition_records},
    {"POST", "/topics/{topic}", kWriteTopic, produce},
    {"POST", "/topics/{topic}/partitions/{partition}", kWriteTopic, produce},
};

void serve_topic_route(const Parts& parts, const TopicRoute& route, RequestPtr request, Responder responder) {
  const UserRights rights(parts, *request);
  if (auto allowed = rights.require(route.right, route.right.resource(*request)); !allowed)
    return responder.send(std::move(allowed.error()));
  parts.service.run(kRouteTimeout, [&parts, &route, rights, kept = std::move(request),
                                    own = std::move(responder)](Requester& requester) mutable {
    route.run({parts, *kept, requester, rights}, kept, std::move(own));
  });
}

}  // namespace

void add_topic_routes(Router& router, const Parts& parts) {
  for (const TopicRoute& route : kTopicRoutes)
    add_route(router, route.method, route.path,
              std::bind_front(serve_topic_route, std::cref(parts), std::cref(route)));
}

}  // namespace barnabas::services::rest_proxy
