#include "services/report.h"

#include <algorithm>

#include "common/strings/control_characters.h"
#include "common/strings/text.h"
#include "services/admin/json.h"

namespace barnabas::services::report {
namespace {

// Clients choose their ids, and a terminal would obey control characters in them.
std::string with_controls_as(std::string (*stand_in)(std::uint16_t code), std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const auto [bytes, code] = leading_control(text);
    shown += bytes > 0 ? stand_in(code) : std::string(1, text.front());
    text.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
  return shown;
}

std::string question_mark(std::uint16_t) {
  return "?";
}

std::string json_escape(std::uint16_t code) {
  std::string escape = "\\u";
  for (const int shift : {12, 8, 4, 0}) escape += "0123456789abcdef"[code >> shift & 15];
  return escape;
}

}  // namespace

Result<Json, std::string> document_at(const Get& get, const std::string& target) {
  const auto reply = get(target);
  if (!reply) return unexpected(with_controls_as(question_mark, reply.error()));
  auto json = parse_json(reply->body);
  if (!json)
    return unexpected(concat("The response to ", target, " has status ", reply->status, " and is not JSON."));
  if (reply->status != 200) return unexpected(text_in(*json, "message"));
  return json;
}

std::string text_in(const Json& json, const char* name) {
  return with_controls_as(question_mark, json.at(name).get<std::string>());
}

std::string paragraph(std::string_view label, const std::string& text, std::size_t indent) {
  constexpr std::size_t kColumns = 100;
  std::string lines, line(label);
  line.resize(indent - 1, ' ');
  for (const std::string& word : split(text, ' ')) {
    if (line.size() >= indent && line.size() + word.size() >= kColumns)
      lines += std::exchange(line, std::string(indent - 1, ' ')) + "\n";
    line += " " + word;
  }
  return lines + line + "\n";
}

void add_unchecked(Report& report, const Json& response) {
  for (const Json& one : response.at("unchecked"))
    report.text +=
        concat("Could not check the ", text_in(one, "subject"), ": ", text_in(one, "reason"), "\n");
  report.is_healthy = report.is_healthy && response.at("unchecked").empty();
}

Result<Report, std::string> make_report(const Get& get, const std::string& route, Add add) {
  // The endpoint may be any server, so its JSON may have any shape.
  try {
    const auto clusters = document_at(get, "/v3/clusters");
    if (!clusters) return unexpected(clusters.error());
    Report report;
    for (const Json& cluster : clusters->at("data")) {
      const std::string self = text_in(cluster.at("metadata"), "self");
      const auto found =
          document_at(get, concat("/barnabas/v1/clusters", self.substr(self.rfind('/')), route));
      if (!found) return unexpected(found.error());
      report.json += with_controls_as(json_escape, to_text(*found)) + "\n";
      add(report, *found);
    }
    return report;
  } catch (const std::exception&) {
    return unexpected(std::string("This is not the HTTP endpoint of Barnabas."));
  }
}

}  // namespace barnabas::services::report
