#include "services/doctor/group_rules.h"

#include <algorithm>
#include <ranges>

#include "common/strings/text.h"
#include "services/doctor/fetch_groups.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

using cluster::PartitionProgress;

// What the members at one host have done.
struct HostActivity {
  std::int64_t absent = 0;    // members that have left and not returned
  std::int64_t returns = 0;   // joins after such a departure
  std::int64_t failures = 0;  // departures after a timeout
  std::int64_t changes = 0;
  std::int64_t joined_ms = 0;
  const ClientEvent* last_departure = nullptr;
  const ClientEvent* last_change = nullptr;
};

// Clients other than Java's leave without a reason. Their rebalance timeout is max.poll.interval.ms.
bool may_have_missed_poll(const ClientEvent& departure, std::int64_t joined_ms) {
  return joined_ms != 0 && departure.number > 0 && departure.time_ms - joined_ms >= departure.number;
}

// The first poll returns a few seconds after the join.
bool missed_first_poll(const ClientEvent& departure, std::int64_t joined_ms) {
  return may_have_missed_poll(departure, joined_ms) &&
         departure.time_ms - joined_ms < departure.number + 15'000;
}

std::int64_t size_change(const ClientEvent& cause) {
  return cause.kind == ClientEvent::Kind::kLeft ? -1 : cause.kind == ClientEvent::Kind::kJoined ? 1 : 0;
}

// A member may have joined since the causes were collected. So the present size counts only if the samples
// have seen members all the time.
std::int64_t size_before_causes(const GroupFacts& facts) {
  std::int64_t change = 0, least = 0;
  for (const ClientEvent& cause : facts.causes) least = std::min(least, change += size_change(cause));
  const cluster::GroupProgress& progress = facts.progress;
  const bool was_occupied = !facts.causes.empty() && progress.empty_ms == 0 && progress.occupied_ms != 0 &&
                            progress.occupied_ms < facts.causes.front().time_ms;
  return std::max(-least, was_occupied ? std::ssize(facts.group.members) - change : 0);
}

// How often a member has joined after one had left, since that time.
std::int64_t restarts_since(const GroupFacts& facts, std::int64_t since_ms) {
  std::int64_t restarts = 0;
  bool has_left = false;
  for (const ClientEvent& cause : facts.causes) {
    if (cause.time_ms < std::max(since_ms, facts.now_ms - ClientEvents::kRecentMs)) continue;
    if (cause.kind == ClientEvent::Kind::kLeft) has_left = true;
    if (cause.kind == ClientEvent::Kind::kJoined && std::exchange(has_left, false)) ++restarts;
  }
  return restarts;
}

// For how long records have waited in the partition, counted from `since_ms` at the earliest.
std::int64_t waited_ms(const GroupFacts& facts, const PartitionProgress& own, std::int64_t since_ms = 0) {
  return own.waiting_ms == 0 ? 0 : facts.sampled_ms - std::max(own.waiting_ms, since_ms);
}

bool is_busy(const GroupFacts& facts, const PartitionProgress& own) {
  return own.busy_ms != 0 && facts.sampled_ms - own.busy_ms < facts.patience_ms;
}

// The steps of this kind by any client of the group. They include the ranges that its members have fetched.
std::vector<const ClientEvent*> steps_of_group(const GroupFacts& facts, ClientEvent::Kind kind) {
  std::vector<const ClientEvent*> found;
  for (const ClientEvent& step : facts.observed.steps)
    if (step.kind == kind && step.subject == facts.group.group_id) found.push_back(&step);
  return found;
}

std::vector<const ClientEvent*> steps_of_group(const GroupFacts& facts, ClientEvent::Kind kind,
                                               const TopicPartition& partition) {
  auto found = steps_of_group(facts, kind);
  std::erase_if(found, [&](const ClientEvent* step) {
    return step->topic != partition.topic || step->code != partition.partition;
  });
  return found;
}

bool was_sent_records(const ClientEvent* range) {
  return range->partitions != 0;
}

