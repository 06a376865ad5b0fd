#include <array>
#include <span>

#include "client/admin/acls.h"
#include "client/admin/spelling.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "protocol/acl_rules.h"
#include "services/admin/list.h"
#include "services/admin/routes/cautions.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

using protocol::acl_name;
using protocol::AclEntry;
using AclNames = std::span<const std::string_view>;

// Names are accepted in lower case, as in the Confluent REST API.
std::int8_t acl_code(Job& job, AclNames names, std::string_view field, const std::string& text) {
  const std::string name = upper_case(text);
  const auto found = std::ranges::find(names, name);
  if (found != names.end() && found != names.begin()) return static_cast<std::int8_t>(found - names.begin());
  job.refuse(concat("'", field, "' cannot be ", name, "."));
  return 0;
}

std::array<std::pair<const char*, std::string_view>, 7> acl_fields(const AclEntry& acl) {
  return {{{"resource_type", acl_name(protocol::kAclResourceTypes, acl.resource_type)},
           {"resource_name", acl.resource_name},
           {"pattern_type", acl_name(protocol::kAclPatternTypes, acl.pattern_type)},
           {"principal", acl.principal},
           {"host", acl.host},
           {"operation", acl_name(protocol::kAclOperations, acl.operation)},
           {"permission", acl_name(protocol::kAclPermissions, acl.permission_type)}}};
}

std::string acl_url(const Call& call, const AclEntry& acl) {
  std::string url = call.url({"acls"});
  for (char before = '?'; const auto& [name, value] : acl_fields(acl))
    url += concat(std::exchange(before, '&'), name, "=", percent_encode(value));
  return url;
}

Json acl_json(const Call& call, const AclEntry& acl) {
  Json json{{"kind", "KafkaAcl"},
            {"metadata", {{"self", acl_url(call, acl)}}},
            {"cluster_id", call.cluster.cluster_id}};
  for (const auto& [name, value] : acl_fields(acl)) json[name] = value;
  return json;
}

Json acls_json(const Call& call, const std::vector<AclEntry>& acls) {
  Json data = Json::array();
  for (const AclEntry& acl : acls) data.push_back(acl_json(call, acl));
  return data;
}

std::string acl_key(const AclEntry& acl) {
  std::string key;
  for (const auto& [name, value] : acl_fields(acl)) key += list_key(value);
  return key;
}

client::AclFilter read_filter(Job& job) {
  const auto code = [&](AclNames names, std::string_view parameter) {
    return acl_code(job, names, parameter, job.request.query_value(parameter).value_or("ANY"));
  };
  const auto text = [&](std::string_view parameter) {
    auto value = job.request.query_value(parameter);
    return value && value->empty() ? std::nullopt : value;
  };
  return {code(protocol::kAclResourceTypes, "resource_type"),
          text("resource_name"),
          code(protocol::kAclPatternTypes, "pattern_type"),
          text("principal"),
          text("host"),
          code(protocol::kAclOperations, "operation"),
          code(protocol::kAclPermissions, "permission")};
}

// `place` precedes the errors of its fields.
AclEntry read_acl(Job& job, const Json& given, std::string_view place) {
  JsonFields fields(given);
  std::map<std::string_view, std::string> texts;
  for (const auto& [name, unused] : acl_fields({})) texts[name] = fields.required_text(name);
  // An entry that was read from another cluster has that cluster's id.
  const std::string& cluster = job.cluster.cluster_id;
  if (fields.text("cluster_id").value_or(cluster) != cluster)
    fields.fail(concat("'cluster_id' must be ", cluster, ", as in the URL."));
  if (fields.text("kind").value_or("KafkaAcl") != "KafkaAcl") fields.fail("'kind' must be KafkaAcl.");
  if (!fields.error().empty()) job.bad_request(concat(place, fields.error()));
  const auto code = [&](AclNames names, std::string_view field) {
    return acl_code(job, names, field, texts[field]);
  };
  return {code(protocol::kAclResourceTypes, "resource_type"),
          texts["resource_name"],
          code(protocol::kAclPatternTypes, "pattern_type"),
          texts["principal"],
          texts["host"],
          code(protocol::kAclOperations, "operation"),
          code(protocol::kAclPermissions, "permission")};
}

