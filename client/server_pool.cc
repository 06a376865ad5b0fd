#include "client/server_pool.h"

#include "network/slab_pool.h"

namespace barnabas::client {

void ServerPool::send(const Address& address, std::unique_ptr<Call> call) {
  Server& server = servers_[address];
  if (!server.connection || server.connection->closed()) server.connection = open(address, server);
  server.connection->send(std::move(call));
}

std::shared_ptr<Connection> ServerPool::open(const Address& address, Server& server) {
  ConnectionOptions to;
  to.host = address.host;
  to.port = address.port;
  to.client_id = options_.client_id;
  to.connect_timeout = options_.connect_timeout;
  to.security = options_.security;
  if (server.connection && !server.closed_here) {
    server.failures = server.connection->was_ready() ? 1 : server.failures + 1;
    const auto next = server.connection->last_active() + options_.reconnect.delay(server.failures, random_);
    to.delay = std::chrono::ceil<std::chrono::milliseconds>(next - std::chrono::steady_clock::now());
  } else {
    server.failures = 0;
  }
  server.closed_here = false;
  return Connection::open(thread_, std::move(to));
}

bool ServerPool::ready(const Address& address) const {
  const auto found = servers_.find(address);
  return found != servers_.end() && found->second.connection->ready();
}

bool ServerPool::failing(const Address& address) const {
  const auto found = servers_.find(address);
  if (found == servers_.end() || found->second.closed_here) return false;
  const Connection& connection = *found->second.connection;
  return !connection.was_ready() && (connection.closed() || found->second.failures > 0);
}

const Address* ServerPool::least_loaded() const {
  const Address* best = nullptr;
  std::size_t fewest = 0;
  for (const auto& [address, server] : servers_) {
    if (!server.connection->ready()) continue;
    if (best != nullptr && server.connection->outstanding() >= fewest) continue;
    best = &address;
    fewest = server.connection->outstanding();
  }
  return best;
}

void ServerPool::close(const Address& address) {
  const auto found = servers_.find(address);
  if (found == servers_.end()) return;
  found->second.closed_here = true;
  // A callback may call send(), which replaces the connection.
  const std::shared_ptr<Connection> connection = found->second.connection;
  connection->close();
}

void ServerPool::close_idle() {
  const auto limit = std::chrono::steady_clock::now() - options_.idle_timeout;
  std::erase_if(servers_, [limit](const auto& each) {
    return each.second.connection->closed() && each.second.connection->last_active() < limit;
  });
  for (auto& [address, server] : servers_) {
    Connection& connection = *server.connection;
    if (!connection.ready() || connection.outstanding() > 0 || connection.last_active() >= limit) continue;
    server.closed_here = true;
    connection.close();
  }
  thread_.loop->slabs()->trim();
}

void ServerPool::close_all() {
  // Callbacks may call send(), which then fails.
  for (auto& [address, server] : servers_) server.connection->close();
}

}  // namespace barnabas::client
