// Why a consumer gets records twice.
#include <algorithm>
#include <array>
#include <cctype>
#include <ranges>
#include <utility>

#include "common/function_ref.h"
#include "common/strings/text.h"
#include "protocol/error_code.h"
#include "services/doctor/use_rules.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

// A range that has offsets of an earlier one.
struct Repeat {
  const ClientEvent* earlier = nullptr;
  const ClientEvent* later = nullptr;
  std::int64_t times = 0;  // of all partitions

  std::int64_t from() const { return std::max(earlier->number, later->number); }
  // The later range has asked for what was sent, even if it has not confirmed that.
  std::int64_t to() const {
    return std::min(end_of(*earlier),
                    std::max(end_of(*later), later->number + (later->partitions != 0 ? 1 : 0)));
  }
  bool is_of_one_connection() const { return connection_of(*earlier) == connection_of(*later); }
};

// The last one among the ranges that `counts` accepts. An offset may be fetched `allowed` times.
Repeat last_repeat(const Steps& ranges, FunctionRef<bool(const Repeat&)> counts, std::size_t allowed = 1) {
  Repeat last;
  for (auto later = ranges.begin(); later != ranges.end(); ++later) {
    Repeat found;
    std::size_t overlaps = 0;
    for (const ClientEvent* earlier : std::span(ranges.begin(), later)) {
      const Repeat one{earlier, *later};
      if (earlier->code != (*later)->code || one.from() >= one.to() || !counts(one)) continue;
      ++overlaps;
      found = one;
    }
    if (overlaps >= allowed) last = {found.earlier, found.later, last.times + 1};
  }
  return last;
}

struct Reason {
  std::string evidence, cure;
};

constexpr const char* kDoNotSeek =
    "If it is meant to read again, nothing is wrong. Otherwise, do not seek, or assign with an offset, at "
    "each start or rebalance.";

Finding repeated_records(const TopicUse& topic, const Repeat& repeat, std::string_view who, Reason reason) {
  const ClientEvent& later = *repeat.later;
  return {.check = "repeated-records",
          .summary = concat(who, " fetched records of topic ", topic.name, " more than once."),
          .evidence =
              concat("At least ", counted(repeat.to() - repeat.from(), "offset"), " came again, from offset ",
                     repeat.from(), " of partition ", later.code, ". ", reason.evidence),
          .cure = std::move(reason.cure),
          .client = client_text(later.client_id, later.host),
          .topic = topic.name,
          .group = later.subject.empty() ? std::nullopt : std::optional(later.subject),
          .is_note = true};
}

std::string codec_advice(const TopicUse& topic) {
  for (const ClientUse& client : topic.clients)
    for (const ClientEvent* sent : client.all(ClientEvent::Kind::kSent))
      if (!sent->detail.empty())
        return concat(" Also check that the client can decompress ", sent->detail, ".");
  return {};
}

// Clients drop what they have fetched ahead when they pause, seek or rejoin, so going back once means little.
std::optional<Finding> going_back(const TopicUse& topic, const ClientUse& client) {
  using enum ClientEvent::Kind;
  const auto rejoins = std::max<std::int64_t>({client.count(kSubscribed), client.count(kAssigned), 1}) - 1;
  std::map<std::pair<std::int32_t, std::string_view>, Steps> by_connection;
  for (const ClientEvent* range : client.all(kFetchedRange))
    by_connection[connection_of(*range)].push_back(range);
  for (const auto& [connection, ranges] : by_connection) {
    const Repeat repeat = last_repeat(ranges, [](const Repeat&) { return true; });
    if (repeat.times < 2 + rejoins * std::ssize(topic.logs)) continue;
    return repeated_records(
        topic, repeat, "A consumer",
        {concat("One connection went back to offsets that it had got, ", counted(repeat.times, "time"), "."),
         concat(
             "If the application seeks or pauses on purpose, nothing is wrong, but each seek waits for the "
             "running fetch, up to fetch.wait.max.ms. Otherwise, its handler fails and the batch is "
             "retried, or it continues at its last offset instead of the next one.",
             codec_advice(topic))});
  }
  return std::nullopt;
}

// What a group has done between the two ranges of a repeat.
struct Handover {
  bool has_asked = false;                    // for its commits
  const ClientEvent* answer = nullptr;       // for this partition; null if it is not known
  bool has_committed = false;                // in any partition
  bool had_commit = false;                   // in this partition, at any time before the later range
  const ClientEvent* last_commit = nullptr;  // in this partition, also after the later range has begun
};

