#include "node/simulation/plan.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::node::simulation {
namespace {

struct Layout {
  Ids brokers, controllers;
};
const std::vector<Layout> kLayouts = {
    {{1}, {1}},
    {{1, 2}, {1}},
    {{1, 2, 3}, {1, 2, 3}},
    {{1, 2, 3}, {1, 2, 3}},
    {{1, 2, 3}, {1, 2, 3}},
    {{1, 2, 3}, {1, 2, 3}},
    {{1, 2, 3}, {4}},
    {{1}, {1, 2, 3, 4}},
    {{5}, {1, 2, 3, 4}},
    {{4}, {1, 2, 3}},
    {{1, 2, 3, 4}, {1, 2, 3}},
    {{1, 2, 3, 4}, {1, 2, 3, 4}},
    {{3, 4, 5}, {1, 2, 3}},
    {{1, 2, 3}, {1, 2, 3, 4, 5}},
};

// Each round takes one value of each row. Periodic work is frequent, and files are small.
const std::map<std::string, std::vector<const char*>> kSettingValues = {
    {"admin.history.interval.ms", {"3600000"}},
    {"admin.listeners", {""}},
    {"auto.create.topics.enable", {"false"}},
    {"barnabas.cluster.id", {kClusterId}},
    {"barnabas.flush", {"never", "never", "group"}},
    {"barnabas.log.check.bytes.per.second", {"1000000000"}},
    {"barnabas.log.check.interval.ms", {"3000", "15000"}},
    {"barnabas.log.reserve.bytes", {"1048576"}},
    {"barnabas.sick.nodes.backoff.max.ms", {"3000", "10000"}},
    {"broker.heartbeat.interval.ms", {"400"}},
    {"broker.session.timeout.ms", {"2000", "2000", "9000"}},
    {"controller.listener.names", {"CONTROLLER"}},
    {"controller.quorum.fetch.snapshot.max.bytes", {"200", "200", "1048576"}},
    {"group.share.delivery.count.limit", {"10"}},
    {"group.share.initialize.retry.interval.ms", {"5000"}},  // Each move of the group restarts it.
    {"group.share.min.record.lock.duration.ms", {"3000"}},
    {"group.share.record.lock.duration.ms", {"3000"}},
    {"group.consumer.heartbeat.interval.ms", {"500"}},
    {"group.consumer.min.heartbeat.interval.ms", {"500"}},
    {"group.consumer.min.session.timeout.ms", {"6000"}},
    {"group.consumer.session.timeout.ms", {"6000"}},
    {"group.streams.heartbeat.interval.ms", {"500"}},
    {"group.streams.min.heartbeat.interval.ms", {"500"}},
    {"group.streams.min.session.timeout.ms", {"6000"}},
    {"group.streams.session.timeout.ms", {"6000"}},
    {"leader.imbalance.check.interval.seconds", {"2", "300"}},
    {"log.cleaner.backoff.ms", {"1000", "5000"}},
    {"log.cleaner.dedupe.buffer.size", {"1100000"}},
    {"log.cleaner.min.cleanable.ratio", {"0.1", "0.5"}},
    {"log.flush.interval.ms", {"1000", "60000", "60000"}},
    {"log.flush.offset.checkpoint.interval.ms", {"1500", "60000"}},
    {"log.index.interval.bytes", {"300"}},
    {"log.index.size.max.bytes", {"4096"}},
    {"log.retention.check.interval.ms", {"1000", "4000"}},
    {"log.segment.delete.delay.ms", {"0", "5000"}},
    {"metadata.log.max.record.bytes.between.snapshots", {"3000", "3000", "20000000"}},
    {"metadata.log.segment.ms", {"2000"}},
    {"metadata.max.retention.bytes", {"1000", "1000", "100000000"}},
    {"num.network.threads", {"1", "2"}},
    {"num.replica.fetchers", {"1", "1", "2"}},
    {"offsets.commit.timeout.ms", {"1000", "5000"}},
    {"offsets.topic.num.partitions", {"1", "2"}},
    {"remote.log.manager.task.interval.ms", {"500"}},
    {"replica.fetch.backoff.ms", {"200", "1000"}},
    {"replica.fetch.max.bytes", {"2000", "1048576"}},
    {"replica.high.watermark.checkpoint.interval.ms", {"1000", "5000"}},
    {"replica.lag.time.max.ms", {"2000", "2000", "10000"}},
    {"replica.socket.timeout.ms", {"3000", "3000", "15000"}},
    {"rlmm.config.remote.log.metadata.topic.num.partitions", {"1", "2"}},
    {"share.coordinator.state.topic.num.partitions", {"1"}},
    {"share.coordinator.state.topic.prune.interval.ms", {"1000", "300000"}},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", {"1000"}},
    {"transaction.state.log.num.partitions", {"1", "2"}},
};

void add_item(std::string& list, const std::string& item) {
  list += list.empty() ? item : "," + item;
}

}  // namespace

std::string address_of(int node) {
  return concat("10.0.0.", node);
}

