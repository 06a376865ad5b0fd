// MessagePack as JSON.
#pragma once

#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace barnabas::services::scan {

// Exactly one value, with at most 60 levels. Binary data becomes base64, a timestamp ISO 8601, and another
// extension {"type": 1, "data": base64}. Keys, NaN and the infinities become strings. The error is a
// sentence.
Result<std::string, std::string> message_pack_json(ByteView bytes);

}  // namespace barnabas::services::scan
