#include "client/versions.h"

#include <algorithm>

#include "common/strings/text.h"
#include "protocol/error_code.h"

namespace barnabas::client {

using protocol::ApiKey;
using protocol::ErrorCode;

ServerVersions::ServerVersions(const protocol::ApiVersionsResponse& response) {
  for (const auto& range : response.api_keys) {
    if (range.api_key >= 0 && static_cast<std::size_t>(range.api_key) < by_key_.size())
      by_key_[static_cast<std::size_t>(range.api_key)] = {range.min_version, range.max_version};
  }
}

Result<std::int16_t, std::string> ServerVersions::choose(const protocol::ApiInfo& api,
                                                         std::int16_t newest) const {
  const Range server = by_key_[static_cast<std::size_t>(api.key)];
  if (server.max < server.min) return unexpected(concat("the server does not support ", api.name));
  const std::int16_t ours = std::min(newest, newest_version(api));
  const std::int16_t version = std::min(ours, server.max);
  if (version >= std::max(api.min_version, server.min)) return version;
  return unexpected(concat("the server supports ", api.name, " in versions ", server.min, " to ", server.max,
                           ", this client in ", api.min_version, " to ", ours));
}

std::int16_t newest_version(const protocol::ApiInfo& api) {
  const bool unstable = api.kafka_hides_last && api.max_version == api.kafka_max_version;
  return static_cast<std::int16_t>(api.max_version - (unstable ? 1 : 0));
}

protocol::ApiVersionsRequest versions_request() {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "barnabas";
  request.client_software_version = own_version();
  return request;
}

std::int16_t version_after_refusal(const protocol::ApiVersionsResponse& response, std::int16_t refused) {
  for (const auto& range : response.api_keys) {
    if (range.api_key == static_cast<std::int16_t>(ApiKey::kApiVersions) && range.max_version >= 0 &&
        range.max_version < refused)
      return range.max_version;
  }
  return 0;  // servers before Kafka 2.4 do not include their range
}

std::int16_t response_version(const protocol::ApiInfo& api, std::int16_t version, ByteView body) {
  if (api.key != ApiKey::kApiVersions || body.size() < 2) return version;
  const auto error = load_be<std::int16_t>(body.data());  // the first field in every version
  return error == protocol::wire(ErrorCode::kUnsupportedVersion) ? std::int16_t{0} : version;
}

Error encoding_failure(std::string reason) {
  if (!reason.contains("a text is longer than")) return {Error::Kind::kUnsupportedVersion, std::move(reason)};
  return {Error::Kind::kRefused, "A name or another text of the request has more than 32767 bytes.",
          ErrorCode::kInvalidRequest};
}

std::string_view own_version() {
  return BARNABAS_VERSION;
}

}  // namespace barnabas::client
