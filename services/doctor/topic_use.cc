#include "services/doctor/topic_use.h"

#include <algorithm>
#include <iterator>

#include "common/strings/text.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {

Steps ClientUse::all(ClientEvent::Kind kind) const {
  Steps found;
  std::ranges::copy_if(steps, std::back_inserter(found),
                       [kind](const auto* step) { return step->kind == kind; });
  return found;
}

const ClientEvent* ClientUse::last(ClientEvent::Kind kind) const {
  const Steps found = all(kind);
  return found.empty() ? nullptr : std::ranges::max(found, {}, &ClientEvent::time_ms);
}

std::int64_t ClientUse::count(ClientEvent::Kind kind) const {
  std::int64_t sum = 0;
  for (const ClientEvent* step : all(kind)) sum += step->count;
  return sum;
}

std::optional<std::string> ClientUse::only_group() const {
  const auto is_own = [this](const ClientEvent* range) { return groups.contains(range->subject); };
  if (groups.size() != 1 || !std::ranges::all_of(all(ClientEvent::Kind::kFetchedRange), is_own))
    return std::nullopt;
  return *groups.begin();
}

bool ClientUse::is_gone() const {
  using enum ClientEvent::Kind;
  return count(kConnected) > 0 && count(kDisconnected) >= count(kConnected);
}

Finding TopicUse::note(std::string_view check, const ClientUse& client) const {
  return {
      .check = check, .client = client.name, .topic = name, .group = client.only_group(), .is_note = true};
}

std::map<std::string, TopicUse> uses_of_topics(std::span<const ClientEvent> steps, std::int64_t now_ms) {
  std::map<std::string, std::map<std::string, Steps>> by_client;  // and then by topic
  std::map<std::string, std::int64_t> deleted_ms;
  for (const ClientEvent& step : steps)
    if (step.kind == ClientEvent::Kind::kChangedTopic && step.detail == "DeleteTopics")
      deleted_ms[step.topic] = std::max(deleted_ms[step.topic], step.time_ms);
  for (const ClientEvent& step : steps) {
    // Our own commands read a topic as often as people run them.
    const bool is_own = step.client_id.starts_with("barnabas-") && step.kind != ClientEvent::Kind::kSent;
    if (!is_own && (step.topic.empty() || step.time_ms >= deleted_ms[step.topic]))
      by_client[client_text(step.client_id, step.host)][step.topic].push_back(&step);
  }
  std::map<std::string, TopicUse> uses;
  for (auto& [name, by_topic] : by_client) {
    const Steps& general = by_topic[""];
    for (const auto& [topic, own] : by_topic) {
      if (topic.empty()) continue;
      ClientUse client{name, own};
      for (const ClientEvent* step : own)
        if (names_group(*step)) client.groups.insert(step->subject);
      // Clients share ids, so what this id does in the groups of other topics does not count.
      for (const ClientEvent* step : general)
        if (step->about() != ClientEvent::About::kGroup || client.groups.contains(step->subject) ||
            (client.groups.empty() && step->kind == ClientEvent::Kind::kFoundCoordinator))
          client.steps.push_back(step);
      std::ranges::stable_sort(client.steps, {}, &ClientEvent::first_ms);
      uses.try_emplace(topic, TopicUse{.name = topic, .now_ms = now_ms, .deleted_ms = deleted_ms[topic]})
          .first->second.clients.push_back(std::move(client));
    }
  }
  return uses;
}

std::string reader_text(const std::optional<std::string>& group) {
  return group ? concat("A consumer with the client id of group ", *group) : "A consumer";
}

}  // namespace barnabas::services::doctor
