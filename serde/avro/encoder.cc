// Converts JSON to Avro's binary encoding.
#include <cmath>
#include <limits>

#include "common/resources/large_work.h"
#include "serde/avro/types.h"
#include "serde/varint.h"

namespace barnabas::serde::avro {
namespace {

using json::Value;

// In a default, the value of a union does not name its branch.
enum class Notation : std::uint8_t { kData, kPlain, kDefault };

std::optional<double> floating_of(const Value& value) {
  if (!value.is_string()) return json::number_of(value);
  const auto& text = value.get_ref<const std::string&>();
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text == "Infinity" || text == "-Infinity")
    return std::numeric_limits<double>::infinity() * (text[0] == '-' ? -1 : 1);
  return std::nullopt;
}

// Null for what is no number. Data may have 1.0 or 1.7e12 for an integer, if a double holds it exactly.
Value whole(const Value& value, Notation notation) {
  if (value.is_number_integer()) return value;
  const auto number = notation != Notation::kDefault ? json::number_of(value) : std::nullopt;
  if (!number || std::floor(*number) != *number || std::abs(*number) >= 0x1p53) return {};
  return static_cast<std::int64_t>(*number);
}

// Each character stands for one byte; nothing if one is above U+00FF.
std::optional<std::string> latin1_of(std::string_view utf8) {
  std::string bytes;
  for (std::size_t at = 0; at < utf8.size(); ++at) {
    const auto first = static_cast<std::uint8_t>(utf8[at]);
    if (first > 0xc3) return std::nullopt;
    bytes += static_cast<char>(first < 0x80 ? first : first << 6 | (utf8[++at] & 0x3f));
  }
  return bytes;
}

class Encoder {
 public:
  // With `only_kinds`, any string fits an enum, a fixed type and bytes, as in Java's test of defaults.
  Encoder(Budget& budget, bool only_kinds) : budget_(budget), only_kinds_(only_kinds) {}

  bool write(const Type& type, const Value& value, Notation notation) {
    const Budget::Step step(budget_);
    if (!step) return fail("the value is too deep or too large");
    if (out.size() > most_bytes_) return too_large();
    // A time may also be given as its number.
    if (notation == Notation::kPlain && type.meaning.kind != Meaning::Kind::kNone &&
        (type.meaning.kind != Meaning::Kind::kTime || value.is_string()))
      return write_plain(type, value);
    switch (type.kind) {
      case Kind::kNull:
        return value.is_null() || mismatch(type);
      case Kind::kBoolean:
        if (value.is_boolean()) out.push_back(value.get<bool>() ? 1 : 0);
        return value.is_boolean() || mismatch(type);
      case Kind::kInt:
        return write_integer(type, json::integer_in(whole(value, notation), INT32_MIN, INT32_MAX));
      case Kind::kLong:
        return write_integer(type, json::integer_in(whole(value, notation)));
      case Kind::kFloat:
        return write_floating<float>(type, floating_of(value), notation);
      case Kind::kDouble:
        return write_floating<double>(type, floating_of(value), notation);
      case Kind::kBytes:
      case Kind::kString:
      case Kind::kEnum:
      case Kind::kFixed:
        return value.is_string() ? only_kinds_ || write_text(type, value.get_ref<const std::string&>())
                                 : mismatch(type);
      case Kind::kRecord:
        return value.is_object() ? write_record(type, value, notation) : mismatch(type);
      case Kind::kArray:
        return value.is_array() ? write_items(type, value, notation) : mismatch(type);
      case Kind::kMap:
        return value.is_object() ? write_items(type, value, notation) : mismatch(type);
      case Kind::kUnion:
        return notation != Notation::kDefault ? write_union(type, value, notation)
                                              : write_first_fit(type, value);
    }
    return false;
  }

  bool write_all(const Type& type, const Value& value, Notation notation) {
    return write(type, value, notation) && (out.size() <= most_bytes_ || too_large());
  }

  std::string error() const {
    return concat("The record does not fit the schema", path_.empty() ? "" : " at " + shown(path_), ": ",
                  why_, ".");
  }

  Buffer out;

 private:
  bool fail(std::string why) {
    why_ = std::move(why);
    path_.clear();
    return false;
  }
  bool mismatch(const Type& type) { return fail(concat("the value is no ", type.kind_name())); }
  bool too_large() { return fail(concat("it needs more than ", most_bytes_, " bytes")); }
  bool failed_in(std::string_view name) {
    path_ = concat(name, path_.empty() ? "" : ".", path_);
    return false;
  }

  void append(std::string_view bytes) {
    budget_.spend(bytes.size() / 16);  // a default can be repeated for each item of an array
    LargeWork::note(out.size() + bytes.size());
    out.insert(out.end(), bytes.begin(), bytes.end());
  }
  void append_sized(std::string_view bytes) {
    append_zigzag(out, std::ssize(bytes));
    append(bytes);
  }

  bool write_integer(const Type& type, std::optional<std::int64_t> number) {
    if (number) append_zigzag(out, *number);
    return number || mismatch(type);
  }

  template <class Number>
  bool write_floating(const Type& type, std::optional<double> given, Notation notation) {
    static_assert(std::endian::native == std::endian::little);
    if (!given) return mismatch(type);
    const auto number = static_cast<Number>(*given);
    if (notation == Notation::kPlain && std::isinf(number) && !std::isinf(*given))
      return fail("the number is too large for a float");
    append({reinterpret_cast<const char*>(&number), sizeof number});
    return true;
  }