Handover handover_of(const ClientUse& group, const Repeat& repeat) {
  using enum ClientEvent::Kind;
  const ClientEvent &earlier = *repeat.earlier, &later = *repeat.later;
  const auto keep_later = [](const ClientEvent*& kept, const ClientEvent* step) {
    if (kept == nullptr || step->time_ms >= kept->time_ms) kept = step;
  };
  Handover found;
  const ClientEvent *used_commit = nullptr, *no_commit = nullptr;
  bool has_found_commit = false;
  for (const ClientEvent* step : group.steps) {
    const bool is_here = step->kind == kFoundNoCommit
                             ? (step->partitions & ClientEvent::bit_of(later.code)) != 0
                             : step->code == later.code;
    if (step->kind == kCommitted) {
      const bool is_before = step->first_ms < later.first_ms;
      found.has_committed |= is_before && step->time_ms >= earlier.first_ms;
      found.had_commit |= is_before && is_here;
      if (is_here) keep_later(found.last_commit, step);
    } else if ((step->kind == kFoundCommit || step->kind == kFoundNoCommit) &&
               step->time_ms > earlier.first_ms && step->first_ms <= later.first_ms + kClocksMs) {
      found.has_asked = true;
      has_found_commit |= is_here && step->kind == kFoundCommit;
      // A step has only the answer of its last repeat.
      if (!is_here || step->time_ms > later.first_ms + kClocksMs) continue;
      keep_later(step->kind == kFoundCommit ? found.answer : no_commit, step);
      if (step->kind == kFoundCommit && step->number == later.number) used_commit = step;
    }
  }
  if (used_commit != nullptr) found.answer = used_commit;
  // One step collects all partitions that ever had no commit, so its time may be that of another partition.
  if (!has_found_commit) found.answer = no_commit;
  return found;
}

// Nothing tells whether such connections are of one program, so the note is about the client id.
std::optional<Finding> repeat_outside_groups(const TopicUse& topic, const ClientUse& client) {
  const auto shows_member = [](const ClientEvent* step) {
    using enum ClientEvent::Kind;
    return step->kind == kAssigned || (step->kind == kCommitted && step->detail.empty()) ||
           (step->kind == kFetchedRange && !step->subject.empty());
  };
  if (std::ranges::any_of(client.steps, shows_member)) return std::nullopt;
  const Repeat repeat = last_repeat(
      client.all(ClientEvent::Kind::kFetchedRange),
      [](const Repeat& one) { return !one.is_of_one_connection(); },
      std::max<std::size_t>(client.groups.size(), 1));
  if (repeat.times == 0) return std::nullopt;
  if (const Handover handover = handover_of(client, repeat); handover.had_commit && !handover.has_asked)
    return repeated_records(topic, repeat, "One client id",
                            {"It had committed there, but did not ask for its commit.", kDoNotSeek});
  const bool is_parallel = repeat.earlier->time_ms > repeat.later->first_ms;
  return repeated_records(
      topic, repeat, "One client id",
      {concat("Two connections fetched them", is_parallel ? " at the same time" : "",
              ", and the doctor sees no group that either has joined."),
       "If these are different programs, or each start loads the whole topic, nothing is wrong. Otherwise, "
       "use subscribe() with one group.id, and commit. With assign(), each consumer gets all records of the "
       "partitions that it names."});
}

// Where the commit lay that the later member found, or why it did not matter.
enum class Start : std::uint8_t { kUnasked, kBeforeCommit, kLostCommit, kLastRecord, kNoProgress, kMidway };

std::optional<Start> start_of(const TopicUse& topic, const Repeat& repeat, const Handover& handover) {
  if (!handover.has_asked) return Start::kUnasked;
  if (handover.answer == nullptr) return std::nullopt;
  // A member that works through one partition has only fetched ahead in the others.
  const Start progress = handover.has_committed ? Start::kMidway : Start::kNoProgress;
  if (handover.answer->kind == ClientEvent::Kind::kFoundNoCommit)
    return handover.had_commit ? Start::kLostCommit : progress;
  const ClientEvent &earlier = *repeat.earlier, &later = *repeat.later;
  const std::int64_t commit = handover.answer->number;
  // An answer that came after the first fetch may be that of the next rebalance.
  if (commit > later.number)
    return handover.answer->time_ms <= later.first_ms ? std::optional(Start::kBeforeCommit) : std::nullopt;
  // One member can stop before its last record by chance. Two in a row, at the end of the log, do not.
  const auto index = static_cast<std::size_t>(later.code);
  const ClientEvent* last = handover.last_commit;
  const bool stays_before_end = last != nullptr && last->time_ms >= later.time_ms &&
                                last->number + 1 == end_of(later) && index < topic.logs.size() &&
                                end_of(later) == topic.logs[index].end &&
                                topic.now_ms - later.time_ms >= 1000;
  if (commit + 1 == end_of(earlier) && stays_before_end) return Start::kLastRecord;
  return commit <= earlier.number ? progress : Start::kMidway;
}

