#include "proxy/sni/port_share.h"

#include <thread>
#include <utility>

#include "network/connection_group.h"

namespace barnabas::proxy {

PortShare::PortShare(std::shared_ptr<NamedPort> port, const ClusterSettings& cluster,
                     const network::ListenerOptions& options, const network::NetworkResources& resources,
                     const network::MemberFactory& make_member)
    : cluster_(cluster), port_(std::move(port)) {
  for (std::size_t thread = 0; thread < resources.threads->in_use(); ++thread)
    groups_.push_back(std::make_shared<network::ConnectionGroup>(options, resources, make_member,
                                                                 resources.threads->shared_loop(thread)));
}

void PortShare::start() {
  const MutexLock lock(mutex_);
  port_->add(cluster_, [this](std::size_t thread, int socket, network::ConnectionInfo info,
                              network::Admission admission) {
    info.listener = cluster_.name;
    groups_[thread % groups_.size()]->adopt(socket, std::move(info), std::move(admission));
  });
}

void PortShare::drain() {
  const MutexLock lock(mutex_);
  if (port_) std::exchange(port_, nullptr)->remove(cluster_);
  for (const auto& group : groups_) group->drain();
}

void PortShare::stop(std::chrono::milliseconds grace) {
  drain();
  const auto deadline = std::chrono::steady_clock::now() + grace;
  while (counters().connections > 0 && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  for (const auto& group : groups_) group->close_all();
}

network::ListenerCounters PortShare::counters() const {
  network::ListenerCounters sum;
  for (const auto& group : groups_)
    sum += {.connections = group->connections.get(),
            .accepted = group->accepted.get(),
            .closed_on_error = group->closed_on_error.get()};
  return sum;
}

}  // namespace barnabas::proxy
