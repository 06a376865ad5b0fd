// The connections that one cluster gets from a NamedPort.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "proxy/sni/named_port.h"

namespace barnabas::proxy {

// Has the functions of a network::Listener, with its rules for threads.
class PortShare {
 public:
  // `cluster` outlives the object. Call stop() before destroying it.
  PortShare(std::shared_ptr<NamedPort> port, const ClusterSettings& cluster,
            const network::ListenerOptions& options, const network::NetworkResources& resources,
            const network::MemberFactory& make_member);

  void start();
  // Frees the port, unless another cluster uses it.
  void drain();
  void stop(std::chrono::milliseconds grace);
  // Only the open, accepted and failed connections.
  network::ListenerCounters counters() const;

 private:
  const ClusterSettings& cluster_;
  std::vector<std::shared_ptr<network::ConnectionGroup>> groups_;  // by thread; constant
  Mutex mutex_;
  std::shared_ptr<NamedPort> port_ GUARDED_BY(mutex_);  // null after drain()
};

}  // namespace barnabas::proxy
