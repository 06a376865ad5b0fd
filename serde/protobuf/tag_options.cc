// The tags of a Protobuf file, which are in Confluent's options.
#include <algorithm>

#include "serde/protobuf/files.h"

namespace barnabas::serde::protobuf {
namespace {

// `options` is the options message of a field or a message.
void visit_meta(pb::Message& options, bool is_field, std::initializer_list<std::string> paths,
                TagVisitor visit) {
  const std::string name = is_field ? "confluent.field_meta" : "confluent.message_meta";
  const auto is_meta = [&name](const Option& option) {
    return option.name(0).name_part() == name || option.name(0).name_part() == "." + name;
  };
  change_options(options, [&](pb::Message&, std::vector<Option>& all) {
    std::vector<Option> own;
    std::ranges::copy_if(all, std::back_inserter(own), is_meta);
    merge_options(own);
    std::string rest;
    for (const Option& option : own) rest += " " + option.aggregate_value();
    std::vector<std::string> tags = take_strings(rest, "tags");
    if (!visit(is_field, paths, tags)) return;
    for (const std::string& tag : tags) rest += " tags: " + string_literal(tag);
    const auto place = std::ranges::find_if(all, is_meta) - all.begin();
    std::erase_if(all, is_meta);
    if (rest.empty()) return;
    Option& option = *all.emplace(all.begin() + place);
    option.add_name()->set_name_part(name);
    option.mutable_name(0)->set_is_extension(true);
    option.set_aggregate_value(std::move(rest));
  });
}

void visit_messages(pb::RepeatedPtrField<pb::DescriptorProto>& messages, const std::string& scope,
                    TagVisitor visit) {
  for (pb::DescriptorProto& message : messages) {
    const std::string path = scope + message.name();
    if (message.options().map_entry() || path.size() > kMaxTagPathBytes) continue;
    visit_meta(*message.mutable_options(), false, {path, "." + path}, visit);
    for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
      const std::string usual = concat(path, ".", field.name());
      const std::string_view oneof =
          field.has_oneof_index() ? message.oneof_decl(field.oneof_index()).name() : std::string_view();
      const std::string longer = oneof.empty() || oneof.size() > kMaxTagPathBytes
                                     ? usual
                                     : concat(path, ".", oneof, ".", field.name());
      visit_meta(*field.mutable_options(), true, {usual, "." + usual, longer, "." + longer}, visit);
    }
    visit_messages(*message.mutable_nested_type(), path + ".", visit);
  }
}

}  // namespace

Result<std::string, std::string> visit_tags(std::string_view text, TagVisitor visit) {
  auto file = parse_text(text);
  if (!file) return unexpected(std::move(file.error()));
  visit_messages(*file->mutable_message_type(), "", visit);
  return with_hyphens(print_file(*file));
}

}  // namespace barnabas::serde::protobuf
