// Changes that let libprotobuf link a file that breaks its rules for names.
#include <map>

#include "common/letter_case.h"
#include "serde/protobuf/files.h"

namespace barnabas::serde::protobuf {
namespace {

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

void empty_all(pb::RepeatedPtrField<pb::EnumDescriptorProto>& enums) {
  for (pb::EnumDescriptorProto& type : enums) {
    const std::string name = type.name();
    type.Clear();
    type.set_name(name);
    type.add_value()->set_name(name + "_only_value");
  }
}

void empty_in(pb::DescriptorProto& message) {
  empty_all(*message.mutable_enum_type());
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) field.clear_default_value();
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) empty_in(nested);
}

void restore_in(pb::DescriptorProto& message, const pb::DescriptorProto& written) {
  *message.mutable_enum_type() = written.enum_type();
  for (int at = 0; at < message.field_size(); ++at) {
    message.mutable_field(at)->set_name(written.field(at).name());
    if (written.field(at).has_default_value())
      message.mutable_field(at)->set_default_value(written.field(at).default_value());
    if (!written.field(at).has_json_name()) message.mutable_field(at)->clear_json_name();
  }
  for (int at = 0; at < message.nested_type_size(); ++at)
    restore_in(*message.mutable_nested_type(at), written.nested_type(at));
}

}  // namespace

void rename_similar_fields(File& file) {
  for (pb::DescriptorProto& message : *file.mutable_message_type()) rename_in(message);
}

void empty_enums(File& file) {
  empty_all(*file.mutable_enum_type());
  for (pb::DescriptorProto& message : *file.mutable_message_type()) empty_in(message);
}

void restore_names(File& file, const File& written) {
  *file.mutable_enum_type() = written.enum_type();
  for (int at = 0; at < file.message_type_size(); ++at)
    restore_in(*file.mutable_message_type(at), written.message_type(at));
}

}  // namespace barnabas::serde::protobuf
