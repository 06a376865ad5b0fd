#include "tools/admin/zookeeper_brokers.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "client/listens.h"
#include "common/encoding/json.h"
#include "common/host_port.h"
#include "tools/admin/settings.h"
#include "tools/admin/zookeeper_connection.h"

namespace barnabas::tools {
namespace {

constexpr const char* kBrokerOfThisMachine = "localhost:9092";

bool accepts_connections(std::string_view address) {
  const auto parsed = parse_host_port(address);
  return parsed && !parsed->host.empty() && client::listens({parsed->host, parsed->port});
}

// `broker` is the content of /brokers/ids/N. Empty if no PLAINTEXT listener can be reached from here.
std::string reachable_address(const json::Value& broker) {
  const auto protocols = broker.value("listener_security_protocol_map", json::Value::object());
  for (const std::string& endpoint : broker.value("endpoints", std::vector<std::string>())) {
    const auto slashes = endpoint.find("://");
    if (slashes == std::string::npos) continue;
    const std::string name = endpoint.substr(0, slashes);
    std::string address = endpoint.substr(slashes + 3);
    if (protocols.value(name, name) == "PLAINTEXT" && accepts_connections(address)) return address;
  }
  // Kafka's tool needed no broker, so stacks work in which only the host reaches the advertised address.
  const std::string bound = broker.value("bound_address", "");
  return accepts_connections(bound) ? concat(kOnlyServer, bound) : std::string();
}

std::string registered_broker(const client::zookeeper::Nodes& nodes) {
  for (const std::string& id : nodes.children("/brokers/ids").value_or(std::vector<std::string>())) {
    const auto node = nodes.get("/brokers/ids/" + id);
    if (!node) continue;
    try {
      if (std::string address = reachable_address(json::parse_or_null(node->data)); !address.empty())
        return address;
    } catch (const json::Value::exception& error) {
      throw illegal_argument("/brokers/ids/", id, " in ZooKeeper describes no broker: ", error.what());
    }
  }
  return {};
}

}  // namespace

std::string find_brokers(const std::string& servers) {
  using std::chrono::steady_clock;
  const auto session = ZooKeeperConnection::begin(servers, {});
  const auto began = steady_clock::now();
  while (steady_clock::now() - began < std::chrono::minutes(1)) {
    if (std::string found = registered_broker(session->nodes()); !found.empty()) return found;
    // A single broker also runs without ZooKeeper.
    if (steady_clock::now() - began > std::chrono::milliseconds(500) &&
        accepts_connections(kBrokerOfThisMachine))
      break;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return kBrokerOfThisMachine;
}

}  // namespace barnabas::tools
