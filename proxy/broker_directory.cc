#include "proxy/broker_directory.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

const Logger directory_logger("proxy.BrokerDirectory");

constexpr std::string_view kBrokerId = "{id}";

std::vector<Address> sorted(std::vector<Address> addresses) {
  std::ranges::sort(addresses);
  return addresses;
}

}  // namespace

std::optional<Address> BrokerDirectory::advertise(std::int32_t id, const Address& upstream) {
  Address address;
  {
    const MutexLock lock(mutex_);
    auto known = brokers_.find(id);
    if (known == brokers_.end()) {
      const auto port = assign(id);
      if (!port) return std::nullopt;
      known = brokers_.emplace(id, Entry{{id, {}, *port}}).first;
    }
    Entry& broker = known->second;
    broker.absent_since_ms.reset();
    address = advertised(broker);
    if (std::exchange(broker.is_confirmed, true) && broker.upstream == upstream) return address;
    broker.upstream = upstream;
    directory_logger.info("Broker ", id, " of ", settings_.name, " at ", upstream, " is reached through ",
                          address);
  }
  changed_();
  return address;
}

void BrokerDirectory::list(std::span<const std::int32_t> ids) {
  if (ids.empty()) return;  // from a server that is starting
  const MutexLock lock(mutex_);
  for (auto& [id, broker] : brokers_) {
    if (std::ranges::find(ids, id) != ids.end()) {
      broker.absent_since_ms.reset();
    } else if (!broker.absent_since_ms) {
      // The restored brokers of another cluster need no time to return.
      broker.absent_since_ms = clock_.monotonic_ms() - (broker.upstream.host.empty() ? kAbsenceMs : 0);
    }
  }
}

void BrokerDirectory::close() {
  const MutexLock lock(mutex_);
  closed_ = true;
}

RememberedBrokers BrokerDirectory::remember() const {
  RememberedBrokers all{sorted(settings_.bootstrap_servers)};
  const MutexLock lock(mutex_);
  for (const auto& [id, broker] : brokers_) all.brokers.push_back({id, broker.upstream, broker.port});
  return all;
}

void BrokerDirectory::restore(const RememberedBrokers& before) {
  const bool is_same_cluster = before.bootstrap_servers == sorted(settings_.bootstrap_servers);
  const MutexLock lock(mutex_);
  for (KnownBroker broker : before.brokers) {
    if (!is_same_cluster) broker.upstream = {};
    if (shares_port()) broker.port = settings_.listen.port;
    const auto [first, last] = ports_for(broker.id);
    if (broker.port < first || broker.port > last || (!shares_port() && is_taken(broker.port))) continue;
    if (const std::string error = try_port(broker.port); !error.empty()) {
      directory_logger.warn("Broker ", broker.id, " of ", settings_.name,
                            " gets a new port, its old one is not available: ", error);
    } else {
      brokers_.emplace(broker.id, Entry{broker});
    }
  }
}

bool BrokerDirectory::is_own_port(std::uint16_t port) const {
  const MutexLock lock(mutex_);
  return port == settings_.listen.port || is_taken(port);
}

std::optional<Address> BrokerDirectory::upstream_of(std::int32_t id) const {
  const MutexLock lock(mutex_);
  const auto known = brokers_.find(id);
  if (known == brokers_.end() || !known->second.is_confirmed) return std::nullopt;
  return known->second.upstream;
}

std::int32_t BrokerDirectory::broker_on(std::uint16_t port) const {
  if (shares_port()) return -1;
  const MutexLock lock(mutex_);
  for (const auto& [id, broker] : brokers_)
    if (broker.port == port) return id;
  return -1;
}

std::int32_t BrokerDirectory::broker_at(const Address& upstream) const {
  const MutexLock lock(mutex_);
  for (const auto& [id, broker] : brokers_)
    if (broker.is_confirmed && !broker.absent_since_ms && broker.upstream == upstream) return id;
  return -1;
}

bool BrokerDirectory::is_absent(std::int32_t id) const {
  const MutexLock lock(mutex_);
  const auto known = brokers_.find(id);
  return known == brokers_.end() || known->second.absent_since_ms;
}

std::size_t BrokerDirectory::size() const {
  const MutexLock lock(mutex_);
  return brokers_.size();
}

