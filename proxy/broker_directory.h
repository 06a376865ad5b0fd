// The brokers of one cluster: where they are, and where clients reach them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "proxy/rewrite/address_map.h"
#include "proxy/settings.h"

namespace barnabas::proxy {

struct KnownBroker {
  std::int32_t id = 0;
  Address upstream;
  std::uint16_t port = 0;  // of the proxy
  bool operator==(const KnownBroker&) const = default;
};

// What a cluster's next directory needs, after a restart or a reload.
struct RememberedBrokers {
  std::vector<Address> bootstrap_servers = {};  // through which the brokers were found; sorted
  std::vector<KnownBroker> brokers = {};
};

// A broker keeps its port, also while it is away or returns at another address. Only a new broker that finds
// no free port takes that of one which has left the cluster. Any thread.
class BrokerDirectory final : public AddressMap {
 public:
  // Accepts connections on a port. Returns an error or an empty string. Called under the directory's lock.
  using OpenPort = std::function<std::string(std::uint16_t port)>;
  // Called after a change, without the lock.
  using Changed = std::function<void()>;

  // A broker that is missing for a shorter time may only be missing from the metadata of a slow one.
  static constexpr std::int64_t kAbsenceMs = 10'000;

  // `settings` is complete. It and `clock` outlive the directory. The listener on settings.listen exists
  // already; the first broker uses it too if it is one of the broker ports.
  BrokerDirectory(
      const ClusterSettings& settings, const Clock& clock, OpenPort open, Changed changed = [] {})
      : settings_(settings), clock_(clock), open_(std::move(open)), changed_(std::move(changed)) {}

  std::optional<Address> advertise(std::int32_t id, const Address& upstream) override;
  void list(std::span<const std::int32_t> ids) override;
  bool is_own_port(std::uint16_t port) const override;
  // Gives no new broker a port from now on.
  void close();
  RememberedBrokers remember() const;
  // Opens the ports that the brokers had before, as far as the settings still allow them. Their addresses may
  // be those of another cluster, so they are unknown until advertise(). Call before that.
  void restore(const RememberedBrokers& before);

  // Nullopt until the cluster has named the broker's address.
  std::optional<Address> upstream_of(std::int32_t id) const;
  // The broker that clients expect on a port of the proxy, or -1.
  std::int32_t broker_on(std::uint16_t port) const;
  // The broker that has this address, or -1.
  std::int32_t broker_at(const Address& upstream) const;
  // Whether the last metadata was without this broker.
  bool is_absent(std::int32_t id) const;
  // The number of brokers that have a port.
  std::size_t size() const;
  // The addresses to try for a connection to the bootstrap address: the broker that shares its port, the
  // bootstrap servers, beginning with another one each time, and the other known brokers.
  std::vector<Address> bootstrap_addresses() const;
  // Those with an address.
  std::vector<KnownBroker> brokers() const;

 private:
  struct Entry : KnownBroker {
    bool is_confirmed = false;  // false: `upstream` is restored, or empty
    std::optional<std::int64_t> absent_since_ms = {};
  };

  std::optional<std::uint16_t> assign(std::int32_t id) REQUIRES(mutex_);
  std::optional<std::uint16_t> reuse(std::int64_t first, std::int64_t last) REQUIRES(mutex_);
  std::string try_port(std::uint16_t port) REQUIRES(mutex_);
  bool is_taken(std::int64_t port) const REQUIRES(mutex_);
  // The first and the last port that a broker may have.
  std::pair<std::int64_t, std::int64_t> ports_for(std::int32_t id) const;
  Address advertised(const KnownBroker& broker) const;
  // The name of a host chooses the broker, not the port.
  bool shares_port() const { return static_cast<bool>(settings_.advertised); }

  const ClusterSettings& settings_;
  const Clock& clock_;
  const OpenPort open_;
  const Changed changed_;
  mutable Mutex mutex_;
  std::map<std::int32_t, Entry> brokers_ GUARDED_BY(mutex_);
  bool closed_ GUARDED_BY(mutex_) = false;
  std::set<std::int32_t> unreachable_ GUARDED_BY(mutex_);  // brokers without a port, logged once
  mutable std::size_t turn_ GUARDED_BY(mutex_) = 0;        // the bootstrap server to begin with
};

}  // namespace barnabas::proxy
