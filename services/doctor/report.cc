// The doctor's findings as text for a terminal.
#include <algorithm>

#include <cctype>
#include "common/strings/text.h"
#include "services/admin/json.h"
#include "services/doctor/wording.h"
#include "services/report.h"

namespace barnabas::services::report {
namespace {

std::string consequences_text(const Json& finding) {
  constexpr std::size_t kShown = 10;
  const Json& all = finding.at("consequences");
  const std::size_t shown = std::min(all.size(), kShown);
  std::string text;
  for (std::size_t at = 0; at < shown; ++at)
    text += paragraph(at == 0 ? "Effects" : "", "- " + text_in(all.at(at), "summary"));
  const std::size_t more = all.size() - shown + finding.at("omitted_consequence_count").get<std::size_t>();
  return more == 0 ? text : text + paragraph("", concat("and ", more, " more"));
}

// A name that a shell could misread is left out.
std::string timeline_command(const Json& finding) {
  for (const auto& [field, option] : {std::pair("group_id", "group"), std::pair("topic_name", "topic")}) {
    if (finding.at(field).is_null()) continue;
    const std::string name = text_in(finding, field);
    const auto is_plain = [](unsigned char letter) {
      return std::isalnum(letter) != 0 || letter == '.' || letter == '_' || letter == '-';
    };
    if (std::ranges::all_of(name, is_plain)) return concat("barnabas clients --", option, "=", name);
  }
  return "barnabas clients";
}

}  // namespace

void add_findings(Report& report, const Json& found) {
  for (const Json& finding : found.at("data")) {
    report.text += paragraph(text_in(finding, "severity"), text_in(finding, "summary"));
    report.is_healthy = report.is_healthy && text_in(finding, "severity") == "NOTE";
    if (!finding.at("client").is_null()) report.text += paragraph("Client", text_in(finding, "client"));
    report.text += paragraph("Evidence", text_in(finding, "evidence")) +
                   paragraph("Cure", text_in(finding, "cure")) + consequences_text(finding);
    if (!finding.at("client").is_null() || !finding.at("group_id").is_null())
      report.text += paragraph("Timeline", timeline_command(finding));
    report.text += "\n";
  }
  add_unchecked(report, found);
  if (found.contains("observing_node_ids") && found.at("observing_node_ids").empty())
    report.text +=
        "Refused clients and misspelled topics show only on brokers of Barnabas, without a proxy.\n"
        "What consumers fetch shows there too, and a proxy with a timeline shows it to its token and its "
        "tenants.\n";
  if (const std::int64_t topics = found.value("unsampled_topic_count", 0); topics > 0)
    report.text +=
        concat("The doctor has not read the records of ", doctor::counted(topics, "further topic"), ".\n");
  const std::size_t omitted = found.at("omitted_count").get<std::size_t>();
  const std::size_t count = found.at("data").size() + omitted;
  report.text +=
      concat("Cluster ", text_in(found, "cluster_id"), ": ", count == 0 ? "no" : concat(count),
             count == 1 ? " finding" : " findings", omitted > 0 ? concat(", ", omitted, " not shown") : "",
             ". Observed for ", found.at("observed_seconds").get<std::int64_t>(), " s.\n");
}

}  // namespace barnabas::services::report
