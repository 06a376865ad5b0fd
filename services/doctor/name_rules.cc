#include "services/doctor/name_rules.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "common/strings/edit_distance.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

constexpr std::size_t kMaxCompared = 100;

bool is_separator(char letter) {
  return letter == '-' || letter == '_' || letter == '.';
}

std::string letters_of(std::string_view name) {
  std::string letters = lower_case(name);
  std::erase_if(letters, is_separator);
  return letters;
}

std::string digits_of(std::string_view name) {
  std::string digits(name);
  std::erase_if(digits, [](char letter) { return letter < '0' || letter > '9'; });
  return digits;
}

// The word between separators at this position.
std::string_view word_at(std::string_view name, std::size_t at) {
  std::size_t begin = std::min(at, name.size()), end = begin;
  while (begin > 0 && !is_separator(name[begin - 1])) --begin;
  while (end < name.size() && !is_separator(name[end])) ++end;
  return name.substr(begin, end - begin);
}

// "shop.order.v1" and "shop.orders.v1".
bool differ_in_plural(std::string_view name, std::string_view other) {
  if (name.size() > other.size()) std::swap(name, other);
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(name, other).in1 - name.begin());
  const std::string_view word = word_at(name, at);
  return !word.ends_with('s') && word_at(other, at) == concat(word, "s");
}

bool has_topic(std::span<const Topic> topics, const std::string& name) {
  return std::ranges::binary_search(topics, name, {}, &Topic::name);
}

// Nodes, the proxy and administrators look topics up without wanting to use them.
bool only_looks_up(std::string_view client_id) {
  return is_of_node(client_id) || client_id.starts_with("barnabas-") || client_id.starts_with("adminclient-");
}

std::string_view factor_setting(std::string_view topic) {
  if (topic == "__consumer_offsets") return "offsets.topic.replication.factor";
  if (topic == "__transaction_state") return "transaction.state.log.replication.factor";
  return topic == "__share_group_state" ? "share.coordinator.state.topic.replication.factor"
                                        : "default.replication.factor";
}

// None if no name is similar and the client has not persisted.
std::optional<Finding> unknown_topic(const std::string& name, std::span<const Topic> topics, bool persists) {
  const auto meant =
      std::ranges::find_if(topics, [&](const Topic& topic) { return looks_like_typo(name, topic.name); });
  if (meant == topics.end() && !persists) return std::nullopt;
  return Finding{.check = "unknown-topic",
                 .summary = concat(
                     "Topic ", name, " does not exist",
                     meant == topics.end() ? "." : concat(", and looks like a typo of ", meant->name, ".")),
                 .evidence = {},
                 .cure = "Correct the name in the client, or create the topic.",
                 .topic = name};
}

}  // namespace

bool looks_like_typo(std::string_view name, std::string_view other) {
  constexpr std::size_t kMinWord = 4;
  if (name == other || std::max(name.size(), other.size()) - std::min(name.size(), other.size()) > 3)
    return false;
  // The digits of "v1-2" and "v12" are the same, but those names differ on purpose.
  const auto [here, there] = std::ranges::mismatch(name, other);
  const auto at = static_cast<std::size_t>(here - name.begin());
  const std::string_view word = word_at(name, at), other_word = word_at(other, at);
  if (digits_of(word) != digits_of(other_word)) return false;
  if (letters_of(name) == letters_of(other)) return true;
  if (std::max(word.size(), other_word.size()) < kMinWord || word.size() + other_word.size() > 128 ||
      name.substr(word.end() - name.begin()) != other.substr(other_word.end() - other.begin()) ||
      edit_distance(word, other_word) != 1)
    return false;
  // "topicA" and "topicB", or a word of letters and digits such as an id.
  const bool is_variant = word.size() == other_word.size() &&
                          word.substr(0, word.size() - 1) == other_word.substr(0, word.size() - 1);
  return !is_variant && digits_of(word).size() < 2;
}

