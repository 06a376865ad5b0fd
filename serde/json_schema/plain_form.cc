// Form::kPlain. Kafka Connect's converter puts the name of a logical type into the title of a schema.
#include "common/encoding/base64.h"
#include "serde/json_schema/applied.h"
#include "serde/plain_values.h"

namespace barnabas::serde::json_schema {
namespace {

class PlainWalk {
 public:
  PlainWalk(const Documents& documents, Direction direction, std::size_t steps)
      : documents_(documents), is_reading_(direction == Direction::kToPlain), budget_(steps) {}

  Result<void, std::string> walk(const Value* node, Value& value) {
    const Budget::Step step(budget_);
    if (!step) return unexpected("it is too deep or takes too long");
    const Value* schema = only_schema(node);
    if (schema == nullptr || value.is_null()) return {};
    if (const std::string* title = json::text_member(*schema, "title")) {
      const std::string* type = json::text_member(*schema, "type");
      const auto unit = title->contains('.') ? time_unit_named(*title) : std::nullopt;
      if (unit && type != nullptr && *type == "integer") return convert_time(*unit, value);
      if (*title == kConnectDecimal && type != nullptr && *type == "string")
        return convert_decimal(*schema, value);
      if (*title == kDebeziumDecimal) return convert_scaled(*schema, value);
    }
    if (!value.is_structured()) return {};
    const Items items(*schema);
    std::size_t at = 0;
    for (auto child = value.begin(); child != value.end(); ++child) {
      const Value* own = value.is_array() ? items.at(at++) : documents_.property(*schema, child.key());
      if (own == nullptr && value.is_object() && member(*schema, "patternProperties") == nullptr)
        own = member(*schema, "additionalProperties");
      if (auto done = walk(own, *child); !done) return done;
    }
    return {};
  }

 private:
  // Follows references and optional values. Null for a union of several types, whose values stay as they are.
  const Value* only_schema(const Value* node) {
    while (node != nullptr && node->is_object() && !budget_.is_spent()) {
      budget_.spend(1 + node->size() / 8);
      if (const auto link = documents_.links.find(node); link != documents_.links.end()) {
        node = link->second.target;
        continue;
      }
      const Value* branches = member(*node, member(*node, "oneOf") != nullptr ? "oneOf" : "anyOf");
      if (branches == nullptr || member(*node, "type") != nullptr) return node;
      const auto is_null = [branches](std::size_t at) {
        const std::string* type = json::text_member((*branches)[at], "type");
        return type != nullptr && *type == "null";
      };
      node = branches->size() == 2 && is_null(0) != is_null(1) ? &(*branches)[is_null(0) ? 1 : 0] : nullptr;
    }
    return nullptr;
  }

  Result<void, std::string> convert_time(TimeUnit unit, Value& value) const {
    if (const auto number = json::integer_in(value); number && is_reading_) {
      if (auto text = time_text(unit, *number)) value = std::move(*text);
    } else if (value.is_string() && !is_reading_) {
      const auto parsed = time_number(unit, value.get_ref<const std::string&>());
      if (!parsed) return unexpected(parsed.error());
      value = *parsed;
    }
    return {};
  }

  // Leaves `value` alone unless `unscaled` is base64.
  Result<void, std::string> show_decimal(const Value* unscaled, std::int32_t scale, Value& value) {
    const auto bytes = unscaled != nullptr && unscaled->is_string()
                           ? base64_decode(unscaled->get_ref<const std::string&>(), Base64::kStandard)
                           : std::nullopt;
    if (!bytes) return {};
    const auto text = decimal_text(as_text(*bytes), scale);
    if (!text) return unexpected(text.error());
    value = Value::binary({text->begin(), text->end()});
    return grow(text->size());
  }

  Result<Decimal, std::string> decimal_in(const Value& value, std::optional<std::int32_t> scale) {
    auto decimal = parse_decimal(value.is_string() ? value.get<std::string>() : json::print(value), scale);
    if (!decimal) return decimal;
    decimal->unscaled = base64_encode(as_bytes(decimal->unscaled), Base64::kStandard);
    if (auto grown = grow(decimal->unscaled.size()); !grown) return unexpected(grown.error());
    return decimal;
  }

  // A short number may have a thousand digits.
  Result<void, std::string> grow(std::size_t bytes) {
    if ((added_bytes_ += bytes + 32) <= most_converted_bytes()) return {};
    return unexpected(concat("its decimals need more than ", most_converted_bytes(), " bytes"));
  }

  Result<void, std::string> convert_decimal(const Value& schema, Value& value) {
    const Value* parameters = member(schema, "connect.parameters");
    const std::string* given = parameters != nullptr ? json::text_member(*parameters, "scale") : nullptr;
    const auto scale = given != nullptr ? parse_number<std::int32_t>(*given) : std::nullopt;
    if (!scale) return {};
    if (is_reading_) return show_decimal(&value, *scale, value);
    auto decimal = decimal_in(value, scale);
    if (!decimal) return unexpected(decimal.error());
    value = std::move(decimal->unscaled);
    return {};
  }

  Result<void, std::string> convert_scaled(const Value& schema, Value& value) {
    if (documents_.property(schema, "scale") == nullptr) return {};
    if (is_reading_) {
      const Value* given = member(value, "scale");
      const auto scale = given != nullptr ? json::integer_in(*given, INT32_MIN, INT32_MAX) : std::nullopt;
      if (!scale || value.size() != 2) return {};
      return show_decimal(member(value, "value"), static_cast<std::int32_t>(*scale), value);
    }
    if (value.is_object()) return {};
    const auto decimal = decimal_in(value, std::nullopt);
    if (!decimal) return unexpected(decimal.error());
    value = {{"scale", decimal->scale}, {"value", decimal->unscaled}};
    return grow(64);
  }

  const Documents& documents_;
  const bool is_reading_;
  Budget budget_;
  std::size_t added_bytes_ = 0;
};

}  // namespace

Result<void, std::string> convert_plain(const Documents& documents, Direction direction, Value& document,
                                        std::size_t text_bytes) {
  const auto done = PlainWalk(documents, direction, steps_for(text_bytes)).walk(&documents.root(), document);
  if (!done) return unexpected(concat("The record cannot be converted: ", done.error(), "."));
  return {};
}

}  // namespace barnabas::serde::json_schema
