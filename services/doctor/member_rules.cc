#include "services/doctor/member_rules.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "common/strings/text.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

const Topic* topic_named(std::span<const Topic> topics, const std::string& name) {
  const auto found = std::ranges::lower_bound(topics, name, {}, &Topic::name);
  return found != topics.end() && found->name == name ? &*found : nullptr;
}

std::map<std::string, std::int64_t> subscribers_by_topic(const Group& group) {
  std::map<std::string, std::int64_t> counts;
  for (const GroupMember& member : group.members)
    for (const std::string& topic : member.topics) ++counts[topic];
  return counts;
}

std::int64_t assigned_partitions(const Group& group, const std::string& topic) {
  std::int64_t count = 0;
  for (const GroupMember& member : group.members)
    count += std::ranges::count(member.assignment, topic, &TopicPartition::topic);
  return count;
}

}  // namespace

// A member that subscribes by a pattern may name no topics, and then does not count.
std::optional<Finding> mixed_subscriptions(const Group& group, std::span<const Topic> topics) {
  if (group.state != "Stable") return std::nullopt;
  const std::int64_t members =
      std::ranges::count_if(group.members, [](const GroupMember& member) { return !member.topics.empty(); });
  std::optional<Finding> finding;
  for (const auto& [name, subscribers] : subscribers_by_topic(group)) {
    const Topic* topic = topic_named(topics, name);
    if (topic == nullptr || subscribers >= members) continue;
    const std::int64_t unread = std::ssize(topic->partitions) - assigned_partitions(group, name);
    // The finding names one topic, and prefers one with partitions that no member reads.
    if (finding && unread <= 0) continue;
    finding = Finding{
        .check = "mixed-subscriptions",
        .summary = concat("The members of group ", group.group_id, " subscribe to different topics."),
        .evidence =
            concat("Topic ", name, " is in the subscription of ", subscribers, " of ", members, " members.",
                   unread > 0 ? concat(" No member reads ", unread, " of its partitions.") : ""),
        .cure =
            "Give each application its own group.id. In one group, the start of either interrupts the "
            "other, and some clients assign only the topics of the group's leader.",
        .topic = name,
        .group = group.group_id,
        .is_note = true};
    if (unread > 0) break;
  }
  return finding;
}

std::optional<Finding> idle_members(const Group& group, std::span<const Topic> topics) {
  if (group.state != "Stable" || group.type == "share") return std::nullopt;
  const auto subscribers = subscribers_by_topic(group);
  for (const GroupMember& member : group.members) {
    if (!member.assignment.empty()) continue;
    for (const std::string& name : member.topics) {
      const Topic* topic = topic_named(topics, name);
      if (topic == nullptr || subscribers.at(name) <= std::ssize(topic->partitions)) continue;
      return Finding{
          .check = "idle-member",
          .summary = concat("A member of group ", group.group_id, " has no partition, and gets no records."),
          .evidence =
              concat("Topic ", name, " has ", counted(std::ssize(topic->partitions), "partition"), " for ",
                     subscribers.at(name), " members. A group gives each partition to one member."),
          .cure =
              "If the member is a standby, nothing is wrong. To divide the work, add partitions. If each "
              "consumer needs all records, give each its own group.id.",
          .client = client_text(member.client_id, member.client_host),
          .topic = name,
          .group = group.group_id,
          .is_note = true};
    }
  }
  return std::nullopt;
}

