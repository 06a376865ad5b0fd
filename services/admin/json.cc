#include "services/admin/json.h"

#include "common/encoding/json.h"
#include "common/strings/text.h"

namespace barnabas::services {

std::string to_text(const Json& json) {
  return json::print(json);
}

Result<std::vector<Json>, std::string> parse_json_stream(std::string_view text) {
  return json::parse_stream(text, {.what = "The body"});
}

Result<Json, std::string> parse_json(std::string_view text, DuplicateFields duplicates) {
  return json::parse(text,
                     {.what = "The body", .refuses_duplicates = duplicates == DuplicateFields::kRefused});
}

Json integer_or_null(std::optional<std::int64_t> number) {
  return number ? Json(*number) : Json();
}

Json text_or_null(const std::optional<std::string>& text) {
  return text ? Json(*text) : Json();
}

Response json_response(int status, const Json& json) {
  Response response;
  response.status = status;
  response.body = to_text(json);
  return response;
}

std::optional<std::int64_t> integer_of(const Json& value, std::int64_t min, std::int64_t max) {
  return json::integer_in(value, min, max);
}

JsonFields::JsonFields(const Json& object) : object_(object) {
  if (!object.is_object()) fail("A JSON object is expected.");
}

void JsonFields::fail(std::string error) {
  if (error_.empty()) error_ = std::move(error);
}

const Json* JsonFields::any(std::string_view name) const {
  if (!object_.is_object()) return nullptr;
  const auto found = object_.find(std::string(name));
  return found == object_.end() || found->is_null() ? nullptr : &*found;
}

std::optional<std::string> JsonFields::text(std::string_view name) {
  const Json* value = any(name);
  if (!value) return std::nullopt;
  if (value->is_string()) return value->get<std::string>();
  fail(concat("'", name, "' must be a string."));
  return std::nullopt;
}

std::string JsonFields::required_text(std::string_view name) {
  auto value = text(name);
  if (!value) fail(concat("'", name, "' is missing."));
  return value.value_or("");
}

std::optional<std::int64_t> JsonFields::integer(std::string_view name, std::int64_t min, std::int64_t max) {
  const Json* value = any(name);
  if (!value) return std::nullopt;
  if (const auto number = integer_of(*value, min, max)) return number;
  fail(concat("'", name, "' must be an integer from ", min, " to ", max, "."));
  return std::nullopt;
}

std::optional<bool> JsonFields::boolean(std::string_view name) {
  const Json* value = any(name);
  if (!value) return std::nullopt;
  if (value->is_boolean()) return value->get<bool>();
  fail(concat("'", name, "' must be true or false."));
  return std::nullopt;
}

std::optional<std::string> JsonFields::scalar(std::string_view name) {
  const Json* value = any(name);
  if (!value) return std::nullopt;
  if (value->is_string()) return value->get<std::string>();
  if (value->is_primitive()) return to_text(*value);
  fail(concat("'", name, "' must be a string, a number or a boolean."));
  return std::nullopt;
}

const Json* JsonFields::array(std::string_view name) {
  const Json* value = any(name);
  if (value && !value->is_array()) {
    fail(concat("'", name, "' must be an array."));
    return nullptr;
  }
  return value;
}

const Json* JsonFields::object(std::string_view name) {
  const Json* value = any(name);
  if (value && !value->is_object()) {
    fail(concat("'", name, "' must be an object."));
    return nullptr;
  }
  return value;
}

}  // namespace barnabas::services