// Whether the group's fetches have stopped below the start, at records that it had not read before.
bool has_stopped_below(const GroupFacts& facts, const TopicPartition& partition, std::int64_t start) {
  const auto ranges = steps_of_group(facts, ClientEvent::Kind::kFetchedRange, partition);
  const auto commits = steps_of_group(facts, ClientEvent::Kind::kFoundCommit, partition);
  return std::ranges::any_of(ranges, [&](const ClientEvent* range) {
    // A connection without a known group can be the member's.
    const auto continues = [&](const ClientEvent& other) {
      const bool may_be_own = other.subject.empty()
                                  ? other.client_id == range->client_id && other.host == range->host
                                  : other.subject == range->subject;
      return other.kind == range->kind && other.topic == range->topic && other.code == range->code &&
             may_be_own && other.number <= end_of(*range) && end_of(other) > end_of(*range);
    };
    const auto was_beyond = [&](const ClientEvent* commit) {
      return commit->number >= start && commit->time_ms <= range->first_ms + kClocksMs;
    };
    return end_of(*range) < start && std::ranges::none_of(facts.observed.steps, continues) &&
           std::ranges::none_of(commits, was_beyond);
  });
}

Finding stuck_member(const GroupFacts& facts, const GroupMember& member, const TopicPartition& partition,
                     std::int64_t partitions, std::int64_t lag) {
  const std::string& id = facts.group.group_id;
  const PartitionProgress& own = facts.progress.partitions.at(partition);
  Finding finding{
      .check = "stuck-consumer",
      .summary = concat("A consumer of group ", id, " commits no progress."),
      .evidence = concat(own.offset ? concat("It has stayed at offset ", *own.offset, " of partition ")
                                    : "It has not made its first commit in partition ",
                         partition, " for ", duration_text(waited_ms(facts, own, own.owned_ms)),
                         ", although it is still a member. Its lag is ", lag, " in ",
                         counted(partitions, "partition"), "."),
      .cure =
          "If the application commits rarely, has paused the partition or delays a retry, nothing is "
          "wrong. Otherwise, look at the client's log. It may fail on a record, wait for another "
          "service, or never commit. After a restart, it gets the records since its last commit again.",
      .client = client_text(member.client_id, member.client_host),
      .topic = partition.topic,
      .group = id,
      .causes = {{.check = "rebalancing-group", .group = id}, {.check = "stuck-consumer", .group = id}}};
  if (const auto commits = steps_of_group(facts, ClientEvent::Kind::kCommitted, partition); !commits.empty())
    finding.evidence += concat(
        " The group's last commit there was ",
        duration_text(facts.now_ms - std::ranges::max(commits, {}, &ClientEvent::time_ms)->time_ms), " ago.");
  if (const std::int64_t restarts = restarts_since(facts, own.waiting_ms); restarts > 0)
    finding.evidence +=
        concat(" Members have left and returned ", counted(restarts, "time"), " while the records waited.");
  if (facts.group.type == "share")
    finding.cure += " The log of the partition's leader says if the group waits for its dead-letter topic.";
  return finding;
}

Finding failure_of(const GroupFacts& facts, const ClientEvent& departure, std::string_view summary,
                   std::string_view evidence) {
  return {.check = "failing-consumer",
          .summary = concat("A consumer of group ", facts.group.group_id, summary),
          .evidence = concat(evidence, " The last departure: ", departure.detail),
          .cure =
              "Look at the client's log. It may fail on a record, take longer than max.poll.interval.ms for "
              "one poll, or end without a commit.",
          .client = client_text(departure.client_id, departure.host),
          .group = facts.group.group_id};
}

std::optional<Finding> failure_before_first_commit(const GroupFacts& facts, const ClientEvent& departure) {
  auto ranges = steps_of_group(facts, ClientEvent::Kind::kFetchedRange);
  std::erase_if(ranges, [&](const ClientEvent* range) {
    return range->topic != departure.topic || !was_sent_records(range) || range->first_ms > departure.time_ms;
  });
  // The deletion of a topic also deletes its offsets. Kafka's console consumer commits nothing unless it is
  // given a group.
  if (ranges.empty() || !steps_of_group(facts, ClientEvent::Kind::kCommitted).empty() ||
      facts.group.group_id.starts_with("console-consumer-"))
    return std::nullopt;
  // A member may have waited long for its first records.
  const std::int64_t sent_ms = std::ranges::min(ranges, {}, &ClientEvent::time_ms)->time_ms;
  std::int64_t joined_ms = 0;
  for (const ClientEvent* cause = facts.causes.data(); cause != &departure; ++cause)
    if (cause->kind == ClientEvent::Kind::kJoined) joined_ms = cause->time_ms;
  const bool missed_poll = missed_first_poll(departure, joined_ms);
  const bool has_received = std::ranges::any_of(ranges, [](const auto* range) { return range->count > 0; });
  const bool is_gone = has_received && facts.group.members.empty() &&
                       (has_timed_out(departure) || missed_poll) &&
                       facts.now_ms - departure.time_ms >= facts.patience_ms / 4;
  const std::int64_t restarts = restarts_since(facts, sent_ms);
  const bool cycles = restarts >= std::max<std::int64_t>(std::ssize(facts.group.members), 1) + 2;
  if (!is_gone && !cycles) return std::nullopt;
  Finding finding =
      failure_of(facts, departure, " ends before its first commit.",
                 concat("Its client id has fetched records of topic ", departure.topic,
                        ", but the group has no offset. ",
                        cycles        ? concat("Its members have left and returned ", restarts, " times.")
                        : missed_poll ? "Its last member left as soon as its max.poll.interval.ms had passed."
                                      : "Its last member timed out."));
  finding.topic = departure.topic;
  return finding;
}

}  // namespace

