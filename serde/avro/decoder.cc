// Converts Avro's binary encoding to JSON.
#include <algorithm>
#include <cmath>

#include "common/encoding/text_encoding.h"
#include "common/resources/large_work.h"
#include "common/strings/java_number.h"
#include "serde/avro/types.h"
#include "serde/java_json.h"
#include "serde/varint.h"

namespace barnabas::serde::avro {
namespace {

// Items such as null take no bytes, so the size of the data does not bound that of the text.
std::size_t most_text_bytes(std::size_t data_bytes) {
  return std::min(most_converted_bytes(), (std::size_t{1} << 20) + 256 * data_bytes);
}

// With U+FFFD for each byte that is not part of a character.
std::string with_replacements(std::string_view bytes) {
  std::string text;
  for (std::size_t valid = utf8_prefix(bytes); valid < bytes.size(); valid = utf8_prefix(bytes)) {
    text += bytes.substr(0, valid);
    append_utf8(text, 0xFFFD);
    bytes.remove_prefix(valid + 1);
  }
  return text += bytes;
}

class Decoder {
 public:
  Decoder(ByteView bytes, Form form)
      : rest_(bytes), form_(form), most_bytes_(most_text_bytes(bytes.size())) {}

  Result<std::string, std::string> read_all(const Type& type) {
    if (read(type) && has_room(0) &&
        (rest_.empty() || form_ == Form::kLenient || fail(concat(rest_.size(), " bytes follow the value"))))
      return std::move(out_);
    return unexpected(concat("The data does not fit the schema", path_.empty() ? "" : " at " + shown(path_),
                             ": ", why_, "."));
  }

 private:
  bool fail(std::string why) {
    why_ = std::move(why);
    return false;
  }
  bool append(std::string_view text) {
    out_ += text;
    return true;
  }
  bool append_plain(const Result<std::string, std::string>& text) {
    return text ? append(*text) : fail(text.error());
  }
  bool has_room(std::size_t bytes) {
    return (LargeWork::note(out_.size() + bytes) && out_.size() + bytes <= most_bytes_) ||
           fail(concat("its text has more than ", most_bytes_, " bytes"));
  }
  void append_key(std::string_view name) {
    append_quoted(out_, name);
    out_ += ':';
  }
  // Replaces the comma after the last item.
  bool close(char bracket) {
    if (out_.back() == ',') out_.pop_back();
    out_ += bracket;
    return true;
  }

  bool take_number(std::int64_t& number, std::int64_t min = INT64_MIN, std::int64_t max = INT64_MAX) {
    const auto taken = take_zigzag(rest_);
    if (!taken) return fail("a number is incomplete");
    number = *taken;
    return (number >= min && number <= max) ||
           fail(concat("the number ", number, " is not between ", min, " and ", max));
  }
  bool take_bytes(std::size_t count, std::string_view& bytes) {
    if (count > rest_.size())
      return fail(concat(count, " bytes are needed, but ", rest_.size(), " are left"));
    bytes = as_text(rest_.first(count));
    rest_ = rest_.subspan(count);
    return true;
  }

  bool read(const Type& type) {
    const Budget::Step step(budget_);
    if (!step) return fail(concat("it is nested deeper than ", kMaxDepth, " levels"));
    if (!has_room(0)) return false;
    if (form_ == Form::kPlain && type.meaning.kind != Meaning::Kind::kNone && type.kind != Kind::kString)
      return read_plain(type);
    std::int64_t number = 0;
    switch (type.kind) {
      case Kind::kNull:
        return append("null");
      case Kind::kBoolean:
        return read_boolean();
      case Kind::kInt:
        return take_number(number, INT32_MIN, INT32_MAX) && append(concat(number));
      case Kind::kLong:
        return take_number(number) && append(concat(number));
      case Kind::kFloat:
        return read_floating<float>(java_float);
      case Kind::kDouble:
        return read_floating<double>(java_double);
      case Kind::kBytes:
        return take_number(number, 0) && read_bytes(static_cast<std::size_t>(number));
      case Kind::kFixed:
        return read_bytes(type.size);
      case Kind::kString:
        return read_string();
      case Kind::kEnum:
        if (!take_number(number, 0, std::ssize(type.symbols) - 1)) return false;
        append_quoted(out_, type.symbols[static_cast<std::size_t>(number)]);
        return true;
      case Kind::kRecord:
        return read_record(type);
      case Kind::kArray:
      case Kind::kMap:
        return read_items(type);
      case Kind::kUnion:
        return take_number(number, 0, std::ssize(type.branches) - 1) &&
               read_branch(type, *type.branches[static_cast<std::size_t>(number)]);
    }
    return false;
  }

