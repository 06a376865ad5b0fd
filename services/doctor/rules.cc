#include "services/doctor/rules.h"

#include <algorithm>
#include <set>

#include "client/admin/health.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/byte_amount.h"
#include "common/strings/text.h"
#include "services/admin/cluster/errors.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

// A dead broker explains more than a slow one, so those come first.
std::vector<Cause> causes_of_missing(const std::string& topic,
                                     const std::vector<const Partition*>& partitions,
                                     const std::set<std::int32_t>& running) {
  std::set<std::int32_t> lacking;
  for (const Partition* partition : partitions)
    for (const std::int32_t broker : partition->replicas)
      if (partition->leader < 0 || std::ranges::count(partition->isr, broker) == 0) lacking.insert(broker);
  std::vector<Cause> causes;
  for (const std::int32_t broker : lacking)
    if (!running.contains(broker)) causes.push_back({.check = "dead-broker", .broker_id = broker});
  for (const std::int32_t broker : lacking) {
    if (!running.contains(broker)) continue;
    for (const char* check : {"damaged-replica", "offline-replica"})
      causes.push_back({.check = check, .topic = topic, .broker_id = broker});
    for (const char* check : {"unreached-address", "silent-broker", "lagging-broker"})
      causes.push_back({.check = check, .broker_id = broker});
  }
  return causes;
}

}  // namespace

Finding dead_broker(std::int32_t broker_id, const std::optional<client::Address>& address,
                    std::span<const Topic> topics) {
  std::int64_t replicas = 0;
  for (const Topic& topic : topics)
    for (const Partition& partition : topic.partitions)
      replicas += std::ranges::count(partition.replicas, broker_id);
  return {
      .check = "dead-broker",
      .summary = concat("Broker ", broker_id, " is down."),
      .evidence =
          concat(address ? concat("It is registered at ", address->host, ":", address->port,
                                  ", but the controller has fenced it.")
                         : "The cluster does not list it, so it does not run or lacks the doctor's listener.",
                 " It has ", counted(replicas, "replica"), "."),
      .cure = concat("Start the broker. If it runs, read its log: it may still be starting, or not reach the "
                     "controller. To remove it for good, run: barnabas nodes remove ",
                     broker_id),
      .broker_id = broker_id};
}

Finding unreached_broker(std::int32_t broker_id, const client::Address& address, const client::Error& error,
                         bool runs) {
  const bool is_of_address = runs && error.kind == client::Error::Kind::kCannotConnect;
  return {
      .check = is_of_address ? "unreached-address" : "silent-broker",
      .is_error = true,
      .summary = concat("Broker ", broker_id,
                        is_of_address ? " runs, but not at its advertised address." : " does not respond."),
      .evidence = concat("The cluster sends clients to ", address.host, ":", address.port,
                         ". The doctor's request there failed: ", ClusterError(error).message),
      .cure = is_of_address ? "Put an address into its advertised.listeners that clients can reach."
              : runs        ? "The broker runs. Read its log, and check the network path to that address."
                            : "Start the broker. If it runs, read its log.",
      .broker_id = broker_id,
      .causes = {{.check = "lost-quorum"}}};
}

Finding lost_quorum(std::string_view outage) {
  const std::size_t end = std::min(outage.find(". "), outage.size());
  return {.check = "lost-quorum",
          .is_error = true,
          .summary = std::string(outage.substr(0, end + 1)),
          .evidence =
              "No controller leads. Until one does, no topic or setting can change, and the partitions of "
              "dead brokers get no new leader.",
          .cure = std::string(outage.substr(std::min(end + 2, outage.size())))};
}

std::set<std::int32_t> fetching_nodes(const protocol::DescribeQuorumResponse::PartitionData& quorum,
                                      std::int64_t within_ms) {
  std::int64_t now_ms = INT64_MAX;
  for (const auto& voter : quorum.current_voters)
    if (voter.replica_id == quorum.leader_id && voter.last_fetch_timestamp >= 0)
      now_ms = voter.last_fetch_timestamp;
  std::set<std::int32_t> nodes;
  for (const auto* members : {&quorum.current_voters, &quorum.observers})
    for (const auto& one : *members)
      if (one.last_fetch_timestamp >= now_ms - within_ms) nodes.insert(one.replica_id);
  return nodes;
}