const ClientEvent* last_departure(std::span<const ClientEvent> causes) {
  for (const ClientEvent& cause : causes | std::views::reverse)
    if (cause.kind == ClientEvent::Kind::kLeft) return &cause;
  return nullptr;
}

// A start, a stop and a rolling restart are no findings: no member returns more than once in them. Neither is
// a job that leaves the group empty after each run, because it interrupts no other member.
std::optional<Finding> rebalancing(const GroupFacts& facts) {
  using enum ClientEvent::Kind;
  const Group& group = facts.group;
  std::int64_t size = size_before_causes(facts);
  std::map<std::string_view, HostActivity> hosts;
  std::int64_t comings_and_goings = 0;
  for (const ClientEvent& cause : facts.causes) {
    size += size_change(cause);
    if (facts.now_ms - cause.time_ms > ClientEvents::kRecentMs || cause.host.empty()) continue;
    HostActivity& host = hosts[cause.host];
    if (cause.kind == kChanged) {
      ++host.changes;
      host.last_change = &cause;
      continue;
    }
    ++comings_and_goings;
    if (cause.kind == kLeft) {
      ++host.absent;
      host.failures += has_timed_out(cause) || missed_first_poll(cause, host.joined_ms) ? 1 : 0;
      host.last_departure = &cause;
      if (size <= 0 && !has_timed_out(cause) && !may_have_missed_poll(cause, host.joined_ms)) hosts.clear();
      continue;
    }
    host.joined_ms = cause.time_ms;
    if (host.absent == 0) continue;
    --host.absent;
    ++host.returns;
  }
  for (const auto& entry : hosts) {
    const HostActivity& host = entry.second;
    const std::int64_t present = std::ranges::count(
        group.members, entry.first, [](const GroupMember& member) { return plain_host(member.client_host); });
    const std::int64_t members = std::max<std::int64_t>(present + host.absent, 1);
    const bool cycles = host.returns >= members + 3;
    // With cooperative assignors, members ask again after each change of the group.
    if (!cycles && host.changes < 3 * comings_and_goings + 10) continue;
    const ClientEvent& last = cycles ? *host.last_departure : *host.last_change;
    return Finding{.check = "rebalancing-group",
                   .summary = concat("Group ", group.group_id, " keeps rebalancing."),
                   .evidence = concat("Members at ", entry.first,
                                      cycles ? " have left and returned " : " have asked for a rebalance ",
                                      cycles ? host.returns : host.changes,
                                      " times in the last 15 minutes. The last time: ", last.detail),
                   .cure = cycles
                               ? "Check whether the client restarts, or creates a consumer for each task. If "
                                 "it takes long between polls, raise max.poll.interval.ms or lower "
                                 "max.poll.records. With group.instance.id, a "
                                 "restart causes no rebalance."
                               : "Subscribe once, and give all members of the group the same subscription.",
                   .client = client_text(last.client_id, last.host),
                   .group = group.group_id,
                   .causes = {{.check = "failing-consumer", .group = group.group_id}},
                   .is_note = cycles && host.failures * 2 < host.returns};  // as in repeated deployments
  }
  return std::nullopt;
}

