// Changes that let libprotobuf link a file that breaks its rules for names.
#include <algorithm>
#include <map>
#include <set>

#include "common/strings/letter_case.h"
#include "serde/protobuf/files.h"

namespace barnabas::serde::protobuf {
namespace {

constexpr std::string_view kValueMark = "_0value0_";
constexpr std::string_view kOpenPackage = "_0open0_.";
constexpr int kSavedDefault = pb::FieldDescriptor::kMaxNumber;  // an unknown field of the options

void rename_in(pb::DescriptorProto& message) {
  std::map<std::string, pb::FieldDescriptorProto*> first_of;
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    std::string letters = lower_case(field.name());
    std::erase(letters, '_');
    const auto [first, is_new] = first_of.emplace(letters, &field);
    if (is_new || first->second->name() == field.name()) continue;
    for (pb::FieldDescriptorProto* one : {first->second, &field})
      if (!one->has_json_name()) one->set_json_name(one->name());
    field.set_name(concat(field.name(), "_number_", field.number()));
  }
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) rename_in(nested);
}

void rename_values(pb::RepeatedPtrField<pb::EnumDescriptorProto>& enums, Zero zero) {
  for (pb::EnumDescriptorProto& type : enums) {
    auto& values = *type.mutable_value();
    std::set<int> numbers;
    for (const pb::EnumValueDescriptorProto& value : values) numbers.insert(value.number());
    if (std::ssize(numbers) < values.size()) type.mutable_options()->set_allow_alias(true);
    if (values.empty() || (zero == Zero::kAdded && !numbers.contains(0))) type.add_value()->set_number(0);
    if (zero != Zero::kStays)
      std::stable_partition(values.pointer_begin(), values.pointer_end(),
                            [](const pb::EnumValueDescriptorProto* value) { return value->number() == 0; });
    for (int at = 0; at < values.size(); ++at)
      values[at].set_name(concat(values[at].name(), kValueMark, at, "_", type.name()));
    type.clear_reserved_range();
  }
}

// A default names a value, whose enum may or may not be renamed.
void save_defaults(pb::RepeatedPtrField<pb::FieldDescriptorProto>& fields) {
  for (pb::FieldDescriptorProto& field : fields) {
    if (!field.has_type_name() || !field.has_default_value()) continue;
    field.mutable_options()->mutable_unknown_fields()->AddLengthDelimited(kSavedDefault,
                                                                          field.default_value());
    field.clear_default_value();
  }
}

void rename_values_in(pb::DescriptorProto& message, Zero zero) {
  rename_values(*message.mutable_enum_type(), zero);
  save_defaults(*message.mutable_field());
  save_defaults(*message.mutable_extension());
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) rename_values_in(nested, zero);
}

void restore_default(pb::FieldDescriptorProto& field, const pb::FieldDescriptorProto& written) {
  if (!written.has_default_value() || field.has_default_value()) return;
  field.set_default_value(written.default_value());
  field.mutable_options()->mutable_unknown_fields()->DeleteByNumber(kSavedDefault);
}

// The enums and extensions of a file or a message. The value 0 stays first, as the libraries of clients need.
template <class Scope>
void restore_scope(Scope& scope, const Scope& written) {
  for (int at = 0; at < scope.enum_type_size(); ++at) {
    auto& values = *scope.mutable_enum_type(at)->mutable_value();
    for (pb::EnumValueDescriptorProto& value : values)
      value.set_name(std::string(written_name(value.name())));
    if (!values.empty() && values[0].name().empty()) values.erase(values.begin());
    *scope.mutable_enum_type(at)->mutable_reserved_range() = written.enum_type(at).reserved_range();
  }
  for (int at = 0; at < scope.extension_size(); ++at)
    restore_default(*scope.mutable_extension(at), written.extension(at));
}

void restore_in(pb::DescriptorProto& message, const pb::DescriptorProto& written) {
  restore_scope(message, written);
  for (int at = 0; at < message.field_size(); ++at) {
    message.mutable_field(at)->set_name(written.field(at).name());
    restore_default(*message.mutable_field(at), written.field(at));
    if (!written.field(at).has_json_name()) message.mutable_field(at)->clear_json_name();
  }
  for (int at = 0; at < message.nested_type_size(); ++at)
    restore_in(*message.mutable_nested_type(at), written.nested_type(at));
}

}  // namespace

void rename_similar_fields(File& file) {
  for (pb::DescriptorProto& message : *file.mutable_message_type()) rename_in(message);
}

void rename_enum_values(File& file, Zero zero) {
  rename_values(*file.mutable_enum_type(), zero);
  save_defaults(*file.mutable_extension());
  for (pb::DescriptorProto& message : *file.mutable_message_type()) rename_values_in(message, zero);
}

std::string_view written_name(std::string_view value_name) {
  return value_name.substr(0, value_name.find(kValueMark));
}

std::string_view saved_default(const pb::FieldDescriptor& field) {
  const pb::UnknownFieldSet& unknown = field.options().unknown_fields();
  if (unknown.empty() || unknown.field(0).number() != kSavedDefault ||
      unknown.field(0).type() != pb::UnknownField::TYPE_LENGTH_DELIMITED)
    return {};
  return unknown.field(0).length_delimited();
}

// Each copy has its own package, since the values of an enum are in the scope around it.
File open_copy_of(const pb::EnumDescriptor& type) {
  File file;
  file.set_syntax("proto3");
  file.set_package(concat(kOpenPackage, type.full_name()));
  file.set_name(file.package());
  type.CopyTo(file.add_enum_type());
  rename_enum_values(file, Zero::kAdded);
  return file;
}

std::string original_type_name(std::string_view name) {
  if (!name.starts_with(concat(".", kOpenPackage))) return std::string(name);
  return std::string(name.substr(0, name.rfind('.')).substr(kOpenPackage.size()));
}

void restore_names(File& file, const File& written) {
  restore_scope(file, written);
  for (int at = 0; at < file.message_type_size(); ++at)
    restore_in(*file.mutable_message_type(at), written.message_type(at));
}

}  // namespace barnabas::serde::protobuf
