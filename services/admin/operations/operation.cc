#include "services/admin/operations/operation.h"

#include "common/text.h"
#include "services/admin/routes/list.h"
#include "services/admin/routes/routes.h"

namespace barnabas::admin {
namespace operations {
namespace {

// Long enough for the first request of a cluster to a coordinator, which creates the coordinator's topic.
constexpr std::chrono::milliseconds kUntilCoordinated(4'000);

// The fields that identify an item, by the schema of its list.
constexpr std::pair<std::string_view, std::string_view> kListKeys[] = {
    {"RegisteredBrokerList", "broker_id"},
    {"BrokerLogDirsList", "broker_id"},
    {"FeatureList", "name"},
    {"ConnectionList", "id"},
    {"DamagedReplicaList", "topic_name partition_id"},
    {"ReplicaLagList", "topic_name partition_id broker_id"},
    {"PlacementList", "topic_name partition_id"},
    {"TransactionList", "transactional_id"},
    {"ProducerList", "partition_id producer_id"},
    {"TopicSummaryList", "topic_name"},
    {"GroupSummaryList", "group_id"},
    {"SubjectList", "subject"},
    {"QuotaList", "entity"},
    {"UserList", "user_name"},
    {"GroupConfigList", "name"},
    {"LogLevelList", "name"}};

// Empty unless the route reads a list.
std::vector<std::string> key_fields(const Row& row) {
  for (const auto& [schema, fields] : kListKeys)
    if (row.method == "GET" && schema == row.response_schema) return split(fields, ' ');
  return {};
}

void send_items(Call call, Json list, const std::vector<std::string>& fields) {
  const auto key_of = [&fields](const Json& item) {
    std::string key;
    for (const std::string& field : fields) {
      const Json& value = item.at(field);
      key += value.is_number() ? list_key(value.get<std::int64_t>())
                               : list_key(value.is_string() ? value.get<std::string>() : to_text(value));
    }
    return key;
  };
  ListBatch batch = list_batch(std::move(list["data"].get_ref<Json::array_t&>()), key_of,
                               [](const Call&, const Json& item) { return item; });
  list.erase("data");
  list.erase("metadata");
  send_batch(std::move(call), list, std::move(batch));
}

std::string_view resource_of(const Request& request, ResourceType type) {
  if (type == ResourceType::kTopic) return request.parameter("topic_name");
  if (type == ResourceType::kGroup) return request.parameter("group_id");
  if (type == ResourceType::kTransactionalId) return request.parameter("transactional_id");
  return "kafka-cluster";
}

Outcome<Json> outcome_of(const Row& row, const Request& request, const cluster::Access& access) {
  for (Requester brief = access.requester.within(kUntilCoordinated);;) {
    Job job(request, access);
    if (row.right) job.require(row.right->operation, row.right->type, resource_of(request, row.right->type));
    Json fields = job.failed() ? Json() : row.run(job);
    if (!job.failed()) return fields;
    const BackendError error = job.error();
    const bool passes = cluster::is_moving(error) || cluster::is(error, ErrorCode::kCoordinatorNotAvailable);
    if (!passes || !job.is_repeatable() || !brief.pause()) return unexpected(error);
  }
}

void answer(const Row& row, Call call, const cluster::Access& access) {
  Outcome<Json> fields = outcome_of(row, *call.request, access);
  if (!fields) return call.fail(fields.error());
  if (row.response_schema.empty()) return call.send_nothing();
  Json json{{"kind", concat("Barnabas", row.response_schema)},
            {"metadata", {{"self", call.request->base_url + call.request->path}}},
            {"cluster_id", call.cluster.cluster_id}};
  if (fields->is_array())
    json["data"] = std::move(*fields);
  else
    for (auto& [name, value] : fields->get_ref<Json::object_t&>()) json[name] = std::move(value);
  if (const auto key = key_fields(row); !key.empty())
    return send_items(std::move(call), std::move(json), key);
  call.send(200, json);
}

// Uses the backend without the user's limits, because the job checks the rights.
void add_row(Router& router, Backend& backend, const Row& row) {
  const auto handler = [&backend, kept = std::make_shared<const Row>(row)](Call call) {
    backend.with_access(then<const cluster::Access*>(
        std::move(call),
        [kept](Call asked, const cluster::Access* access) { answer(*kept, std::move(asked), *access); }));
  };
  const Route route{.method = row.method,
                    .path = row.path,
                    .operation_id = row.id,
                    .summary = row.summary,
                    .handler = in_cluster(backend, handler),
                    .query = row.query,
                    .request_schema = row.request_schema,
                    .response_schema = row.response_schema,
                    .success_status = row.response_schema.empty() ? 204 : 200};
  router.add(key_fields(row).empty() ? route : paged(route));
}

}  // namespace
}  // namespace operations

void add_operation_routes(Router& router, Backend& backend) {
  using namespace operations;
  for (const auto rows : {cluster_rows, partition_rows, offset_rows, transaction_rows, setting_rows,
                          subject_rows, summary_rows, doctor_rows})
    for (const Row& row : rows()) add_row(router, backend, row);
}

}  // namespace barnabas::admin
