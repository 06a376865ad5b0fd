#include "services/doctor/rules.h"

#include <algorithm>
#include <set>

#include "common/edit_distance.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "common/text_encoding.h"

namespace barnabas::admin::doctor {
namespace {

using Kind = ClientEvent::Kind;

constexpr std::int64_t kMinuteMs = 60'000, kMiB = 1 << 20;

std::string counted(std::int64_t count, std::string_view noun) {
  return concat(count, " ", noun, count == 1 ? "" : "s");
}

std::string duration_text(std::int64_t ms) {
  if (ms < 2 * kMinuteMs) return counted(std::max<std::int64_t>(ms / 1000, 1), "second");
  return ms < 120 * kMinuteMs ? counted(ms / kMinuteMs, "minute") : counted(ms / (60 * kMinuteMs), "hour");
}

std::string size_text(std::int64_t bytes) {
  if (bytes < 10 * kMiB) return concat(bytes / 1024, " KiB");
  return bytes < 10'240 * kMiB ? concat(bytes / kMiB, " MiB") : concat(bytes / kMiB / 1024, " GiB");
}

std::string_view plain_host(std::string_view host) {
  return host.substr(host.starts_with('/') ? 1 : 0);
}

std::string client_text(std::string_view client_id, std::string_view host) {
  return concat(client_id.empty() ? "A client without an id" : client_id, " at ", plain_host(host));
}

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

// What the members at one host have done.
struct HostActivity {
  std::int64_t absent = 0;   // members that have left and not returned
  std::int64_t returns = 0;  // joins after such a departure
  std::int64_t changes = 0;
  const ClientEvent* last_departure = nullptr;
  const ClientEvent* last_change = nullptr;
};

}  // namespace

Findings missed_addresses(std::span<const ClientEvent> events, std::int32_t broker_id, std::int64_t now_ms) {
  Findings findings;
  std::set<std::pair<std::string_view, std::string_view>> seen;  // listener and host
  for (const ClientEvent& event : events) {
    if (event.kind != Kind::kMissedAddress || now_ms - event.time_ms > 15 * kMinuteMs ||
        !seen.emplace(event.subject, event.host).second)
      continue;
    findings.push_back(
        {.check = "unreached-address",
         .summary = concat("A client does not reach the advertised address of listener ", event.subject, "."),
         .evidence = event.detail,
         .cure = concat("In advertised.listeners, give ", event.subject,
                        " an address that this client can reach, or set barnabas.advertise.adaptive=true."),
         .client = client_text(event.client_id, event.host),
         .broker_id = broker_id});
  }
  return findings;
}

// A start, a stop and a rolling restart are no findings: no member returns more than once in them.
std::optional<Finding> rebalancing(const Group& group, std::span<const ClientEvent> causes,
                                   std::int64_t now_ms) {
  constexpr std::int64_t kWindowMs = 15 * kMinuteMs;
  std::map<std::string_view, HostActivity> hosts;
  std::int64_t comings_and_goings = 0;
  for (const ClientEvent& cause : causes) {
    if (now_ms - cause.time_ms > kWindowMs || cause.host.empty()) continue;
    HostActivity& host = hosts[cause.host];
    if (cause.kind == Kind::kChanged) {
      ++host.changes;
      host.last_change = &cause;
      continue;
    }
    ++comings_and_goings;
    if (cause.kind == Kind::kLeft) {
      ++host.absent;
      host.last_departure = &cause;
    } else if (host.absent > 0) {
      --host.absent;
      ++host.returns;
    }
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
                                 "it takes long between polls, raise "
                                 "max.poll.interval.ms or lower max.poll.records. With group.instance.id, a "
                                 "restart causes no rebalance."
                               : "Subscribe once, and give all members of the group the same subscription.",
                   .client = client_text(last.client_id, last.host),
                   .group = group.group_id};
  }
  return std::nullopt;
}