std::optional<Finding> failing_consumer(const GroupFacts& facts) {
  const ClientEvent* departure = last_departure(facts.causes);
  if (departure == nullptr || facts.now_ms - departure->time_ms > ClientEvents::kRecentMs ||
      facts.group.type == "share")
    return std::nullopt;
  const auto& partitions = facts.progress.partitions;
  if (std::ranges::none_of(partitions, [](const auto& entry) { return entry.second.offset.has_value(); }))
    return failure_before_first_commit(facts, *departure);
  // A command that a person repeats can look the same, so this takes more restarts, and they must go on.
  if (facts.now_ms - departure->time_ms > facts.patience_ms ||
      std::ranges::any_of(partitions, [&](const auto& entry) { return is_busy(facts, entry.second); }))
    return std::nullopt;
  for (const auto& [partition, own] : partitions) {
    if (!own.offset || waited_ms(facts, own) < facts.patience_ms ||
        (partition.topic != departure->topic && !facts.progress.topics.contains(partition.topic)))
      continue;
    const std::int64_t restarts = restarts_since(facts, own.waiting_ms);
    if (restarts < std::max<std::int64_t>(std::ssize(facts.group.members), 1) + 5) continue;
    Finding finding = failure_of(facts, *departure, " keeps restarting without progress.",
                                 concat("The group has stayed at offset ", *own.offset, " of partition ",
                                        partition, " for ", duration_text(waited_ms(facts, own)),
                                        ", while its members have left and returned ", restarts, " times."));
    finding.is_error = true;
    finding.topic = partition.topic;
    return finding;
  }
  return std::nullopt;
}

Findings stuck_members(const GroupFacts& facts) {
  Findings findings;
  for (const GroupMember& member : facts.group.members) {
    bool works = false;
    const TopicPartition* first = nullptr;
    std::int64_t partitions = 0, lag = 0;
    for (const TopicPartition& partition : member.assignment) {
      const auto found = facts.progress.partitions.find(partition);
      if (found == facts.progress.partitions.end()) continue;
      const PartitionProgress& own = found->second;
      if (own.owner != std::hash<std::string>()(member.member_id)) continue;
      works = works || is_busy(facts, own);
      if (waited_ms(facts, own, own.owned_ms) < facts.patience_ms) continue;
      // Without a commit and without fetched records, it may have begun at the end.
      if (!own.offset &&
          std::ranges::none_of(steps_of_group(facts, ClientEvent::Kind::kFetchedRange, partition),
                               was_sent_records))
        continue;
      if (partitions++ == 0) first = &partition;
      lag += own.lag();
    }
    // A member that works through a backlog lets its other partitions wait.
    if (first != nullptr && !works) findings.push_back(stuck_member(facts, member, *first, partitions, lag));
  }
  return findings;
}

