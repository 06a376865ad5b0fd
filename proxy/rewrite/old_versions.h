// Requests of versions that Kafka 4 removed, for clients from before Kafka 2.1; and the one request that
// the proxy changes in every version.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "proxy/rewrite/changed_response.h"

namespace barnabas::proxy {

struct ConvertedRequest {
  Buffer frame;  // with its length; empty if the request stays as it is
  std::int16_t version = 0;
  std::unique_ptr<ChangedResponse> response;  // null if the response stays as it is
};

// Whether Kafka 4 does not serve this version, but the proxy converts it to one that every Kafka since 2.1
// serves.
bool is_old(std::int16_t key, std::int16_t version);
// True for old versions, and for DescribeCluster, which loses the fields of the doctor.
bool needs_conversion(std::int16_t key, std::int16_t version);
// `frame` is a request with its length for which needs_conversion() is true. The error says what is
// malformed.
Result<ConvertedRequest, std::string> convert_request(ByteView frame);
// Whether the allowance is enough for that.
bool conversion_fits(ByteView frame, Allowance allowance);

}  // namespace barnabas::proxy