Findings stuck_members(const cluster::GroupState& group, const cluster::Trends& trends,
                       std::int64_t patience_ms) {
  Findings findings;
  const std::string& id = group.info.group_id;
  for (const GroupMember& member : group.info.members) {
    const cluster::GroupPosition* first = nullptr;
    std::int64_t still_ms = 0, partitions = 0, lag = 0;
    for (const TopicPartition& partition : member.assignment) {
      const cluster::GroupPosition* now = group.find(partition);
      const auto stall = trends.stalls.find({id, partition});
      if (now == nullptr || stall == trends.stalls.end() || now->offset != stall->second.offset ||
          now->lag.value_or(0) == 0 || trends.last_ms - stall->second.since_ms < patience_ms)
        continue;
      ++partitions;
      lag += *now->lag;
      if (first != nullptr) continue;
      first = now;
      still_ms = trends.last_ms - stall->second.since_ms;
    }
    if (first == nullptr) continue;
    findings.push_back(
        {.check = "stuck-consumer",
         .is_error = true,
         .summary = concat("A consumer of group ", id, " makes no progress."),
         .evidence = concat("It has stayed at offset ", *first->offset, " of partition ", first->partition,
                            " for ", duration_text(still_ms), ", although it is still a member. Its lag is ",
                            lag, " in ", counted(partitions, "partition"), "."),
         .cure =
             "Look at the record at that offset and at the client's log. The client may fail on this record, "
             "wait for "
             "another service, or not commit. To skip the record, stop the group and shift its offset by 1.",
         .client = client_text(member.client_id, member.client_host),
         .topic = first->partition.topic,
         .group = id});
  }
  return findings;
}

Finding hot_partition(const Topic& topic, const cluster::Skew& skew, std::int64_t last_ms,
                      std::span<const std::optional<Buffer>> keys) {
  constexpr std::size_t kKeyBytesShown = 100;
  Finding finding{
      .check = "hot-partition",
      .summary = concat("Partition ", skew.partition, " of topic ", topic.name, " gets most of the load."),
      .evidence = concat("It got ", skew.of_partition * 100 / skew.of_topic, "% of the ", skew.of_topic,
                         " records in the last ", duration_text(last_ms - skew.since_ms), "; the topic has ",
                         topic.partitions.size(), " partitions."),
      .cure =
          "Use a key with more different values, or no key if the order does not matter. Check that the "
          "producer "
          "does not name the partition itself.",
      .topic = topic.name};
  std::map<std::optional<std::string_view>, std::int64_t> counts;
  for (const auto& key : keys) ++counts[key ? std::optional(as_text(*key)) : std::nullopt];
  const auto most = std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; });
  if (most == counts.end()) return finding;
  const auto& [key, count] = *most;
  const bool is_shown = key && key->size() <= kKeyBytesShown && is_utf8(*key);
  finding.evidence += concat(" Of its last ", keys.size(), " records, ", count, " have ",
                             is_shown ? concat("the key \"", *key, "\"")
                             : key    ? "the same key"
                                      : "no key",
                             ".");
  return finding;
}

bool looks_like_typo(std::string_view name, std::string_view other) {
  constexpr std::size_t kShortestWord = 4;
  if (name == other || std::max(name.size(), other.size()) - std::min(name.size(), other.size()) > 3)
    return false;
  // The digits of "v1-2" and "v12" are the same, but those names differ on purpose.
  const auto [here, there] = std::ranges::mismatch(name, other);
  const auto at = static_cast<std::size_t>(here - name.begin());
  const std::string_view word = word_at(name, at), other_word = word_at(other, at);
  if (digits_of(word) != digits_of(other_word)) return false;
  if (letters_of(name) == letters_of(other)) return true;
  if (std::max(word.size(), other_word.size()) < kShortestWord || word.size() + other_word.size() > 128 ||
      name.substr(word.end() - name.begin()) != other.substr(other_word.end() - other.begin()) ||
      edit_distance(word, other_word) != 1)
    return false;
  // "topicA" and "topicB", or a word of letters and digits such as an id.
  const bool is_variant = word.size() == other_word.size() &&
                          word.substr(0, word.size() - 1) == other_word.substr(0, word.size() - 1);
  return !is_variant && digits_of(word).size() < 2;
}

