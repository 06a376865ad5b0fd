// Where clients reach the brokers behind the proxy.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "proxy/address.h"

namespace barnabas::proxy {

// Any thread.
class AddressMap {
 public:
  virtual ~AddressMap() = default;
  // The address at which clients reach broker `node_id`, which is at `upstream`. It accepts connections when
  // this returns. Nullopt if the broker cannot get an address; the reason is logged.
  virtual std::optional<Address> advertise(std::int32_t node_id, const Address& upstream) = 0;
  // Takes the ids of all brokers that the cluster has now, before they are advertised.
  virtual void list(std::span<const std::int32_t> /*ids*/) {}
  // Whether clients of this cluster connect to this port of the proxy.
  virtual bool is_own_port(std::uint16_t port) const = 0;
};

}  // namespace barnabas::proxy
