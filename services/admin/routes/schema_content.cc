#include "services/admin/routes/schema_content.h"

#include <algorithm>

#include "client/registry/record_frame.h"

namespace barnabas::services {
namespace {

// In the order of serde::Format.
constexpr std::string_view kSchemaTypes[] = {"AVRO", "PROTOBUF", "JSONSCHEMA"};

std::optional<serde::Format> format_of_type(std::string_view type) {
  const auto* const found = std::ranges::find(kSchemaTypes, type);
  return found != std::end(kSchemaTypes) ? std::optional(static_cast<serde::Format>(found - kSchemaTypes))
                                         : std::nullopt;
}

unexpected<EncodingError> registry_refusal(const client::RegistryError& error) {
  return unexpected(EncodingError{error.may_pass()      ? 50003
                                  : error.code == 40301 ? 40301
                                                        : 400,
                                  error.message});
}

Result<client::KnownSchema, EncodingError> chosen_schema(CallerSchemas& registry, const std::string& topic,
                                                         JsonFields& fields, bool is_key,
                                                         const client::SubjectRules& rules) {
  const auto format = format_of_type(fields.text("type").value_or(""));
  const auto text = fields.text("schema");
  const auto id = fields.integer("schema_id", 1, INT32_MAX),
             version = fields.integer("schema_version", 1, INT32_MAX);
  constexpr const char* kStrategies[] = {"TOPIC_NAME", "RECORD_NAME", "TOPIC_RECORD_NAME"};
  const std::string strategy =
      fields.text("subject_name_strategy")
          .value_or(kStrategies[fields.any("subject") != nullptr ? 0 : static_cast<int>(rules.of(is_key))]);
  std::string subject = fields.text("subject").value_or(client::subject_of(topic, is_key));
  if (text.has_value() + id.has_value() + version.has_value() > 1)
    fields.fail("Only one of 'schema', 'schema_id' and 'schema_version' may be given.");
  if (text && !format) fields.fail("'schema' needs the type AVRO, PROTOBUF or JSONSCHEMA.");
  if (strategy != "TOPIC_NAME" &&
      !((text || id) && (strategy == "RECORD_NAME" || strategy == "TOPIC_RECORD_NAME")))
    fields.fail(
        "The strategy must be TOPIC_NAME, or with a schema or its id also RECORD_NAME or TOPIC_RECORD_NAME.");
  if (!fields.error().empty()) return unexpected(EncodingError{.message = fields.error()});
  const serde::Source source{format.value_or(serde::Format::kAvro), text.value_or("")};
  if (text && strategy != "TOPIC_NAME" && fields.any("subject") == nullptr) {
    const auto parsed = registry.parse(source.format, source.text);
    if (!parsed) return registry_refusal(parsed.error());
    subject = concat(strategy == "RECORD_NAME" ? "" : topic + "-", (*parsed)->name());
  }
  auto known = id     ? registry.by_frame({static_cast<std::int32_t>(*id)}, subject)
               : text ? registry.add(subject, source)
                      : registry.by_version(
                            subject, static_cast<std::int32_t>(version.value_or(serde::kLatestVersion)));
  if (!known) return registry_refusal(known.error());
  return std::move(*known);
}

}  // namespace

bool names_schema(const Json& content) {
  JsonFields fields(content);
  return format_of_type(fields.text("type").value_or("")) ||
         std::ranges::any_of(std::array{"subject", "subject_name_strategy", "schema_id", "schema_version",
                                        "schema", "plain", "message"},
                             [&fields](const char* name) { return fields.any(name) != nullptr; });
}

Result<Encoded, EncodingError> encode_content(const Call& call, CallerSchemas& schemas,
                                              const std::string& topic, const Json& content, bool is_key) {
  if (!call.service.has_registry()) return unexpected(EncodingError{.message = std::string(kNoRegistry)});
  if (!schemas.may_write(topic))
    return unexpected(EncodingError{40301, concat("The ACLs do not allow this for the topic ", topic, ".")});
  JsonFields fields(content);
  const std::string type = fields.text("type").value_or("JSON");
  if (type != "JSON" && type != "STRING" && !format_of_type(type))
    fields.fail(concat("The type ", type, " cannot have a schema."));
  const std::string data = type == "STRING" ? fields.required_text("data") : to_text(content.at("data"));
  const auto form = fields.boolean("plain").value_or(false) ? serde::Form::kPlain : serde::Form::kStandard;
  const std::string message = fields.text("message").value_or("");
  if (const auto allowed = schemas.conversions.check(); !allowed)
    return unexpected(EncodingError{.message = allowed.error()});
  const auto known = chosen_schema(schemas, topic, fields, is_key, call.service.subjects);
  if (!known) return unexpected(known.error());
  if (!message.empty() && known->schema->format() != serde::Format::kProtobuf)
    return unexpected(EncodingError{.message = "'message' needs a Protobuf schema."});
  const auto payload = is_key && type != "STRING" && form == serde::Form::kStandard && message.empty()
                           ? schemas.conversions.encode_key(known->schema, content.at("data"))
                           : schemas.conversions.encode(*known->schema, data, form, message);
  if (!payload) return unexpected(EncodingError{.message = payload.error()});
  return Encoded{serde::framed(known->id, *payload),
                 std::string(kSchemaTypes[static_cast<std::size_t>(known->schema->format())]), known->id};
}

}  // namespace barnabas::services
