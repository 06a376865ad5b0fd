// AWS Signature Version 4.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/bytes.h"
#include "common/function_ref.h"

namespace barnabas::security::aws {

struct Keys {
  std::string id = {};
  std::string secret = {};
  std::string session_token = {};  // of temporary keys
};

using Query = std::map<std::string, std::string>;

struct Target {
  std::string host;  // as in the header Host
  std::string region;
  std::string service;
};

using Headers = std::map<std::string, std::string>;  // names in lower case, values trimmed

struct RequestToSign {
  std::string method = "GET";
  std::string path = "/";  // with escapes, as it is sent
  Query query = {};
  Headers headers = {};
  std::string payload_hash = {};  // empty: there is no body
};

// The hash of a body, whose pieces `next` returns. An empty piece is the end.
std::string payload_hash(FunctionRef<ByteView()> next);
// Returns the request's headers, all signed, with Host, Authorization and the X-Amz-* that S3 needs.
Headers sign_headers(RequestToSign request, const Target& target, const Keys& keys, std::int64_t now_ms);
// For a GET request of the path "/". Returns `query` with the parameters X-Amz-*, which make it valid for 15
// minutes from `now_ms` (since 1970).
Query sign(Query query, const Target& target, const Keys& keys, std::int64_t now_ms);
// "NAME=VALUE&...", with escapes.
std::string text_of(const Query& query);

}  // namespace barnabas::security::aws
