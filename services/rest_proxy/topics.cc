#include "services/rest_proxy/topics.h"

#include <algorithm>

#include "client/admin/gathering.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "services/admin/cluster/access.h"
#include "services/admin/cluster/configs.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"
#include "services/rest_proxy/formats.h"

namespace barnabas::admin::rest {
namespace {

using cluster::OffsetSearch;
using security::Operation;
using security::ResourceType;

constexpr std::chrono::seconds kUntilCreated{2};
constexpr std::size_t kProducedRecordsMax = 100'000;

// One request, on a thread that may block.
struct Asked {
  const Parts& parts;
  const Request& request;
  const cluster::Access& access;
  UserRights rights;

  const std::string& topic_name() const { return request.parameter("topic"); }
};

Checked<TopicInfo> find_topic(const Asked& asked) {
  if (auto allowed = asked.rights.require(Operation::kDescribe, ResourceType::kTopic, asked.topic_name());
      !allowed)
    return unexpected(std::move(allowed.error()));
  auto found = cluster::find_topics(asked.access.requester, {asked.topic_name()});
  if (!found) return refusal(found.error());
  if (found->empty())
    return refusal(Code::kNoTopic, concat("Topic ", asked.topic_name(), " does not exist."));
  return std::move(found->front());
}

Checked<PartitionInfo> partition_of(const TopicInfo& topic, std::optional<std::int64_t> number) {
  if (!number || *number < 0 || *number >= std::ssize(topic.partitions))
    return refusal(Code::kNoPartition, concat("Topic ", topic.name, " has only the partitions 0 to ",
                                              topic.partitions.size() - 1, "."));
  return topic.partitions[static_cast<std::size_t>(*number)];
}

Checked<PartitionInfo> partition_in_path(const Asked& asked, const Checked<TopicInfo>& topic) {
  if (!topic) return unexpected(topic.error());
  return partition_of(*topic, parse_number<std::int64_t>(asked.request.parameter("partition")));
}

Json partition_json(const PartitionInfo& partition) {
  Json replicas = Json::array();
  for (const std::int32_t broker : partition.replicas)
    replicas.push_back({{"broker", broker},
                        {"leader", broker == partition.leader},
                        {"in_sync", std::ranges::count(partition.in_sync_replicas, broker) > 0}});
  return {
      {"partition", partition.partition}, {"leader", partition.leader}, {"replicas", std::move(replicas)}};
}

Json partitions_json(const TopicInfo& topic) {
  Json list = Json::array();
  for (const PartitionInfo& partition : topic.partitions) list.push_back(partition_json(partition));
  return list;
}

Checked<Json> list_brokers(const Asked& asked) {
  const auto response = cluster::ask_for_brokers(asked.access.requester).get();
  if (!response) return refusal(response.error());
  std::set<std::int32_t> ids;
  for (const auto& broker : response->brokers) ids.insert(broker.node_id);
  return Json{{"brokers", ids}};
}

Checked<Json> list_topics(const Asked& asked) {
  const auto topics =
      cluster::describe_topics(asked.access.requester, std::nullopt, cluster::Reassignments::kOmitted);
  if (!topics) return refusal(topics.error());
  Json names = Json::array();
  for (const TopicInfo& topic : *topics)
    if (!topic.internal && asked.rights.allows(Operation::kDescribe, ResourceType::kTopic, topic.name,
                                               security::Audit::kAllowed))
      names.push_back(topic.name);
  return names;
}

Checked<Json> get_topic(const Asked& asked) {
  const auto topic = find_topic(asked);
  if (!topic) return unexpected(topic.error());
  if (auto allowed = asked.rights.require(Operation::kDescribeConfigs, ResourceType::kTopic, topic->name);
      !allowed)
    return unexpected(std::move(allowed.error()));
  const auto found =
      cluster::describe_configs(asked.access.requester, {{ConfigResource::Type::kTopic, topic->name}});
  if (!found) return refusal(found.error());
  Json configs = Json::object();
  for (const ConfigEntry& entry : found->front().entries) configs[entry.name] = text_or_null(entry.value);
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
  const TopicPartition name{asked.topic_name(), partition->partition};
  Json offsets;
  for (const auto& [field, time] : {std::pair("beginning_offset", OffsetSearch::kEarliest),
                                    std::pair("end_offset", OffsetSearch::kLatest)}) {
    auto found = OffsetSearch(asked.access.requester, {{name, partition->leader}}, time,
                              cluster::Isolation::kUncommitted)
                     .get();
    if (!found) return refusal(found.error());
    offsets[field] = (*found)[name];
  }
  return offsets;
}

// Has the brokers create a missing topic, if they do so for producers and the user may.
Checked<TopicInfo> topic_to_write(const Asked& asked) {
  const std::string& name = asked.topic_name();
  auto topic = find_topic(asked);
  if (topic || topic.error().status != 404) return topic;
  if (!asked.rights.allows(Operation::kCreate, ResourceType::kCluster, "kafka-cluster",
                           security::Audit::kAllowed))
    if (auto allowed = asked.rights.require(Operation::kCreate, ResourceType::kTopic, name); !allowed)
      return unexpected(std::move(allowed.error()));
  cluster::Requester& requester = asked.access.requester;
  (void)requester
      .begin<std::vector<client::Topic>>([&](const client::Admin& admin, auto done) {
        client::find_topics(admin, std::vector{name}, true, std::move(done));
      })
      .get();
  cluster::await_change(requester, kUntilCreated, [&](cluster::Requester& at) -> cluster::Outcome<bool> {
    const auto found = cluster::find_topics(at, {name});
    return found && !found->empty() && !cluster::first_offline(*found);
  });
  return find_topic(asked);
}

struct Batch {
  std::vector<NewRecord> records;
  std::optional<client::KnownSchema> key_schema, value_schema;
};

Checked<NewRecord> read_record(const Json& given, Format format, const Batch& batch) {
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
    auto bytes = encode(format, is_key ? batch.key_schema : batch.value_schema, part, *content);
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
  if (records == nullptr || records->empty() || records->size() > kProducedRecordsMax)
    return invalid(concat("'records' must be a list of 1 to ", kProducedRecordsMax, " records."));
  Batch batch;
  for (const auto& [part, schema] :
       {std::pair("key", &batch.key_schema), std::pair("value", &batch.value_schema)}) {
    auto found = schema_for(asked.parts, *format, *body, part, asked.topic_name());
    if (!found) return unexpected(std::move(found.error()));
    *schema = std::move(*found);
  }
  for (const Json& given : *records) {
    auto record = read_record(given, *format, batch);
    if (!record)
      return unexpected(in_context(concat("Record ", batch.records.size() + 1, ": "), record.error()));
    batch.records.push_back(std::move(*record));
  }
  return batch;
}

// Nothing is written unless all records are valid.
Checked<Batch> checked_batch(const Asked& asked) {
  if (auto allowed = asked.rights.require(Operation::kWrite, ResourceType::kTopic, asked.topic_name());
      !allowed)
    return unexpected(std::move(allowed.error()));
  auto batch = read_batch(asked);
  if (!batch) return batch;
  const auto topic = topic_to_write(asked);
  if (!topic) return unexpected(topic.error());
  std::optional<std::int32_t> of_all;
  if (asked.request.parameters.contains("partition")) {
    const auto partition = partition_in_path(asked, topic);
    if (!partition) return unexpected(partition.error());
    of_all = partition->partition;
  }
  for (NewRecord& record : batch->records) {
    record.topic = topic->name;
    if (!record.partition) record.partition = of_all;
    if (!record.partition) continue;
    if (const auto found = partition_of(*topic, record.partition); !found) return unexpected(found.error());
  }
  return batch;
}

Json written_json(const Result<ProducedRecord, BackendError>& written) {
  if (written)
    return {{"partition", written->partition},
            {"offset", written->offset},
            {"error_code", nullptr},
            {"error", nullptr}};
  const BackendError::Kind kind = written.error().kind;
  const Code code = kind == BackendError::Kind::kUnauthorized ? Code::kForbidden
                    : kind == BackendError::Kind::kRetriable  ? Code::kRetriable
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
    asked.parts.backend.produce(std::move(batch->records[index]), [all, index](const auto& written) {
      all->add([&](Json& offsets) { offsets[index] = written_json(written); });
    });
}

// Runs `work` on a thread of the backend.
template <class Work>
Handler blocking(const Parts& parts, Work work) {
  return [&parts, work](RequestPtr request, Responder responder) {
    parts.backend.with_access([&parts, work, kept = std::move(request), own = std::move(responder)](
                                  Result<const cluster::Access*, BackendError> access) mutable {
      if (!access) return own.send(refusal(access.error()).error());
      work(Asked{parts, *kept, **access, UserRights(parts, *kept)}, kept, std::move(own));
    });
  };
}

}  // namespace

void add_topic_routes(Router& router, const Parts& parts) {
  const auto get = [&](std::string_view path, Checked<Json> (*read)(const Asked&)) {
    add_route(router, "GET", path,
              blocking(parts, [read](const Asked& asked, const RequestPtr&, Responder responder) {
                auto json = read(asked);
                responder.send(json ? answer_with(asked.request, *json) : std::move(json.error()));
              }));
  };
  get("/brokers", list_brokers);
  get("/topics", list_topics);
  get("/topics/{topic}", get_topic);
  get("/topics/{topic}/partitions", list_partitions);
  get("/topics/{topic}/partitions/{partition}", get_partition);
  get("/topics/{topic}/partitions/{partition}/offsets", get_offsets);
  add_route(router, "POST", "/topics/{topic}", blocking(parts, produce));
  add_route(router, "POST", "/topics/{topic}/partitions/{partition}", blocking(parts, produce));
}

}  // namespace barnabas::admin::rest
