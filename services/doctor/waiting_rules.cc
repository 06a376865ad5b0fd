// Why a consumer gets nothing.
#include <algorithm>
#include <bit>
#include <ranges>

#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "protocol/error_code.h"
#include "services/doctor/use_rules.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

using Step = ClientEvent::Kind;

// Null for a partition that the topic lacks.
const LogEnds* log_of(const TopicUse& topic, const ClientEvent& step) {
  const auto index = static_cast<std::size_t>(step.code);
  return index < topic.logs.size() ? &topic.logs[index] : nullptr;
}

bool has_records(const LogEnds& log) {
  return log.start < log.end;
}

bool asks_for_end(const ClientEvent* step) {
  return step->detail == "the latest offset";
}

// Whether the topic had records at that time, as far as the steps of its producers tell.
bool had_records(const TopicUse& topic, std::int64_t time_ms) {
  std::int64_t records = 0;
  for (const LogEnds& log : topic.logs) records += log.end - log.start;
  for (const ClientUse& client : topic.clients)
    for (const ClientEvent* sent : client.all(Step::kSent))
      if (sent->first_ms > time_ms) records -= sent->number;
  return records > 0;
}

// The last repeat that came shortly before that time; 0 if neither the first nor the last one did.
std::int64_t shortly_before(const ClientEvent& step, std::int64_t time_ms) {
  for (const std::int64_t own_ms : {step.time_ms, step.first_ms})
    if (own_ms <= time_ms + kClocksMs && own_ms > time_ms - kOneStartMs) return own_ms;
  return 0;
}

// A later question for the end, such as for the lag, replaces the answer that a range began with.
bool began_at_end(const ClientUse& client, const ClientEvent& range) {
  const auto is_at = [&](const ClientEvent* step) {
    return step->code == range.code && step->number == range.number;
  };
  if (std::ranges::any_of(client.all(Step::kFoundCommit), is_at)) return false;
  const Steps lookups = client.all(Step::kFoundOffset);
  if (std::ranges::any_of(lookups, [&](const auto* step) { return !asks_for_end(step) && is_at(step); }))
    return false;
  const Steps ranges = client.all(Step::kFetchedRange);
  const bool is_first = *std::ranges::find(ranges, range.code, &ClientEvent::code) == &range &&
                        std::ranges::none_of(client.all(Step::kFoundCommit), [&](const ClientEvent* step) {
                          return step->code == range.code && step->first_ms <= range.first_ms;
                        });
  return std::ranges::any_of(lookups, [&](const ClientEvent* step) {
    if (!asks_for_end(step) || step->code != range.code) return false;
    if (is_at(step) && range.count == 0) return true;
    return shortly_before(*step, range.first_ms) != 0 &&
           (is_at(step) || (is_first && step->count > 1 && step->number > range.number));
  });
}

// The group of the range, if it found no commit just before.
std::optional<std::string> new_group_of(const ClientUse& client, const ClientEvent& range) {
  for (const ClientEvent* step : client.all(Step::kFoundNoCommit))
    if (step->subject == range.subject && (step->partitions & ClientEvent::bit_of(range.code)) != 0 &&
        shortly_before(*step, range.first_ms) != 0)
      return range.subject;
  return std::nullopt;
}

Findings skipped_records(const TopicUse& topic, const ClientUse& client) {
  Findings findings;
  std::set<std::optional<std::string>> reported;
  for (const ClientEvent* range : client.all(Step::kFetchedRange)) {
    const LogEnds* log = log_of(topic, *range);
    if (log == nullptr || range->number <= log->start || !began_at_end(client, *range)) continue;
    const auto group = new_group_of(client, *range);
    if (!reported.insert(group).second) continue;
    Finding& finding = findings.emplace_back(topic.note("skipped-records", client));
    finding.group = group;
    finding.summary =
        concat(reader_text(group), " began at the end of topic ", topic.name, ", behind its older records.");
    finding.evidence =
        concat(group ? "The group had no commit, and its client id asked" : "It asked",
               " for the latest offset of partition ", TopicPartition{topic.name, range->code},
               ", which was ", range->number, ". The partition begins at offset ", log->start, ".");
    finding.cure =
        "If it needs only new records, nothing is wrong. Otherwise, set auto.offset.reset to earliest, or "
        "fromBeginning to true, and do not seek to the end. If its group has committed since, also stop it "
        "and reset its offsets.";
  }
  return findings;
}