  bool read_plain(const Type& type) {
    const bool is_short = type.kind != Kind::kLong;
    std::int64_t number = 0;
    if (type.kind != Kind::kBytes && type.kind != Kind::kFixed &&
        !take_number(number, is_short ? INT32_MIN : INT64_MIN, is_short ? INT32_MAX : INT64_MAX))
      return false;
    if (type.meaning.kind == Meaning::Kind::kTime) {
      const auto text = time_text(type.meaning.unit, number);
      return append(text ? concat('"', *text, '"') : concat(number));
    }
    auto size = static_cast<std::int64_t>(type.size);
    std::string_view content;
    if ((type.kind != Kind::kFixed && !take_number(size, 0)) ||
        !take_bytes(static_cast<std::size_t>(size), content))
      return false;
    return append_plain(type.kind == Kind::kRecord ? decimal_text(content, static_cast<std::int32_t>(number))
                                                   : plain_text(type, content));
  }

  bool read_boolean() {
    std::string_view byte;
    if (!take_bytes(1, byte)) return false;
    if (byte[0] != 0 && byte[0] != 1) return fail("a boolean is neither 0 nor 1");
    return append(byte[0] == 1 ? "true" : "false");
  }

  template <class Number>
  bool read_floating(std::string (*print)(Number)) {
    std::string_view bytes;
    if (!take_bytes(sizeof(Number), bytes)) return false;
    Number number;
    std::memcpy(&number, bytes.data(), sizeof number);
    return append(std::isfinite(number) ? print(number) : concat('"', print(number), '"'));
  }

  bool read_bytes(std::size_t count) {
    std::string_view bytes;
    if (!take_bytes(count, bytes) || !has_room(count)) return false;
    append_quoted(out_, latin1_to_utf8(bytes));
    return true;
  }

  bool read_string() {
    std::int64_t size = 0;
    std::string_view text;
    if (!take_number(size, 0) || !take_bytes(static_cast<std::size_t>(size), text)) return false;
    if (!has_room(text.size())) return false;
    if (is_utf8(text))
      append_quoted(out_, text);
    else if (form_ == Form::kLenient)
      append_quoted(out_, with_replacements(text));
    else
      return fail("a string is not UTF-8");
    return true;
  }

  bool read_record(const Type& type) {
    out_ += '{';
    for (const Field& field : type.fields) {
      append_key(field.name);
      if (!read(*field.type)) {
        path_ = concat(field.name, path_.empty() ? "" : ".", path_);
        return false;
      }
      out_ += ',';
    }
    return close('}');
  }

  bool read_items(const Type& type) {
    const bool is_map = type.kind == Kind::kMap;
    out_ += is_map ? '{' : '[';
    for (std::int64_t count = 0, block_bytes = 0;;) {
      if (!take_number(count, -INT32_MAX, INT32_MAX)) return false;
      if (count == 0) return close(is_map ? '}' : ']');
      if (count < 0 && !take_number(block_bytes, 0, std::ssize(rest_))) return false;
      for (count = std::abs(count); count > 0; --count) {
        if (is_map && !(read_string() && append(":"))) return false;
        if (!read(*type.branches[0])) return false;
        out_ += ',';
      }
    }
  }

  bool read_branch(const Type& type, const Type& branch) {
    if (branch.kind == Kind::kNull || (form_ == Form::kPlain && type.only_branch() != nullptr))
      return read(branch);
    out_ += '{';
    append_key(branch.label());
    return read(branch) && append("}");
  }

  ByteView rest_;
  const Form form_;
  const std::size_t most_bytes_;
  Budget budget_{SIZE_MAX};
  std::string out_;
  std::string why_;
  std::string path_;
};

}  // namespace

Result<std::string, std::string> decode_value(const Type& type, ByteView bytes, Form form) {
  return Decoder(bytes, form).read_all(type);
}

}  // namespace barnabas::serde::avro
