#include "services/admin/request_check.h"

#include "common/assert.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/name_hint.h"
#include "common/strings/text.h"
#include "services/admin/json.h"
#include "services/admin/openapi.h"

namespace barnabas::services {
namespace {

constexpr std::size_t kShownNameBytes = 80;  // of the client's names in messages

std::string shown(std::string_view name) {
  return name.size() <= kShownNameBytes ? std::string(name) : concat(name.substr(0, kShownNameBytes), "...");
}

// The schema's declaration of an object's member, if it has one.
struct Declared {
  bool known = false;
  SchemaField field = {};
};

Declared find_field(const SchemaRow& schema, std::string_view name) {
  Declared found;
  for_each_field(schema, [&](const SchemaField& field) {
    if (field.name == name) found = {true, field};
  });
  return found;
}

bool is_unsupported(const SchemaRow& schema, std::string_view name) {
  for (const std::string& one : split(schema.unsupported, ' '))
    if (one == name) return true;
  return false;
}

// Finds the first field that the schemas do not list. Builds its path only after a failure, while returning
// from the recursion.
class FieldCheck {
 public:
  // True if all fields are listed. Values that are not objects are left to the handler.
  bool passes(const SchemaRow& schema, const Json& value) {
    if (!value.is_object()) return true;
    for (const auto& [name, member] : value.get_ref<const Json::object_t&>()) {
      const Declared declared = find_field(schema, name);
      if (!declared.known) {
        if (member.is_null() && is_unsupported(schema, name)) continue;
        refuse(schema, name);
        return false;
      }
      const SchemaRow* inner = find_schema(declared.field.type);
      if (inner && !member_passes(*inner, name, member)) return false;
    }
    return true;
  }

  std::string message() const {
    return concat(reason_, path_.empty() ? "" : concat(" in ", path_), ". ", hint_);
  }

 private:
  bool member_passes(const SchemaRow& schema, const std::string& name, const Json& member) {
    if (!member.is_array()) {
      if (passes(schema, member)) return true;
      add_to_path(name);
      return false;
    }
    for (std::size_t at = 0; at < member.size(); ++at) {
      if (passes(schema, member[at])) continue;
      add_to_path(concat(name, "[", at, "]"));
      return false;
    }
    return true;
  }

  void add_to_path(const std::string& step) { path_ = path_.empty() ? step : concat(step, ".", path_); }

  void refuse(const SchemaRow& schema, const std::string& name) {
    if (is_unsupported(schema, name)) {
      reason_ = concat("'", name, "' is not supported");
      hint_ = concat(schema.unsupported_reason, ".");
      return;
    }
    std::vector<std::string_view> known;
    for_each_field(schema, [&](const SchemaField& field) { known.push_back(field.name); });
    reason_ = concat("Unrecognized field: ", shown(name));  // the wording of the Confluent REST API
    hint_ = name_hint(name, known, "fields");
  }

  std::string reason_, path_, hint_;
};

Result<std::string, std::string> decoded(std::string&& body) {
  if (body.starts_with("\x1f\x8b"))
    return unexpected(std::string("The body is compressed with gzip; send it uncompressed."));
  auto text = text_of_file(std::move(body));
  if (!text) return unexpected(concat("The body ", text.error(), "."));
  return text;
}

// Returns the parsed values, or the reason why parsing failed.
Result<JsonBody, std::string> read_body(std::string&& sent, bool is_stream) {
  JsonBody body;
  const auto text = decoded(std::move(sent));
  if (!text) return unexpected(text.error());
  if (trim(*text).empty()) return body;
  if (is_stream) {
    auto values = parse_json_stream(*text);
    if (!values) return unexpected(std::move(values.error()));
    body.values = std::move(*values);
    return body;
  }
  auto value = parse_json(*text);
  if (!value) return unexpected(std::move(value.error()));
  if (!value->is_object()) return unexpected(std::string("A JSON object is expected."));
  body.values.push_back(std::move(*value));
  return body;
}

}  // namespace

Result<void, std::string> check_listed_fields(std::string_view schema_name, const Json& value) {
  const SchemaRow* schema = find_schema(schema_name);
  ASSERT(schema != nullptr);
  if (FieldCheck check; !check.passes(*schema, value)) return unexpected(check.message());
  return {};
}

Result<JsonBody, Response> checked_body(std::string sent, std::string_view schema_name, bool is_stream) {
  const SchemaRow* schema = find_schema(schema_name);
  ASSERT(schema != nullptr || schema_name.empty());
  auto body = read_body(std::move(sent), is_stream);
  if (!body) return unexpected(error_response(400, body.error()));
  if (body->values.empty())
    return unexpected(error_response(422, "Payload error. Request body is empty. Data is required."));
  for (std::size_t at = 0; schema != nullptr && at < body->values.size(); ++at) {
    FieldCheck check;
    if (check.passes(*schema, body->values[at])) continue;
    const std::string which =
        body->values.size() > 1 ? concat(" This is value ", at + 1, " of the body.") : "";
    return unexpected(error_response(400, check.message() + which));
  }
  return std::move(*body);
}

}  // namespace barnabas::services
