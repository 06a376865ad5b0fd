#include "security/aws/key_services.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "common/encoding/json.h"
#include "common/settings/file_reader.h"
#include "common/strings/iso_time.h"
#include "common/strings/text.h"
#include "security/aws/xml.h"
#include "security/oauth/json.h"

namespace barnabas::security::aws {
namespace {

using Body = Result<std::string, std::string>;

constexpr std::chrono::milliseconds kLocalTimeout(2'000);  // for the endpoints of a container or an instance

// Repeats the request after an error that may pass.
Body ask(const http::ClientRequest& request, std::string_view whom, const Surroundings& around,
         int attempts = 3) {
  constexpr int kOk = 200;
  constexpr std::size_t kMaxCodeBytes = 100;
  auto response = around.fetch(request);
  while (--attempts > 0 && (!response || response->status >= 500 || response->status == 429 ||
                            Xml(response->body).text("Code") == "Throttling")) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    response = around.fetch(request);
  }
  if (!response) return unexpected(concat(whom, ": ", response.error()));
  if (response->status == kOk) return std::move(response->body);
  const std::string code = Xml(response->body).text("Code").substr(0, kMaxCodeBytes);
  return unexpected(concat(whom, " answers with status ", response->status, code.empty() ? "" : ", ", code));
}

Found from_json(const Body& body, std::string_view source, const Surroundings& around) {
  if (!body) return unexpected(body.error());
  const Json json = json::parse_or_null(*body);
  return issued(
      {json_text(json, "AccessKeyId"), json_text(json, "SecretAccessKey"), json_text(json, "Token")},
      json_text(json, "Expiration"), source, around);
}

}  // namespace

Found issued(Keys keys, const std::string& expiration, std::string_view source, const Surroundings& around) {
  if (keys.id.empty() || keys.secret.empty()) return unexpected(concat(source, " has no complete keys"));
  if (expiration.empty()) return Issued<Keys>{std::move(keys)};
  const auto end = parse_iso_time(expiration);
  if (!end || !end->day || !end->second)
    return unexpected(concat(source, " has keys with an invalid Expiration"));
  const std::chrono::milliseconds left = std::min<std::chrono::milliseconds>(
      std::chrono::milliseconds(end->epoch_ms() - around.clock->wall_ms()), std::chrono::hours(24));
  const auto now = std::chrono::steady_clock::now();
  // Brokers end a session with its keys, and it is renewed after 85 % of its time: then with new keys.
  return Issued<Keys>{std::move(keys), now + left / 2, now + left * 4 / 5};
}

Found from_sts(Query query, const Keys* keys, const Sts& sts, const Surroundings& around) {
  const std::string& region = sts.region;
  std::string url = !sts.url.empty() ? sts.url
                                     : concat("https://sts.", region, region.empty() ? "" : ".",
                                              "amazonaws.com", region.starts_with("cn-") ? ".cn" : "");
  if (url.ends_with('/')) url.pop_back();
  query["Version"] = "2011-06-15";
  http::ClientRequest request{.url = url + "/"};
  if (keys == nullptr) {
    request.method = "POST";
    request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
    request.body = text_of(query);
  } else {
    const Target target{url.substr(url.rfind('/') + 1), region.empty() ? "us-east-1" : region, "sts"};
    request.url += concat("?", text_of(sign(std::move(query), target, *keys, around.clock->wall_ms())));
  }
  const Body body = ask(request, "STS", around);
  if (!body) return unexpected(body.error());
  const Xml xml(*body);
  return issued({xml.text("AccessKeyId"), xml.text("SecretAccessKey"), xml.text("SessionToken")},
                xml.text("Expiration"), "the answer of STS", around);
}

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
  return from_json(ask(request, kSource, around), kSource, around);
}

Found from_instance(std::string base, const Surroundings& around) {
  constexpr std::string_view kSource = "the EC2 instance's endpoint";
  if (base.ends_with('/')) base.pop_back();
  const Body token = ask({.url = base + "/latest/api/token",
                          .method = "PUT",
                          .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}},
                          .timeout = kLocalTimeout},
                         kSource, around, 1);  // most machines have no such endpoint
  if (!token) return unexpected(concat("none are set, and ", token.error()));
  http::ClientRequest request{.url = base + "/latest/meta-data/iam/security-credentials/",
                              .headers = {{"X-aws-ec2-metadata-token", std::string(trim(*token))}},
                              .timeout = kLocalTimeout};
  const Body role = ask(request, kSource, around);
  if (!role) return unexpected(concat("the instance has no role: ", role.error()));
  request.url += trim(*role);
  return from_json(ask(request, kSource, around), kSource, around);
}

}  // namespace barnabas::security::aws
