#include "security/aws/key_source.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <utility>

#include "common/file_reader.h"
#include "common/json.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "security/oauth/json.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::security::aws {
namespace {

using Found = Result<Issued<Keys>, std::string>;
using Body = Result<std::string, std::string>;

constexpr std::chrono::milliseconds kLocalTimeout(2'000);  // for the endpoints of a container or an instance
// It is part of the principal, which must stay the same when a login is renewed.
constexpr std::string_view kSessionName = "barnabas";

std::string first_of(std::string value, std::string_view otherwise) {
  return value.empty() ? std::string(otherwise) : std::move(value);
}

// The text of the first element with this name. The values that are read here have no escapes.
std::string xml_text(std::string_view document, std::string_view name) {
  const std::string tag = concat("<", name, ">");
  const auto at = document.find(tag);
  if (at == std::string_view::npos) return {};
  document.remove_prefix(at + tag.size());
  return std::string(trim(document.substr(0, document.find('<'))));
}

Body ask(http::ClientRequest request, std::string_view whom, const Surroundings& around) {
  constexpr int kOk = 200;
  constexpr std::size_t kMostCodeBytes = 100;
  auto response = around.fetch(std::move(request));
  if (!response) return unexpected(concat(whom, ": ", response.error()));
  if (response->status == kOk) return std::move(response->body);
  const std::string code = xml_text(response->body, "Code").substr(0, kMostCodeBytes);
  return unexpected(concat(whom, " answers with status ", response->status, code.empty() ? "" : ", ", code));
}

// `expiration` is in UTC, such as "2026-01-31T23:59:59Z"; empty: the keys have no end.
Found issued(Keys keys, const std::string& expiration, std::string_view source, const Surroundings& around) {
  if (keys.id.empty() || keys.secret.empty()) return unexpected(concat(source, " has no complete keys"));
  if (expiration.empty()) return Issued<Keys>{std::move(keys)};
  std::tm parts{};
  if (::strptime(expiration.c_str(), "%Y-%m-%dT%H:%M:%S", &parts) == nullptr)
    return unexpected(concat(source, " has keys with an invalid Expiration"));
  const std::chrono::milliseconds left = std::min<std::chrono::milliseconds>(
      std::chrono::milliseconds(std::int64_t{::timegm(&parts)} * 1000 - around.clock->wall_ms()),
      std::chrono::hours(24));
  const auto now = std::chrono::steady_clock::now();
  // Brokers end a session with its keys, and it is renewed after 85 % of its time: then with new keys.
  return Issued<Keys>{std::move(keys), now + left / 2, now + left * 4 / 5};
}

Found from_json(const Body& body, std::string_view source, const Surroundings& around) {
  if (!body) return unexpected(body.error());
  const Json json = json::parse_or_null(*body);
  return issued(
      {json_text(json, "AccessKeyId"), json_text(json, "SecretAccessKey"), json_text(json, "Token")},
      json_text(json, "Expiration"), source, around);
}

// Signs the query if there are `keys`.
Found from_sts(Query query, const Keys* keys, const JaasEntry& entry, const Surroundings& around) {
  const std::string region = first_of(entry.option("awsStsRegion"), default_region(around));
  std::string url = first_of(around.variable("AWS_ENDPOINT_URL_STS"),
                             concat("https://sts.", region, region.empty() ? "" : ".", "amazonaws.com",
                                    region.starts_with("cn-") ? ".cn" : ""));
  if (url.ends_with('/')) url.pop_back();
  query["Version"] = "2011-06-15";
  http::ClientRequest request{.url = url + "/"};
  if (keys == nullptr) {
    request.method = "POST";
    request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
    request.body = text_of(query);
  } else {
    const Target target{url.substr(url.rfind('/') + 1), first_of(region, "us-east-1"), "sts"};
    request.url += concat("?", text_of(sign(std::move(query), target, *keys, around.clock->wall_ms())));
  }
  const Body body = ask(std::move(request), "STS", around);
  if (!body) return unexpected(body.error());
  return issued(
      {xml_text(*body, "AccessKeyId"), xml_text(*body, "SecretAccessKey"), xml_text(*body, "SessionToken")},
      xml_text(*body, "Expiration"), "the answer of STS", around);
}

Found from_web_identity(const std::string& file, const JaasEntry& entry, const Surroundings& around) {
  const auto token = read_file_text(file, FileKind::kRegular);
  if (!token) return unexpected(concat("AWS_WEB_IDENTITY_TOKEN_FILE: ", token.error()));
  return from_sts({{"Action", "AssumeRoleWithWebIdentity"},
                   {"RoleArn", around.variable("AWS_ROLE_ARN")},
                   {"RoleSessionName", first_of(around.variable("AWS_ROLE_SESSION_NAME"), kSessionName)},
                   {"WebIdentityToken", std::string(trim(*token))}},
                  nullptr, entry, around);
}

std::string profiles_file(const Surroundings& around) {
  return first_of(around.variable("AWS_SHARED_CREDENTIALS_FILE"),
                  concat(around.variable("HOME"), "/.aws/credentials"));
}

// Nullopt if there is no such profile.
std::optional<Found> from_profile(const std::string& profile, const Surroundings& around) {
  const std::string file = profiles_file(around);
  if (!path_exists(file)) return std::nullopt;
  const auto text = read_file_text(file, FileKind::kRegular);
  if (!text) return Found(unexpected(text.error()));
  std::optional<Keys> keys;
  bool is_inside = false;
  for (const std::string& line : split(*text, '\n')) {
    if (line.starts_with('['))
      is_inside = trim(std::string_view(line).substr(1, line.find(']') - 1)) == profile;
    if (!is_inside) continue;
    if (!keys) keys.emplace();
    const auto equals = line.find('=');
    if (equals == std::string::npos) continue;
    const std::string name = lower_case(trim(std::string_view(line).substr(0, equals)));
    const std::string_view value = trim(std::string_view(line).substr(equals + 1));
    if (name == "aws_access_key_id") keys->id = value;
    if (name == "aws_secret_access_key") keys->secret = value;
    if (name == "aws_session_token") keys->session_token = value;
  }
  if (!keys) return std::nullopt;
  return issued(std::move(*keys), "", concat("the profile ", profile, " in ", file), around);
}

// Of ECS, and of EKS with pod identities.
Found from_container(std::string url, const Surroundings& around) {
  constexpr std::string_view kSource = "the container's endpoint";
  std::string token = around.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = around.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    const auto text = read_file_text(file, FileKind::kRegular);
    if (!text) return unexpected(concat("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: ", text.error()));
    token = trim(*text);
  }
  http::ClientRequest request{.url = std::move(url), .timeout = kLocalTimeout};
  if (!token.empty()) request.headers = {{"Authorization", token}};
  return from_json(ask(std::move(request), kSource, around), kSource, around);
}

// Version 2 of the instance metadata service.
Found from_instance(const Surroundings& around) {
  constexpr std::string_view kSource = "the EC2 instance's endpoint";
  std::string base = first_of(around.variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "http://169.254.169.254");
  if (base.ends_with('/')) base.pop_back();
  const Body token = ask({.url = base + "/latest/api/token",
                          .method = "PUT",
                          .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}},
                          .timeout = kLocalTimeout},
                         kSource, around);
  if (!token) return unexpected(concat("none are set, and ", token.error()));
  http::ClientRequest request{.url = base + "/latest/meta-data/iam/security-credentials/",
                              .headers = {{"X-aws-ec2-metadata-token", std::string(trim(*token))}},
                              .timeout = kLocalTimeout};
  const Body role = ask(request, kSource, around);
  if (!role) return unexpected(concat("the instance has no role: ", role.error()));
  request.url += trim(*role);
  return from_json(ask(std::move(request), kSource, around), kSource, around);
}

