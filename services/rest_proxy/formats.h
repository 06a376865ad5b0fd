// Keys and values in the five formats of version 2. Include only in .cc files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "services/admin/caller_schemas.h"
#include "services/rest_proxy/wire.h"

namespace barnabas::services::rest_proxy {

enum class Format : std::uint8_t { kBinary, kJson, kAvro, kJsonSchema, kProtobuf };

// "binary", "jsonschema", in any case.
std::optional<Format> format_named(std::string_view name);
std::string media_type_of(Format format);  // "application/vnd.kafka.avro.v2+json"
// The first format whose media type the header has.
std::optional<Format> format_in(std::string_view header);
// Fails if the format needs a registry and there is none.
Checked<void> check_usable(Format format, const Parts& parts);

// The functions below may block while they ask the registry. `part` is "key" or "value".

// The schema that the body gives as PART_schema_id, or as PART_schema, which is then registered. None for a
// format without schemas, and if the body gives none.
Checked<std::optional<client::KnownSchema>> schema_for(const Parts& parts, CallerSchemas& schemas,
                                                       Format format, const Json& body, std::string_view part,
                                                       std::string_view topic);
// The bytes of a key or value that is not null.
Checked<Buffer> encode(Conversions& conversions, Format format,
                       const std::optional<client::KnownSchema>& schema, std::string_view part,
                       const Json& content);
// The JSON text for them. `header` names the schema, if the bytes do not.
Checked<std::string> decode(CallerSchemas& schemas, Format format, ByteView bytes,
                            const std::optional<Buffer>& header, std::string_view subject);

}  // namespace barnabas::services::rest_proxy
