#include "security/aws/signature.h"

#include <array>
#include <ctime>

#include "common/digest.h"
#include "common/hex.h"
#include "common/text.h"
#include "network/http/urls.h"

namespace barnabas::security::aws {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";

// "20260131T235959Z"
std::string time_of(std::int64_t ms) {
  const std::time_t seconds = ms / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts)};
}

}  // namespace

std::string text_of(const Query& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += concat(text.empty() ? "" : "&", http::percent_encode(name), "=", http::percent_encode(value));
  return text;
}

Query sign(Query query, const Target& target, const Keys& keys, std::int64_t now_ms) {
  const std::string time = time_of(now_ms);
  const std::array<std::string, 4> parts{time.substr(0, time.find('T')), target.region, target.service,
                                         "aws4_request"};
  const std::string secret = concat("AWS4", keys.secret);
  Buffer key(secret.begin(), secret.end());
  std::string scope;
  for (const std::string& part : parts) {
    key = hmac_sha256(key, as_bytes(part));
    scope += concat(scope.empty() ? "" : "/", part);
  }
  query["X-Amz-Algorithm"] = kAlgorithm;
  query["X-Amz-Credential"] = concat(keys.id, "/", scope);
  query["X-Amz-Date"] = time;
  query["X-Amz-Expires"] = "900";
  query["X-Amz-SignedHeaders"] = "host";
  if (!keys.session_token.empty()) query["X-Amz-Security-Token"] = keys.session_token;
  const std::string request =
      concat("GET\n/\n", text_of(query), "\nhost:", target.host, "\n\nhost\n", to_hex(sha256({})));
  const std::string digest =
      concat(kAlgorithm, "\n", time, "\n", scope, "\n", to_hex(sha256(as_bytes(request))));
  query["X-Amz-Signature"] = to_hex(hmac_sha256(key, as_bytes(digest)));
  return query;
}

}  // namespace barnabas::security::aws
