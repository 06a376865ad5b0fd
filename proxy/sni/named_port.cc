#include "proxy/sni/named_port.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "common/logging.h"
#include "network/connection_group.h"
#include "proxy/sni/client_hello.h"

namespace barnabas::proxy {
namespace {

const Logger named_port_logger("proxy.NamedPort");

}  // namespace

// A connection whose server name is not known yet. Its bytes stay in the socket.
class NamedPort::Arrival final : public network::GroupMember,
                                 public network::Watcher,
                                 public std::enable_shared_from_this<Arrival> {
 public:
  Arrival(NamedPort& port, std::shared_ptr<network::ConnectionGroup> group, int socket,
          network::ConnectionInfo info, network::Admission admission)
      : port_(port),
        group_(std::move(group)),
        watch_(std::make_unique<network::Watch>(group_->loop(), socket)),
        info_(std::move(info)),
        admission_(std::move(admission)) {}

  void open() override { watch_->wait_readable(shared_from_this()); }
  void drain() override { close({}); }
  void check_timeouts(std::int64_t now_ns, bool) override {
    if (std::chrono::nanoseconds(now_ns - opened_ns_) > std::chrono::seconds(10)) close({});
  }
  void close(std::string_view) override {
    const auto self = shared_from_this();
    watch_.reset();
    group_->closed(self);
  }

  void on_writable() override {}
  void on_readable() override {
    if (!watch_) return;
    std::array<std::uint8_t, kMaxHelloBytes> bytes;
    const ssize_t got = ::recv(watch_->fd(), bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return open();
    if (got <= 0) return close({});
    if (const auto name = server_name_in({bytes.data(), static_cast<std::size_t>(got)})) {
      hand_over(*name);
      return close({});
    }
    // The socket stays readable, so a timer waits for the rest.
    pause_ = std::min(2 * pause_, std::chrono::milliseconds(500));
    group_->loop().after(pause_, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->on_readable();
    });
  }

 private:
  void hand_over(const std::string& name) {
    const MutexLock lock(port_.mutex_);
    const auto has_name = [&name](const auto& one) { return has_server_name(*one.first, name); };
    const auto count = std::ranges::count_if(port_.clusters_, has_name);
    if (count == 1) {
      const Adopt& adopt = std::ranges::find_if(port_.clusters_, has_name)->second;
      adopt(group_->loop().index(), watch_->release(), std::move(info_), std::move(admission_));
    } else if (port_.warning_.is_due()) {
      named_port_logger.warn("Closed ", info_.peer_address, " on port ", info_.local_port, ": ",
                             name.empty() ? "the client has sent no server name in TLS"
                             : count == 0 ? "no cluster has the server name "
                                          : "several clusters have the server name ",
                             name);
    }
  }

  NamedPort& port_;
  const std::shared_ptr<network::ConnectionGroup> group_;
  std::unique_ptr<network::Watch> watch_;  // null after the end
  network::ConnectionInfo info_;
  network::Admission admission_;
  const std::int64_t opened_ns_ = group_->now_ns();
  std::chrono::milliseconds pause_{1};
};

Result<std::shared_ptr<NamedPort>, std::string> NamedPort::open(const Address& address,
                                                                const network::NetworkResources& resources) {
  auto port = std::make_shared<NamedPort>();
  auto listener = network::Listener::open(
      {.name = "SSL", .host = address.host, .port = address.port}, resources,
      [&owner = *port](std::shared_ptr<network::ConnectionGroup> group, network::UniqueSocket socket,
                       network::ConnectionInfo info, network::Admission admission) {
        return std::make_shared<Arrival>(owner, std::move(group), socket.release(), std::move(info),
                                         std::move(admission));
      });
  if (!listener) return unexpected(std::move(listener.error()));
  port->listener_ = std::move(*listener);
  return port;
}

void NamedPort::add(const ClusterSettings& cluster, Adopt adopt) {
  const MutexLock lock(mutex_);
  clusters_[&cluster] = std::move(adopt);
  if (!std::exchange(is_started_, true)) listener_->start();
}

void NamedPort::remove(const ClusterSettings& cluster) {
  const MutexLock lock(mutex_);
  clusters_.erase(&cluster);
}

}  // namespace barnabas::proxy
