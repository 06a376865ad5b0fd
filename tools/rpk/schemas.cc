// rpk registry
#include "common/strings/letter_case.h"
#include "network/http/urls.h"
#include "tools/framework/print.h"
#include "tools/rpk/http_api.h"

namespace barnabas::tools::rpk {

int schema_create(const Call& call) {
  const std::string subject = call.arguments().front(), file = call.value("schema");
  const bool wants_json = call.wants_json();
  if (file.empty()) refuse("--schema must name a file");
  std::string type = upper_case(call.value("type", file.substr(file.rfind('.') + 1)));
  if (type == "AVSC") type = "AVRO";
  if (type == "PROTO") type = "PROTOBUF";
  json::Value body{{"schema", read_text_file(file)}, {"schemaType", type}};
  for (const std::string& reference : call.items("references")) {
    const std::vector<std::string> parts = split(reference, ':');
    const auto version = parts.size() == 3 ? parse_number<std::int32_t>(parts[2]) : std::nullopt;
    if (!version) refuse("--references needs NAME:SUBJECT:VERSION");
    body["references"].push_back({{"name", parts[0]}, {"subject", parts[1]}, {"version", *version}});
  }
  const std::string path = "/subjects/" + http::percent_encode(subject);
  ask_api(call, "POST", path + "/versions", body).required();
  json::Value found = ask_api(call, "POST", path, body).required();
  if (wants_json)
    print_line(json::print(
        {{"subject", subject}, {"version", found["version"]}, {"id", found["id"]}, {"type", type}}));
  else
    print_columns({{"SUBJECT", "VERSION", "ID", "TYPE"},
                   {subject, json::print(found["version"]), json::print(found["id"]), type}});
  return 0;
}

}  // namespace barnabas::tools::rpk
