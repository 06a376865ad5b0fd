#include "node/local_cluster.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "common/host_port.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "controller/node_notes.h"
#include "node/server_config.h"
#include "storage/directories/log_directory.h"

namespace barnabas::node {
namespace {

const Logger local_cluster_logger("node.LocalCluster");

constexpr std::chrono::seconds kTimeToFollow(60);

// Everything has a replica on three nodes, if there are as many, so that a test can stop one of them.
void replicate(broker::ConfigTexts& texts, std::size_t nodes) {
  const std::string replicas = concat(std::min<std::size_t>(nodes, 3));
  for (const char* key :
       {"default.replication.factor", "offsets.topic.replication.factor",
        "transaction.state.log.replication.factor", "share.coordinator.state.topic.replication.factor"})
    texts[key] = replicas;
  for (const char* key : {"transaction.state.log.min.isr", "share.coordinator.state.topic.min.isr"})
    texts[key] = nodes >= 3 ? "2" : "1";
}

broker::ConfigTexts texts_of(const LocalCluster::Settings& settings, std::size_t id) {
  broker::ConfigTexts texts = embedded_defaults();
  replicate(texts, settings.nodes);
  for (const auto& [key, value] : settings.more) texts[key] = value;
  // Only one node can have the port of a service.
  for (auto& [key, value] : texts) {
    if (id == 1 || !key.starts_with("barnabas.") || !key.ends_with(".listeners") || value.empty()) continue;
    const std::string first = value.substr(0, value.find(','));
    value = first.substr(0, first.rfind(':')) + ":0";
  }
  const auto address = [](std::uint16_t first, std::size_t offset, bool is_any = false) {
    return concat(is_any ? "://0.0.0.0:" : "://127.0.0.1:", first == 0 ? 0 : first + offset);
  };
  texts["node.id"] = texts["broker.id"] = concat(settings.first_id + static_cast<std::int32_t>(id - 1));
  texts["log.dirs"] = concat(settings.directory, "/node-", id);
  texts["controller.listener.names"] = "CONTROLLER";
  texts["admin.listeners"] = "http" + address(settings.http_port, id - 1, settings.binds_all);
  texts["process.roles"] = id == 1 ? "broker,controller" : "broker";
  // Node 1 takes two ports.
  const std::size_t offset = id == 1 ? 0 : id;
  texts["listeners"] = "PLAINTEXT" + address(settings.port, offset, settings.binds_all);
  if (id == 1) texts["listeners"] += ",CONTROLLER" + address(settings.port, 1);
  if (settings.binds_all && !settings.more.contains("advertised.listeners"))
    texts["advertised.listeners"] = "PLAINTEXT" + address(settings.port, offset);
  return texts;
}

std::uint16_t port_of(std::string_view listener) {
  return parse_host_port(listener).value_or(HostPort()).port;
}

// A removed node cannot join with its directory. If this fails, the node's start gives the reason.
void retire_removed_directory(const controller::MetadataImage& image, storage::FileSystem& files,
                              const std::string& path) {
  const auto read = storage::LogDirectory(files, path).read_identity();
  const auto identity = read.value_or(std::nullopt);
  if (!identity || !identity->directory_id ||
      !controller::was_removed(image, identity->node_id, *identity->directory_id))
    return;
  const std::string retired = concat(path, ".", *identity->directory_id, ".removed");
  if (files.rename(path, retired))
    local_cluster_logger.warn("Node ", identity->node_id, " was removed, and returns empty. You can delete ",
                              retired);
}

}  // namespace

LocalCluster::LocalCluster(const Settings& settings) : seed_(settings.seed), servers_(settings.nodes) {
  for (std::size_t id = 1; id <= settings.nodes; ++id) texts_.push_back(texts_of(settings, id));
}

LocalCluster::LocalCluster(broker::ConfigTexts texts, Seed seed, Server::Prepare prepare)
    : texts_{std::move(texts)}, seed_(std::move(seed)), prepare_(std::move(prepare)), servers_(1) {}

Result<void, std::string> LocalCluster::choose_ports() {
  for (std::size_t place = 1; place <= size(); ++place) {
    broker::ConfigTexts& own = texts_[place - 1];
    if (auto chosen = ports_.choose(own); !chosen) return chosen;
    if (place > 1)
      own["controller.quorum.bootstrap.servers"] = concat("127.0.0.1:", port_of(texts(1).at("listeners")));
  }
  return {};
}

Result<void, std::string> LocalCluster::start(bool fills) {
  if (auto chosen = choose_ports(); !chosen) return chosen;
  const auto fill = [&](Server& server) -> Result<void, std::string> {
    if (fills && prepare_)
      if (auto prepared = prepare_(server); !prepared) return prepared;
    if (!fills || seed_.empty()) return {};
    return server.apply(seed_, false);
  };
  if (size() == 1) return start_node(1, fill);  // before its first client
  auto started = gather();
  for (std::size_t place = 1; started && place <= size(); ++place)
    if (auto opened = node(place).open(place == 1 ? Server::Prepare(fill) : nullptr); !opened)
      started = unexpected(concat("node ", place, ": ", opened.error()));
  if (!started) {
    stop();
    return started;
  }
  for (const auto& server : servers_) server->set_trouble({});
  return {};
}

Result<void, std::string> LocalCluster::gather() {
  for (std::size_t place = 1; place <= size(); ++place) {
    servers_[place - 1] = new_server(place);
    if (auto joined = node(place).join(); !joined)
      return unexpected(concat("node ", place, ": ", joined.error()));
    node(place).set_trouble("The cluster is starting.");
    node(place).serve_brokers();
  }
  // The controller has unfenced all brokers by now, but their copies of the metadata may lag.
  const std::int64_t offset = node(1).metadata().get()->offset();
  const auto deadline = std::chrono::steady_clock::now() + kTimeToFollow;
  for (std::size_t place = 2; place <= size(); ++place) {
    while (node(place).metadata().get()->offset() < offset) {
      if (std::chrono::steady_clock::now() > deadline)
        return unexpected(concat("node ", place, " has not received the latest metadata within ",
                                 kTimeToFollow.count(),
                                 " s. Look for an earlier error in the log, and start again"));
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  return {};
}

std::unique_ptr<Server> LocalCluster::new_server(std::size_t place) {
  if (place > 1 && runs(1))
    retire_removed_directory(*node(1).metadata().get(), *machine_.files, texts(place).at("log.dirs"));
  auto server = std::make_unique<Server>(texts(place), machine_);
  if (equip_) equip_(place, *server);
  return server;
}

Result<void, std::string> LocalCluster::start_node(std::size_t place, const Server::Prepare& prepare) {
  auto server = new_server(place);
  if (auto started = server->start(prepare); !started) return started;
  servers_[place - 1] = std::move(server);
  return {};
}

void LocalCluster::stop() {
  for (std::size_t place = size(); place >= 1; --place) stop_node(place);
}

std::int32_t LocalCluster::node_id(std::size_t place) const {
  return parse_number<std::int32_t>(trim(texts(place).at("node.id"))).value_or(-1);
}

std::uint16_t LocalCluster::port(std::size_t place) const {
  return port_of(split(texts(place).at("listeners"), ',').front());
}

void LocalCluster::set(const std::string& key, const std::string& value) {
  for (broker::ConfigTexts& own : texts_) own[key] = value;
}

}  // namespace barnabas::node
