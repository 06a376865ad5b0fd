#include "services/doctor/report.h"

#include <algorithm>

#include "common/strings/control_characters.h"
#include "common/strings/text.h"
#include "services/admin/json.h"

namespace barnabas::services::doctor {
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

std::string text_in(const Json& json, const char* name) {
  return with_controls_as(question_mark, json.at(name).get<std::string>());
}

// The label, and the text in lines of up to 100 columns beside it.
std::string paragraph(std::string_view label, const std::string& text) {
  constexpr std::size_t kIndent = 10, kColumns = 100;
  std::string lines, line(label);
  line.resize(kIndent - 1, ' ');
  for (const std::string& word : split(text, ' ')) {
    if (line.size() >= kIndent && line.size() + word.size() >= kColumns)
      lines += std::exchange(line, std::string(kIndent - 1, ' ')) + "\n";
    line += " " + word;
  }
  return lines + line + "\n";
}

Result<Json, std::string> document_at(const Get& get, const std::string& target) {
  const auto reply = get(target);
  if (!reply) return unexpected(with_controls_as(question_mark, reply.error()));
  auto json = parse_json(reply->body);
  if (!json)
    return unexpected(concat("The response to ", target, " has status ", reply->status, " and is not JSON."));
  if (reply->status != 200) return unexpected(text_in(*json, "message"));
  return json;
}

// An endpoint of an earlier version has no consequences.
std::string consequences_text(const Json& finding) {
  constexpr std::size_t kShown = 10;
  if (!finding.contains("consequences")) return {};
  const Json& all = finding.at("consequences");
  const std::size_t shown = std::min(all.size(), kShown);
  std::string text;
  for (std::size_t at = 0; at < shown; ++at)
    text += paragraph(at == 0 ? "Effects" : "", "- " + text_in(all.at(at), "summary"));
  const std::size_t more = all.size() - shown + finding.at("omitted_consequence_count").get<std::size_t>();
  return more == 0 ? text : text + paragraph("", concat("and ", more, " more"));
}

void add_cluster(Report& report, const Json& found) {
  for (const Json& finding : found.at("data")) {
    report.text += paragraph(text_in(finding, "severity"), text_in(finding, "summary"));
    if (!finding.at("client").is_null()) report.text += paragraph("Client", text_in(finding, "client"));
    report.text += paragraph("Evidence", text_in(finding, "evidence")) +
                   paragraph("Cure", text_in(finding, "cure")) + consequences_text(finding) + "\n";
  }
  for (const Json& one : found.at("unchecked"))
    report.text +=
        concat("Could not check the ", text_in(one, "subject"), ": ", text_in(one, "reason"), "\n");
  if (found.contains("observing_node_ids") && found.at("observing_node_ids").empty())
    report.text +=
        "Refused clients and misspelled topics show only on brokers of Barnabas, without a proxy.\n"
        "Here, a stuck consumer shows only if the doctor has seen three of its commits before.\n";
  const std::size_t omitted = found.at("omitted_count").get<std::size_t>();
  const std::size_t count = found.at("data").size() + omitted;
  report.text +=
      concat("Cluster ", text_in(found, "cluster_id"), ": ", count == 0 ? "no" : concat(count),
             count == 1 ? " finding" : " findings", omitted > 0 ? concat(", ", omitted, " not shown") : "",
             ". Observed for ", found.at("observed_seconds").get<std::int64_t>(), " s.\n");
  report.json += with_controls_as(json_escape, to_text(found)) + "\n";
  report.is_healthy = report.is_healthy && count == 0 && found.at("unchecked").empty();
}

}  // namespace

Result<Report, std::string> make_report(const Get& get, const std::string& query) {
  // The endpoint may be any server, so its JSON may have any shape.
  try {
    const auto clusters = document_at(get, "/v3/clusters");
    if (!clusters) return unexpected(clusters.error());
    Report report;
    for (const Json& cluster : clusters->at("data")) {
      const std::string self = text_in(cluster.at("metadata"), "self");
      const auto found =
          document_at(get, concat("/barnabas/v1/clusters", self.substr(self.rfind('/')), "/findings", query));
      if (!found) return unexpected(found.error());
      add_cluster(report, *found);
    }
    return report;
  } catch (const std::exception&) {
    return unexpected(std::string("This is not the HTTP endpoint of Barnabas."));
  }
}

}  // namespace barnabas::services::doctor