// Compares the lowest lags in the thirds of the time, so that bursts and the rhythm of commits do not count.
std::optional<Finding> growing_lag(const GroupFacts& facts) {
  constexpr std::size_t kMinPoints = 6;
  std::span<const cluster::LagPoint> points = facts.progress.lags;
  if (points.size() < kMinPoints || facts.group.members.empty()) return std::nullopt;
  const cluster::LagPoint& last = points.back();
  while (points.size() > kMinPoints && last.time_ms - points[1].time_ms >= facts.patience_ms)
    points = points.subspan(1);
  const std::int64_t span_ms = last.time_ms - points.front().time_ms;
  if (span_ms < facts.patience_ms || facts.sampled_ms - last.time_ms > span_ms / 2) return std::nullopt;
  const auto lowest = [&](std::size_t third) {
    const std::size_t begin = points.size() * third / 3, end = points.size() * (third + 1) / 3;
    return std::ranges::min(points.subspan(begin, end - begin), {}, &cluster::LagPoint::lag).lag;
  };
  const std::int64_t read = last.read - points.front().read, growth = last.lag - points.front().lag;
  const auto in_a_minute = [span_ms](std::int64_t offsets) { return offsets * kMinuteMs / span_ms; };
  const bool grows = std::min(lowest(1) - lowest(0), lowest(2) - lowest(1)) > read / 60 &&
                     last.lag > points[points.size() * 2 / 3].lag;
  if (!grows || read <= 0) return std::nullopt;
  const double behind_ms =
      static_cast<double>(last.lag) * static_cast<double>(span_ms) / static_cast<double>(read);
  if (behind_ms < static_cast<double>(facts.patience_ms) / 4) return std::nullopt;
  const TopicPartition* worst = nullptr;
  std::int64_t worst_lag = -1, partitions = 0;
  for (const auto& [partition, own] : facts.progress.partitions) {
    if (!facts.progress.topics.contains(partition.topic)) continue;
    ++partitions;
    if (own.lag() > worst_lag) std::tie(worst, worst_lag) = std::pair(&partition, own.lag());
  }
  // If all other partitions keep up, one stands still, and more members would not help.
  const bool has_backlog = std::ranges::any_of(facts.progress.partitions,
                                               [&](const auto& one) { return is_busy(facts, one.second); });
  if (worst == nullptr || !has_backlog) return std::nullopt;
  const std::string& id = facts.group.group_id;
  const std::int64_t members = std::ssize(facts.group.members);
  Finding finding{
      .check = "growing-lag",
      .summary = concat("Group ", id, " falls further and further behind."),
      .evidence = concat("In the ", duration_text(span_ms), " up to its last commit, its lag has grown from ",
                         points.front().lag, " to ", last.lag, ". It reads ", in_a_minute(read),
                         " offsets a minute, and producers write ", in_a_minute(read + growth), ". It has ",
                         counted(members, "member"), " for ", counted(partitions, "partition"), "."),
      .cure = members < partitions || facts.group.type == "share"
                  ? "Add members to the group, or let them process records faster."
                  : "Let the members process records faster. More members help only with more partitions.",
      .topic = worst->topic,
      .group = id,
      .causes = {{.check = "failing-consumer", .group = id},
                 {.check = "rebalancing-group", .group = id},
                 {.check = "stuck-consumer", .group = id}}};
  if (worst_lag > last.lag / 2) finding.causes.push_back({.check = "hot-partition", .topic = worst->topic});
  return finding;
}

// A job leaves as soon as it has done its work. A service stays, and ends by a stop or a timeout.
std::optional<Finding> empty_group(const GroupFacts& facts) {
  const cluster::GroupProgress& progress = facts.progress;
  if (!facts.group.members.empty() || progress.empty_ms == 0) return std::nullopt;
  const ClientEvent* departure = last_departure(facts.causes);
  std::int64_t idle_ms = progress.occupied_ms;  // since when it had no backlog
  std::int64_t lag = 0, waited = 0;
  const TopicPartition* longest = nullptr;
  for (const auto& [partition, own] : progress.partitions) {
    idle_ms = std::max(idle_ms, own.busy_ms);
    if (own.waiting_ms == 0 || !progress.topics.contains(partition.topic)) continue;
    lag += own.lag();
    // A member may have come and gone between two samples.
    const std::int64_t own_wait =
        waited_ms(facts, own, std::max(progress.empty_ms, departure != nullptr ? departure->time_ms : 0));
    if (own_wait > waited) std::tie(waited, longest) = std::pair(own_wait, &partition);
  }
  const bool was_service = (departure != nullptr && has_timed_out(*departure)) ||
                           progress.empty_ms - idle_ms >= facts.patience_ms / 2 ||
                           progress.empty_ms - progress.occupied_ms >= 5 * facts.patience_ms;
  if (!was_service || longest == nullptr || waited < facts.patience_ms) return std::nullopt;
  const std::string& id = facts.group.group_id;
  return Finding{
      .check = "empty-group",
      .summary = concat("Group ", id, " has lost its last member."),
      .evidence = concat("It has been empty for ", duration_text(facts.sampled_ms - progress.empty_ms),
                         ", and has a lag of ", lag, ". Records have waited in partition ", *longest, " for ",
                         duration_text(waited), ".",
                         departure != nullptr ? concat(" The last departure: ", departure->detail) : ""),
      .cure =
          "Start the consumer again. If it still runs, it may have taken longer than "
          "max.poll.interval.ms for one poll. If you do not need the group any more, delete it.",
      .client = client_text(progress.last_client_id, progress.last_host),
      .topic = longest->topic,
      .group = id,
      .causes = {{.check = "failing-consumer", .group = id}}};
}