Findings dead_controllers(const protocol::DescribeQuorumResponse::PartitionData& quorum,
                          const std::set<std::int32_t>& dead, const std::set<std::int32_t>& running) {
  const std::size_t voters = quorum.current_voters.size();
  Findings findings;
  for (const auto& [voter, silent_ms] : client::silent_voters(quorum)) {
    if (dead.contains(voter)) continue;
    const bool runs = running.contains(voter);
    findings.push_back(
        {.check = "dead-controller",
         .summary =
             concat("Controller ", voter, runs ? " does not vote, although its broker runs." : " is down."),
         .evidence =
             concat("It has not fetched from the active controller ",
                    silent_ms < 0 ? "since the last election" : "for " + duration_text(silent_ms), "."),
         .cure = concat("The cluster needs ", voters / 2 + 1, " of its ", voters, " controllers. ",
                        runs ? "Read the node's log."
                             : concat("Start the controller, or read its log. To remove it for good, run: "
                                      "barnabas nodes remove ",
                                      voter)),
         .causes = {{.check = "unreached-address", .broker_id = voter},
                    {.check = "silent-broker", .broker_id = voter}},
         .is_note = runs});
  }
  return findings;
}

Findings ailing_brokers(const Findings& of_topics) {
  std::map<std::pair<std::string_view, std::int32_t>, std::int64_t> counts;
  for (const Finding& finding : of_topics)
    for (const Cause& cause : finding.causes)
      if (finding.causes.front().check != "dead-broker" &&
          (cause.check == "lagging-broker" || cause.check == "offline-directory") && cause.broker_id)
        ++counts[{cause.check, *cause.broker_id}];
  Findings findings;
  for (const auto& [key, topics] : counts) {
    const auto& [check, broker] = key;
    if (topics < 2) continue;
    const bool lags = check == "lagging-broker";
    findings.push_back(
        {.check = check,
         .summary =
             concat("Broker ", broker,
                    lags ? " runs, but its replicas are not in sync." : " runs, but has offline replicas."),
         .evidence = concat("This affects ", topics, " topics."),
         .cure = lags
                     ? "After a restart, wait until it has caught up. Otherwise check its log, its disk, its "
                       "network and the replication throttles."
                     : "Read that broker's log. A failed log directory needs a working disk and a restart. "
                       "To make its "
                       "replicas again on other disks, run: barnabas nodes rebalance",
         .broker_id = broker});
    if (lags)
      findings.back().causes = {{.check = "unreached-address", .broker_id = broker},
                                {.check = "silent-broker", .broker_id = broker},
                                {.check = "offline-directory", .broker_id = broker},
                                {.check = "damaged-replica", .broker_id = broker}};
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
          "producer does not name the partition itself.",
      .topic = topic.name};
  std::map<std::optional<std::string_view>, std::int64_t> counts;
  for (const auto& key : keys) ++counts[key ? std::optional(as_text(*key)) : std::nullopt];
  const auto most = std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; });
  if (most == counts.end()) return finding;
  const auto& [key, count] = *most;
  const bool is_shown = key && key->size() <= kKeyBytesShown && is_utf8(*key);
  finding.evidence += concat(kBeforeKeys, keys.size(), " records, ", count, " have ",
                             is_shown ? concat("the key \"", *key, "\"")
                             : key    ? "the same key"
                                      : "no key",
                             ".");
  return finding;
}

