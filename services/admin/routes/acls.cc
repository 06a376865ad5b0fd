#include "common/letter_case.h"
#include "common/text.h"
#include "services/admin/routes/list.h"
#include "services/admin/routes/routes.h"

namespace barnabas::admin {
namespace {

using Query = std::vector<std::pair<std::string_view, std::string_view>>;

std::string acls_url(const Call& call, const Query& query) {
  std::string url = call.url({"acls"});
  char before = '?';
  for (const auto& [name, value] : query) {
    url += concat(before, name, "=", percent_encode(value));
    before = '&';
  }
  return url;
}

std::string url_of(const Call& call, const AclEntry& acl) {
  return acls_url(call, {{"resource_type", acl.resource_type},
                         {"resource_name", acl.resource_name},
                         {"pattern_type", acl.pattern_type},
                         {"principal", acl.principal},
                         {"host", acl.host},
                         {"operation", acl.operation},
                         {"permission", acl.permission}});
}

Json acl_json(const Call& call, const AclEntry& acl) {
  return {{"kind", "KafkaAcl"},
          {"metadata", {{"self", url_of(call, acl)}}},
          {"cluster_id", call.cluster.cluster_id},
          {"resource_type", acl.resource_type},
          {"resource_name", acl.resource_name},
          {"pattern_type", acl.pattern_type},
          {"principal", acl.principal},
          {"host", acl.host},
          {"operation", acl.operation},
          {"permission", acl.permission}};
}

Json acls_json(const Call& call, const std::vector<AclEntry>& acls) {
  Json data = Json::array();
  for (const AclEntry& acl : acls) data.push_back(acl_json(call, acl));
  return data;
}

// Names are accepted in lower case, as in the Confluent REST API.
AclFilter read_filter(const Request& request) {
  const auto name = [&](std::string_view parameter) {
    return upper_case(request.query_value(parameter).value_or("ANY"));
  };
  const auto text = [&](std::string_view parameter) {
    auto value = request.query_value(parameter);
    return value && value->empty() ? std::nullopt : value;
  };
  return {.resource_type = name("resource_type"),
          .resource_name = text("resource_name"),
          .pattern_type = name("pattern_type"),
          .principal = text("principal"),
          .host = text("host"),
          .operation = name("operation"),
          .permission = name("permission")};
}

std::string acl_key(const AclEntry& acl) {
  return list_key(acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host,
                  acl.operation, acl.permission);
}

void search_acls(Call call) {
  Backend& backend = call.backend;
  AclFilter filter = read_filter(*call.request);
  backend.acls(std::move(filter), then_list<AclEntry>(std::move(call), "KafkaAclList", acl_key, acl_json));
}

AclEntry read_acl(const Call& call, JsonFields& fields) {
  AclEntry acl;
  acl.resource_type = upper_case(fields.required_text("resource_type"));
  acl.resource_name = fields.required_text("resource_name");
  acl.pattern_type = upper_case(fields.required_text("pattern_type"));
  acl.principal = fields.required_text("principal");
  acl.host = fields.required_text("host");
  acl.operation = upper_case(fields.required_text("operation"));
  acl.permission = upper_case(fields.required_text("permission"));
  // An entry that was read from another cluster has that cluster's id.
  const std::string& cluster = call.cluster.cluster_id;
  if (fields.text("cluster_id").value_or(cluster) != cluster)
    fields.fail(concat("'cluster_id' must be ", cluster, ", as in the URL."));
  if (fields.text("kind").value_or("KafkaAcl") != "KafkaAcl") fields.fail("'kind' must be KafkaAcl.");
  return acl;
}

void create_acl(Call call) {
  JsonFields fields(call.body());
  const AclEntry acl = read_acl(call, fields);
  if (!fields.error().empty()) return call.bad_request(fields.error());
  Backend& backend = call.backend;
  backend.create_acls({acl}, then<Done>(std::move(call), [acl](Call asked, Done) {
                        Response response = json_response(201, acl_json(asked, acl));
                        response.headers.emplace_back("Location", url_of(asked, acl));
                        asked.responder.send(std::move(response));
                      }));
}

void create_acls(Call call) {
  JsonFields fields(call.body());
  const Json* data = fields.array("data");
  if (!data) fields.fail("'data' is missing.");
  std::vector<AclEntry> acls;
  for (std::size_t at = 0; data && at < data->size(); ++at) {
    JsonFields entry((*data)[at]);
    acls.push_back(read_acl(call, entry));
    if (!entry.error().empty()) fields.fail(concat("'data[", at, "]': ", entry.error()));
  }
  if (!fields.error().empty()) return call.bad_request(fields.error());
  Backend& backend = call.backend;
  backend.create_acls(acls, then<Done>(std::move(call), [acls](Call asked, Done) {
                        asked.send(201, asked.list("KafkaAclList", {"acls"}, acls_json(asked, acls)));
                      }));
}

void delete_acls(Call call) {
  // Required, so that a forgotten parameter does not delete all entries.
  for (const std::string_view needed : {"resource_type", "pattern_type", "operation", "permission"}) {
    if (!call.request->query_value(needed)) return call.bad_request(concat("'", needed, "' is missing."));
  }
  Backend& backend = call.backend;
  AclFilter filter = read_filter(*call.request);
  backend.delete_acls(
      std::move(filter),
      then<std::vector<AclEntry>>(std::move(call), [](Call asked, const std::vector<AclEntry>& acls) {
        asked.send(200, {{"data", acls_json(asked, acls)}});
      }));
}

std::vector<QueryParameter> parameters(bool deletes) {
  return {
      {"resource_type", "string", "TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, ... or ANY.", deletes},
      {"resource_name", "string", "The resource's name; all by default."},
      {"pattern_type", "string", "LITERAL, PREFIXED, ANY, or MATCH: what decides about the name.", deletes},
      {"principal", "string", "Such as User:alice; all by default."},
      {"host", "string", "The client's address; all by default."},
      {"operation", "string", "READ, WRITE, ... or ANY.", deletes},
      {"permission", "string", "ALLOW, DENY or ANY.", deletes}};
}

}  // namespace

void add_acl_routes(Router& router, Backend& backend) {
  constexpr std::string_view kAcls = "/v3/clusters/{cluster_id}/acls";
  router.add(paged({.method = "GET",
                    .path = kAcls,
                    .operation_id = "getKafkaAcls",
                    .summary = "The access control entries that match the parameters; all by default.",
                    .handler = in_cluster(backend, search_acls),
                    .query = parameters(false),
                    .response_schema = "AclDataList"}));
  router.add({.method = "POST",
              .path = kAcls,
              .operation_id = "createKafkaAcls",
              .summary = "Creates an access control entry.",
              .handler = in_cluster(backend, create_acl),
              .request_schema = "CreateAclRequestData",
              .response_schema = "AclData",
              .success_status = 201});
  router.add({.method = "POST",
              .path = "/v3/clusters/{cluster_id}/acls:batch",
              .operation_id = "batchCreateKafkaAcls",
              .summary = "Creates several access control entries, all or none.",
              .handler = in_cluster(backend, create_acls),
              .request_schema = "CreateAclRequestDataList",
              .response_schema = "AclDataList",
              .success_status = 201});
  router.add({.method = "DELETE",
              .path = kAcls,
              .operation_id = "deleteKafkaAcls",
              .summary = "Deletes the matching access control entries and returns them.",
              .handler = in_cluster(backend, delete_acls),
              .query = parameters(true),
              .response_schema = "DeletedAclDataList"});
}

}  // namespace barnabas::admin
