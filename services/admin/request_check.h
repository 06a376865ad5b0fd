// Checks the body of a request against its schema. Include only in .cc files.
#pragma once

#include <string>

#include "services/admin/json.h"

namespace barnabas::services {

// Rejects a body that is not valid JSON, and fields, at any depth, that the schema does not list. The route
// checks types and ranges of known fields. Without a schema, it also checks their names.
Result<JsonBody, Response> checked_body(std::string sent, std::string_view schema_name, bool is_stream);
// The same check of the fields, for one object of a stream. The error is a sentence.
Result<void, std::string> check_listed_fields(std::string_view schema_name, const Json& value);

}  // namespace barnabas::services
