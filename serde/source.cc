#include "serde/source.h"

#include <nlohmann/json.hpp>
#include <set>

#include "serde/formats.h"

namespace barnabas::serde {
namespace {

struct Collector {
  // Returns the error, or an empty text.
  std::string add(const Source& source, std::string_view context) {
    for (Reference reference : source.references) {
      reference.subject = in_context(context, reference.subject);
      if (!names.insert(reference.name).second) continue;  // shared, or part of a circle
      if (names.size() > kMaxReferences)
        return concat("The schema has more than ", kMaxReferences, " references.");
      auto found = find(reference);
      if (!found) return std::move(found.error());
      if (found->format != source.format)
        return concat("The reference ", shown(reference.name), " has the format ", name_of(found->format),
                      ".");
      bytes += found->text.size();
      if (bytes > kMaxReferencedBytes)
        return concat("The references have more than ", kMaxReferencedBytes, " bytes.");
      if (std::string error = add(*found, context_of(reference.subject)); !error.empty()) return error;
      texts.push_back({std::move(reference.name), std::move(found->text)});
    }
    return {};
  }

  FindSource find;
  std::set<std::string> names = {};
  std::size_t bytes = 0;
  std::vector<Referenced> texts = {};
};

}  // namespace

Result<Source, std::string> read_source(const json::Value& object) {
  const auto given = [&object](std::string_view name) {
    const json::Value* value = json::member(object, name);
    return value != nullptr && !value->is_null() ? value : nullptr;
  };
  Source source;
  if (const json::Value* text = given("schema")) {
    if (!text->is_string())
      return unexpected("The member 'schema' must be a string that contains the schema.");
    source.text = text->get<std::string>();
  }
  if (const json::Value* type = given("schemaType"); type != nullptr && *type != "") {
    const auto format = type->is_string() ? format_named(type->get<std::string>()) : std::nullopt;
    if (!format) return unexpected("The member 'schemaType' must be AVRO, PROTOBUF or JSON.");
    source.format = *format;
  }
  const json::Value* references = given("references");
  if (references == nullptr) return source;
  constexpr const char* kForm = "The member 'references' must be a list of {name, subject, version}.";
  if (!references->is_array()) return unexpected(kForm);
  for (const json::Value& one : *references) {
    const std::string *name = json::text_member(one, "name"), *subject = json::text_member(one, "subject");
    const json::Value* version = json::member(one, "version");
    if (name == nullptr || subject == nullptr || version == nullptr) return unexpected(kForm);
    const auto number = parse_number<std::int32_t>(version->is_string() ? version->get<std::string>()
                                                                        : json::print(*version));
    if (!number) return unexpected(kForm);
    source.references.push_back({*name, *subject, *number});
  }
  return source;
}

json::Value json_of(const std::vector<Reference>& references) {
  json::Value list = json::Value::array();
  for (const Reference& one : references)
    list.push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  return list;
}

std::string_view context_of(std::string_view subject) {
  return subject.starts_with(":.") ? subject.substr(1, subject.find(':', 1) - 1) : ".";
}

std::string_view without_context(std::string_view subject) {
  return subject.starts_with(":.") ? subject.substr(std::min(subject.size(), context_of(subject).size() + 2))
                                   : subject;
}

std::string in_context(std::string_view context, std::string_view subject) {
  if (subject.starts_with(":.")) context = context_of(subject);
  return concat(context == "." ? "" : concat(":", context, ":"), without_context(subject));
}

Result<SchemaPtr, std::string> parse_source(const Source& source, std::string_view context, FindSource find,
                                            Origin origin) {
  Collector collector{find};
  if (std::string error = collector.add(source, context); !error.empty()) return unexpected(std::move(error));
  return parse_schema(source.format, source.text, collector.texts, origin);
}

}  // namespace barnabas::serde
