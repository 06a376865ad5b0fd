#include "services/registry/routes/routes.h"

#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

// Clients choose features by this version of Confluent's registry.
constexpr std::string_view kApiVersion = "8.0.0";

Outcome<Reply> get_nothing(Call&) {
  return Reply{"{}"};
}

// Serializers ask for associations first, and stop at any error but 404.
Outcome<Reply> list_nothing(Call&) {
  return Reply{"[]"};
}

Outcome<Reply> list_formats(Call&) {
  return reply(Value::array({"JSON", "PROTOBUF", "AVRO"}));
}

Outcome<Reply> get_cluster(Call& call) {
  const Value clusters = {{"kafka-cluster", call.cluster_id},
                          {"schema-registry-cluster", call.options.group_id}};
  return reply({{"scope", {{"path", Value::array()}, {"clusters", clusters}}}});
}

Outcome<Reply> get_api_version(Call&) {
  return reply({{"version", kApiVersion}, {"commitId", "barnabas"}});
}

Outcome<Reply> get_deployment(Call&) {
  return Reply{R"({"attributes":[]})"};
}

using enum RouteKind;
constexpr services::Right kDescribes{Operation::kDescribe}, kWrites{Operation::kWrite},
    kDeletes{Operation::kDelete}, kConfigures{Operation::kAlterConfigs};

const Route kRoutes[] = {
    {"GET", "/", kDescribes, get_nothing, kById},
    {"POST", "/", kDescribes, get_nothing, kById},
    {"GET", "/v1/metadata/id", kDescribes, get_cluster, kById},
    {"GET", "/v1/metadata/version", kDescribes, get_api_version, kById},
    {"GET", "/v1/metadata/deployment", kDescribes, get_deployment, kById},
    {"GET", "/associations/resources/{namespace}/{name}", kDescribes, list_nothing, kById},
    {"GET", "/schemas/types", kDescribes, list_formats, kById},
    {"GET", "/schemas", kDescribes, list_schemas, kQuery},
    {"GET", "/schemas/ids/{id}", kDescribes, get_by_id, kById},
    {"GET", "/schemas/ids/{id}/schema", kDescribes, get_text_by_id, kById},
    {"GET", "/schemas/ids/{id}/subjects", kDescribes, list_subjects_of_id, kQuery},
    {"GET", "/schemas/ids/{id}/versions", kDescribes, list_versions_of_id, kQuery},
    {"GET", "/schemas/guids/{guid}", kDescribes, get_by_guid, kById},
    {"GET", "/schemas/guids/{guid}/ids", kDescribes, list_ids_of_guid, kQuery},
    {"GET", "/subjects", kDescribes, list_subjects, kQuery},
    {"POST", "/subjects/{subject}", kDescribes, look_up_schema, kByVersion},
    {"DELETE", "/subjects/{subject}", kDeletes, delete_subject, kChange},
    {"GET", "/subjects/{subject}/metadata", kDescribes, find_by_metadata, kQuery},
    {"GET", "/subjects/{subject}/versions", kDescribes, list_versions, kQuery},
    {"POST", "/subjects/{subject}/versions", kWrites, register_schema, kChange},
    {"GET", "/subjects/{subject}/versions/{version}", kDescribes, get_version, kByVersion},
    {"DELETE", "/subjects/{subject}/versions/{version}", kDeletes, delete_version, kChange},
    {"GET", "/subjects/{subject}/versions/{version}/schema", kDescribes, get_version_text, kByVersion},
    {"GET", "/subjects/{subject}/versions/{version}/referencedby", kDescribes, list_referrers, kQuery},
    {"POST", "/subjects/{subject}/versions/{version}/tags", kWrites, change_tags, kChange},
    {"POST", "/compatibility/subjects/{subject}/versions", kDescribes, test_compatibility, kQuery},
    {"POST", "/compatibility/subjects/{subject}/versions/{version}", kDescribes, test_compatibility, kQuery},
    {"GET", "/config", kDescribes, get_settings, kQuery},
    {"PUT", "/config", kConfigures, put_settings, kChange},
    {"DELETE", "/config", kConfigures, delete_settings, kChange},
    {"GET", "/config/{subject}", kDescribes, get_settings, kQuery},
    {"PUT", "/config/{subject}", kConfigures, put_settings, kChange},
    {"DELETE", "/config/{subject}", kConfigures, delete_settings, kChange},
    {"GET", "/mode", kDescribes, get_mode, kQuery},
    {"PUT", "/mode", kConfigures, put_mode, kChange},
    {"DELETE", "/mode", kConfigures, delete_mode, kChange},
    {"GET", "/mode/{subject}", kDescribes, get_mode, kQuery},
    {"PUT", "/mode/{subject}", kConfigures, put_mode, kChange},
    {"DELETE", "/mode/{subject}", kConfigures, delete_mode, kChange},
    {"GET", "/contexts", kDescribes, list_contexts, kQuery},
    {"DELETE", "/contexts/{name}", kConfigures, delete_context, kChange},
};

}  // namespace

std::span<const Route> all_routes() {
  return kRoutes;
}

Outcome<Reply> answer(const Route& route, const http::Request& request, const State& state,
                      const Options& options, std::string_view cluster_id) {
  Call call{request, state, options, cluster_id, route.right.operation.value()};
  return route.run(call);
}

}  // namespace barnabas::registry
