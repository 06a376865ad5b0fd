// Chooses the server for a client's connection.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "network/io_threads.h"
#include "network/socket_address.h"
#include "proxy/broker_directory.h"
#include "proxy/silent_servers.h"

namespace barnabas::proxy {

// The bootstrap port must lead to the cluster while the broker that shares it is away, and so must the port
// of a broker whose address is not known yet. Another server then stands in for the broker. Clients cannot
// see that, and would stay there: such a connection has to end when the broker can be reached. Any thread.
class Upstreams {
 public:
  // All arguments outlive the object.
  Upstreams(const ClusterSettings& settings, const BrokerDirectory& brokers, network::IoThreads& threads);

  const BrokerDirectory& brokers() const { return brokers_; }
  const std::shared_ptr<const network::Dialing>& dialing() const { return dialing_; }

  // True for a moment after the start, while the address of a restored broker is likely to arrive.
  bool is_expected(std::int32_t broker) const;
  // For a client on `port` of the proxy that expects `broker`, or any with -1; in the order in which to try.
  std::vector<Address> addresses_for(std::int32_t broker, std::uint16_t port) const;
  // Whether that client may get another server if `server` fails.
  bool has_other(std::int32_t broker, std::uint16_t port, const Address& server) const;
  // Puts `server` last until it answers again. `security` is that of the connection that failed, or null.
  void avoid(const Address& server, const security::ClientSecurity* security);
  // Whether `server` may be another one than `broker`.
  bool stands_in(const Address& server, std::int32_t broker) const;
  // Whether a new connection for `broker` would go to that broker.
  bool can_reach(std::int32_t broker) const;

  // Whether one of this cluster's listeners has this address.
  bool is_own(const network::SocketAddress& address) const;
  // Logs what to do about a client that the broker has disconnected for lack of a login.
  void explain_missing_login(const Address& client, std::int64_t now_ns);

 private:
  bool is_exclusive(std::int32_t broker, std::uint16_t port) const;

  const ClusterSettings& settings_;
  const BrokerDirectory& brokers_;
  const std::shared_ptr<const network::Dialing> dialing_;
  const std::vector<network::SocketAddress> own_hosts_;
  const std::shared_ptr<SilentServers> silent_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::atomic<std::int64_t> explains_at_ns_ = INT64_MIN;
};

}  // namespace barnabas::proxy
