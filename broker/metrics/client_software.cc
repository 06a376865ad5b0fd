#include "broker/metrics/client_software.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace barnabas::broker {

void ClientSoftware::introduced(const std::shared_ptr<dispatch::ClientConnection>& client) {
  const MutexLock lock(mutex_);
  known_[client.get()] = {client, client->software_name, client->software_version, client->listener};
  if (known_.size() < forget_at_) return;
  forget_gone();
  forget_at_ = std::max<std::size_t>(64, 2 * known_.size());
}

void ClientSoftware::forget_gone() {
  std::erase_if(known_, [](const auto& entry) {
    const auto client = entry.second.client.lock();
    return client == nullptr || client->gone;
  });
}

void ClientSoftware::write(MetricsWriter& writer) {
  std::map<std::tuple<std::string, std::string, std::string>, std::size_t> connections;
  {
    const MutexLock lock(mutex_);
    forget_gone();
    for (const auto& [address, known] : known_) ++connections[{known.name, known.version, known.listener}];
  }
  for (const auto& [software, count] : connections) {
    const auto& [name, version, listener] = software;
    writer.gauge(
        "kafka_server_socketservermetrics_connections", "Open connections by the client's program.",
        {{"client_software_name", name}, {"client_software_version", version}, {"listener", listener}},
        static_cast<double>(count));
  }
}

}  // namespace barnabas::broker
