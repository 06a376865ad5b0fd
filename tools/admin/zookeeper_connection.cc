#include "tools/admin/zookeeper_connection.h"

#include <chrono>
#include <future>
#include <thread>
#include <utility>

namespace barnabas::tools {

std::unique_ptr<ZooKeeperConnection> ZooKeeperConnection::begin(const std::string& servers,
                                                                const Properties& settings) {
  auto ensemble = client::zookeeper::parse_ensemble(servers);
  if (!ensemble) throw illegal_argument("The address of ZooKeeper: ", ensemble.error());
  auto access = client::zookeeper::read_access(
      [&settings](std::string_view name) -> std::optional<std::string> {
        const std::string* value = find_property(settings, name);
        return value == nullptr ? std::nullopt : std::optional(*value);
      },
      true);
  if (!access) throw illegal_argument(access.error());
  return std::make_unique<ZooKeeperConnection>(std::move(*ensemble), std::move(*access));
}

std::unique_ptr<ZooKeeperConnection> ZooKeeperConnection::open(const std::string& servers,
                                                               const Properties& settings) {
  auto session = begin(servers, settings);
  // Another container may still be starting. In the broker's own one, there is no ZooKeeper.
  const std::chrono::seconds timeout(servers.starts_with("localhost") ? 2 : 30);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!session->nodes().exists("/config").has_value()) {
    if (std::chrono::steady_clock::now() > deadline) return nullptr;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return session;
}

ZooKeeperConnection::ZooKeeperConnection(client::zookeeper::Ensemble ensemble,
                                         client::zookeeper::Access access)
    : threads_({.threads = 1, .name = "zookeeper"}),
      client_(
          client::zookeeper::Client::open(threads_, threads_.shared_loop(0),
                                          {.ensemble = std::move(ensemble), .access = std::move(access)})) {}

ZooKeeperConnection::~ZooKeeperConnection() {
  std::promise<void> closed;
  const std::future<void> end = closed.get_future();
  client_->close([closed = std::move(closed)]() mutable { closed.set_value(); });
  end.wait();
  threads_.stop();
}

Failure zookeeper_failure(const client::zookeeper::Error& error) {
  return Failure("org.apache.zookeeper.KeeperException", error.message);
}

void wait_for_zookeeper_readers() {
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
}

}  // namespace barnabas::tools