Found from_named_profile(const std::string& profile, const Surroundings& around) {
  return from_profile(profile, around)
      .value_or(Found(unexpected(concat(profiles_file(around), " has no profile ", profile))));
}

// A source that is set but fails is an error: the next one would log in as someone else.
Found own_keys(const JaasEntry& entry, const Surroundings& around) {
  const auto& variable = around.variable;
  if (const std::string id = entry.option("awsRoleAccessKeyId"); !id.empty()) {
    return issued({id, entry.option("awsRoleSecretAccessKey"), entry.option("awsRoleSessionToken")}, "",
                  "the JAAS entry", around);
  }
  if (const std::string name = entry.option("awsProfileName"); !name.empty())
    return from_named_profile(name, around);
  if (const std::string id = variable("AWS_ACCESS_KEY_ID"); !id.empty()) {
    return issued({id, variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")}, "",
                  "the environment", around);
  }
  if (const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty())
    return from_web_identity(file, entry, around);
  if (const std::string name = variable("AWS_PROFILE"); !name.empty())
    return from_named_profile(name, around);
  if (auto found = from_profile("default", around)) return std::move(*found);
  if (const std::string path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty())
    return from_container("http://169.254.170.2" + path, around);
  if (const std::string url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"); !url.empty())
    return from_container(url, around);
  if (lower_case(variable("AWS_EC2_METADATA_DISABLED")) != "true") return from_instance(around);
  return unexpected(concat("none are set; see AWS_ACCESS_KEY_ID and ", profiles_file(around)));
}

// With the authorities of the system.
Result<http::Response, std::string> fetch_trusting_system(http::ClientRequest request) {
  const auto tls = RenewedTls::for_client(
      [] { return read_tls_settings([](std::string_view) { return std::optional<std::string>(); }); });
  if (tls)
    request.secure = [&tls](int socket, const std::string& host) { return (*tls)->connect(socket, host); };
  return http::fetch(std::move(request));
}

}  // namespace

Surroundings real_surroundings() {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  return {variable, fetch_trusting_system, std::make_shared<const SystemClock>()};
}

std::string default_region(const Surroundings& around) {
  return first_of(around.variable("AWS_REGION"), around.variable("AWS_DEFAULT_REGION"));
}

Result<Issued<Keys>, std::string> find_keys(const JaasEntry& entry, const Surroundings& around) {
  Found found = own_keys(entry, around);
  if (const std::string role = entry.option("awsRoleArn"); found && !role.empty()) {
    Query query{{"Action", "AssumeRole"},
                {"RoleArn", role},
                {"RoleSessionName", first_of(entry.option("awsRoleSessionName"), kSessionName)}};
    if (const std::string id = entry.option("awsRoleExternalId"); !id.empty()) query["ExternalId"] = id;
    found = from_sts(std::move(query), &found->secret, entry, around);
  }
  if (!found) return unexpected(concat("cannot get keys for AWS: ", found.error()));
  return found;
}

}  // namespace barnabas::security::aws
