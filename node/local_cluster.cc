#include "node/local_cluster.h"

#include <algorithm>

#include "common/text.h"
#include "node/seed/apply.h"
#include "node/server_config.h"

namespace barnabas::node {
namespace {

constexpr std::string_view kController = "CONTROLLER://127.0.0.1:";

// The port behind `start` in one of the addresses.
std::uint16_t port_in(const std::vector<std::string>& addresses, std::string_view start) {
  for (const std::string& address : addresses)
    if (address.starts_with(start))
      return parse_number<std::uint16_t>(std::string_view(address).substr(address.rfind(':') + 1))
          .value_or(0);
  return 0;
}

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

}  // namespace

broker::ConfigTexts LocalCluster::texts_of(std::size_t id) const {
  broker::ConfigTexts texts = embedded_defaults();
  replicate(texts, settings_.nodes);
  for (const auto& [key, value] : settings_.more) texts[key] = value;
  // Node 1 takes two ports.
  const auto offset = static_cast<std::uint16_t>(id == 1 ? 0 : id);
  const std::uint16_t port = ports_[id - 1] != 0   ? ports_[id - 1]
                             : settings_.port == 0 ? std::uint16_t{0}
                                                   : static_cast<std::uint16_t>(settings_.port + offset);
  texts["node.id"] = texts["broker.id"] = concat(id);
  texts["log.dirs"] = concat(settings_.directory, "/node-", id);
  texts["controller.listener.names"] = "CONTROLLER";
  texts["listeners"] = concat("PLAINTEXT://127.0.0.1:", port);
  texts["admin.listeners"] =
      concat("http://127.0.0.1:", settings_.http_port == 0 ? std::size_t{0} : settings_.http_port + id - 1);
  if (id == 1) {
    texts["process.roles"] = "broker,controller";
    const std::uint16_t controller = controller_port_ != 0 || settings_.port == 0
                                         ? controller_port_
                                         : static_cast<std::uint16_t>(settings_.port + 1);
    texts["listeners"] += concat(',', kController, controller);
  } else {
    texts["process.roles"] = "broker";
    texts["controller.quorum.bootstrap.servers"] = concat("127.0.0.1:", controller_port_);
  }
  return texts;
}

Result<void, std::string> LocalCluster::start() {
  servers_.resize(settings_.nodes);
  ports_.resize(settings_.nodes);
  const auto hold = [](Server& server) -> Result<void, std::string> {
    server.set_trouble("The cluster is starting.");
    return {};
  };
  for (std::size_t id = 1; id <= settings_.nodes; ++id)
    if (auto started = start_node(id, hold); !started)
      return unexpected(concat("node ", id, ": ", started.error()));
  if (!settings_.seed.empty())
    if (auto applied = apply_seed(settings_.seed, *node(1).node().own_client(), false); !applied)
      return applied;
  for (const auto& server : servers_) server->set_trouble({});
  return {};
}

Result<void, std::string> LocalCluster::start_node(std::size_t id, const Server::Prepare& prepare) {
  auto server = std::make_unique<Server>(texts_of(id));
  if (auto started = server->start(prepare); !started) return started;
  ports_[id - 1] = port_in(server->addresses(), "PLAINTEXT://");
  if (id == 1) controller_port_ = port_in(server->addresses(), kController);
  servers_[id - 1] = std::move(server);
  return {};
}

void LocalCluster::stop() {
  while (!servers_.empty()) servers_.pop_back();
}

}  // namespace barnabas::node
