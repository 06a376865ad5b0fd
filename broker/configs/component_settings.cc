#include "broker/configs/component_settings.h"

#include <algorithm>

#include "broker/configs/static_checks.h"
#include "common/host_port.h"
#include "common/resources/memory_shares.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "coordinators/groups/consumer/assignor.h"
#include "coordinators/groups/streams/topology_description.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

std::chrono::milliseconds configured_duration(const ConfigLayers& layers, std::string_view key) {
  return std::chrono::milliseconds(layers.integer(key));
}

std::int32_t integer32(const ConfigLayers& layers, std::string_view key) {
  return static_cast<std::int32_t>(layers.integer(key));
}

std::optional<std::string> text_if_set(const ConfigLayers& layers, std::string_view key) {
  const auto value = layers.find(key);
  if (!value) return std::nullopt;
  return std::get<std::string>(*value);
}

// Removes trailing slashes, because directories are identified by their paths.
void strip_slashes(std::string& directory) {
  while (directory.size() > 1 && directory.ends_with('/')) directory.pop_back();
}

OptionList log_directories(const ConfigLayers& layers) {
  OptionList directories = layers.list_or_empty("log.dirs");
  if (directories.empty()) directories = layers.list("log.dir");
  for (std::string& directory : directories) strip_slashes(directory);
  return directories;
}

std::optional<controller::Voter> parse_voter(std::string_view text, std::string_view listener) {
  const auto at = text.find('@');
  if (at == std::string_view::npos) return std::nullopt;
  const auto id = parse_number<std::int32_t>(text.substr(0, at));
  const auto address = parse_host_port(text.substr(at + 1));
  if (!id || *id < 0 || !address) return std::nullopt;
  controller::Voter voter;
  voter.key.id = *id;
  auto& endpoint = voter.endpoints.emplace_back();
  endpoint.listener = std::string(listener);
  endpoint.host = address->host;
  endpoint.port = address->port;
  return voter;
}

}  // namespace

storage::LogManagerConfig log_manager_config(const ConfigLayers& layers, std::size_t open_files_max) {
  storage::LogManagerConfig config;
  config.open_files_max = open_files_max;
  config.recent_batches_bytes = 2 << 20;  // a tenth of a second at 20 MB/s
  config.directories = log_directories(layers);
  config.metadata_directory = text_if_set(layers, "metadata.log.dir").value_or("");
  strip_slashes(config.metadata_directory);
  config.recovery_threads_per_directory =
      static_cast<int>(layers.integer("num.recovery.threads.per.data.dir"));
  config.producer_expiration_ms = layers.integer("producer.id.expiration.ms");
  config.check = {layers.integer("barnabas.log.check.bytes.per.second"),
                  layers.integer("barnabas.log.check.interval.ms")};
  config.reserve = {layers.integer("barnabas.log.reserve.bytes"), {std::string(kRemoteLogMetadataTopic)}};
  config.uses_journal = flushes_in_groups(layers);
  return config;
}

std::vector<std::string> cordoned_directories(const ConfigLayers& layers) {
  OptionList cordoned = layers.list("cordoned.log.dirs");
  if (std::ranges::find(cordoned, "*") != cordoned.end()) return log_directories(layers);
  for (std::string& directory : cordoned) strip_slashes(directory);
  return cordoned;
}

std::optional<storage::LogCleanerConfig> log_cleaner_config(const ConfigLayers& layers) {
  const auto fraction = [&](std::string_view key) { return std::get<double>(*layers.find(key)); };
  if (!std::get<bool>(*layers.find("log.cleaner.enable"))) return std::nullopt;
  storage::LogCleanerConfig config;
  config.threads = integer32(layers, "log.cleaner.threads");
  constexpr std::string_view kBuffer = "log.cleaner.dedupe.buffer.size";
  const std::int64_t buffer = layers.integer(kBuffer);
  // Smaller values are rejected now, but an earlier version may have stored one.
  const std::int64_t least = config.threads * kMinDedupeBytesPerCleaner;
  const MemoryShare share = shares::kCompaction.up_to(buffer);
  config.dedupe_buffer_bytes = std::max(layers.is_set(kBuffer) ? buffer : share.bytes(), least);
  if (!layers.is_set(kBuffer)) config.dedupe_bytes_if_short = std::max(share.bytes_if_short(), least);
  config.load_factor = fraction("log.cleaner.io.buffer.load.factor");
  config.io_buffer_bytes = layers.integer("log.cleaner.io.buffer.size");
  config.io_max_bytes_per_second = fraction("log.cleaner.io.max.bytes.per.second");
  config.backoff_ms = layers.integer("log.cleaner.backoff.ms");
  return config;
}

