#include "dispatch/open_connections.h"

#include <algorithm>

#include "dispatch/login.h"

namespace barnabas::dispatch {
namespace {

// Each task fills one place. Delivers the list when the last task has run or was dropped.
struct ConnectionCollector {
  std::vector<OpenConnection> places;
  std::promise<std::vector<OpenConnection>> result;

  ~ConnectionCollector() {
    std::erase_if(places, [](const OpenConnection& one) { return one.id == 0; });
    std::ranges::sort(places, {}, &OpenConnection::id);
    result.set_value(std::move(places));
  }
};

std::shared_ptr<ListedClient> listed_client(const network::Connection& connection) {
  return std::static_pointer_cast<ListedClient>(
      std::static_pointer_cast<ClientConnection>(connection.session));
}

OpenConnection snapshot_of(const network::Connection& connection, const ListedClient& client) {
  const auto known = [](const std::string& text) {
    return text == "unknown" ? std::nullopt : std::optional(text);
  };
  return {.id = connection.id(),
          .listener = client.listener,
          .host = client.peer_address,
          .port = client.peer_port,
          .opened_ms = client.opened_ms,
          .principal = client.login && !client.login->is_done() && client.principal == "User:ANONYMOUS"
                           ? std::nullopt
                           : std::optional(client.principal),
          .client_id = client.client_id,
          .software_name = known(client.software_name),
          .software_version = known(client.software_version),
          .received_bytes = connection.bytes_in(),
          .sent_bytes = connection.bytes_out()};
}

}  // namespace

void OpenConnections::add(network::Connection& connection) {
  listed_client(connection)->opened_ms = clock_.wall_ms();
  if (observer_) listed_client(connection)->observer = &observer_;
  const MutexLock lock(mutex_);
  open_.insert(&connection);
}

void OpenConnections::remove(network::Connection& connection) {
  const MutexLock lock(mutex_);
  open_.erase(&connection);
}

std::future<std::vector<OpenConnection>> OpenConnections::list() const {
  const auto collector = std::make_shared<ConnectionCollector>();
  auto result = collector->result.get_future();
  const MutexLock lock(mutex_);
  collector->places.resize(open_.size());
  auto place = collector->places.begin();
  for (network::Connection* connection : open_) {
    connection->post([collector, &own = *place++, connection, client = listed_client(*connection)] {
      if (!client->gone) own = snapshot_of(*connection, *client);
    });
  }
  return result;
}

}  // namespace barnabas::dispatch
