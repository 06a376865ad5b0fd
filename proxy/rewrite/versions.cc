#include "proxy/rewrite/versions.h"

#include <algorithm>

#include "dispatch/facts.h"
#include "proxy/rewrite/old_versions.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;

// The newest version to forward; nullopt if the API is not forwarded at all.
std::optional<std::int16_t> newest_version(std::int16_t key, NewerRequests newer) {
  if (dispatch::facts_of(key).has_any(dispatch::kInternal)) return std::nullopt;
  const protocol::ApiInfo* api = protocol::find_api(key);
  // Version 2 adds the addresses of the controllers, which clients cannot reach.
  if (static_cast<ApiKey>(key) == ApiKey::kDescribeQuorum) return std::int16_t{1};
  if (newer == NewerRequests::kTransparent && !dispatch::facts_of(key).has_any(dispatch::kAddresses))
    return INT16_MAX;
  return api == nullptr ? std::nullopt : std::optional(api->max_version);
}

}  // namespace

bool is_forwarded(std::int16_t key, std::int16_t version, NewerRequests newer) {
  const auto newest = newest_version(key, newer);
  return newest && version >= 0 && version <= *newest;
}

void offer_versions(protocol::ApiVersionsResponse& response, NewerRequests newer) {
  std::erase_if(response.api_keys, [newer](auto& api) {
    const auto newest = newest_version(api.api_key, newer);
    if (!newest) return true;
    api.max_version = std::min(api.max_version, *newest);
    while (is_old(api.api_key, static_cast<std::int16_t>(api.min_version - 1))) --api.min_version;
    return api.min_version > api.max_version;
  });
}

bool is_for_logins(std::int16_t key) {
  return dispatch::facts_of(key).has_any(dispatch::kCredentials);
}

void hide_logins(protocol::ApiVersionsResponse& response) {
  std::erase_if(response.api_keys, [](auto& api) {
    const auto key = static_cast<ApiKey>(api.api_key);
    if (key == ApiKey::kSaslHandshake || key == ApiKey::kSaslAuthenticate)
      api.max_version = std::min(api.max_version, protocol::find_api(api.api_key)->max_version);
    return is_for_logins(api.api_key);
  });
}

bool is_about_its_broker(std::int16_t key) {
  using enum protocol::ApiKey;
  const auto api = static_cast<protocol::ApiKey>(key);
  return api == kListGroups || api == kListTransactions || api == kDescribeLogDirs ||
         api == kAlterReplicaLogDirs;
}

}  // namespace barnabas::proxy