bool flushes_in_groups(const ConfigLayers& layers) {
  return layers.text("barnabas.flush") == "group";
}

storage::MaintenanceIntervals maintenance_intervals(const ConfigLayers& layers) {
  storage::MaintenanceIntervals intervals;
  // Limits the interval, because Kafka's default would never check for logs that are due under flush.ms.
  intervals.flush = std::clamp(configured_duration(layers, "log.flush.scheduler.interval.ms"),
                               std::chrono::milliseconds(1), intervals.flush);
  intervals.recovery_points = configured_duration(layers, "log.flush.offset.checkpoint.interval.ms");
  intervals.high_watermarks = configured_duration(layers, "replica.high.watermark.checkpoint.interval.ms");
  intervals.retention = configured_duration(layers, "log.retention.check.interval.ms");
  intervals.producers = configured_duration(layers, "producer.id.expiration.check.interval.ms");
  return intervals;
}

namespace {

groups::consumer::Settings consumer_group_settings(const ConfigLayers& layers) {
  using groups::consumer::MigrationPolicy;
  groups::consumer::Settings settings;
  const OptionList protocols = layers.list("group.coordinator.rebalance.protocols");
  settings.enabled = std::find(protocols.begin(), protocols.end(), "consumer") != protocols.end();
  settings.assignors.clear();
  for (std::string& name : layers.list("group.consumer.assignors")) {
    // Kafka also accepts class names, including those of its own assignors.
    const std::size_t dot = name.rfind('.');
    const std::string plain = dot == std::string::npos ? name : name.substr(dot + 1);
    if (plain == "UniformAssignor") name = "uniform";
    if (plain == "RangeAssignor") name = "range";
    if (groups::consumer::find_assignor(name) != nullptr) settings.assignors.push_back(std::move(name));
  }
  if (settings.assignors.empty()) settings.assignors = {"uniform", "range"};
  settings.max_size = integer32(layers, "group.consumer.max.size");
  settings.max_classic_size = integer32(layers, "group.max.size");
  settings.regex_refresh_interval_ms = integer32(layers, "group.consumer.regex.refresh.interval.ms");
  const std::string policy = lower_case(layers.text("group.consumer.migration.policy"));
  settings.migration = policy == "disabled"    ? MigrationPolicy::kDisabled
                       : policy == "downgrade" ? MigrationPolicy::kDowngrade
                       : policy == "upgrade"   ? MigrationPolicy::kUpgrade
                                               : MigrationPolicy::kBidirectional;
  return settings;
}

groups::streams::Settings streams_group_settings(const ConfigLayers& layers) {
  groups::streams::Settings settings;
  const OptionList protocols = layers.list("group.coordinator.rebalance.protocols");
  settings.enabled = std::find(protocols.begin(), protocols.end(), "streams") != protocols.end();
  settings.max_size = integer32(layers, "group.streams.max.size");
  constexpr std::string_view kPlugin = "group.streams.topology.description.plugin.class";
  const std::string plugin = layers.is_set(kPlugin) ? layers.text(kPlugin) : "";
  if (!plugin.empty() && !foreign_classes(kPlugin, plugin))
    settings.descriptions = std::make_shared<groups::streams::DescriptionMemory>();
  return settings;
}

}  // namespace

groups::GroupSettings group_settings(const ConfigLayers& layers) {
  groups::GroupSettings settings;
  settings.min_session_timeout_ms = integer32(layers, "group.min.session.timeout.ms");
  settings.max_session_timeout_ms = integer32(layers, "group.max.session.timeout.ms");
  settings.initial_rebalance_delay_ms = integer32(layers, "group.initial.rebalance.delay.ms");
  settings.max_group_size = integer32(layers, "group.max.size");
  settings.consumer = consumer_group_settings(layers);
  settings.streams = streams_group_settings(layers);
  settings.share.max_size = integer32(layers, "group.share.max.size");
  settings.share.initialize_retry_interval_ms = integer32(layers, "group.share.initialize.retry.interval.ms");
  settings.offset_metadata_max_units = integer32(layers, "offset.metadata.max.bytes");
  settings.may_be_reset = layers.flag("barnabas.test.controls");
  settings.offsets_retention_ms = layers.integer("offsets.retention.minutes") * 60 * 1000;
  settings.offsets_retention_check_interval_ms = layers.integer("offsets.retention.check.interval.ms");
  settings.offsets_topic_partitions = integer32(layers, "offsets.topic.num.partitions");
  settings.commit_timeout_ms = integer32(layers, "offsets.commit.timeout.ms");
  return settings;
}