  bool write_text(const Type& type, const std::string& text) {
    if (type.kind == Kind::kEnum) {
      const auto symbol = type.indexes.find(text);
      if (symbol == type.indexes.end())
        return fail(concat(shown(text), " is no symbol of ", shown(type.label())));
      return write_integer(type, symbol->second);
    }
    const auto bytes = type.kind == Kind::kString ? std::optional(text) : latin1_of(text);
    if (!bytes) return fail("bytes are written as the characters U+0000 to U+00FF");
    return write_content(type, *bytes);
  }

  bool write_content(const Type& type, std::string_view bytes) {
    if (type.kind != Kind::kFixed) {
      append_sized(bytes);
      return true;
    }
    append(bytes);
    return bytes.size() == type.size || fail(concat("the value must have ", type.size, " bytes"));
  }

  bool write_plain(const Type& type, const Value& value) {
    if (value.is_structured() || value.is_null()) return fail("the value is neither a number nor a string");
    const std::string text = value.is_string() ? value.get<std::string>() : json::print(value);
    if (type.meaning.kind == Meaning::Kind::kTime) {
      const auto number = time_number(type.meaning.unit, text);
      return number ? write_integer(type, *number) : fail(number.error());
    }
    budget_.spend(16);  // large numbers take time
    if (type.kind != Kind::kRecord) {
      const auto content = plain_content(type, text);
      return content ? write_content(type, *content) : fail(content.error());
    }
    const auto decimal = parse_decimal(text, std::nullopt);
    if (!decimal) return fail(decimal.error());
    append_zigzag(out, decimal->scale);
    append_sized(decimal->unscaled);
    return true;
  }

  bool write_record(const Type& type, const Value& object, Notation notation) {
    std::vector<const Value*> given(type.fields.size());
    budget_.spend((type.fields.size() + object.size()) / 16);
    for (const auto& [name, value] : object.get_ref<const Value::object_t&>()) {
      if (const auto index = type.indexes.find(name); index != type.indexes.end())
        given[index->second] = &value;
      else if (notation != Notation::kDefault)
        return fail(concat(shown(type.label()), " has no field ", shown(name)));
    }
    for (std::size_t at = 0; at < given.size(); ++at) {
      const Field& field = type.fields[at];
      const Value* value = given[at] != nullptr ? given[at] : field.default_value;
      if (value == nullptr && notation == Notation::kPlain && field.type->kind == Kind::kUnion &&
          field.type->indexes.contains("null")) {
        write_integer(*field.type, field.type->indexes.at("null"));
        continue;
      }
      if (value == nullptr) return fail(concat("the field ", shown(field.name), " is missing"));
      if (!write(*field.type, *value, given[at] != nullptr ? notation : Notation::kDefault))
        return failed_in(field.name);
    }
    return true;
  }

  bool write_items(const Type& type, const Value& items, Notation notation) {
    if (!items.empty()) append_zigzag(out, static_cast<std::int64_t>(items.size()));
    for (auto item = items.begin(); item != items.end(); ++item) {
      if (items.is_object()) append_sized(item.key());
      if (!write(*type.branches[0], *item, notation))
        return failed_in(items.is_object() ? item.key() : concat(item - items.begin()));
    }
    out.push_back(0);
    return true;
  }

  // The plain form also takes a wrapper that cannot be the value itself.
  static bool is_wrapped(const Type& branch, const Value& value) {
    return value.is_object() && value.size() == 1 && value.begin().key() == branch.label() &&
           branch.kind != Kind::kMap && !branch.indexes.contains(branch.label());
  }

  bool write_union(const Type& type, const Value& value, Notation notation) {
    if (const Type* only = notation == Notation::kPlain ? type.only_branch() : nullptr;
        only != nullptr && !value.is_null() && !is_wrapped(*only, value))
      return write_integer(type, only == type.branches[0] ? 0 : 1) && write(*only, value, notation);
    const bool is_named = value.is_object() && value.size() == 1;
    if (!is_named && !value.is_null()) {
      const std::string example = type.branches.empty() ? "TYPE" : type.branches.back()->label();
      return fail(concat(R"(the value of a union must name its branch, as in {")", example, R"(": VALUE})"));
    }
    const std::string label = is_named ? value.begin().key() : "null";
    const auto branch = type.indexes.find(label);
    if (branch == type.indexes.end()) return fail(concat("the union has no branch ", shown(label)));
    write_integer(type, branch->second);
    return !is_named || write(*type.branches[branch->second], value.front(), notation);
  }

  bool write_first_fit(const Type& type, const Value& value) {
    const std::size_t start = out.size();
    for (std::size_t at = 0; at < type.branches.size(); ++at) {
      write_integer(type, at);
      if (write(*type.branches[at], value, Notation::kDefault)) return true;
      if (budget_.is_spent() || out.size() > most_bytes_) return false;
      out.resize(start);
    }
    return fail("the default fits no branch of the union");
  }

  Budget& budget_;
  const bool only_kinds_;
  const std::size_t most_bytes_ = most_converted_bytes();
  std::string why_;
  std::string path_;
};

}  // namespace

bool default_fits(const Field& field, Budget& budget) {
  return Encoder(budget, true).write(*field.type, *field.default_value, Notation::kDefault);
}

Result<Buffer, std::string> encode_value(const Type& type, const json::Value& value, Form form) {
  Budget budget(4 * kMaxSteps);
  Encoder encoder(budget, false);
  if (!encoder.write_all(type, value, form == Form::kPlain ? Notation::kPlain : Notation::kData))
    return unexpected(encoder.error());
  return std::move(encoder.out);
}

}  // namespace barnabas::serde::avro