std::vector<Address> BrokerDirectory::bootstrap_addresses() const {
  const MutexLock lock(mutex_);
  std::vector<Address> addresses;
  const auto add = [&](const Address& address) {
    if (!address.host.empty() && std::ranges::find(addresses, address) == addresses.end())
      addresses.push_back(address);
  };
  for (const auto& [id, broker] : brokers_) {
    if (!shares_port() && broker.is_confirmed && broker.port == settings_.listen.port) add(broker.upstream);
  }
  const auto& servers = settings_.bootstrap_servers;
  for (std::size_t i = 0; i < servers.size(); ++i) add(servers[(turn_ + i) % servers.size()]);
  ++turn_;
  for (const auto& [id, broker] : brokers_)
    if (!broker.absent_since_ms) add(broker.upstream);
  return addresses;
}

std::vector<KnownBroker> BrokerDirectory::brokers() const {
  std::vector<KnownBroker> all = remember().brokers;
  std::erase_if(all, [](const KnownBroker& broker) { return broker.upstream.host.empty(); });
  return all;
}

std::pair<std::int64_t, std::int64_t> BrokerDirectory::ports_for(std::int32_t id) const {
  const BrokerPorts& ports = settings_.broker_ports;
  if (shares_port()) return {settings_.listen.port, settings_.listen.port};
  if (!ports.by_id) return {ports.first, ports.last};
  const bool wraps = ports.last < UINT16_MAX;
  const std::int64_t port = std::int64_t{ports.first} + (wraps ? id % (ports.last - ports.first + 1) : id);
  return {std::max<std::int64_t>(port, 1), std::min<std::int64_t>(port, ports.last)};
}

// The port of a new broker; nullopt if it cannot have one.
std::optional<std::uint16_t> BrokerDirectory::assign(std::int32_t id) {
  if (closed_) return std::nullopt;
  if (shares_port()) return settings_.listen.port;
  const auto [first, last] = ports_for(id);
  std::string error = first > last    ? concat("port ", first, " is beyond ", last)
                      : first == last ? concat("port ", first, " belongs to another broker")
                                      : "all broker ports are in use";
  for (std::int64_t port = first; port <= last; ++port) {
    if (is_taken(port)) continue;
    error = try_port(static_cast<std::uint16_t>(port));
    if (error.empty()) return static_cast<std::uint16_t>(port);
    if (first < last && !unreachable_.contains(id))
      directory_logger.warn("Skipping port ", port, " for broker ", id, " of ", settings_.name, ": ", error);
  }
  if (const auto port = reuse(first, last)) return port;
  if (unreachable_.insert(id).second)
    directory_logger.error("Clients cannot reach broker ", id, " of ", settings_.name,
                           ", see broker_ports: ", error);
  return std::nullopt;
}

// Forgets the broker that has been absent longest, and returns its port, which stays open.
std::optional<std::uint16_t> BrokerDirectory::reuse(std::int64_t first, std::int64_t last) {
  const Entry* oldest = nullptr;
  std::int64_t before_ms = clock_.monotonic_ms() - kAbsenceMs + 1;
  for (const auto& [id, broker] : brokers_) {
    const std::int64_t since_ms = broker.absent_since_ms.value_or(INT64_MAX);
    if (broker.port < first || broker.port > last || since_ms >= before_ms) continue;
    oldest = &broker;
    before_ms = since_ms;
  }
  if (oldest == nullptr) return std::nullopt;
  const std::int32_t id = oldest->id;
  const std::uint16_t port = oldest->port;
  directory_logger.info("Broker ", id, " has left ", settings_.name, "; its port ", port,
                        " goes to a new broker");
  brokers_.erase(id);
  return port;
}

// The bootstrap listener serves a broker on the same port.
std::string BrokerDirectory::try_port(std::uint16_t port) {
  return port == settings_.listen.port ? std::string() : open_(port);
}

bool BrokerDirectory::is_taken(std::int64_t port) const {
  return std::ranges::any_of(brokers_, [port](const auto& entry) { return entry.second.port == port; });
}

Address BrokerDirectory::advertised(const KnownBroker& broker) const {
  std::string host = settings_.advertised_host;
  if (const auto at = host.find(kBrokerId); at != std::string::npos)
    host.replace(at, kBrokerId.size(), std::to_string(broker.id));
  return {std::move(host), static_cast<std::uint16_t>(broker.port + settings_.advertised_port_offset)};
}

}  // namespace barnabas::proxy
