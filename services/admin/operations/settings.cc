// Quotas, users, the settings of groups, and log levels.
#include <algorithm>
#include <cmath>

#include "common/letter_case.h"
#include "common/text.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_client_quotas_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "protocol/messages/describe_user_scram_credentials_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "security/sasl/scram_keys.h"
#include "services/admin/operations/operation.h"
#include "services/admin/operations/selection.h"

namespace barnabas::admin::operations {
namespace {

// Values by name; null is nullopt.
using Texts = std::map<std::string, std::optional<std::string>>;

// An object of the body, which must have members.
Texts texts_in(Job& job, std::string_view field) {
  Texts texts;
  const Json* object = job.body.object(field);
  if (object == nullptr || object->empty()) {
    job.refuse(concat("'", field, "' is missing or empty."));
    return texts;
  }
  for (const auto& [name, value] : object->get_ref<const Json::object_t&>()) {
    if (value.is_structured()) job.refuse(concat("'", name, "' must be a string, a number or a boolean."));
    auto& text = texts[name];
    if (!value.is_null()) text = value.is_string() ? value.get<std::string>() : to_text(value);
  }
  return texts;
}

using QuotaValues = std::map<std::string, double>;

// By entity, in which a name of null stands for the default.
std::map<Texts, QuotaValues> all_quotas(Job& job) {
  const auto response =
      job.ask<protocol::DescribeClientQuotasResponse>(Job::kAny, protocol::DescribeClientQuotasRequest());
  job.check(response.error_code, response.error_message);
  std::map<Texts, QuotaValues> quotas;
  if (!response.entries) return quotas;
  for (const auto& entry : *response.entries) {
    Texts entity;
    for (const auto& part : entry.entity) entity[part.entity_type] = part.entity_name;
    for (const auto& value : entry.values) quotas[entity][value.key] = value.value;
  }
  return quotas;
}

Json quota_json(const Texts& entity, const QuotaValues& values) {
  constexpr double kExactIntegers = 1e15;
  Json json{{"entity", Json::object()}, {"values", Json::object()}};
  for (const auto& [type, name] : entity) json["entity"][type] = text_or_null(name);
  for (const auto& [key, value] : values) {
    const bool is_whole = std::abs(value) < kExactIntegers && value == std::floor(value);
    json["values"][key] = is_whole ? Json(static_cast<std::int64_t>(value)) : Json(value);
  }
  return json;
}

Json list_quotas(Job& job) {
  Json list = Json::array();
  for (const auto& [entity, values] : all_quotas(job)) list.push_back(quota_json(entity, values));
  return list;
}

Json alter_quota(Job& job) {
  const Texts entity = texts_in(job, "entity");
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : entity) {
    auto& part = entry.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
  for (const auto& [key, text] : texts_in(job, "values")) {
    auto& change = entry.ops.emplace_back();
    change.key = key;
    change.remove = !text;
    change.value = parse_number<double>(text.value_or("0")).value_or(NAN);
    if (!std::isfinite(change.value)) job.refuse(concat("'", key, "' must be a number or null."));
  }
  job.begin_change();
  for (const auto& result : job.ask<protocol::AlterClientQuotasResponse>(Job::kController, request).entries)
    job.check(result.error_code, result.error_message);
  job.await([&](Job& at) {
    const QuotaValues now = all_quotas(at)[entity];
    return std::ranges::all_of(entry.ops, [&](const auto& change) {
      return now.contains(change.key) ? !change.remove && now.at(change.key) == change.value : change.remove;
    });
  });
  return quota_json(entity, all_quotas(job)[entity]);
}

// Iterations by the number of the mechanism: 1 for the first of kScramHashes, 2 for the second.
using Credentials = std::map<std::int8_t, std::int32_t>;

std::map<std::string, Credentials> all_users(Job& job) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.users.reset();
  const auto response = job.ask<protocol::DescribeUserScramCredentialsResponse>(Job::kAny, request);
  job.check(response.error_code, response.error_message);
  std::map<std::string, Credentials> users;
  for (const auto& user : response.results) {
    job.check(user.error_code, user.error_message);
    for (const auto& one : user.credential_infos) users[user.user][one.mechanism] = one.iterations;
  }
  return users;
}

Json user_json(const std::string& name, const Credentials& credentials) {
  Json list = Json::array();
  for (const auto& [number, iterations] : credentials) {
    const bool is_known = number >= 1 && number <= std::ssize(security::kScramHashes);
    list.push_back({{"mechanism", is_known ? mechanism_of(security::kScramHashes[number - 1]) : "UNKNOWN"},
                    {"iterations", iterations}});
  }
  return {{"user_name", name}, {"credentials", std::move(list)}};
}

Json list_users(Job& job) {
  Json list = Json::array();
  for (const auto& [name, credentials] : all_users(job)) list.push_back(user_json(name, credentials));
  return list;
}

// The number of the named mechanism, or of all.
std::vector<std::int8_t> mechanisms_of(Job& job, const std::optional<std::string>& name) {
  std::vector<std::int8_t> numbers;
  for (std::int8_t number = 1; number <= std::ssize(security::kScramHashes); ++number)
    if (!name || upper_case(*name) == mechanism_of(security::kScramHashes[number - 1]))
      numbers.push_back(number);
  if (numbers.empty()) job.refuse("'mechanism' must be SCRAM-SHA-256 or SCRAM-SHA-512.");
  return numbers;
}

// Kafka accepts only one change of a user in a request.
void alter_credential(Job& job, const protocol::AlterUserScramCredentialsRequest& request) {
  job.begin_change();
  for (const auto& result :
       job.ask<protocol::AlterUserScramCredentialsResponse>(Job::kController, request).results)
    job.check(result.error_code, result.error_message);
}

Json set_password(Job& job) {
  constexpr std::int64_t kMostIterations = 16384;  // Kafka's limit
  const std::string& name = job.request.parameter("user_name");
  const std::string password = job.body.required_text("password");
  if (password.empty()) job.refuse("'password' must not be empty.");
  const auto iterations =
      static_cast<std::int32_t>(job.body.integer("iterations", security::kScramIterations, kMostIterations)
                                    .value_or(security::kScramIterations));
  const std::vector<std::int8_t> mechanisms = mechanisms_of(job, job.body.text("mechanism"));
  for (const std::int8_t number : mechanisms) {
    protocol::AlterUserScramCredentialsRequest request;
    auto& credential = request.upsertions.emplace_back();
    credential.name = name;
    credential.mechanism = number;
    credential.iterations = iterations;
    credential.salt = security::random_salt();
    credential.salted_password =
        salted_password(security::kScramHashes[number - 1], password, credential.salt, iterations);
    alter_credential(job, request);
  }
  job.await([&](Job& at) {
    Credentials now = all_users(at)[name];
    return std::ranges::all_of(mechanisms, [&](std::int8_t number) { return now[number] == iterations; });
  });
  return user_json(name, all_users(job)[name]);
}

Json delete_user(Job& job) {
  const std::string& name = job.request.parameter("user_name");
  std::vector<std::int8_t> mechanisms = mechanisms_of(job, job.request.query_value("mechanism"));
  const Credentials before = all_users(job)[name];
  std::erase_if(mechanisms, [&](std::int8_t number) { return !before.contains(number); });
  if (mechanisms.empty()) job.not_found(concat("User ", name, " has no such credential."));
  for (const std::int8_t number : mechanisms) {
    protocol::AlterUserScramCredentialsRequest request;
    auto& credential = request.deletions.emplace_back();
    credential.name = name;
    credential.mechanism = number;
    alter_credential(job, request);
  }
  job.await([&](Job& at) {
    const Credentials now = all_users(at)[name];
    return std::ranges::none_of(mechanisms, [&](std::int8_t number) { return now.contains(number); });
  });
  return {};
}

// A resource of DescribeConfigs that /v3 lacks.
struct Settings {
  std::int8_t type;
  std::string name;
  std::int32_t broker = Job::kAny;
};
using Setting = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;

// Sorted by name.
std::vector<Setting> read_settings(Job& job, const Settings& settings) {
  protocol::DescribeConfigsRequest request;
  auto& wanted = request.resources.emplace_back();
  wanted.resource_type = settings.type;
  wanted.resource_name = settings.name;
  wanted.configuration_keys.reset();
  std::vector<Setting> all;
  for (auto& result : job.ask<protocol::DescribeConfigsResponse>(settings.broker, request).results)
    if (job.check(result.error_code, result.error_message)) all = std::move(result.configs);
  std::ranges::sort(all, {}, &Setting::name);
  return all;
}

void alter_settings(Job& job, const Settings& settings, const Texts& changes) {
  constexpr std::int8_t kSet = 0, kDelete = 1;
  protocol::IncrementalAlterConfigsRequest request;
  auto& wanted = request.resources.emplace_back();
  wanted.resource_type = settings.type;
  wanted.resource_name = settings.name;
  for (const auto& [name, value] : changes) {
    auto& change = wanted.configs.emplace_back();
    change.name = name;
    change.config_operation = value ? kSet : kDelete;
    change.value = value;
  }
  job.begin_change();
  for (const auto& result :
       job.ask<protocol::IncrementalAlterConfigsResponse>(settings.broker, request).responses)
    job.check(result.error_code, result.error_message);
}

Settings group_settings(const Job& job) {
  constexpr std::int8_t kGroupResource = 32;
  return {kGroupResource, job.request.parameter("group_id")};
}

bool is_of_group(const Setting& setting) {
  constexpr std::int8_t kDynamicGroupConfig = 8;
  return setting.config_source == kDynamicGroupConfig;
}

Json list_group_configs(Job& job) {
  Json list = Json::array();
  for (const Setting& one : read_settings(job, group_settings(job)))
    list.push_back(
        {{"name", one.name}, {"value", text_or_null(one.value)}, {"is_default", !is_of_group(one)}});
  return list;
}

Json alter_group_configs(Job& job) {
  const Texts changes = texts_in(job, "configs");
  alter_settings(job, group_settings(job), changes);
  job.await([&](Job& at) {
    return std::ranges::all_of(read_settings(at, group_settings(at)), [&](const Setting& one) {
      const auto change = changes.find(one.name);
      return change == changes.end() || change->second == (is_of_group(one) ? one.value : std::nullopt);
    });
  });
  return list_group_configs(job);
}

Settings logger_settings(Job& job) {
  constexpr std::int8_t kLoggerResource = 8;
  const std::int32_t broker = job.number("broker_id");
  if (!active_brokers(job).contains(broker)) job.not_found(concat("Broker ", broker, " cannot be found."));
  return {kLoggerResource, std::to_string(broker), broker};
}

Json list_log_levels(Job& job) {
  Json list = Json::array();
  for (const Setting& one : read_settings(job, logger_settings(job)))
    list.push_back({{"name", one.name}, {"level", text_or_null(one.value)}});
  return list;
}

Json alter_log_levels(Job& job) {
  Texts levels = texts_in(job, "levels");
  for (auto& [name, level] : levels)
    if (level) level = upper_case(*level);
  alter_settings(job, logger_settings(job), levels);
  return list_log_levels(job);
}

}  // namespace

