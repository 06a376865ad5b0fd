// The way back of a request that the proxy has changed.
#pragma once

#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace barnabas::proxy {

class Allowance;

// For one thread at a time.
class ChangedResponse {
 public:
  virtual ~ChangedResponse() = default;
  // Takes the upstream's response and returns that for the client, both with their four-byte length. The
  // error ends the connection.
  virtual Result<Buffer, std::string> convert(ByteView frame) = 0;
  // Whether the allowance is enough for convert().
  virtual bool fits(ByteView frame, Allowance allowance) const = 0;
};

}  // namespace barnabas::proxy