Findings misspelled_topics(std::span<const ClientEvent> events, std::span<const Topic> topics) {
  constexpr std::size_t kComparedMax = 100;
  std::set<std::string_view> newer;
  Findings findings;
  for (auto event = events.rbegin(); event != events.rend() && newer.size() < kComparedMax; ++event) {
    if (event->kind != Kind::kCreatedTopic ||
        !std::ranges::binary_search(topics, event->subject, {}, &Topic::name) ||
        !newer.insert(event->subject).second)
      continue;
    const auto meant = std::ranges::find_if(topics, [&](const Topic& topic) {
      return looks_like_typo(event->subject, topic.name) && !newer.contains(topic.name);
    });
    if (meant == topics.end()) continue;
    findings.push_back(
        {.check = "misspelled-topic",
         .summary = concat("Topic ", event->subject, " looks like a typo of ", meant->name, "."),
         .evidence = concat("The broker created ", event->subject,
                            " automatically when this client asked for it, and no group has read from it."),
         .cure = concat("Correct the name in the client, and delete ", event->subject,
                        ". With auto.create.topics.enable=false, such a client gets an error."),
         .client = client_text(event->client_id, event->host),
         .topic = event->subject});
  }
  return findings;
}

// As in Apache Kafka, min.insync.replicas counts only up to the number of replicas.
std::optional<Finding> missing_replicas(const Topic& topic, std::int32_t min_in_sync) {
  std::vector<const Partition*> offline, refusing, too_few, behind;
  for (const Partition& partition : topic.partitions) {
    const auto replicas = std::ssize(partition.replicas), in_sync = std::ssize(partition.isr);
    if (partition.leader < 0) offline.push_back(&partition);
    if (in_sync < std::min<std::int64_t>(min_in_sync, replicas)) refusing.push_back(&partition);
    // A small cluster gives its internal topics fewer replicas on purpose.
    if (replicas < min_in_sync && !topic.internal) too_few.push_back(&partition);
    if (in_sync < replicas && partition.adding_replicas.empty()) behind.push_back(&partition);
  }
  const auto finding = [&](const auto& partitions, bool is_error, std::string_view summary,
                           std::string cure) {
    const Partition& first = *partitions.front();
    std::string lacking;
    for (const std::int32_t broker : first.replicas)
      if (std::ranges::find(first.isr, broker) == first.isr.end())
        lacking += concat(lacking.empty() ? " Not in sync: broker " : ", ", broker);
    return Finding{
        .check = "missing-replicas",
        .is_error = is_error,
        .summary = concat("Topic ", topic.name, " ", summary),
        .evidence = concat("Partition ", first.index, " has ", counted(std::ssize(first.replicas), "replica"),
                           ", ", first.isr.size(), " in sync, and min.insync.replicas is ", min_in_sync, ".",
                           lacking, lacking.empty() ? "" : ".", " This affects ", partitions.size(), " of ",
                           counted(std::ssize(topic.partitions), "partition"), "."),
        .cure = std::move(cure),
        .topic = topic.name};
  };
  const std::string restart =
      "Start the brokers of the missing replicas. If they run, check their logs and their disks.";
  if (!offline.empty()) return finding(offline, true, "has partitions without a leader.", restart);
  if (!refusing.empty())
    return finding(refusing, true, "refuses records with acks=all.",
                   restart + " A lower min.insync.replicas accepts records again, with fewer copies.");
  if (!too_few.empty())
    return finding(too_few, false, "has fewer replicas than min.insync.replicas.",
                   "Add replicas with a reassignment, or lower min.insync.replicas. Until then, acks=all "
                   "keeps fewer copies "
                   "than the setting promises; older versions of Apache Kafka refuse the records.");
  if (!behind.empty()) return finding(behind, false, "has replicas that are not in sync.", restart);
  return std::nullopt;
}

std::optional<Finding> damaged_replica(const cluster::DamagedReplica& replica, std::int32_t broker_id) {
  using enum cluster::DamagedReplica::State;
  if (replica.state == kRepaired) return std::nullopt;
  const std::string name = concat("The replica of ", replica.partition, " on broker ", broker_id);
  Finding finding{.check = "damaged-replica",
                  .is_error = replica.state != kCopying,
                  .summary = concat(name, replica.state == kLost ? " has lost records." : " is damaged."),
                  .evidence = concat("The broker has found that ", replica.cause, "."),
                  .cure = "The replica copies the records of its leader. Check the broker's disk.",
                  .topic = replica.partition.topic,
                  .broker_id = broker_id};
  if (replica.first_offset)
    finding.evidence += concat(" This affects the offsets from ", *replica.first_offset,
                               replica.last_offset ? concat(" to ", *replica.last_offset, ".") : " on.");
  if (replica.state == kWaiting)
    finding.cure =
        "The replica waits until an intact one leads. Start the brokers of the other replicas. If they will "
        "not "
        "return, remove them from the partition with a reassignment.";
  if (replica.state == kLost)
    finding.cure =
        "No other replica had these records, so write them again if you can. The damaged bytes are in files "
        "*.damaged in the partition's directory. Check the disk. To end this finding, delete barnabas.lost "
        "there and restart the broker.";
  return finding;
}

