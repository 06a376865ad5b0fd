#include "admin/operations/operation.h"

#include "admin/routes/call.h"
#include "admin/routes/routes.h"
#include "common/text.h"

namespace barnabas::admin {
namespace operations {
namespace {

// Long enough for the first request of a cluster to a coordinator, which creates the coordinator's topic.
constexpr std::chrono::milliseconds kUntilCoordinated(4'000);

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
  call.send(200, json);
}

// Uses the backend without the user's limits, because the job checks the rights.
void add_row(Router& router, Backend& backend, const Row& row) {
  const auto handler = [&backend, kept = std::make_shared<const Row>(row)](Call call) {
    backend.with_access(then<const cluster::Access*>(
        std::move(call),
        [kept](Call asked, const cluster::Access* access) { answer(*kept, std::move(asked), *access); }));
  };
  router.add({.method = row.method,
              .path = row.path,
              .operation_id = row.id,
              .summary = row.summary,
              .handler = in_cluster(backend, handler),
              .query = row.query,
              .request_schema = row.request_schema,
              .response_schema = row.response_schema,
              .success_status = row.response_schema.empty() ? 204 : 200});
}

}  // namespace
}  // namespace operations

void add_operation_routes(Router& router, Backend& backend) {
  using namespace operations;
  for (const auto rows : {cluster_rows, partition_rows, offset_rows, transaction_rows, setting_rows})
    for (const Row& row : rows()) add_row(router, backend, row);
}

}  // namespace barnabas::admin
