// Keys and values that a request to produce wants encoded with a schema. Include only in .cc files.
#pragma once

#include "services/admin/call.h"
#include "services/admin/caller_schemas.h"

namespace barnabas::services {

// Whether a key or a value of the request names a schema, or the type of one.
bool names_schema(const Json& content);

struct EncodingError {
  int code = 400;
  std::string message = {};
};
struct Encoded {
  Buffer bytes;
  std::string type;  // "AVRO", "PROTOBUF" or "JSONSCHEMA"
  std::int32_t schema_id = 0;
};

// Blocks.
Result<Encoded, EncodingError> encode_content(const Call& call, CallerSchemas& schemas,
                                              const std::string& topic, const Json& content, bool is_key);

}  // namespace barnabas::services