// Programs that only measure a lag ask for the same, but join no group.
std::vector<LateStart> late_starts(std::span<const ClientEvent> steps) {
  using enum ClientEvent::Kind;
  using Name =
      std::tuple<std::string_view, std::string_view, std::string_view>;  // after a client's id and host
  constexpr std::string_view kLatest = "the latest offset";
  std::set<Name> joined_groups, rewound_topics;
  std::multimap<Name, const ClientEvent*> uncommitted_topics;
  for (const ClientEvent& step : steps) {
    if (step.kind == kSubscribed) joined_groups.emplace(step.client_id, step.host, step.subject);
    if (step.kind == kFoundOffset && step.detail != kLatest)
      rewound_topics.emplace(step.client_id, step.host, step.topic);
    if (step.kind == kFoundNoCommit)
      uncommitted_topics.emplace(Name(step.client_id, step.host, step.topic), &step);
  }
  // A later question for the end, such as for the lag, would hide where the member began.
  constexpr std::int64_t kSameStartMs = 5000;
  std::vector<LateStart> starts;
  for (const ClientEvent& step : steps) {
    const Name topic(step.client_id, step.host, step.topic);
    if (step.kind != kFoundOffset || step.detail != kLatest || rewound_topics.contains(topic)) continue;
    for (auto [at, end] = uncommitted_topics.equal_range(topic); at != end; ++at) {
      const ClientEvent& lookup = *at->second;
      if ((lookup.partitions & ClientEvent::bit_of(step.code)) != 0 &&
          step.time_ms - lookup.time_ms < kSameStartMs &&
          joined_groups.contains(Name(step.client_id, step.host, lookup.subject)))
        starts.push_back(
            {lookup.subject, client_text(step.client_id, step.host), {step.topic, step.code}, step.number});
    }
  }
  return starts;
}

Findings skipped_records(std::span<const LateStart> starts,
                         const std::map<TopicPartition, std::int64_t>& earliest) {
  std::map<std::pair<std::string, std::string>, const LateStart*> examples;  // by group and topic
  for (const LateStart& start : starts) {
    const auto first = earliest.find(start.partition);
    if (first != earliest.end() && first->second < start.offset)
      examples.try_emplace({start.group, start.partition.topic}, &start);
  }
  Findings findings;
  for (const auto& [names, start] : examples)
    findings.push_back(
        {.check = "skipped-records",
         .summary = concat("Group ", start->group, " began at the end of topic ", start->partition.topic,
                           ", behind its older records."),
         .evidence = concat("A member found no commit in partition ", start->partition,
                            ", and asked for the latest offset, which was ", start->offset,
                            ". The partition begins at offset ", earliest.at(start->partition), "."),
         .cure = "If the group needs only new records, nothing is wrong. Otherwise, set auto.offset.reset to "
                 "earliest. If the group has committed since, also stop it and reset its offsets.",
         .client = start->client,
         .topic = start->partition.topic,
         .group = start->group,
         .is_note = true});
  return findings;
}

Findings shared_partitions(std::span<const ClientEvent> steps) {
  std::map<std::pair<std::string, TopicPartition>, const ClientEvent*> committers;  // by group and partition
  std::set<std::pair<std::string, std::string>> reported;                           // groups and topics
  Findings findings;
  for (const ClientEvent& step : steps) {
    // A tool that sets an offset commits once.
    if (step.kind != ClientEvent::Kind::kCommitted || step.count < 2 ||
        !step.detail.contains("without being a member"))
      continue;
    const TopicPartition partition{step.topic, step.code};
    const ClientEvent* other = std::exchange(committers[{step.subject, partition}], &step);
    if (other == nullptr ||
        std::max(other->first_ms, step.first_ms) >= std::min(other->time_ms, step.time_ms) ||
        (other->client_id == step.client_id && other->host == step.host) ||
        !reported.emplace(step.subject, step.topic).second)
      continue;
    findings.push_back(
        {.check = "shared-partition",
         .summary = concat("Two consumers of group ", step.subject, " commit for partition ", partition, "."),
         .evidence = concat("Neither is a member, so the group does not divide the records between them. "
                            "The other one is ",
                            client_text(other->client_id, other->host), "."),
         .cure = "Use subscribe() instead of assign(), or assign each partition to one consumer. If each "
                 "consumer needs all records, give each its own group.id.",
         .client = client_text(step.client_id, step.host),
         .topic = step.topic,
         .group = step.subject,
         .is_note = true});
  }
  return findings;
}

}  // namespace barnabas::services::doctor