// As in Apache Kafka, min.insync.replicas counts only up to the number of replicas.
std::optional<Finding> missing_replicas(const Topic& topic, std::int32_t min_in_sync,
                                        const std::set<std::int32_t>& running) {
  std::vector<const Partition*> offline, refusing, too_few, behind;
  for (const Partition& partition : topic.partitions) {
    const auto replicas = std::ssize(partition.replicas), in_sync = std::ssize(partition.isr);
    if (partition.leader < 0) offline.push_back(&partition);
    if (in_sync < std::min<std::int64_t>(min_in_sync, replicas)) refusing.push_back(&partition);
    // A small cluster gives its internal topics fewer replicas on purpose.
    if (replicas < min_in_sync && !topic.internal && topic.name != "__remote_log_metadata")
      too_few.push_back(&partition);
    const auto copying = std::ranges::count_if(partition.adding_replicas, [&](std::int32_t broker) {
      return std::ranges::count(partition.isr, broker) == 0;
    });
    if (in_sync + copying < replicas) behind.push_back(&partition);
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
        .topic = topic.name,
        .causes = &partitions == &too_few ? std::vector<Cause>()
                                          : causes_of_missing(topic.name, partitions, running)};
  };
  const std::string restart =
      "Start the brokers of the missing replicas. If they run, check their logs and their disks.";
  if (!offline.empty()) return finding(offline, true, "has partitions without a leader.", restart);
  if (!refusing.empty())
    return finding(refusing, true, "refuses records with acks=all.",
                   restart + " A lower min.insync.replicas accepts records again, with fewer copies.");
  if (!too_few.empty())
    return finding(
        too_few, false, "has fewer replicas than min.insync.replicas.",
        "Add replicas with barnabas topic set-replicas or a reassignment, or lower min.insync.replicas. "
        "Until then, acks=all keeps fewer copies than the setting promises; older versions of Apache Kafka "
        "refuse the records.");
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
                  .cure = "The replica copies the records from the others. Check the broker's disk.",
                  .topic = replica.partition.topic,
                  .broker_id = broker_id};
  if (replica.first_offset)
    finding.evidence += concat(" This affects the offsets from ", *replica.first_offset,
                               replica.last_offset ? concat(" to ", *replica.last_offset, ".") : " on.");
  if (replica.state == kWaiting)
    finding.cure =
        "The replica waits for one that has the records, or for free space; the broker's log says which. "
        "Free space, or delete old records with kafka-delete-records. Start the brokers of the other "
        "replicas. Only if they will not return, remove them from the partition with a reassignment.";
  if (replica.state == kLost)
    finding.cure =
        "No other replica had these records, so write them again if you can. The damaged bytes are in files "
        "*.damaged in the partition's directory. Check the disk. To end this finding, delete barnabas.lost "
        "there and restart the broker.";
  return finding;
}

Finding differing_replica(const cluster::DifferingReplica& replica) {
  return {.check = "differing-replicas",
          .is_error = true,
          .summary = concat("The replicas of ", replica.partition, " on the brokers ", replica.broker_id,
                            " and ", replica.leader_id, " have different records."),
          .evidence = concat("A comparison has found that ", replica.cause, "."),
          .cure =
              "A replica that has certainly lost records repairs itself. If this finding stays, read these "
              "offsets on both brokers with kafka-dump-log. Let the right replica lead, remove the other one "
              "with a reassignment, and add it again.",
          .topic = replica.partition.topic,
          .broker_id = replica.broker_id};
}

std::vector<Finding> failing_store(std::span<const cluster::StoreProblem> problems) {
  using Work = cluster::StoreProblem::Work;
  constexpr std::array<std::string_view, 4> kEffects{
      " cannot copy segments to the object store, so its disk grows.",
      " cannot read old records from the object store.", " cannot delete old segments from the object store.",
      " cannot start a replica from the object store."};
  std::map<std::pair<std::int32_t, Work>, std::vector<const cluster::StoreProblem*>> alike;
  for (const cluster::StoreProblem& problem : problems)
    if (problem.work <= Work::kStart) alike[{problem.broker_id, problem.work}].push_back(&problem);
  std::vector<Finding> findings;
  for (const cluster::StoreProblem& problem : problems)
    if (problem.work == Work::kBackup)
      findings.push_back(
          {.check = "late-backup",
           .summary = concat("The backup of broker ", problem.broker_id, " is overdue."),
           .evidence = problem.cause,
           .cure = "Check the store, and that all brokers have the same barnabas.backup.interval.ms. "
                   "The broker tries again by itself.",
           .broker_id = problem.broker_id});
  for (const auto& entry : alike) {
    const cluster::StoreProblem& first = *entry.second.front();
    std::int64_t bytes = 0;
    for (const cluster::StoreProblem* problem : entry.second) bytes += problem->waiting_bytes;
    findings.push_back(
        {.check = "object-store",
         .is_error = first.work != Work::kDelete,
         .summary = concat("Broker ", first.broker_id, kEffects[static_cast<std::size_t>(first.work)]),
         .evidence =
             concat("This affects ", counted(std::ssize(entry.second), "partition"),
                    first.work == Work::kCopy ? concat(", with ", counted(bytes, "byte"), " waiting") : "",
                    ". The last failure for ", first.partition, " was: ", first.cause),
         .cure = "Check the store, the broker's keys for it, and the topic __remote_log_metadata. The broker "
                 "tries again by itself, and keeps each segment until it has a copy.",
         .topic = first.partition.topic,
         .broker_id = first.broker_id});
  }
  return findings;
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
              "Read that broker's log. Barnabas repairs a damaged "
              "replica from the leader. A failed log directory needs a working disk and a restart. To make "
              "its replicas "
              "again on other disks, run: barnabas nodes rebalance",
          .topic = topic,
          .broker_id = broker_id,
          .causes = {{.check = "offline-directory", .broker_id = broker_id}}};
}

