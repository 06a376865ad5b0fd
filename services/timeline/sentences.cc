#include "services/timeline/sentences.h"

#include <algorithm>
#include <bit>

#include "common/strings/text.h"
#include "protocol/error_code.h"
#include "services/doctor/name_rules.h"
#include "services/doctor/rules.h"
#include "services/doctor/wording.h"

namespace barnabas::services::timeline {
namespace {

using doctor::counted;

std::string named(std::string_view noun, std::string_view name) {
  return concat(noun, " '", name, "'");
}

protocol::ErrorCode error_of(const Line& line) {
  return protocol::error_from_wire(static_cast<std::int16_t>(line.code));
}

// "partitions 0-2, 5 of topic 'orders'"
std::string partitions_of(const Line& line) {
  std::string text;
  for (std::uint64_t bits = line.partitions & INT64_MAX; bits != 0;) {
    const int first = std::countr_zero(bits), end = first + std::countr_one(bits >> first);
    text += concat(text.empty() ? "" : ", ", first, end > first + 1 ? concat("-", end - 1) : "");
    bits = bits >> end << end;
  }
  const bool has_more = line.partitions > INT64_MAX;
  if (has_more) text += text.empty() ? "above 62" : " and higher ones";
  if (text.empty()) return named("topic", line.topic);
  return concat(std::has_single_bit(line.partitions) && !has_more ? "partition " : "partitions ", text,
                named(" of topic", line.topic));
}

// "20 in partition 0, 7 in 1"
std::string offsets_of(const Line& line) {
  constexpr int kMaxShown = 6;
  std::string text;
  int shown = 0;
  for (const auto& [partition, offset] : line.offsets) {
    if (shown++ == kMaxShown) return text + ", and more";
    text += concat(text.empty() ? "" : ", ", offset < 0 ? "none" : concat(offset),
                   text.empty() ? " in partition " : " in ", partition);
  }
  return text;
}

bool is_refusal(const Line& line) {
  return line.kind >= ClientEvent::Kind::kRefused && line.kind <= ClientEvent::Kind::kRefusedInTransaction;
}

bool misses_topic(const Line& line) {
  return is_refusal(line) && line.detail == "Metadata" &&
         error_of(line) == protocol::ErrorCode::kUnknownTopicOrPartition;
}

bool exists(const Line& line, std::span<const Topic> topics) {
  return std::ranges::binary_search(topics, line.topic, {}, &Topic::name);
}

std::string similar_topic(const Line& line, std::span<const Topic> topics) {
  if (constexpr std::size_t kMaxCompared = 5000; topics.size() > kMaxCompared) return {};
  const auto found = std::ranges::find_if(
      topics, [&](const Topic& one) { return doctor::looks_like_typo(line.topic, one.name); });
  return found == topics.end() ? "" : concat(named(" There is a topic", found->name), ".");
}

Told tell_refusal(const Line& line, std::span<const Topic> topics) {
  const bool is_routine = protocol::is_retriable(error_of(line)) && !is_problem(line, topics);
  if (misses_topic(line))
    return {"unknown-topic", concat(named("Asked for the unknown topic", line.topic), ".",
                                    exists(line, topics) ? " It exists now." : similar_topic(line, topics))};
  return {"refused",
          concat("Its ", line.detail, " request", line.topic.empty() ? "" : named(" for topic", line.topic),
                 line.subject.empty()
                     ? ""
                     : named(line.group().empty() ? " with transactional id" : " in group", line.subject),
                 " got ", protocol::error_name(error_of(line)), ". ",
                 is_routine ? "Clients retry after that error." : protocol::error_message(error_of(line)))};
}

Told tell_event(const Line& line, std::span<const Topic> topics, std::span<const ClientEvent> mistakes) {
  using enum ClientEvent::Kind;
  if (line.kind == kJoined) return {"asked-to-join", concat(named("Asked to join group", line.subject), ".")};
  if (line.kind == kLeft)
    return {"left",
            concat(named(line.code == 0 ? "Left group" : "Was removed from group", line.subject), ".",
                   line.code == 0 ? line.detail.substr(line.detail.find('.') + 1) : " " + line.detail)};
  if (line.kind == kChanged)
    return {"rebalanced", concat(named("Group", line.subject), " was rebalanced. ", line.detail)};
  if (line.kind == kCreatedTopic)
    return {"created-topic", concat(named("Asked for the missing topic", line.topic),
                                    ", which started its automatic creation.", similar_topic(line, topics))};
  if (line.kind == kUnknownTopic)
    return {"unknown-topic", concat(named("Needs topic", line.topic), ", which cannot be created: ",
                                    protocol::error_name(error_of(line)), ".")};
  if (line.kind == kMissedAddress) return {"unreached-address", line.detail};
  if (line.kind == kDeletedOffset)
    return {"lost-records",
            concat("Asked for deleted records: partition ", line.code, named(" of topic", line.topic),
                   " begins ", counted(line.number, "offset"), " later.")};
  if (line.kind == kExpiredTransaction)
    return {"expired-transaction", concat(named("The broker aborted a transaction of", line.subject),
                                          " after its timeout of ", line.detail, ".")};
  if (const auto finding = doctor::finding_of_mistake(line, mistakes))
    return {finding->check, concat(finding->summary, " ", finding->evidence)};
  return {"refused-member", concat(named("Group", line.subject), " refused it, because it is not a member.")};
}

Told tell_traffic(const Line& line) {
  using enum ClientEvent::Kind;
  if (line.kind == kSent) {
    const std::string_view acks = line.code == ClientEvent::kInTransaction ? ", as part of a transaction"
                                  : line.code == 0                         ? ", with acks=0"
                                  : line.code == 1                         ? ", with acks=1"
                                                                           : "";
    return {"sent", concat("Sent ", line.number == 0 ? "records" : counted(line.number, "record"), " to ",
                           partitions_of(line), line.detail.empty() ? "" : ", compressed with ", line.detail,
                           acks, ".")};
  }
  if (line.kind == kRead)
    return {"fetched",
            concat("Fetched ", counted(line.number, "byte"), " from ", partitions_of(line), ".",
                   line.code == 0 ? "" : " They include aborted transactions, whose records it skips.")};
  if (line.kind == kMetTransaction)
    return {"met-transaction",
            concat("Got nothing from ", partitions_of(line),
                   ", because a transaction was open there, and it reads only committed records.")};
  if (line.kind == kLargeMessage)
    return {"large-message",
            concat("Had a ", line.detail, " message of more than 1 MiB, which the proxy passed on unread.")};
  return {"fetched-nothing", "Asked for records, and got no new ones."};
}

}  // namespace

Told tell(const Line& line, std::span<const Topic> topics, std::span<const ClientEvent> mistakes) {
  using enum ClientEvent::Kind;
  const std::string group = named("group", line.subject), topic = named("topic", line.topic);
  switch (line.kind) {
    case kConnected:
      return {"connected", concat("Connected to listener ", line.subject, line.detail, ".")};
    case kToldBrokers:
      return {"told-addresses", concat(line.number == 1 ? "Was told the address " : "Was told the addresses ",
                                       line.detail, ".")};
    case kChangedTopic:
      return {"changed-topic", concat("Its ", line.detail, " request for ", topic, " succeeded.")};
    case kFoundTopic:
      return {"found-topic", concat("Found ", topic, ", with ", counted(line.code, "partition"), ".")};
    case kFoundCoordinator:
      return {"found-coordinator", concat("Was told that ", line.detail, " coordinates ", group, ".")};
    case kSubscribed:
      return {"joined", concat("Joined ", group,
                               line.code != 0       ? " with a pattern"
                               : line.topic.empty() ? ""
                                                    : " for " + topic,
                               ".")};
    case kAssigned:
      return {"assigned", concat("Was assigned ", line.topic.empty() ? "nothing" : partitions_of(line),
                                 " in ", group, ".")};
    case kFoundNoCommit:
      return {"found-no-commit", concat("Found no commit of ", group, " for ", partitions_of(line), ".")};
    case kFoundCommit:
      return {"found-commit",
              concat("Found the commit of ", group, " for ", topic, ": offset ", offsets_of(line), ".")};
    case kFoundOffset:
      return {"found-offset",
              concat("Asked for ", line.detail, " in ", topic, ", and got ", offsets_of(line), ".")};
    case kCommitted:
      return {"committed", concat("Committed for ", group, " in ", topic, line.detail, ": offset ",
                                  offsets_of(line), ".")};
    case kEndedTransaction:
      return {"ended-transaction", concat(line.code != 0 ? "Committed" : "Aborted",
                                          named(" a transaction of", line.subject), ".")};
    case kThrottled:
      return {"throttled", concat("Was told to wait for a quota, for ", line.number, " ms in all.")};
    case kSignedOff:
      return {"left", concat("Left ", group, ".")};
    case kDisconnected:
      return {"disconnected", line.code != 0 ? "Disconnected." : "Disconnected without writing or fetching."};
    case kInjectedFault:
      return {"injected-fault",
              concat("A fault rule hit its ", line.detail, " request",
                     line.code == 0 ? "" : concat(" with ", protocol::error_name(error_of(line))), ".")};
    default:
      if (is_refusal(line)) return tell_refusal(line, topics);
      return line.is_step() ? tell_traffic(line) : tell_event(line, topics, mistakes);
  }
}

bool is_problem(const Line& line, std::span<const Topic> topics) {
  using enum ClientEvent::Kind;
  using enum protocol::ErrorCode;
  if (line.kind == kLeft) return line.code != 0 || line.detail.contains("poll timeout");
  if (!line.is_step()) return !line.is_of_group() && line.kind != kCreatedTopic;
  if (line.kind == kAssigned) return line.topic.empty() && !line.is_overtaken;
  if (!is_refusal(line)) return false;
  if (misses_topic(line)) return !exists(line, topics) && !line.is_overtaken;
  const protocol::ErrorCode error = error_of(line);
  if (error == kRebalanceInProgress || error == kTopicAlreadyExists || error == kConcurrentTransactions)
    return false;
  const bool persists = line.count >= 10 && line.time_ms - line.first_ms >= 5000;
  if (error == kStaleMemberEpoch || error == kIllegalGeneration) return persists;
  return !protocol::is_retriable(error) || error == kNotEnoughReplicas || persists;
}

}  // namespace barnabas::services::timeline