Rows setting_rows() {
  return {
      {"GET", "/barnabas/v1/clusters/{cluster_id}/quotas", "listQuotas",
       "The quotas of users, client ids and addresses.", Right{Operation::kDescribeConfigs}, list_quotas,
       "QuotaList"},
      {"PATCH", "/barnabas/v1/clusters/{cluster_id}/quotas", "alterQuota",
       "Sets and removes quotas of one entity.", Right{Operation::kAlterConfigs}, alter_quota, "Quota",
       "AlterQuotaRequest"},
      {"GET", "/barnabas/v1/clusters/{cluster_id}/users", "listUsers", "The users with SCRAM credentials.",
       Right{Operation::kDescribe}, list_users, "UserList"},
      {"PUT", "/barnabas/v1/clusters/{cluster_id}/users/{user_name}", "setPassword",
       "Creates a user, or changes the password.", Right{Operation::kAlter}, set_password, "User",
       "SetPasswordRequest"},
      {"DELETE",
       "/barnabas/v1/clusters/{cluster_id}/users/{user_name}",
       "deleteUser",
       "Deletes the SCRAM credentials of a user.",
       Right{Operation::kAlter},
       delete_user,
       "",
       "",
       {{"mechanism", "string", "Only that of SCRAM-SHA-256 or of SCRAM-SHA-512."}}},
      {"GET", "/barnabas/v1/clusters/{cluster_id}/groups/{group_id}/configs", "listGroupConfigs",
       "The settings of a group, which need not exist.",
       Right{Operation::kDescribeConfigs, ResourceType::kGroup}, list_group_configs, "GroupConfigList"},
      {"PATCH", "/barnabas/v1/clusters/{cluster_id}/groups/{group_id}/configs", "alterGroupConfigs",
       "Changes settings of a group, all or none.", Right{Operation::kAlterConfigs, ResourceType::kGroup},
       alter_group_configs, "GroupConfigList", "AlterGroupConfigsRequest"},
      {"GET", "/barnabas/v1/clusters/{cluster_id}/brokers/{broker_id}/log-levels", "listLogLevels",
       "The loggers of a broker.", Right{Operation::kDescribeConfigs}, list_log_levels, "LogLevelList"},
      {"PATCH", "/barnabas/v1/clusters/{cluster_id}/brokers/{broker_id}/log-levels", "alterLogLevels",
       "Changes log levels of a broker until it restarts.", Right{Operation::kAlterConfigs}, alter_log_levels,
       "LogLevelList", "AlterLogLevelsRequest"},
  };
}

}  // namespace barnabas::admin::operations