Findings misspelled_topics(std::span<const ClientEvent> events, std::span<const Topic> topics,
                           const std::set<std::string>& awaited) {
  std::map<std::string_view, const ClientEvent*> created;  // the first request for each
  for (const ClientEvent& event : events | std::views::reverse)
    if (event.kind == ClientEvent::Kind::kCreatedTopic && has_topic(topics, event.subject) &&
        (created.size() < kMaxCompared || created.contains(event.subject)))
      created[event.subject] = &event;
  Findings findings;
  for (const auto& entry : created) {
    const ClientEvent& event = *entry.second;
    const auto meant = std::ranges::find_if(topics, [&](const Topic& topic) {
      if (!looks_like_typo(event.subject, topic.name)) return false;
      if (differ_in_plural(event.subject, topic.name) &&
          (!awaited.contains(event.subject) || awaited.contains(topic.name)))
        return false;
      const auto other = created.find(topic.name);
      return other == created.end() || other->second < &event;
    });
    if (meant == topics.end()) continue;
    findings.push_back(
        {.check = "misspelled-topic",
         .summary = concat("Topic ", event.subject, " looks like a typo of ", meant->name, "."),
         .evidence = concat("The broker created ", event.subject,
                            " automatically when this client asked for it, and no group has read from it."),
         .cure = concat("Correct the name in the client, and delete ", event.subject,
                        ". With auto.create.topics.enable=false, such a client gets an error.",
                        created.contains(meant->name) ? concat(" The broker also created ", meant->name,
                                                               ", so check which name is right.")
                                                      : ""),
         .client = client_text(event.client_id, event.host),
         .topic = event.subject});
  }
  return findings;
}

Findings unknown_topics(std::span<const ClientEvent> events, std::span<const Subscription> subscriptions,
                        std::span<const Topic> topics, std::int64_t now_ms, std::int64_t patience_ms) {
  Findings findings;
  std::set<std::string_view> reported;
  for (const Subscription& one : subscriptions | std::views::take(kMaxCompared)) {
    if (reported.contains(one.topic)) continue;
    auto finding = unknown_topic(one.topic, topics, now_ms - one.since_ms >= patience_ms);
    if (!finding) continue;
    finding->evidence =
        concat("This member of group ", one.group, " subscribes to it, and gets no records from it.");
    finding->client = client_text(one.client_id, one.host);
    finding->group = one.group;
    findings.push_back(std::move(*finding));
    reported.insert(one.topic);
  }
  for (const ClientEvent& event : events | std::views::reverse) {
    if (event.kind != ClientEvent::Kind::kUnknownTopic || now_ms - event.time_ms > ClientEvents::kRecentMs ||
        only_looks_up(event.client_id) || has_topic(topics, event.subject) ||
        reported.contains(event.subject))
      continue;
    // Some clients ask again only every five minutes.
    const std::int64_t span_ms = event.time_ms - event.first_ms;
    const bool goes_on =
        now_ms - event.time_ms <= patience_ms + span_ms / std::max<std::int64_t>(event.count - 1, 1);
    auto finding = unknown_topic(event.subject, topics,
                                 event.code != 0 || (event.count >= 3 && span_ms >= patience_ms && goes_on));
    if (!finding) continue;
    finding->evidence = concat("This client has asked for it ", counted(event.count, "time"), ", last ",
                               duration_text(now_ms - event.time_ms), " ago.");
    if (event.code == protocol::wire(protocol::ErrorCode::kInvalidTopicException))
      finding->cure =
          "Correct the name in the client. A name has up to 249 letters, digits, dots, hyphens and "
          "underscores, and no spaces or quotes.";
    if (event.code == protocol::wire(protocol::ErrorCode::kInvalidReplicationFactor)) {
      finding->is_error = now_ms - event.time_ms < kMinuteMs;
      finding->summary = concat("Topic ", event.subject, " cannot be created with so few brokers.");
      finding->cure = concat("Start the other brokers, or lower ", factor_setting(event.subject), ".");
    }
    finding->client = client_text(event.client_id, event.host);
    findings.push_back(std::move(*finding));
    reported.insert(event.subject);
  }
  return findings;
}

}  // namespace barnabas::services::doctor
