// Several nodes in one process, for tests on a developer's machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/seed/seed.h"
#include "node/server.h"

namespace barnabas::node {

// Node 1 is broker and controller, all others are brokers. They replicate over loopback connections and keep
// their data apart. Used by one thread.
class LocalCluster {
 public:
  struct Settings {
    std::size_t nodes = 3;
    std::uint16_t port = 9092;  // of node 1; the controller and the other nodes have the next ones; 0: any
    std::uint16_t http_port = 9080;    // likewise
    std::string directory = "./data";  // of node N: its folder node-N
    broker::ConfigTexts more;          // for every node
    Seed seed = {};
  };
  explicit LocalCluster(Settings settings) : settings_(std::move(settings)) {}
  ~LocalCluster() { stop(); }

  // The error is a sentence for the operator.
  Result<void, std::string> start();
  // The controller ends last.
  void stop();

  // These three take the id of a node; the first node has id 1.
  Result<void, std::string> start_node(std::size_t id, const Server::Prepare& prepare = {});
  void stop_node(std::size_t id) { servers_.at(id - 1).reset(); }
  Server& node(std::size_t id) { return *servers_.at(id - 1); }
  // The port for clients, also while the node is stopped.
  std::uint16_t port(std::size_t id) const { return ports_.at(id - 1); }

 private:
  broker::ConfigTexts texts_of(std::size_t id) const;

  const Settings settings_;
  std::vector<std::unique_ptr<Server>> servers_;
  std::vector<std::uint16_t> ports_;
  std::uint16_t controller_port_ = 0;
};

}  // namespace barnabas::node
