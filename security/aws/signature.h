// AWS Signature Version 4 for a GET request of the path "/", with the signature in the query.
#pragma once

#include <cstdint>
#include <map>
#include <string>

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

// Returns `query` with the parameters X-Amz-*, which make it valid for 15 minutes from `now_ms` (since 1970).
Query sign(Query query, const Target& target, const Keys& keys, std::int64_t now_ms);
// "NAME=VALUE&...", with escapes.
std::string text_of(const Query& query);

}  // namespace barnabas::security::aws
