// Counts open connections by client software, as named in ApiVersions requests (KIP-511).
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>

#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// Thread-safe. Is not notified when a connection closes: write() drops closed connections, and so does
// introduced() when there are many entries.
class ClientSoftware {
 public:
  // Called on the connection's thread when an ApiVersions request has named the client's software.
  void introduced(const std::shared_ptr<dispatch::ClientConnection>& client);
  // kafka_server_socketservermetrics_connections.
  void write(MetricsWriter& writer);

 private:
  struct Known {
    std::weak_ptr<dispatch::ClientConnection> client;
    std::string name, version, listener;
  };
  void forget_gone() REQUIRES(mutex_);

  Mutex mutex_;
  // By address, which is not reused while Known::client refers to it.
  std::unordered_map<const dispatch::ClientConnection*, Known> known_ GUARDED_BY(mutex_);
  std::size_t forget_at_ GUARDED_BY(mutex_) = 64;  // size of known_ at which closed connections are dropped
};

}  // namespace barnabas::broker