// A member may have read beyond its commit, so its fetches decide.
Findings lost_records(const GroupFacts& facts) {
  if (facts.group.type == "share") return {};
  std::map<TopicPartition, std::int64_t> lost;
  for (const auto& [partition, own] : facts.progress.partitions) {
    const std::int64_t offsets = own.lost_to - own.lost_from;
    if (offsets > 1 && facts.now_ms - own.lost_ms <= ClientEvents::kRecentMs) lost[partition] = offsets;
  }
  for (const ClientEvent& event : facts.observed.events) {
    if (event.kind != ClientEvent::Kind::kDeletedOffset || event.number <= 1 ||
        facts.now_ms - event.time_ms > ClientEvents::kRecentMs ||
        event.time_ms < facts.progress.occupied_ms - kMinuteMs)
      continue;
    const TopicPartition partition{event.subject, event.code};
    const auto own = facts.progress.partitions.find(partition);
    if (own == facts.progress.partitions.end() ||
        !has_stopped_below(facts, partition, own->second.readable.earliest_offset))
      continue;
    if (std::ranges::any_of(facts.group.members, [&](const GroupMember& member) {
          return member.client_id == event.client_id && plain_host(member.client_host) == event.host &&
                 std::ranges::binary_search(member.assignment, partition);
        }))
      lost[partition] = std::max(lost[partition], event.number);
  }
  std::map<std::string, std::pair<std::int64_t, std::int64_t>> by_topic;  // offsets and partitions
  for (const auto& [partition, offsets] : lost) {
    by_topic[partition.topic].first += offsets;
    ++by_topic[partition.topic].second;
  }
  const std::string& id = facts.group.group_id;
  Findings findings;
  for (const auto& [topic, sums] : by_topic)
    findings.push_back(
        {.check = "lost-records",
         .summary = concat("Records of topic ", topic, " were deleted before group ", id, " read them."),
         .evidence = concat(
             "Retention or an administrator has moved the start of the log past the group's position, by ",
             counted(sums.first, "offset"), " in ", counted(sums.second, "partition"), "."),
         .cure = "The group cannot get these records any more, and continues as its auto.offset.reset says. "
                 "Raise the topic's retention.ms or retention.bytes, or let the group read sooner. If you do "
                 "not need the group any more, delete it.",
         .topic = topic,
         .group = id,
         .causes = {{.check = "failing-consumer", .group = id},
                    {.check = "empty-group", .group = id},
                    {.check = "stuck-consumer", .group = id},
                    {.check = "growing-lag", .group = id}}});
  return findings;
}

Findings invalid_offsets(const GroupFacts& facts) {
  Findings findings;
  for (const auto& [partition, own] : facts.progress.partitions) {
    if (own.is_held || own.offset <= own.readable.latest_offset || facts.group.type == "share" ||
        (!findings.empty() && findings.back().topic == partition.topic))
      continue;
    findings.push_back({.check = "invalid-offset",
                        .summary = concat("Group ", facts.group.group_id,
                                          " has an offset beyond the end of partition ", partition, "."),
                        .evidence = concat("It has committed offset ", *own.offset,
                                           ", and the partition ends at ", own.readable.latest_offset, "."),
                        .cure = "Stop the group and reset its offsets, or it may skip records. Such an "
                                "offset comes from another "
                                "topic or cluster, from a log that has lost records, or from a wrong commit.",
                        .topic = partition.topic,
                        .group = facts.group.group_id});
  }
  return findings;
}

Findings waiting_readers(const GroupFacts& facts) {
  Findings findings;
  for (const auto& [partition, own] : facts.progress.partitions) {
    const bool waits =
        own.is_held && own.offset && own.waiting_ms == 0 && *own.offset <= own.readable.latest_offset;
    if (!waits || facts.group.members.empty() || !facts.progress.topics.contains(partition.topic) ||
        (!findings.empty() && findings.back().topic == partition.topic))
      continue;
    findings.push_back({.check = "waiting-consumer",
                        .summary = concat("Group ", facts.group.group_id, " waits at offset ", *own.offset,
                                          " of partition ", partition, "."),
                        .evidence = "It has read all records before the open transaction.",
                        .cure = "It continues when the transaction ends.",
                        .topic = partition.topic,
                        .group = facts.group.group_id,
                        .causes = {{.check = "blocking-transaction", .topic = partition.topic}},
                        .needs_cause = true});
  }
  return findings;
}

