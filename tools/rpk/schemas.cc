// `barnabas schema` and rpk registry
#include <algorithm>

#include "common/settings/file_reader.h"
#include "common/strings/letter_case.h"
#include "common/strings/name_hint.h"
#include "network/http/urls.h"
#include "tools/framework/print.h"
#include "tools/rpk/http_api.h"

namespace barnabas::tools::rpk {
namespace {

std::string path_of_subject(const Call& call) {
  return "/subjects/" + http::percent_encode(call.arguments().front());
}

bool lacks_subject(const ApiAnswer& answer) {
  const json::Value* code = json::member(answer.body, "error_code");
  return code != nullptr && *code == 40401;
}

std::vector<std::string> all_subjects(const Call& call) {
  const json::Value list = ask_api(call, "GET", "/subjects").required();
  if (!list.is_array()) refuse("the answer is not that of a schema registry");
  auto names = list.get<std::vector<std::string>>();
  std::ranges::sort(names);
  return names;
}

std::string missing_subject(const Call& call) {
  const std::vector<std::string> names = all_subjects(call);
  const std::string& subject = call.arguments().front();
  const bool is_topic = std::ranges::binary_search(names, subject + "-value");
  return concat("the subject '", subject, "' does not exist.",
                is_topic ? concat(" Did you mean '", subject, "-value'?")
                         : did_you_mean(subject, std::vector<std::string_view>(names.begin(), names.end())));
}

// The body for the registry.
json::Value offered_schema(const Call& call) {
  const std::string file = call.is_own() ? call.arguments().back() : call.value("schema");
  if (file.empty()) refuse("--schema must name a file");
  std::string type = upper_case(call.value("type", file.substr(file.rfind('.') + 1)));
  if (type == "AVSC") type = "AVRO";
  if (type == "PROTO") type = "PROTOBUF";
  if (!serde::format_named(type))
    refuse("--type must be avro, protobuf or json, or the file end with .avsc, .proto or .json");
  const auto text = read_file_text(file == "-" ? "/dev/stdin" : file, FileKind::kAny, serde::kMaxSchemaBytes);
  if (!text) refuse(text.error());
  json::Value body{{"schema", *text}, {"schemaType", type}};
  for (const std::string& reference : call.items("references")) {
    const std::vector<std::string> parts = split(reference, ':');
    const auto version = parts.size() == 3 ? parse_number<std::int32_t>(parts[2]) : std::nullopt;
    if (!version) refuse("--references needs NAME:SUBJECT:VERSION");
    body["references"].push_back({{"name", parts[0]}, {"subject", parts[1]}, {"version", *version}});
  }
  return body;
}

// A registry checks nothing for a subject that it lacks, so the schema is parsed here.
std::vector<std::string> problems_of_first(const Call& call, const json::Value& body) {
  const auto source = serde::read_source(body);
  if (!source) return {source.error()};
  client::RegistryClient registry(call.own().patient_registry_transport());
  const auto schema = registry.parse(*source, serde::context_of(call.arguments().front()));
  if (!schema) return {schema.error().message};
  print_error_line("Warning: ", missing_subject(call), " Any valid schema can be its first.");
  return {};
}

std::vector<std::string> problems_of_next(const Call& call, const json::Value& body) {
  const ApiAnswer answer =
      ask_api(call, "POST", concat("/compatibility", path_of_subject(call), "/versions?verbose=true"), body);
  if (answer.status == 422) return {answer.error};
  const json::Value verdict = answer.required();
  if (verdict.at("is_compatible") == true) return {};
  const json::Value* messages = json::member(verdict, "messages");
  if (messages == nullptr || messages->empty()) return {"The registry gives no reason."};
  return messages->get<std::vector<std::string>>();
}

}  // namespace

int schema_list(const Call& call) {
  std::vector<Row> rows{{"SUBJECT"}};
  for (const std::string& name : all_subjects(call)) rows.push_back({name});
  print_rows(call, rows);
  return 0;
}

int schema_show(const Call& call) {
  const ApiAnswer versions = ask_api(call, "GET", path_of_subject(call) + "/versions");
  if (lacks_subject(versions)) refuse(missing_subject(call));
  const json::Value numbers = versions.required();
  const std::string version =
      call.has("version") ? concat(call.number<std::uint32_t>("version", 0)) : "latest";
  json::Value found = ask_api(call, "GET", concat(path_of_subject(call), "/versions/", version)).required();
  const auto source = serde::read_source(found);
  if (!source) refuse(source.error());
  if (call.wants_json()) {
    print_line(json::print({{"subject", call.arguments().front()},
                            {"version", found["version"]},
                            {"id", found["id"]},
                            {"type", serde::name_of(source->format)},
                            {"schema", source->text},
                            {"references", serde::json_of(source->references)},
                            {"versions", numbers}}));
    return 0;
  }
  print_error_line("This is version ", json::print(found["version"]), " of ", json::print(numbers),
                   ", with the id ", json::print(found["id"]), " and the type ",
                   serde::name_of(source->format), ".");
  print_line(trim(source->text));
  return 0;
}

int schema_create(const Call& call) {
  const std::string subject = call.arguments().front();
  const json::Value body = offered_schema(call);
  const auto type = body.at("schemaType").get<std::string>();
  ask_api(call, "POST", path_of_subject(call) + "/versions", body).required();
  json::Value found = ask_api(call, "POST", path_of_subject(call), body).required();
  if (call.wants_json())
    print_line(json::print(
        {{"subject", subject}, {"version", found["version"]}, {"id", found["id"]}, {"type", type}}));
  else
    print_columns({{"SUBJECT", "VERSION", "ID", "TYPE"},
                   {subject, json::print(found["version"]), json::print(found["id"]), type}});
  return 0;
}

int schema_check(const Call& call) {
  const json::Value body = offered_schema(call);
  const ApiAnswer versions = ask_api(call, "GET", path_of_subject(call) + "/versions");
  const bool is_first = lacks_subject(versions);
  if (!is_first) versions.required();
  const std::vector<std::string> problems =
      is_first ? problems_of_first(call, body) : problems_of_next(call, body);
  if (call.wants_json()) {
    print_line(json::print({{"is_accepted", problems.empty()}, {"problems", problems}}));
  } else {
    print_line("The subject ", call.arguments().front(), problems.empty() ? " accepts" : " refuses",
               " the schema.");
    for (const std::string& problem : problems) print_line(for_terminal(problem));
  }
  return problems.empty() ? 0 : 1;
}

}  // namespace barnabas::tools::rpk