Reason reason_for(Start start) {
  switch (start) {
    case Start::kUnasked:
      return {"The doctor has seen no request of the later member for its group's commit.", kDoNotSeek};
    case Start::kBeforeCommit:
      return {"The later fetches began before the group's commit.", kDoNotSeek};
    case Start::kLostCommit:
      return {
          "The group had committed, but the later member found no commit.",
          "The commits of a group without members expire after offsets.retention.minutes, and go when the "
          "group or the topic is deleted. Raise that setting, or keep a consumer running."};
    case Start::kLastRecord:
      return {
          "Both members committed the offset of the last record that was fetched.",
          "A commit names the next record to read. So commit the offset of the last finished record plus 1."};
    case Start::kNoProgress:
      return {"The earlier member committed nothing for them.",
              "Commit after processing, or set enable.auto.commit to true, and close the consumer before its "
              "process ends. Some clients commit only offsets that the application has stored or marked. A "
              "consumer that fails on a record, or takes longer than max.poll.interval.ms, commits nothing "
              "either."};
    case Start::kMidway:
      break;
  }
  return {"In between, the group had lost a member.",
          "Its partitions continue at their last commits, which does no harm if it had only fetched ahead. "
          "Close the consumer before its process ends, and keep each poll within max.poll.interval.ms."};
}

// By a timeout, or because it left and came back on its old connections, as librdkafka does after a missed
// poll.
bool has_lost_member(const TopicUse& topic, const ClientUse& group, const Repeat& repeat) {
  const std::int64_t end_ms = repeat.later->first_ms + kClocksMs;
  const ClientEvent* departure = nullptr;
  bool has_returned = false;
  for (const ClientEvent& event : topic.events) {
    if (event.time_ms < repeat.earlier->first_ms || event.time_ms > end_ms || event.subject != group.name)
      continue;
    if (has_timed_out(event)) return true;
    if (event.client_id != repeat.later->client_id || event.host != repeat.later->host) continue;
    if (event.kind == ClientEvent::Kind::kLeft && departure == nullptr) departure = &event;
    has_returned |= event.kind == ClientEvent::Kind::kJoined && departure != nullptr;
  }
  if (!has_returned || !repeat.is_of_one_connection()) return false;
  const ClientEvent* newcomer = group.last(ClientEvent::Kind::kNewMember);
  return newcomer != nullptr && newcomer->time_ms < departure->time_ms;
}

// A member that stays can be rebalanced before its first commit is due.
bool may_still_commit(const TopicUse& topic, const ClientUse& group, const Repeat& repeat) {
  const auto is_between = [&repeat](const ClientEvent* step) {
    return step->time_ms >= repeat.earlier->first_ms && step->first_ms <= repeat.later->first_ms + kClocksMs;
  };
  return std::ranges::none_of(group.all(ClientEvent::Kind::kSignedOff), is_between) &&
         !has_lost_member(topic, group, repeat) &&
         (group.last(ClientEvent::Kind::kCommitted) != nullptr ||
          !topic.has_lasted(repeat.earlier->first_ms));
}

// Empty if the repeat is no fault of the group, or its reason is unknown.
std::optional<Start> faulty_start(const TopicUse& topic, const ClientUse& group, const Repeat& repeat) {
  const Handover handover = handover_of(group, repeat);
  const std::optional<Start> start = start_of(topic, repeat, handover);
  // Members drop what they have fetched ahead at each rebalance, and when they close.
  if (!start || start == Start::kMidway)
    return has_lost_member(topic, group, repeat) ? std::optional(Start::kMidway) : std::nullopt;
  // A connection that goes back without asking has paused or seeks. Commits do not expire while it lasts.
  if (((start == Start::kUnasked || start == Start::kLostCommit) && repeat.is_of_one_connection()) ||
      (start == Start::kNoProgress && may_still_commit(topic, group, repeat)))
    return std::nullopt;
  return start;
}