Findings rewound_offsets(const GroupFacts& facts) {
  const std::string& id = facts.group.group_id;
  Findings findings;
  for (const auto& [partition, own] : facts.progress.partitions) {
    if (facts.now_ms - own.rewound_ms > ClientEvents::kRecentMs ||
        (!findings.empty() && findings.back().topic == partition.topic))
      continue;
    findings.push_back(
        {.check = "rewound-offset",
         .summary =
             concat("Group ", id, " has gone back in topic ", partition.topic, ", and gets records again."),
         .evidence =
             concat("Its commit in partition ", partition, " went from offset ", own.rewound_from, " to ",
                    own.rewound_to, ", ", duration_text(facts.now_ms - own.rewound_ms), " ago."),
         .cure = "If you have reset the offsets, nothing is wrong. Otherwise, let the application commit "
                 "in the order of the offsets, and only for partitions that it still has.",
         .topic = partition.topic,
         .group = id,
         .is_note = true});
  }
  return findings;
}

std::optional<Finding> timed_out_member(const GroupFacts& facts) {
  const ClientEvent* last = nullptr;
  std::int64_t count = 0;
  for (const ClientEvent& cause : facts.causes) {
    if (!has_timed_out(cause) || facts.now_ms - cause.time_ms > ClientEvents::kRecentMs) continue;
    last = &cause;
    ++count;
  }
  if (last == nullptr) return std::nullopt;
  const std::string& id = facts.group.group_id;
  return Finding{
      .check = "timed-out-member",
      .summary = concat("A member of group ", id, " has timed out."),
      .evidence = concat("This happened ", counted(count, "time"), " in the last 15 minutes, last ",
                         duration_text(facts.now_ms - last->time_ms), " ago: ", last->detail),
      .cure =
          "Its partitions wait until the timeout, and the next member gets the records since "
          "the last commit again. Close each consumer before its process ends. If one poll "
          "takes long, raise max.poll.interval.ms or lower max.poll.records.",
      .client = client_text(last->client_id, last->host),
      .group = id,
      .causes = {{.check = "failing-consumer", .group = id},
                 {.check = "rebalancing-group", .group = id},
                 {.check = "empty-group", .group = id}},
      .is_note = true};
}

// A service waits once, and a member that joins others waits for them. So only repeated first members count.
std::optional<Finding> slow_starts(const GroupFacts& facts) {
  constexpr std::int64_t kLongWaitMs = 2500, kLeastStarts = 3;
  const auto members = steps_of_group(facts, ClientEvent::Kind::kNewMember);
  std::int64_t size = size_before_causes(facts), starts = 0, least_ms = INT64_MAX;
  const ClientEvent* last = nullptr;
  for (const ClientEvent& cause : facts.causes) {
    size += size_change(cause);
    if (cause.kind != ClientEvent::Kind::kJoined || size != 1) continue;
    const std::int64_t next_ms = &cause == &facts.causes.back() ? INT64_MAX : (&cause)[1].time_ms;
    const auto own = std::ranges::find_if(members, [&](const ClientEvent* member) {
      return member->first_ms >= cause.time_ms && member->first_ms <= next_ms;
    });
    if (own == members.end() || (*own)->first_ms - cause.time_ms < kLongWaitMs) continue;
    ++starts;
    least_ms = std::min(least_ms, (*own)->first_ms - cause.time_ms);
    last = *own;
  }
  if (starts < kLeastStarts) return std::nullopt;
  const std::string& id = facts.group.group_id;
  return Finding{
      .check = "slow-start",
      .summary = concat("Consumers of group ", id, " wait for their partitions at each start."),
      .evidence = concat("In the last 15 minutes, a member joined the empty group and waited at least ",
                         least_ms, " ms for its partitions, ", counted(starts, "time"), "."),
      .cure =
          "If it is a job that can wait, nothing is wrong. Otherwise, keep one consumer for the life "
          "of the process, set group.protocol to consumer, or lower the brokers' "
          "group.initial.rebalance.delay.ms.",
      .client = client_text(last->client_id, last->host),
      .topic = last->topic,
      .group = id,
      .causes = {{.check = "failing-consumer", .group = id}},
      .is_note = true};
}

Findings group_findings(const GroupFacts& facts) {
  Findings findings;
  for (const auto rule :
       {failing_consumer, rebalancing, empty_group, growing_lag, timed_out_member, slow_starts})
    add(findings, rule(facts));
  for (const auto rule : {stuck_members, lost_records, invalid_offsets, waiting_readers, rewound_offsets})
    add(findings, rule(facts));
  return findings;
}

}  // namespace barnabas::services::doctor
