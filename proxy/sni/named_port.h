// A port for several clusters. The server name in TLS chooses one, which then makes the handshake itself.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "common/once_a_second.h"
#include "network/listener.h"
#include "proxy/settings.h"

namespace barnabas::proxy {

// Its clusters own it. Any thread, except that the I/O threads must not destroy it.
class NamedPort {
 public:
  // Takes a connection from which nothing was read. Called on the I/O thread with this index.
  using Adopt =
      std::function<void(std::size_t thread, int socket, network::ConnectionInfo, network::Admission)>;

  // Connections wait until the first add().
  static Result<std::shared_ptr<NamedPort>, std::string> open(const Address& address,
                                                              const network::NetworkResources& resources);

  std::uint16_t port() const { return listener_->port(); }
  // `cluster` and `adopt` are used until remove() returns.
  void add(const ClusterSettings& cluster, Adopt adopt);
  void remove(const ClusterSettings& cluster);

 private:
  class Arrival;

  Mutex mutex_;
  std::map<const ClusterSettings*, Adopt> clusters_ GUARDED_BY(mutex_);
  bool is_started_ GUARDED_BY(mutex_) = false;
  OnceASecond warning_;
  std::unique_ptr<network::Listener> listener_;  // last, so that its connections end first
};

}  // namespace barnabas::proxy