// The entries of one request take effect together, so one of them stands for all.
void await_acls(Job& job, const std::vector<AclEntry>& acls, bool exist) {
  if (acls.empty()) return;
  job.await(
      [&](Job& at) {
        return at.ask(client::describe_acls(client::filter_for(acls.back()))).empty() != exist;
      },
      std::chrono::seconds(5));
}

// Invalid entries are rejected here, so that the cluster creates all entries or none.
void create_all(Job& job, const std::vector<AclEntry>& acls) {
  for (const AclEntry& acl : acls) {
    if (std::string fault = protocol::acl_fault(acl); !fault.empty()) job.refuse(std::move(fault));
    if (std::string fault = client::misspelling_in_acl(acl); !fault.empty()) job.refuse(std::move(fault));
    caution_about_new_acl(job, acl);
  }
  // The cluster's level may not allow ranges of addresses, so these go first.
  std::vector<AclEntry> ranges, others;
  for (const AclEntry& acl : acls) (acl.host.contains('/') ? ranges : others).push_back(acl);
  if (!ranges.empty()) job.ask(client::create_acls(ranges));
  if (!others.empty()) job.ask(client::create_acls(others));
  await_acls(job, others.empty() ? ranges : others, true);
}

Json search_acls(Job& job) {
  return send_list(job, "KafkaAclList", job.ask(client::describe_acls(read_filter(job))), acl_key, acl_json);
}

Json create_acl(Job& job) {
  const AclEntry acl = read_acl(job, job.document(), "");
  create_all(job, {acl});
  Response response = json_response(201, acl_json(job, acl));
  response.headers.emplace_back("Location", acl_url(job, acl));
  return job.answer(std::move(response));
}

Json create_acls(Job& job) {
  JsonFields fields(job.document());
  const Json* data = fields.array("data");
  if (!data) fields.fail("'data' is missing.");
  if (!fields.error().empty()) return job.bad_request(fields.error());
  std::vector<AclEntry> acls;
  for (const Json& entry : *data) acls.push_back(read_acl(job, entry, concat("'data[", acls.size(), "]': ")));
  create_all(job, acls);
  return job.list("KafkaAclList", {"acls"}, acls_json(job, acls));
}

Json delete_acls(Job& job) {
  // Required, so that a forgotten parameter does not delete all entries.
  for (const std::string_view needed : {"resource_type", "pattern_type", "operation", "permission"})
    if (!job.request.query_value(needed)) return job.bad_request(concat("'", needed, "' is missing."));
  const client::AclFilter filter = read_filter(job);
  caution_about_deleted_acls(job, filter);
  const std::vector<AclEntry> deleted = job.ask(client::delete_acls({filter}));
  await_acls(job, deleted, false);
  return {{"data", acls_json(job, deleted)}};
}

std::vector<QueryParameter> parameters(bool deletes) {
  std::vector<QueryParameter> all{
      {"resource_type", "string", "TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, ... or ANY.", deletes},
      {"resource_name", "string", "The resource's name; all by default."},
      {"pattern_type", "string", "LITERAL, PREFIXED, ANY, or MATCH: what decides about the name.", deletes},
      {"principal", "string", "Such as User:alice; all by default."},
      {"host", "string", "The client's address; all by default."},
      {"operation", "string", "READ, WRITE, ... or ANY.", deletes},
      {"permission", "string", "ALLOW, DENY or ANY.", deletes}};
  if (deletes) all.push_back(kCautious);
  return all;
}

}  // namespace

Rows acl_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/acls", "getKafkaAcls",
          "The access control entries that match the parameters; all by default.",
          Right{Operation::kDescribe}, search_acls, "AclDataList", "", parameters(false)),
      Row("POST", "/v3/clusters/{cluster_id}/acls", "createKafkaAcls", "Creates an access control entry.",
          Right{Operation::kAlter}, create_acl, "AclData", "CreateAclRequestData", {kCautious},
          {.status = 201}),
      Row("POST", "/v3/clusters/{cluster_id}/acls:batch", "batchCreateKafkaAcls",
          "Creates several access control entries, all or none.", Right{Operation::kAlter}, create_acls,
          "AclDataList", "CreateAclRequestDataList", {kCautious}, {.status = 201}),
      Row("DELETE", "/v3/clusters/{cluster_id}/acls", "deleteKafkaAcls",
          "Deletes the matching access control entries and returns them.", Right{Operation::kAlter},
          delete_acls, "DeletedAclDataList", "", parameters(true)),
  };
}

}  // namespace barnabas::services