std::optional<Finding> repeat_in_group(const TopicUse& topic, const ClientUse& group) {
  const Steps ranges = group.all(ClientEvent::Kind::kFetchedRange);
  // A pause must not hide a restart, nor a healthy rebalance a crash.
  Repeat repeat = last_repeat(ranges, [](const Repeat& one) { return !one.is_of_one_connection(); });
  if (repeat.times == 0) repeat = last_repeat(ranges, [](const Repeat&) { return true; });
  if (repeat.times != 0 && !faulty_start(topic, group, repeat))
    repeat = last_repeat(ranges, [&](const Repeat& one) { return has_lost_member(topic, group, one); });
  const auto start = repeat.times == 0 ? std::nullopt : faulty_start(topic, group, repeat);
  if (!start) return std::nullopt;
  Reason reason = reason_for(*start);
  for (const ClientEvent* refusal : group.all(ClientEvent::Kind::kRefusedInGroup)) {
    if (refusal->detail != "OffsetCommit" || refusal->time_ms < repeat.earlier->first_ms) continue;
    reason.evidence += concat(
        " A commit was refused with ",
        protocol::error_name(protocol::error_from_wire(static_cast<std::int16_t>(refusal->code))), ".");
    break;
  }
  return repeated_records(topic, repeat, reader_text(group.name), std::move(reason));
}

// The steps of each group, whatever the ids of its clients are.
std::map<std::string, ClientUse> groups_of(const TopicUse& topic) {
  std::map<std::string, ClientUse> groups;
  for (const ClientUse& client : topic.clients)
    for (const ClientEvent* step : client.steps)
      if (names_group(*step))
        groups.try_emplace(step->subject, ClientUse{step->subject}).first->second.steps.push_back(step);
  for (auto& [name, group] : groups) std::ranges::stable_sort(group.steps, {}, &ClientEvent::first_ms);
  return groups;
}

// The group's last two members that got the range's partition before it began; null if it had fewer.
std::array<const ClientEvent*, 2> last_members(const ClientUse& group, const ClientEvent& range) {
  std::array<const ClientEvent*, 2> last{};
  for (const ClientEvent* member : group.all(ClientEvent::Kind::kNewMember))
    if ((member->partitions & ClientEvent::bit_of(range.code)) != 0 &&
        member->first_ms <= range.first_ms + kClocksMs)
      last = {last[1], member};
  return last;
}

// Whether the later range began where the group had just been told to.
bool is_at_new_start(const ClientUse& group, const Repeat& repeat) {
  const ClientEvent* answer = handover_of(group, repeat).answer;
  return answer != nullptr && repeat.later->first_ms - answer->time_ms < kOneStartMs &&
         repeat.later->number ==
             (answer->kind == ClientEvent::Kind::kFoundCommit ? answer->number : repeat.earlier->number);
}

// What the group may have fetched last in the partition of `later`, if that is its own: a range of the same
// connection, or of one that began with its previous member. Empty if `later` cannot be the group's, and one
// null if it can be its first range.
Steps possible_predecessors(const ClientUse& group, const Steps& ranges, const ClientEvent& later) {
  const auto [previous, member] = last_members(group, later);
  if (member == nullptr) return {};
  Steps of_connection, of_previous;
  for (const ClientEvent* earlier : ranges)
    if (earlier->code == later.code && earlier->first_ms < later.first_ms)
      (connection_of(*earlier) == connection_of(later) ? of_connection : of_previous).push_back(earlier);
  if (!of_connection.empty()) {
    const bool is_own =
        follows(*of_connection.front(), *member) && is_at_new_start(group, {of_connection.back(), &later});
    return is_own ? Steps{of_connection.back()} : Steps{};
  }
  if (!follows(later, *member)) return {};
  std::erase_if(of_previous, [&](const ClientEvent* earlier) {
    return previous == nullptr || !follows(*earlier, *previous) ||
           earlier->first_ms + kClocksMs >= member->first_ms;
  });
  return of_previous.empty() ? Steps{nullptr} : of_previous;
}