bool has(const Ids& ids, int id) {
  return std::ranges::find(ids, id) != ids.end();
}

std::string text_of(const Ids& ids) {
  std::string text;
  for (const int id : ids) add_item(text, concat(id));
  return text;
}

Plan::Plan(std::uint64_t own_seed) : seed(own_seed) {
  Dice dice(~seed);
  const Layout& layout = dice.element(kLayouts);
  brokers = layout.brokers;
  controllers = first_controllers = layout.controllers;
  copies = std::min<std::size_t>(3, brokers.size());
  for (int node = 1; has(brokers, node) || has(controllers, node); ++node) nodes.push_back(node);
  last_founder = nodes.back();
  has_changing_voters = controllers.size() > 3 || (controllers.size() > 1 && dice.one_in(4));
  is_redundant = brokers.size() >= 3 && !dice.one_in(3);
  is_tiered = dice.one_in(brokers.size() > 1 ? 2 : 4);
  has_backup = is_tiered && seed % 2 == 1;
  history_ms = seed % 4 == 1 ? 8000 : kWeekMs;
  disks = dice.pick({1, 1, 2});
  segment_bytes = dice.pick({1024, 1024, 4096, 20'000});
  interruption_odds = dice.pick({50, 500, 2000});
  longest_rest = dice.pick<Time>({0ms, 3ms, 15ms});
  latency = dice.pick<Time>({100us, 1ms, 10ms});
  sync_time = dice.pick<Time>({100us, 2ms, 10ms});
  window_bytes = dice.pick<std::size_t>({2000, 1 << 20, 1 << 20});
  for (const auto& [key, values] : kSettingValues) choices[key] = dice.element(values);
  tombstone_time = dice.pick<Time>({1s, 24h, 24h});
  resizes = dice.one_in(4);
  if (dice.one_in(6)) {
    producer_time = 3s;
    for (const char* key : {"producer.id.expiration.ms", "transactional.id.expiration.ms"})
      choices[key] = concat(*producer_time / 1ms);
    choices["producer.id.expiration.check.interval.ms"] = "500";
    choices["transaction.remove.expired.transaction.cleanup.interval.ms"] = "500";
  }
  is_crowded = dice.one_in(6);
  if (is_crowded && dice.one_in(2))
    choices["max.connections"] = "100";
  else if (is_crowded)
    open_files = 320;
}

Settings Plan::settings_of(int node) const {
  Settings settings = choices;
  settings["node.id"] = concat(node);
  const auto add_role = [&](const char* role, const char* listener, int port) {
    add_item(settings["process.roles"], role);
    add_item(settings["listeners"], concat(listener, "://", address_of(node), ":", port));
  };
  if (has(brokers, node)) add_role("broker", "PLAINTEXT", kBrokerPort);
  if (has(controllers, node)) add_role("controller", "CONTROLLER", kControllerPort);
  for (const int id : first_controllers)
    add_item(
        settings[has_changing_voters ? "controller.quorum.bootstrap.servers" : "controller.quorum.voters"],
        concat(has_changing_voters ? "" : concat(id, "@"), address_of(id), ":", kControllerPort));
  for (int disk = 0; disk < disks; ++disk) add_item(settings["log.dirs"], concat("/disk", disk, "/data"));
  const std::string least = copies == 3 ? "2" : "1";
  settings["min.insync.replicas"] = least;
  settings["default.replication.factor"] = settings["offsets.topic.replication.factor"] = concat(copies);
  for (const std::string topic :
       {"transaction.state.log", "share.coordinator.state.topic", "rlmm.config.remote.log.metadata.topic"}) {
    settings[topic + ".replication.factor"] = concat(copies);
    settings[topic + ".min.isr"] = least;
  }
  settings["remote.log.storage.system.enable"] = concat(is_tiered);
  if (is_tiered) settings["barnabas.remote.url"] = "file:///store";
  if (has_backup) settings["barnabas.backup.interval.ms"] = "2000";
  if (has_backup) settings["barnabas.backup.retention.ms"] = concat(history_ms);
  return settings;
}

Settings Plan::topic_settings(bool may_be_tiered) const {
  Settings settings{{"internal.segment.bytes", concat(segment_bytes)}};
  if (is_tiered && may_be_tiered)
    settings.insert(
        {{"remote.storage.enable", "true"}, {"local.retention.bytes", concat(2 * segment_bytes)}});
  return settings;
}

std::string Plan::to_string() const {
  return concat("seed ", seed, ": brokers ", text_of(brokers), has_changing_voters ? ", changing" : ", fixed",
                " voters ", text_of(controllers), disks > 1 ? ", two disks" : "",
                is_redundant ? ", redundant" : "", is_tiered ? ", tiered" : "", is_synced() ? ", synced" : "",
                tombstone_time < 1h ? ", tombstones expire" : "", producer_time ? ", producers expire" : "",
                is_crowded ? ", crowded" : "");
}

}  // namespace barnabas::node::simulation
