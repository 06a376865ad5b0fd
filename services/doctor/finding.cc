#include "services/doctor/finding.h"

#include <algorithm>
#include <map>
#include <numeric>

namespace barnabas::services::doctor {
namespace {

// Applications pause, delay retries, run as jobs and choose their keys and names on purpose.
bool is_guess(const Finding& finding) {
  constexpr std::string_view kGuesses[] = {"stuck-consumer", "failing-consumer", "empty-group",
                                           "hot-partition", "misspelled-topic"};
  return !finding.is_error && std::ranges::count(kGuesses, finding.check) > 0;
}

bool stands_for(const Cause& cause, const Finding& finding) {
  return (!cause.topic || cause.topic == finding.topic) && (!cause.group || cause.group == finding.group) &&
         (!cause.broker_id || cause.broker_id == finding.broker_id);
}

}  // namespace

std::vector<Diagnosis> diagnose(Findings findings) {
  std::map<std::string_view, std::vector<std::size_t>> by_check;
  for (std::size_t at = 0; at < findings.size(); ++at) by_check[findings[at].check].push_back(at);
  std::vector<std::size_t> parents(findings.size());
  std::iota(parents.begin(), parents.end(), 0);
  const auto root_of = [&parents](std::size_t at) {
    while (parents[at] != at) at = parents[at];
    return at;
  };
  // From the end, so that the first of several findings that explain each other stays on top.
  for (std::size_t at = findings.size(); at-- > 0;) {
    for (const Cause& cause : findings[at].causes) {
      const std::vector<std::size_t>& candidates = by_check[cause.check];
      const auto found = std::ranges::find_if(candidates, [&](std::size_t other) {
        return stands_for(cause, findings[other]) && root_of(other) != at;
      });
      if (found == candidates.end()) continue;
      parents[at] = *found;
      break;
    }
  }
  std::map<std::size_t, Diagnosis> by_root;
  for (std::size_t at = 0; at < findings.size(); ++at) {
    Diagnosis& diagnosis = by_root[root_of(at)];
    findings[at].is_note |= is_guess(findings[at]);
    if (parents[at] == at)
      diagnosis.finding = std::move(findings[at]);
    else
      diagnosis.consequences.push_back(std::move(findings[at]));
  }
  std::vector<Diagnosis> all;
  for (auto& [root, diagnosis] : by_root) {
    if (diagnosis.finding.needs_cause) continue;
    std::ranges::stable_partition(diagnosis.consequences, &Finding::is_error);
    diagnosis.finding.is_error |= std::ranges::any_of(diagnosis.consequences, &Finding::is_error);
    diagnosis.finding.is_note &= std::ranges::all_of(diagnosis.consequences, &Finding::is_note);
    all.push_back(std::move(diagnosis));
  }
  std::ranges::stable_sort(
      all, {}, [](const Diagnosis& one) { return std::pair(!one.finding.is_error, one.finding.is_note); });
  return all;
}

}  // namespace barnabas::services::doctor