// The faulty repeats that `later` can be. Empty if it can also be the healthy continuation of a group.
std::vector<Repeat> unexplained_repeats(const TopicUse& topic, const std::vector<const ClientUse*>& groups,
                                        const Steps& ranges, const ClientEvent& later) {
  std::vector<Repeat> repeats;
  for (const ClientUse* group : groups)
    for (const ClientEvent* earlier : possible_predecessors(*group, ranges, later)) {
      if (earlier == nullptr) return {};
      const Repeat repeat{earlier, &later};
      if (repeat.from() < repeat.to() && faulty_start(topic, *group, repeat))
        repeats.push_back(repeat);
      else if (earlier->number <= later.number)  // A healthy group does not go back before its last start.
        return {};
    }
  // A rebalance also moves partitions to connections that began long before.
  for (const ClientUse* group : groups)
    for (const Repeat& repeat : repeats)
      if (handover_of(*group, repeat).has_asked && !faulty_start(topic, *group, repeat)) return {};
  return repeats;
}

std::optional<Finding> repeat_in_unknown_group(const TopicUse& topic, const ClientUse& client,
                                               const std::map<std::string, ClientUse>& all_groups) {
  std::vector<const ClientUse*> groups;
  groups.reserve(client.groups.size());
  for (const std::string& name : client.groups) groups.push_back(&all_groups.at(name));
  const Steps ranges = client.all(ClientEvent::Kind::kFetchedRange);
  const auto lacks_group = [](const Repeat& one) {
    return one.earlier->subject.empty() || one.later->subject.empty();
  };
  if (std::ranges::all_of(ranges, [](const ClientEvent* range) { return names_group(*range); }))
    return std::nullopt;
  for (const ClientEvent* later : ranges | std::views::reverse) {
    const std::vector<Repeat> repeats = unexplained_repeats(topic, groups, ranges, *later);
    if (std::ranges::none_of(repeats, lacks_group)) continue;
    Finding finding = repeated_records(
        topic, std::ranges::min(repeats, {}, [](const Repeat& one) { return one.to() - one.from(); }),
        "One client id",
        {"A member of a group had just got the partition. The doctor cannot tell which connection is whose, "
         "because several began within 5 s.",
         "If it reads again on purpose, or had only fetched ahead, nothing is wrong. Otherwise, give each "
         "application its own client.id. The doctor then names the group and the reason."});
    finding.group = std::nullopt;
    return finding;
  }
  return std::nullopt;
}

// Without the words that have a digit, such as the parts of a UUID or a time.
std::string stem_of(std::string_view group) {
  const auto is_hex = [](unsigned char letter) { return std::isxdigit(letter) != 0; };
  std::string stem, word;
  for (const char letter : concat(group, "-")) {
    if (std::isalnum(static_cast<unsigned char>(letter)) != 0) {
      word += letter;
      continue;
    }
    if (!std::ranges::all_of(word, is_hex)) stem += word.substr(0, word.find_first_of("0123456789"));
    word.clear();
  }
  return stem;
}

// It names no group, because the user may be allowed to see only some.
std::optional<Finding> changing_group(const TopicUse& topic, const ClientUse& client) {
  constexpr std::size_t kLeastGenerated = 6;  // characters; "billing-2" is chosen by a person
  std::map<std::string, std::int64_t> by_stem;
  for (const std::string& group : client.groups)
    if (const std::string stem = stem_of(group); group.size() >= stem.size() + kLeastGenerated)
      ++by_stem[stem];
  const auto most = std::ranges::max_element(by_stem, {}, [](const auto& one) { return one.second; });
  if (most == by_stem.end() || most->second < 2) return std::nullopt;
  Finding finding = topic.note("changing-group", client);
  finding.summary =
      concat("A consumer of topic ", topic.name, " takes a new group id for each start or instance.");
  finding.evidence =
      concat("Its client id has used ", most->second, " groups whose ids differ only in their numbers.");
  finding.cure =
      "Each group gets all records, and a new one has no commit to continue at. If that is not wanted, set "
      "one fixed group.id.";
  return finding;
}

}  // namespace

Findings repeat_findings(const TopicUse& topic) {
  Findings findings;
  const std::map<std::string, ClientUse> groups = groups_of(topic);
  for (const ClientUse& client : topic.clients) {
    for (const auto rule : {going_back, repeat_outside_groups, changing_group})
      add(findings, rule(topic, client));
    add(findings, repeat_in_unknown_group(topic, client, groups));
  }
  for (const auto& [name, group] : groups) add(findings, repeat_in_group(topic, group));
  return findings;
}

}  // namespace barnabas::services::doctor
