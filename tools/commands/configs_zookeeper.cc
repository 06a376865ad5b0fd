// The SCRAM credentials of users in ZooKeeper. Older stacks create them there before their brokers start.
#include <chrono>
#include <future>
#include <nlohmann/json.hpp>
#include <thread>

#include "client/zookeeper/nodes.h"
#include "security/oauth/document.h"
#include "tools/commands/configs.h"

namespace barnabas::tools {
namespace {

namespace zookeeper = client::zookeeper;

class ZooKeeperSession {
 public:
  explicit ZooKeeperSession(zookeeper::Ensemble ensemble)
      : threads_({.threads = 1, .blocking_threads = 1, .name = "zookeeper"}),
        client_(
            zookeeper::Client::open(threads_, threads_.shared_loop(0), {.ensemble = std::move(ensemble)})) {}
  ~ZooKeeperSession() {
    std::promise<void> closed;
    const std::future<void> end = closed.get_future();
    client_->close([closed = std::move(closed)]() mutable { closed.set_value(); });
    end.wait();
    threads_.stop();
  }
  ZooKeeperSession(const ZooKeeperSession&) = delete;

  zookeeper::Nodes nodes() const { return zookeeper::Nodes(client_); }

  bool answers_within(std::chrono::seconds time) const {
    const auto deadline = std::chrono::steady_clock::now() + time;
    while (!nodes().exists("/config").has_value()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return true;
  }

 private:
  network::IoThreads threads_;
  const std::shared_ptr<zookeeper::Client> client_;
};

// Keeps the other settings of the user's node.
std::string with_credentials(const std::string& data, const ConfigChanges& changes) {
  const auto old = nlohmann::json::parse(data, nullptr, false);
  auto config = nlohmann::json::object();
  if (old.contains("config"))
    for (const auto& item : old["config"].items())
      if (item.value().is_string()) config[item.key()] = item.value();
  for (const std::string& mechanism : changes.removed) config.erase(mechanism);
  for (const auto& [mechanism, text] : changes.set) config[mechanism] = stored_credential(mechanism, text);
  return nlohmann::json{{"version", 1}, {"config", config}}.dump();
}

}  // namespace

bool alter_scram_in_zookeeper(const std::string& servers, const std::string& user,
                              const ConfigChanges& changes) {
  auto ensemble = zookeeper::parse_ensemble(servers);
  if (!ensemble) throw Failure(std::string(kIllegalArgument), concat("--zookeeper: ", ensemble.error()));
  // Another container may still be starting. In the broker's own one, there is no ZooKeeper.
  const std::chrono::seconds patience(ensemble->servers.front().host == "localhost" ? 2 : 30);
  const ZooKeeperSession session(std::move(*ensemble));
  if (!session.answers_within(patience)) return false;
  const auto refused = [](const zookeeper::Error& error) {
    return Failure("org.apache.zookeeper.KeeperException", error.message);
  };
  const std::string path = concat("/config/users/", security::form_encoded(user));
  const auto node = session.nodes().get(path);
  if (!node && node.error().kind != zookeeper::Error::Kind::kNoNode) throw refused(node.error());
  const auto written = put_node(session.nodes(), path, with_credentials(node ? node->data : "", changes));
  if (!written) throw refused(written.error());
  // The next command of a script may log in, so the brokers need time to read the change.
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  return true;
}

}  // namespace barnabas::tools
