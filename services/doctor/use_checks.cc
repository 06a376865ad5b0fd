// The check of how clients use topics. It never fails, because other checks report a silent broker.
#include <algorithm>

#include "services/admin/cluster/offsets.h"
#include "services/doctor/checks.h"
#include "services/doctor/use_rules.h"

namespace barnabas::services::doctor {

Findings check_uses(Job& job, const Examination& known) {
  using cluster::Isolation;
  using cluster::OffsetSearch;
  // A finding must not rest on a group that the user may not see.
  std::vector<ClientEvent> steps = known.observed.steps;
  std::set<std::pair<std::string, std::string>> hidden;  // clients
  for (const ClientEvent& step : steps)
    if (names_group(step) && !job.sees(ResourceType::kGroup, step.subject))
      hidden.emplace(step.client_id, step.host);
  std::erase_if(steps, [&](const ClientEvent& step) { return hidden.contains({step.client_id, step.host}); });
  std::map<std::string, TopicUse> uses = uses_of_topics(steps, known.now_ms);
  std::vector<Topic> topics;
  const auto answers = [&](const Partition& one) {
    return one.leader >= 0 && !known.observed.failures.contains(one.leader);
  };
  for (const Topic& topic : known.topics)
    if (uses.contains(topic.name) && !topic.internal && std::ranges::all_of(topic.partitions, answers))
      topics.push_back(topic);
  const cluster::Leaders leaders = cluster::leaders_of(topics);
  if (leaders.empty()) return {};
  Requester brief = job.requester.within(std::chrono::seconds(2));
  const auto starts = OffsetSearch(brief, leaders, OffsetSearch::kEarliest, Isolation::kUncommitted).get();
  // The stable ends come last, so that a new record is not taken for an open transaction.
  const auto ends = OffsetSearch(brief, leaders, OffsetSearch::kLatest, Isolation::kUncommitted).get();
  const auto stable_ends = OffsetSearch(brief, leaders, OffsetSearch::kLatest, Isolation::kCommitted).get();
  for (const auto* offsets : {&starts, &ends, &stable_ends})
    if (!*offsets || (*offsets)->size() != leaders.size()) return {};
  for (const auto& [partition, leader] : leaders)
    uses.at(partition.topic)
        .logs.push_back({starts->at(partition), stable_ends->at(partition), ends->at(partition)});
  Findings findings;
  for (const Topic& topic : topics) {
    TopicUse& use = uses.at(topic.name);
    use.events = known.observed.events;
    for (const auto rules : {waiting_findings, repeat_findings, speed_findings}) add(findings, rules(use));
  }
  return findings;
}

}  // namespace barnabas::services::doctor