std::optional<Finding> unreadable_offset(const TopicUse& topic, const ClientUse& client) {
  const auto is_refusal = [](const ClientEvent* step) {
    return step->code == protocol::wire(protocol::ErrorCode::kOffsetOutOfRange);
  };
  const Steps refusals = client.all(Step::kRefused), ranges = client.all(Step::kFetchedRange);
  const auto refusal = std::ranges::find_if(refusals, is_refusal);
  if (refusal == refusals.end()) return std::nullopt;
  Finding finding = topic.note("unreadable-offset", client);
  finding.summary =
      concat(reader_text(finding.group), " asked for an offset that topic ", topic.name, " does not have.");
  finding.evidence = concat("Its fetches got OFFSET_OUT_OF_RANGE ", counted((*refusal)->count, "time"), ".");
  for (const ClientEvent* range : ranges | std::views::reverse) {
    const LogEnds* log = log_of(topic, *range);
    if (log == nullptr || (end_of(*range) >= log->start && end_of(*range) <= log->end)) continue;
    finding.evidence += concat(" It asked for offset ", end_of(*range), " of partition ", range->code,
                               ", which begins at ", log->start, " and ends at ", log->end, ".");
    break;
  }
  finding.cure =
      "Retention has deleted an offset below the start. One beyond the end comes from a wrong seek, or from "
      "a topic or a broker that was erased. The consumer continues as its auto.offset.reset says: earliest "
      "reads all that is there, latest skips it, and none or error gets nothing.";
  finding.causes = {{.check = "lost-records", .topic = topic.name},
                    {.check = "invalid-offset", .topic = topic.name}};
  return finding;
}

std::optional<Finding> missing_partition(const TopicUse& topic, const ClientUse& client) {
  std::uint64_t asked = 0;
  for (const ClientEvent* step : client.all(Step::kFoundNoCommit))
    if (step->first_ms >= topic.deleted_ms) asked |= step->partitions;
  for (const ClientEvent* range : client.all(Step::kFetchedRange)) asked |= ClientEvent::bit_of(range->code);
  const std::int64_t highest = static_cast<std::int64_t>(std::bit_width(asked)) - 1;
  if (highest < std::ssize(topic.logs)) return std::nullopt;
  Finding finding = topic.note("missing-partition", client);
  finding.summary =
      concat("A consumer asks for partition ", highest, " of topic ", topic.name, ", which does not exist.");
  finding.evidence = concat("The topic has ", counted(std::ssize(topic.logs), "partition"), ".");
  finding.cure = "Partitions count from 0. Assign one that exists, use subscribe(), or add partitions.";
  return finding;
}

// A program that measures the lag asks for the end, and joins no group.
std::optional<Finding> no_fetch(const TopicUse& topic, const ClientUse& client) {
  if (!client.all(Step::kFetchedRange).empty() || client.last(Step::kRead) != nullptr ||
      client.last(Step::kLargeMessage) != nullptr)
    return std::nullopt;
  const auto names_topic = [&](const ClientEvent* step) { return step->topic == topic.name; };
  const Steps lookups = client.all(Step::kFoundOffset), assignments = client.all(Step::kAssigned);
  const auto assigned = std::ranges::find_if(assignments, names_topic);
  const ClientEvent* farewell = client.last(Step::kSignedOff);
  const bool has_left = client.is_gone() || farewell != nullptr;
  // Tools also look up offsets and leave.
  const bool has_position = !has_left && !lookups.empty() && std::ranges::none_of(lookups, asks_for_end);
  const ClientEvent* ready = assigned != assignments.end() ? *assigned
                             : has_position                ? lookups.front()
                                                           : nullptr;
  // A tool that describes a group also looks for it.
  const auto has_worked = [](const ClientEvent* step) {
    return step->kind == Step::kSent || (step->kind == Step::kDisconnected && step->code != 0);
  };
  const bool began_to_join =
      client.last(Step::kFoundCoordinator) != nullptr && assignments.empty() && lookups.empty() &&
      client.last(Step::kCommitted) == nullptr && client.last(Step::kFoundCommit) == nullptr &&
      (client.last(Step::kSubscribed) != nullptr || std::ranges::none_of(client.steps, has_worked));
  if (ready != nullptr ? !has_left && !topic.has_lasted(ready->first_ms) : !has_left || !began_to_join)
    return std::nullopt;
  // Its ranges may be too old, or of partitions that have none.
  const ClientEvent* idle = client.last(Step::kReadNothing);
  if (idle != nullptr && ready != nullptr && idle->time_ms >= ready->first_ms) return std::nullopt;
  const ClientEvent* last = farewell != nullptr ? farewell : client.last(Step::kDisconnected);
  if (!had_records(topic, has_left ? last->time_ms : topic.now_ms)) return std::nullopt;
  Finding finding = topic.note("no-fetch", client);
  finding.summary = concat("A consumer of topic ", topic.name,
                           has_left ? " ended before it asked" : " has not asked", " for records.");
  finding.evidence =
      concat(ready == nullptr                 ? "It looked for its group, and ended before it got partitions."
             : ready->kind == Step::kAssigned ? "It got partitions, and sent no fetch."
                                              : "It looked up its position, and sent no fetch.",
             " The topic has records.");
  finding.cure =
      "Call poll() in a loop, with a timeout above 0, or start the consumer's run(). The first polls only "
      "join the group, which can take seconds. Check that the partitions are not paused, and that a "
      "callback for rebalances assigns them and returns.";
  finding.causes = {{.check = "stuck-consumer", .topic = topic.name},
                    {.check = "unreached-address"},
                    {.check = "denied-client", .topic = topic.name}};
  return finding;
}