TransactionVerifier::Settings verifier_settings(const LiveConfigs& configs) {
  TransactionVerifier::Settings settings;
  settings.enabled = [&configs] {
    return configs.layers()->flag("transaction.partition.verification.enable");
  };
  const auto layers = configs.layers();
  settings.retry_backoff_ms = layers->integer("add.partitions.to.txn.retry.backoff.ms");
  settings.retry_max_ms = layers->integer("add.partitions.to.txn.retry.backoff.max.ms");
  return settings;
}

transactions::TransactionSettings transaction_settings(const ConfigLayers& layers) {
  transactions::TransactionSettings settings;
  settings.topic_partitions = integer32(layers, "transaction.state.log.num.partitions");
  settings.max_timeout_ms = integer32(layers, "transaction.max.timeout.ms");
  settings.abort_check_interval_ms =
      integer32(layers, "transaction.abort.timed.out.transaction.cleanup.interval.ms");
  settings.id_expiration_ms = layers.integer("transactional.id.expiration.ms");
  settings.expiration_check_interval_ms =
      integer32(layers, "transaction.remove.expired.transaction.cleanup.interval.ms");
  settings.two_phase_commit = layers.flag("transaction.two.phase.commit.enable");
  return settings;
}

std::int32_t load_buffer_bytes(const ConfigLayers& layers, std::string_view key) {
  return integer32(layers, key);
}

share::ShareStateSettings share_state_settings(const ConfigLayers& layers) {
  share::ShareStateSettings settings;
  settings.topic_partitions = integer32(layers, "share.coordinator.state.topic.num.partitions");
  settings.write_timeout_ms = integer32(layers, "share.coordinator.write.timeout.ms");
  settings.updates_per_snapshot = integer32(layers, "share.coordinator.snapshot.update.records.per.snapshot");
  settings.cold_snapshot_interval_ms =
      layers.integer("share.coordinator.cold.partition.snapshot.interval.ms");
  settings.prune_interval_ms = layers.integer("share.coordinator.state.topic.prune.interval.ms");
  return settings;
}

records::Codec share_state_codec(const ConfigLayers& layers) {
  return static_cast<records::Codec>(layers.integer("share.coordinator.state.topic.compression.codec"));
}

FetchSessionCache::Limits fetch_session_limits(const ConfigLayers& layers) {
  FetchSessionCache::Limits limits;
  limits.slots = static_cast<std::size_t>(layers.integer("max.incremental.fetch.session.cache.slots"));
  constexpr std::int64_t kEach = FetchSessionCache::kPartitionBytes;
  limits.partitions = static_cast<std::size_t>(
      shares::kFetchSessions.up_to(static_cast<std::int64_t>(limits.partitions) * kEach).bytes() / kEach);
  return limits;
}

ClientMetrics::Limits client_metrics_limits(const ConfigLayers& layers) {
  ClientMetrics::Limits limits;
  limits.max_push_bytes = integer32(layers, "telemetry.max.bytes");
  limits.series = static_cast<std::size_t>(layers.integer("barnabas.telemetry.max.series"));
  return limits;
}

std::string token_secret(const ConfigLayers& layers) {
  return text_if_set(layers, "delegation.token.secret.key").value_or("");
}

namespace {

controller::BalancerSettings balancer_settings(const ConfigLayers& layers) {
  controller::BalancerSettings settings;
  settings.is_automatic = layers.text("barnabas.balance") == "auto";
  settings.dead_ms = layers.integer("barnabas.balance.dead.ms");
  settings.throttle = layers.integer("barnabas.balance.throttle");
  const auto add = [&](std::string_view topic, std::string_view prefix) {
    settings.internal_topics[std::string(topic)] =
        static_cast<std::int16_t>(layers.integer(concat(prefix, ".replication.factor")));
  };
  add(kGroupMetadataTopic, "offsets.topic");
  add(kTransactionStateTopic, "transaction.state.log");
  add(kShareGroupStateTopic, "share.coordinator.state.topic");
  add(kRemoteLogMetadataTopic, "rlmm.config.remote.log.metadata.topic");
  add(layers.text("barnabas.registry.topic"), "offsets.topic");
  return settings;
}

}  // namespace

