#include "controller/options.h"

#include "common/host_port.h"
#include "common/settings/option_rows.h"
#include "common/strings/text.h"

namespace barnabas::controller {

namespace {

using enum OptionType;
using enum OptionUpdate;
using enum OptionUse;

bool is_host_and_port(std::string_view text) {
  const auto address = parse_host_port(text);
  return address && !address->host.empty();
}

std::optional<std::string> check_voters(std::string_view key, std::string_view value) {
  const std::string form = concat(" for the configuration ", key, ". Write each voter as ID@HOST:PORT.");
  for (const std::string& entry : split(value, ',')) {
    const auto at = entry.find('@');
    if (at == std::string::npos) {
      return concat("Invalid configuration value for ", key, ". Write each voter as ID@HOST:PORT.");
    }
    const std::string_view id = std::string_view(entry).substr(0, at);
    if (!parse_number<std::int32_t>(id)) return concat("A voter's id is not a number: ", id);
    if (!is_host_and_port(std::string_view(entry).substr(at + 1))) {
      return concat("The host or port is invalid in the entry ", entry, form);
    }
  }
  return std::nullopt;
}
constexpr OptionCheck kVoters = custom_check(check_voters, "id@host:port,...");

std::optional<std::string> check_bootstrap_servers(std::string_view key, std::string_view value) {
  for (const std::string& entry : split(value, ',')) {
    if (is_host_and_port(entry)) continue;
    return concat("The host or port is invalid in ", entry, " for the configuration ", key,
                  ". Write each server as HOST:PORT.");
  }
  return std::nullopt;
}
constexpr OptionCheck kBootstrapServers = custom_check(check_bootstrap_servers, "host:port,...");

constexpr Option kOptions[] = {
    {"alter.config.policy.class.name", kClass, std::nullopt, any_value(), kReadOnly, kActs,
     "Java class that approves changes of configuration; any class prevents the start."},
    {"auto.leader.rebalance.enable", kBoolean, "true", any_value(), kReadOnly, kActs,
     "Whether the controller automatically moves leadership back to the preferred replicas."},
    {"barnabas.balance", kString, "off", one_of("off, auto"), kClusterWide, kActs,
     "Whether the controller fills new brokers, relieves filling disks and replaces dead replicas."},
    {"barnabas.balance.dead.ms", kLong, "900000", at_least(1000), kClusterWide, kActs,
     "Time after which barnabas.balance=auto gives the replicas of a stopped broker to others."},
    {"barnabas.balance.throttle", kLong, "52428800", at_least(0), kClusterWide, kActs,
     "Bytes per second that a broker receives for the controller's own moves; 0 for no limit."},
    {"barnabas.cluster.id", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Cluster id for formatting empty log directories; a random one if not set."},
    {"barnabas.controllers.may.join", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether other controllers can be added to a node whose configuration names none."},
    {"barnabas.leader.epoch.min", kInt, "0", at_least(0), kReadOnly, kActs,
     "Lowest leader epoch of all partitions; the test controls raise it at each reset and restore."},
    {"barnabas.sick.nodes.backoff.max.ms", kInt, "600000", at_least(0), kReadOnly, kActs,
     "Longest time for which a broker that was set aside must be healthy before it returns."},
    {"barnabas.sick.nodes.enable", kBoolean, "true", any_value(), kReadOnly, kActs,
     "Whether nodes watch their disks, threads and leaders, and the controller sets a sick broker aside."},
    {"barnabas.new.cluster.id", kString, "", any_value(), kReadOnly, kActs,
     "Id of a new cluster without barnabas.cluster.id; an existing cluster keeps its own."},
    {"barnabas.metadata.log.cut.at", kLong, "-1", at_least(-1), kReadOnly, kActs,
     "Lets a sole controller start without the metadata from this offset on, if its log is damaged there."},
    {"barnabas.replication.factor.cap", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether a topic that needs more replicas than there are brokers is created with one replica per "
     "broker."},
    {"broker.heartbeat.interval.ms", kInt, "2000", any_value(), kReadOnly, kActs,
     "Time between two heartbeats of the broker to the controller."},
    {"broker.id", kInt, "-1", any_value(), kReadOnly, kActs,
     "Old name of node.id; -1 uses the value of node.id."},
    {"broker.rack", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Rack of this broker; reported to clients and used to distribute replicas."},
    {"broker.session.timeout.ms", kInt, "9000", any_value(), kReadOnly, kActs,
     "Time without a heartbeat after which the controller fences a broker."},
    as_internal({"controller.performance.always.log.threshold.ms", kLong, "2000", at_least(0), kReadOnly,
                 kAccepted, "Controller events slower than this are always logged."}),
    as_internal({"controller.performance.sample.period.ms", kLong, "60000", at_least(100), kReadOnly,
                 kAccepted, "Time between two reports about the controller's performance."}),
    {"controller.quorum.append.linger.ms", kInt, "25", at_least(0), kReadOnly, kAccepted,
     "Time that the quorum's leader collects records before it writes them."},
    {"controller.quorum.auto.join.enable", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether a controller that is no voter adds itself to the voters of the quorum."},
    {"controller.quorum.bootstrap.servers", kList, "", kBootstrapServers, kReadOnly, kActs,
     "Addresses (host:port) for finding the controllers of the quorum."},
    {"controller.quorum.election.backoff.max.ms", kInt, "1000", at_least(0), kReadOnly, kActs,
     "Upper bound of the random wait before a new election after a tied one."},
    {"controller.quorum.election.timeout.ms", kInt, "1000", at_least(0), kReadOnly, kActs,
     "Time a candidate waits for votes before it starts a new election."},
    {"controller.quorum.fetch.max.bytes", kInt, "1048576", at_least(1), kReadOnly, kAccepted,
     "Maximum bytes of the metadata log in one fetch response."},
    {"controller.quorum.fetch.snapshot.max.bytes", kInt, "1048576", at_least(1), kReadOnly, kActs,
     "Maximum bytes of a metadata snapshot that a controller requests at once, up to 1 MiB."},
    {"controller.quorum.fetch.timeout.ms", kInt, "2000", at_least(0), kReadOnly, kActs,
     "Time without a fetch from the leader after which a voter becomes a candidate."},
    {"controller.quorum.request.timeout.ms", kInt, "2000", at_least(0), kReadOnly, kAccepted,
     "Time that a node of the quorum waits for a response."},
    {"controller.quorum.retry.backoff.ms", kInt, "20", at_least(0), kReadOnly, kAccepted,
     "Time before a failed request to the quorum is retried."},
    {"controller.quorum.voters", kList, "", kVoters, kReadOnly, kActs,
     "The fixed voters of the quorum as id@host:port."},
    {"create.topic.policy.class.name", kClass, std::nullopt, any_value(), kReadOnly, kActs,
     "Java class that approves new topics; any class prevents the start."},
    {"default.replication.factor", kInt, "1", any_value(), kReadOnly, kActs,
     "Replication factor of new topics that do not specify one."},
    {"delete.topic.enable", kBoolean, "true", any_value(), kReadOnly, kActs,
     "Whether topics can be deleted."},
    {"initial.broker.registration.timeout.ms", kInt, "60000", any_value(), kReadOnly, kActs,
     "Time a starting broker may take to register with the controller."},
    as_internal({"internal.metadata.delete.delay.millis", kLong, "60000", any_value(), kReadOnly, kAccepted,
                 "Time between the renaming of a metadata file and its deletion."}),
    as_internal({"internal.metadata.log.segment.bytes", kInt, std::nullopt, any_value(), kReadOnly, kAccepted,
                 "Segment size of the metadata log in tests, below what metadata.log.segment.bytes allows."}),
    as_internal({"internal.metadata.max.batch.size.in.bytes", kInt, "8388608", any_value(), kReadOnly,
                 kAccepted, "Largest batch that the controller writes."}),
    {"leader.imbalance.check.interval.seconds", kLong, "300", at_least(1), kReadOnly, kActs,
     "Time between two checks for leaders that are not the preferred replica."},
    {"metadata.log.dir", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Directory of the metadata log; the first log directory if not set."},
    {"metadata.log.max.record.bytes.between.snapshots", kLong, "20971520", at_least(1), kReadOnly, kActs,
     "Bytes of metadata records after which a new snapshot is written."},
    {"metadata.log.max.snapshot.interval.ms", kLong, "3600000", at_least(0), kReadOnly, kActs,
     "Time after which a new snapshot is written if there are new records; 0 for never."},
    {"metadata.log.segment.bytes", kInt, "1073741824", at_least(8388608), kReadOnly, kActs,
     "Segment size of the metadata log."},
    {"metadata.log.segment.ms", kLong, "604800000", any_value(), kReadOnly, kActs,
     "Time after which a new segment of the metadata log starts."},
    {"metadata.max.idle.interval.ms", kInt, "500", at_least(0), kReadOnly, kAccepted,
     "Time after which an idle controller writes a no-op record; 0 for never."},
    {"metadata.max.retention.bytes", kLong, "104857600", any_value(), kReadOnly, kActs,
     "Size of metadata log and snapshots above which the oldest are deleted."},
    {"metadata.max.retention.ms", kLong, "604800000", any_value(), kReadOnly, kActs,
     "Time that segments and snapshots of the metadata log are kept."},
    {"node.id", kInt, std::nullopt, at_least(0), kReadOnly, kActs, "Id of this node, unique in the cluster."},
    {"num.partitions", kInt, "1", at_least(1), kReadOnly, kActs,
     "Partitions of new topics that do not specify a number."},
    {"process.roles", kList, std::nullopt, filled_list_of("broker, controller"), kReadOnly, kActs,
     "Roles of this node: broker, controller or both."},
    {"request.timeout.ms", kInt, "30000", any_value(), kReadOnly, kAccepted,
     "Time that a node waits for a response from another node."},
    as_internal({"server.max.startup.time.ms", kLong, "9223372036854775807", at_least(0), kReadOnly,
                 kAccepted, "Longest time that the start may take."}),
    as_internal({"unclean.leader.election.interval.ms", kLong, "300000", at_least(1), kReadOnly, kAccepted,
                 "Time between two checks for partitions that need an unclean election."}),
    as_internal({"unstable.api.versions.enable", kBoolean, "false", any_value(), kReadOnly, kAccepted,
                 "Whether API versions that are not final are served."}),
    as_internal({"unstable.feature.versions.enable", kBoolean, "false", any_value(), kReadOnly, kAccepted,
                 "Whether feature versions that are not final are accepted."}),
};

}  // namespace

OptionTable options() {
  return kOptions;
}

}  // namespace barnabas::controller