// The last range of each partition.
std::map<std::int32_t, const ClientEvent*> positions_of(const ClientUse& client) {
  std::map<std::int32_t, const ClientEvent*> positions;
  for (const ClientEvent* range : client.all(Step::kFetchedRange)) positions[range->code] = range;
  return positions;
}

std::optional<Finding> read_before(const TopicUse& topic, const ClientUse& client) {
  const Steps commits = client.all(Step::kFoundCommit);
  const ClientEvent* example = nullptr;
  for (const auto& [partition, range] : positions_of(client)) {
    const LogEnds* log = log_of(topic, *range);
    if (log == nullptr || range->count > 0 || range->number != log->end) return std::nullopt;
    if (!has_records(*log)) continue;
    const auto found = std::ranges::find_if(commits, [&](const ClientEvent* commit) {
      return commit->code == range->code && commit->number == log->end &&
             shortly_before(*commit, range->first_ms) != 0;
    });
    if (found == commits.end()) return std::nullopt;
    example = *found;
  }
  if (example == nullptr) return std::nullopt;
  Finding finding = topic.note("read-before", client);
  finding.group = example->subject;
  finding.summary = concat("A consumer of group ", example->subject,
                           " began after all records of its partitions in topic ", topic.name, ".");
  finding.evidence = concat("It continued at the commits of its group, such as offset ", example->number,
                            " in partition ", example->code, ". No record has arrived since.");
  finding.cure =
      "If it waits for new records, nothing is wrong. auto.offset.reset and fromBeginning apply only to a "
      "group without a commit. To read again, use a new group.id, or reset the group's offsets.";
  return finding;
}

std::optional<Finding> open_transaction(const TopicUse& topic, const ClientUse& client) {
  if (client.last(Step::kMetTransaction) == nullptr) return std::nullopt;
  for (const ClientUse& writer : topic.clients)
    for (const ClientEvent* sent : writer.all(Step::kSent))
      if (sent->code == ClientEvent::kInTransaction && !topic.has_lasted(sent->time_ms)) return std::nullopt;
  for (const auto& [partition, range] : positions_of(client)) {
    const LogEnds* log = log_of(topic, *range);
    if (log == nullptr || log->stable_end >= log->end || end_of(*range) < log->stable_end ||
        !topic.has_lasted(std::max(range->time_ms, client.last(Step::kMetTransaction)->first_ms)))
      continue;
    Finding finding = topic.note("open-transaction", client);
    finding.summary =
        concat(reader_text(finding.group), " waits for an open transaction in topic ", topic.name, ".");
    finding.evidence =
        concat("It reads only committed records. In partition ", partition,
               ", a transaction holds back the offsets from ", log->stable_end, " to ", log->end, ".");
    finding.cure =
        "Let the producer commit or abort its transaction. If the producer has ended, the broker aborts it "
        "after transaction.timeout.ms.";
    finding.causes = {{.check = "blocking-transaction", .topic = topic.name}};
    return finding;
  }
  return std::nullopt;
}