controller::ControllerConfig controller_config(const ConfigLayers& layers) {
  controller::ControllerConfig config;
  config.settings.default_partitions = integer32(layers, "num.partitions");
  config.settings.default_replication_factor =
      static_cast<std::int16_t>(layers.integer("default.replication.factor"));
  config.settings.default_min_isr = integer32(layers, "min.insync.replicas");
  config.settings.unclean_leader_election = layers.flag("unclean.leader.election.enable");
  config.settings.delete_topic_enable = layers.flag("delete.topic.enable");
  config.settings.min_leader_epoch = integer32(layers, "barnabas.leader.epoch.min");
  config.settings.sets_sick_aside = layers.flag("barnabas.sick.nodes.enable");
  config.settings.sick_backoff_ms = layers.integer("barnabas.sick.nodes.backoff.max.ms");
  config.settings.session_timeout_ms = layers.integer("broker.session.timeout.ms");
  config.settings.balance_after_ms = layers.flag("auto.leader.rebalance.enable")
                                         ? layers.integer("leader.imbalance.check.interval.seconds") * 1000
                                         : 0;
  config.settings.balancer = balancer_settings(layers);
  config.settings.tokens.secret = token_secret(layers);
  config.settings.tokens.max_lifetime_ms = layers.integer("delegation.token.max.lifetime.ms");
  config.settings.tokens.renewal_ms = layers.integer("delegation.token.expiry.time.ms");
  constexpr std::int64_t kCenturyMs = 100LL * 365 * 24 * 3600 * 1000;  // "never", without an overflow
  config.settings.tokens.check_after_ms =
      std::min(layers.integer("delegation.token.expiry.check.interval.ms"), kCenturyMs);
  // Shorter times would only cause elections.
  const auto time = [&](std::string_view key) { return std::max<std::int64_t>(layers.integer(key), 10); };
  config.quorum_times.election_ms = time("controller.quorum.election.timeout.ms");
  config.quorum_times.backoff_ms = time("controller.quorum.election.backoff.max.ms");
  config.quorum_times.fetch_ms = time("controller.quorum.fetch.timeout.ms");
  config.segment_bytes = layers.integer("metadata.log.segment.bytes");
  config.segment_ms = layers.integer("metadata.log.segment.ms");
  config.snapshot_after_bytes = layers.integer("metadata.log.max.record.bytes.between.snapshots");
  config.snapshot_after_ms = layers.integer("metadata.log.max.snapshot.interval.ms");
  config.retention_bytes = layers.integer("metadata.max.retention.bytes");
  config.retention_ms = layers.integer("metadata.max.retention.ms");
  config.cut_damaged_log_at = layers.integer("barnabas.metadata.log.cut.at");
  return config;
}

Result<std::vector<controller::Voter>, std::string> static_voters(const ConfigLayers& layers) {
  const OptionList names = layers.list_or_empty("controller.listener.names");
  const std::string_view listener = names.empty() ? "CONTROLLER" : std::string_view(names.front());
  std::vector<controller::Voter> voters;
  for (const auto& text : layers.list_or_empty("controller.quorum.voters")) {
    auto voter = parse_voter(text, listener);
    if (!voter) {
      return unexpected(
          concat("Invalid value ", text,
                 " for configuration controller.quorum.voters: the expected form is id@host:port"));
    }
    voters.push_back(std::move(*voter));
  }
  return voters;
}

std::optional<std::string> rack(const ConfigLayers& layers) {
  return text_if_set(layers, "broker.rack");
}

ReplicationQuota::Samples quota_samples(const ConfigLayers& layers, std::string_view prefix) {
  return {.count = layers.integer(concat(prefix, ".quota.window.num")),
          .length_ms = layers.integer(concat(prefix, ".quota.window.size.seconds")) * 1000};
}

void set_rates(const ConfigLayers& layers, ReplicationQuotas& quotas) {
  quotas.leader.set_rate(layers.integer("leader.replication.throttled.rate"));
  quotas.follower.set_rate(layers.integer("follower.replication.throttled.rate"));
  quotas.moves.set_rate(layers.integer("replica.alter.log.dirs.io.max.bytes.per.second"));
}

ClientQuotas::Windows client_quota_windows(const ConfigLayers& layers) {
  const auto window = [&layers](std::string_view prefix) {
    return security::SampleWindow{
        .samples = layers.integer(concat(prefix, "quota.window.num")),
        .sample_ms = layers.integer(concat(prefix, "quota.window.size.seconds")) * 1000};
  };
  return {window(""), window("controller.")};
}

}  // namespace barnabas::broker
