#include "security/aws/signature.h"

#include <openssl/evp.h>

#include <array>
#include <ctime>
#include <memory>
#include <utility>

#include "common/assert.h"
#include "common/encoding/hex.h"
#include "common/hashing/digest.h"
#include "common/strings/text.h"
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

std::string scope_of(const std::string& time, const Target& target) {
  return concat(time.substr(0, time.find('T')), "/", target.region, "/", target.service, "/aws4_request");
}

std::string header_names(const Headers& headers) {
  std::string names;
  for (const auto& [name, value] : headers) names += concat(names.empty() ? "" : ";", name);
  return names;
}

std::string signature_of(const RequestToSign& request, const Target& target, const Keys& keys,
                         const std::string& time) {
  const std::string secret = concat("AWS4", keys.secret), scope = scope_of(time, target);
  Buffer key(secret.begin(), secret.end());
  for (const std::string& part : split(scope, '/')) key = hmac_sha256(key, as_bytes(part));
  std::string text = concat(request.method, "\n", request.path, "\n", text_of(request.query), "\n");
  for (const auto& [name, value] : request.headers) text += concat(name, ":", value, "\n");
  text += concat("\n", header_names(request.headers), "\n", request.payload_hash);
  const std::string digest =
      concat(kAlgorithm, "\n", time, "\n", scope, "\n", to_hex(sha256(as_bytes(text))));
  return to_hex(hmac_sha256(key, as_bytes(digest)));
}

}  // namespace

std::string text_of(const Query& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += concat(text.empty() ? "" : "&", http::percent_encode(name), "=", http::percent_encode(value));
  return text;
}

std::string payload_hash(FunctionRef<ByteView()> next) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  int done = EVP_DigestInit(state.get(), EVP_sha256());
  for (ByteView piece = next(); !piece.empty(); piece = next())
    done &= EVP_DigestUpdate(state.get(), piece.data(), piece.size());
  Buffer digest(32);
  done &= EVP_DigestFinal(state.get(), digest.data(), nullptr);
  ASSERT(done == 1);
  return to_hex(digest);
}

Headers sign_headers(RequestToSign request, const Target& target, const Keys& keys, std::int64_t now_ms) {
  const std::string time = time_of(now_ms);
  if (request.payload_hash.empty()) request.payload_hash = to_hex(sha256({}));
  Headers& headers = request.headers;
  headers["host"] = target.host;
  headers["x-amz-content-sha256"] = request.payload_hash;
  headers["x-amz-date"] = time;
  if (!keys.session_token.empty()) headers["x-amz-security-token"] = keys.session_token;
  headers.emplace("authorization", concat(kAlgorithm, " Credential=", keys.id, "/", scope_of(time, target),
                                          ", SignedHeaders=", header_names(headers),
                                          ", Signature=", signature_of(request, target, keys, time)));
  return std::move(headers);
}

Query sign(Query query, const Target& target, const Keys& keys, std::int64_t now_ms) {
  const std::string time = time_of(now_ms);
  query["X-Amz-Algorithm"] = kAlgorithm;
  query["X-Amz-Credential"] = concat(keys.id, "/", scope_of(time, target));
  query["X-Amz-Date"] = time;
  query["X-Amz-Expires"] = "900";
  query["X-Amz-SignedHeaders"] = "host";
  if (!keys.session_token.empty()) query["X-Amz-Security-Token"] = keys.session_token;
  const RequestToSign request{
      .query = query, .headers = {{"host", target.host}}, .payload_hash = to_hex(sha256({}))};
  query["X-Amz-Signature"] = signature_of(request, target, keys, time);
  return query;
}

}  // namespace barnabas::security::aws
