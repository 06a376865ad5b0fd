// Negotiation of API versions with ApiVersions, including its fallback for old servers (KIP-511).
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/error.h"
#include "common/bytes.h"
#include "common/result.h"
#include "protocol/api_list.h"
#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/api_versions_response.h"

namespace barnabas::client {

// The versions that a server supports. Constant.
class ServerVersions {
 public:
  explicit ServerVersions(const protocol::ApiVersionsResponse& response);
  // The newest version that the server and this client know, at most `newest`. The error describes both
  // ranges.
  Result<std::int16_t, std::string> choose(const protocol::ApiInfo& api, std::int16_t newest) const;

 private:
  struct Range {
    std::int16_t min = 0;
    std::int16_t max = -1;
  };
  std::array<Range, 256> by_key_{};
};

// The newest stable version that this client knows.
std::int16_t newest_version(const protocol::ApiInfo& api);

// Why a request was not sent; `reason` contains the error of its writer. A text that is too long for every
// version gives INVALID_REQUEST, and all else kUnsupportedVersion.
Error encoding_failure(std::string reason);

// The request, with the name and version of this software.
protocol::ApiVersionsRequest versions_request();
// The version to try after the server has refused `refused` > 0 with UNSUPPORTED_VERSION. Always lower.
std::int16_t version_after_refusal(const protocol::ApiVersionsResponse& response, std::int16_t refused);
// The version in which `body` answers a request of `version`. It differs only if a server refuses a version
// of ApiVersions that it does not know: then it answers in version 0.
std::int16_t response_version(const protocol::ApiInfo& api, std::int16_t version, ByteView body);

// The version of this program, such as "1.2.3".
std::string_view own_version();

}  // namespace barnabas::client