Finding offline_replicas(const std::string& topic, std::span<const std::int32_t> partitions,
                         std::int32_t broker_id) {
  return {.check = "offline-replica",
          .summary = concat("Topic ", topic, " has offline replicas on broker ", broker_id, ", which runs."),
          .evidence =
              concat("The metadata lists the replica of partition ", partitions.front(),
                     " as offline. So its files are damaged, or its log directory has failed. This affects ",
                     counted(std::ssize(partitions), "partition"), "."),
          .cure =
              "Read that broker's log, or run the doctor on its HTTP endpoint. Barnabas repairs a damaged "
              "replica from the leader. A failed log directory needs a working disk and a restart.",
          .topic = topic,
          .broker_id = broker_id};
}

std::optional<Finding> filling_disk(const cluster::DiskName& name, const cluster::DiskUse& now,
                                    const std::deque<std::pair<std::int64_t, cluster::DiskUse>>& earlier) {
  constexpr std::size_t kLeastSamples = 7;
  // Bytes in a second, in the slower half of the samples, so that a burst does not count. Space that other
  // programs take does not count either.
  std::int64_t rate = 0;
  if (earlier.size() >= kLeastSamples) {
    const auto between = [](const auto& from, const auto& to) {
      const std::int64_t bytes = std::min(from.second.usable_bytes - to.second.usable_bytes,
                                          to.second.log_bytes - from.second.log_bytes);
      return bytes * 1000 / std::max<std::int64_t>(to.first - from.first, 1);
    };
    const auto& middle = earlier[earlier.size() / 2];
    rate = std::min(between(earlier.front(), middle), between(middle, earlier.back()));
  }
  const bool is_low = now.usable_bytes < std::min(now.total_bytes / 20, 1024 * kMiB);
  const bool is_filling = rate > 0 && now.usable_bytes / rate < 3600;
  if (!is_low && !is_filling) return std::nullopt;
  return Finding{
      .check = "filling-disk",
      .is_error = is_low,
      .summary = concat("A disk of broker ", name.first, is_low ? " is almost full." : " is filling up."),
      .evidence =
          concat(name.second, " has ", size_text(now.usable_bytes), " free of ", size_text(now.total_bytes),
                 ", and ", size_text(now.log_bytes), " of logs.",
                 is_filling ? concat(" They grow by ", size_text(rate * 60), " a minute, which fills it in ",
                                     duration_text(now.usable_bytes / rate * 1000), ".")
                            : ""),
      .cure =
          "Lower retention.ms or set retention.bytes for the largest topics, delete unused ones, or add "
          "space.",
      .broker_id = name.first};
}

std::optional<Finding> blocking_transaction(const OpenTransaction& open, std::int64_t now_ms,
                                            std::int64_t patience_ms) {
  const std::int64_t age_ms = now_ms - open.since_ms;
  if (age_ms < patience_ms / 4) return std::nullopt;
  return Finding{
      .check = "blocking-transaction",
      .is_error = true,
      .summary = concat(open.id ? concat("Transaction ", *open.id) : "A hanging transaction",
                        " holds back the readers of topic ", open.partition.topic, "."),
      .evidence = concat(
          "It has been open for ", duration_text(age_ms), ". Consumers with read_committed wait at offset ",
          open.first_offset, " of partition ", open.partition, ", and do not get ",
          counted(open.held_offsets, "offset"), " in ", counted(open.partitions, "partition"), "."),
      .cure =
          open.id
              ? concat(
                    "Let the producer commit sooner, or abort the transaction. The broker aborts it after ",
                    duration_text(open.timeout_ms), ", the producer's transaction.timeout.ms.")
              : concat("No coordinator knows this transaction, so it never ends. Abort it: "
                       "kafka-transactions abort --topic ",
                       open.partition.topic, " --partition ", open.partition.partition, " --start-offset ",
                       open.first_offset),
      .client = concat(open.id ? concat(*open.id, ", ") : "", "producer ", open.producer_id),
      .topic = open.partition.topic,
      .transactional_id = open.id};
}

}  // namespace barnabas::admin::doctor