std::optional<Finding> filling_disk(const cluster::DiskName& name, const cluster::DiskUse& now,
                                    const std::deque<std::pair<std::int64_t, cluster::DiskUse>>& earlier,
                                    bool refuses_records) {
  constexpr std::size_t kMinSamples = 7;
  // Bytes in a second, in the slower half of the samples, so that a burst does not count. Space that other
  // programs take does not count either.
  std::int64_t rate = 0;
  if (earlier.size() >= kMinSamples) {
    const auto between = [](const auto& from, const auto& to) {
      const std::int64_t bytes = std::min(from.second.usable_bytes - to.second.usable_bytes,
                                          to.second.log_bytes - from.second.log_bytes);
      return bytes * 1000 / std::max<std::int64_t>(to.first - from.first, 1);
    };
    const auto& middle = earlier[earlier.size() / 2];
    rate = std::min(between(earlier.front(), middle), between(middle, earlier.back()));
  }
  const bool is_full = refuses_records || (now.usable_bytes == 0 && now.total_bytes > 0);
  const bool is_low = is_full || now.usable_bytes < std::min(now.total_bytes / 20, 1024 * kMiB);
  const bool is_filling = !is_full && rate > 0 && now.usable_bytes / rate < 3600;
  if (!is_low && !is_filling) return std::nullopt;
  return Finding{
      .check = "filling-disk",
      .is_error = is_low,
      .summary = concat("A disk of broker ", name.first,
                        is_full  ? " is full."
                        : is_low ? " is almost full."
                                 : " is filling up."),
      .evidence = concat(
          name.second, " has ", byte_amount_text(now.usable_bytes), " free of ",
          byte_amount_text(now.total_bytes), ", and ", byte_amount_text(now.log_bytes), " of logs.",
          is_filling ? concat(" They grow by ", byte_amount_text(rate * 60), " a minute, which fills it in ",
                              duration_text(now.usable_bytes / rate * 1000), ".")
                     : ""),
      .cure =
          "Lower retention.ms or set retention.bytes for the largest topics, delete unused ones, or add "
          "space. If other disks have room, or after you have added a broker, run: barnabas nodes rebalance",
      .broker_id = name.first};
}

std::optional<Finding> blocking_transaction(const OpenTransaction& open, std::int64_t now_ms,
                                            std::int64_t patience_ms) {
  const std::int64_t age_ms = now_ms - open.since_ms;
  // A producer that still writes will probably commit.
  const bool is_silent = now_ms - open.written_ms >= patience_ms;
  const bool hangs = !open.id && !open.is_hidden;
  if (age_ms < (hangs ? patience_ms / 4 : is_silent ? patience_ms : 5 * patience_ms)) return std::nullopt;
  return Finding{
      .check = "blocking-transaction",
      .is_error = true,
      .summary = concat(open.id ? concat("Transaction ", *open.id)
                        : hangs ? "A hanging transaction"
                                : "A transaction",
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
          : open.is_hidden
              ? "Its transactional id cannot be seen from here. Ask the doctor at a broker's own endpoint."
              : concat(
                    "No coordinator knows this transaction, so it never ends. If its other partitions or its "
                    "application show that it was committed, POST its topic_name, partition_id and "
                    "producer_id "
                    "to /barnabas/v1/clusters/ID/transactions:commit-hanging. Otherwise abort it: "
                    "kafka-transactions abort --topic ",
                    open.partition.topic, " --partition ", open.partition.partition, " --start-offset ",
                    open.first_offset),
      .client = concat(open.id ? concat(*open.id, ", ") : "", "producer ", open.producer_id),
      .topic = open.partition.topic,
      .transactional_id = open.id};
}

}  // namespace barnabas::services::doctor
