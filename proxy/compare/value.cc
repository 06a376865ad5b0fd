#include "proxy/compare/value.h"

#include "common/hashing/crc32c.h"
#include "common/strings/text.h"

namespace barnabas::proxy::compare {
namespace {

std::string size_and_checksum(ByteView bytes) {
  return concat(bytes.size(), " bytes, checksum ", crc32c(bytes));
}

}  // namespace

bool has_value(const Field& field) {
  return !field.is_null() && !field.is(Shape::Kind::kStruct) && !field.is(Shape::Kind::kList);
}

Value value_of(const Field& field) {
  if (const std::string* text = field.text()) return *text;
  if (const Uuid* id = field.id()) return *id;
  if (const double* real = field.real()) return std::to_string(*real);
  if (const Buffer* bytes = field.bytes()) return size_and_checksum(*bytes);
  if (Payload* records = field.records()) return size_and_checksum(records->contiguous());
  return has_value(field) ? Value(field.number()) : Value();
}

void set_value(const Field& field, const Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) field.set(*number);
  if (const auto* text = std::get_if<std::string>(&value)) field.set(*text);
  if (const auto* id = std::get_if<Uuid>(&value); id != nullptr && field.id() != nullptr) *field.id() = *id;
}

std::string to_text(const Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* id = std::get_if<Uuid>(&value)) return id->to_string();
  return {};
}

}  // namespace barnabas::proxy::compare
