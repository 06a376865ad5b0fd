// Selects the address that clients use to reach a broker.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/image/registration.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

struct Address {
  std::string host;
  std::int32_t port = 0;
  bool operator==(const Address&) const = default;
};

// Thread-safe.
class AdvertisedAddresses {
 public:
  using ByListener = std::map<std::string, Address>;

  AdvertisedAddresses() = default;
  // `without_host`: names of this broker's listeners that have no advertised host. `adaptive`: applies to all
  // of them (barnabas.advertise.adaptive). `forwarders`: barnabas.advertise.localhost.to.
  AdvertisedAddresses(std::int32_t broker_id, std::set<std::string> without_host, bool adaptive = false,
                      std::vector<std::string> forwarders = {})
      : broker_id_(broker_id),
        without_host_(std::move(without_host)),
        adaptive_(adaptive),
        forwarders_(std::move(forwarders)) {}

  // Returns the registered address. For this broker's listeners without an advertised host, returns the local
  // address of the client's connection, which the client can reach unless its port is forwarded.
  Address of(std::int32_t broker_id, const controller::Endpoint& endpoint,
             const dispatch::ClientConnection& client) const {
    const Address registered{endpoint.host, endpoint.port};
    if (broker_id != broker_id_) return registered;
    if (adaptive_ && client.local_port != 0) return {client.local_address, client.local_port};
    if (const auto changed = changed_.load()) {
      if (const auto found = changed->find(endpoint.listener); found != changed->end()) return found->second;
    }
    if (without_host_.contains(endpoint.listener) && !client.local_address.empty()) {
      const bool is_forwarded = std::ranges::count(forwarders_, client.peer_address) > 0;
      return {is_forwarded ? "localhost" : client.local_address, endpoint.port};
    }
    return registered;
  }

  // Replaces the registered addresses of this broker's listeners. Called when advertised.listeners has been
  // changed dynamically; listeners that are not in the map keep their registered address.
  void change(ByListener addresses) {
    changed_ = addresses.empty() ? nullptr : std::make_shared<const ByListener>(std::move(addresses));
  }

 private:
  const std::int32_t broker_id_ = -1;
  const std::set<std::string> without_host_;
  const bool adaptive_ = false;
  const std::vector<std::string> forwarders_;
  std::atomic<std::shared_ptr<const ByListener>> changed_;
};

}  // namespace barnabas::broker
