// Decodes keys and values that have no schema.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/result.h"
#include "services/admin/model.h"

namespace barnabas::services::scan {

// Moves the bytes into `used` and puts the JSON in their place, or notes the error there.
void replace_by_json(Buffer& bytes, UsedSchema& used, Result<std::string, std::string> json);

// For the formats of Java's serializers and MessagePack.
void decode_as(Decoding decoding, Buffer& bytes, std::optional<UsedSchema>& used);
// Changes nothing unless the bytes are binary and typical of one of these formats.
void decode_by_guess(Buffer& bytes, std::optional<UsedSchema>& used);
// Changes nothing unless the query has Decoding::kAuto and names the topic of a coordinator.
void decode_internal(Record& record, const RecordQuery& query);

// MessagePack as JSON.
// Exactly one value, with at most 60 levels. Binary data becomes base64, a timestamp ISO 8601, and another
// extension {"type": 1, "data": base64}. Keys, NaN and the infinities become strings. The error is a
// sentence.
Result<std::string, std::string> message_pack_json(ByteView bytes);

}  // namespace barnabas::services::scan