// It has looked up the topic, and has done nothing else.
std::optional<Finding> unsent_records(const TopicUse& topic, const ClientUse& client) {
  const auto is_idle = [](const ClientEvent* step) {
    return step->kind == Step::kConnected || step->kind == Step::kToldBrokers ||
           step->kind == Step::kFoundTopic || (step->kind == Step::kDisconnected && step->code == 0);
  };
  // librdkafka closes its first connection, and opens another for its first records.
  if (!client.is_gone() || !std::ranges::all_of(client.steps, is_idle) ||
      topic.now_ms - client.last(Step::kDisconnected)->time_ms < 3000)
    return std::nullopt;
  Finding finding = topic.note("unsent-records", client);
  finding.summary = concat("A client looked up topic ", topic.name, ", and ended without writing to it.");
  finding.evidence = "It sent no record and no fetch.";
  finding.cure =
      "If it is a tool, nothing is wrong. A producer sends in the background, so call flush() or close(), or "
      "await the send, before the process ends.";
  finding.causes = {{.check = "unreached-address"}, {.check = "misspelled-topic", .topic = topic.name}};
  return finding;
}

// The first range that the client has begun long enough ago.
const ClientEvent* lasting_range(const TopicUse& topic, const ClientUse& client) {
  const Steps ranges = client.all(Step::kFetchedRange);
  return !ranges.empty() && topic.has_lasted(ranges.front()->first_ms) ? ranges.front() : nullptr;
}

std::optional<Finding> empty_topic(const TopicUse& topic) {
  if (std::ranges::any_of(topic.logs, [](const LogEnds& log) { return log.end > 0; })) return std::nullopt;
  for (const ClientUse& client : topic.clients) {
    const ClientEvent* range = lasting_range(topic, client);
    if (range == nullptr) continue;
    Finding finding = topic.note("empty-topic", client);
    finding.summary = concat("Topic ", topic.name, " has never got a record.");
    finding.evidence =
        concat("A consumer began to wait for one ", duration_text(topic.now_ms - range->first_ms), " ago.");
    finding.cure =
        "If no producer has started yet, nothing is wrong. Otherwise, check the producer. It must use this "
        "topic and this cluster, call flush() before it ends, and check the result of each send.";
    for (const std::string_view check :
         {"misspelled-topic", "large-records", "invalid-records", "denied-client", "unsent-records"})
      finding.causes.push_back({.check = check, .topic = topic.name});
    return finding;
  }
  return std::nullopt;
}

std::optional<Finding> unread_partitions(const TopicUse& topic) {
  const ClientUse* reader = nullptr;
  std::set<std::int32_t> read;
  for (const ClientUse& client : topic.clients) {
    for (const ClientEvent* range : client.all(Step::kFetchedRange)) read.insert(range->code);
    const ClientEvent* range = lasting_range(topic, client);
    // A partition that it has finished earlier would be missing from the steps.
    if (range != nullptr && topic.now_ms - range->first_ms < ClientEvents::kRecentMs &&
        client.last(Step::kAssigned) == nullptr)
      reader = &client;
  }
  std::vector<std::int32_t> unread;
  for (std::size_t index = 0; index < std::min(topic.logs.size(), ClientEvent::kPartitionsWithRanges);
       ++index)
    if (const auto number = static_cast<std::int32_t>(index);
        has_records(topic.logs[index]) && !read.contains(number))
      unread.push_back(number);
  if (reader == nullptr || unread.empty()) return std::nullopt;
  Finding finding = topic.note("unread-partition", *reader);
  finding.summary = concat("A consumer reads only a part of the partitions of topic ", topic.name, ".");
  finding.evidence = concat(
      "It chooses its partitions itself. These have records, and no client has fetched "
      "from them in the last 15 minutes: ",
      joined(unread), ".");
  finding.cure = "To get all records, subscribe with a group.id, or assign every partition.";
  return finding;
}

}  // namespace

Findings waiting_findings(const TopicUse& topic) {
  Findings findings;
  for (const ClientUse& client : topic.clients) {
    add(findings, skipped_records(topic, client));
    for (const auto rule :
         {unreadable_offset, missing_partition, no_fetch, read_before, open_transaction, unsent_records})
      add(findings, rule(topic, client));
  }
  add(findings, empty_topic(topic));
  add(findings, unread_partitions(topic));
  return findings;
}

}  // namespace barnabas::services::doctor
