#include "broker/controller_apis/liveness.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "common/logging.h"
#include "network/socket_address.h"
#include "network/unique_socket.h"

namespace barnabas::broker {
namespace {

const Logger liveness_logger("broker.Nodes");

constexpr int kConnectTimeoutMs = 1'000;
// The system closes the ports of a killed process a little after its connections.
constexpr int kAttempts = 4;
constexpr std::chrono::milliseconds kBetweenProbes(100);
// Brokers that run find a new controller within half a second, and follow its metadata from then on. Their
// ports alone prove nothing: an advertised `localhost` may mean another machine. After nine seconds, the
// others have lost their session.
constexpr std::chrono::milliseconds kFirstRound(500);
constexpr int kRounds = 17;
constexpr std::chrono::milliseconds kBetweenRounds(500);

// True only if the machine has refused the connection. Blocks up to the timeout.
bool refuses(const controller::Endpoint& endpoint) {
  const auto addresses = network::resolve_for_connecting(endpoint.host, endpoint.port);
  if (!addresses || addresses->empty()) return false;
  return std::ranges::all_of(*addresses, [](const network::SocketAddress& address) {
    const network::UniqueSocket socket(
        ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (socket.get() < 0) return false;
    if (::connect(socket.get(), address.get(), address.size) == 0) return false;
    if (errno != EINPROGRESS) return errno == ECONNREFUSED;
    pollfd connecting{socket.get(), POLLOUT, 0};
    if (::poll(&connecting, 1, kConnectTimeoutMs) != 1) return false;
    int error = 0;
    socklen_t size = sizeof error;
    return ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == ECONNREFUSED;
  });
}

}  // namespace

void Liveness::watch(dispatch::ClientConnection& client, std::int32_t broker, Use use) {
  if (client.on_close) return;
  const std::pair connection(broker, use);
  {
    const MutexLock lock(mutex_);
    connections_.insert(connection);
  }
  client.on_close = [this, connection] {
    const auto image = metadata_.get();
    {
      const MutexLock lock(mutex_);
      connections_.erase(connections_.find(connection));
      if (connection.second == Use::kHeartbeats && image->broker(connection.first) != nullptr)
        closed_in_[connection.first] = image->epoch();
    }
    scheduler_.run_blocking(work::kLookups,
                            [this, id = connection.first] { check_later(id, kAttempts - 1); });
  };
}

void Liveness::make_way(std::int32_t broker, bool has_moved) {
  const auto image = metadata_.get();
  const controller::BrokerRegistration* registration = image->broker(broker);
  if (registration == nullptr || registration->fenced) return;
  {
    const MutexLock lock(mutex_);
    if (connections_.contains({broker, Use::kHeartbeats})) return;
    const auto closed = closed_in_.find(broker);
    if (has_moved && (closed == closed_in_.end() || closed->second != image->epoch())) return;
  }
  fence(*registration, "another process takes its place, and it is not connected");
}

void Liveness::fence(const controller::BrokerRegistration& broker, std::string_view reason) {
  liveness_logger.warn("Broker ", broker.id, " has ended: ", reason);
  controller_.fence_broker(broker.id, broker.epoch, [](const controller::ApiError&) {});
}

void Liveness::check_silent_brokers() {
  scheduler_.run_blocking(work::kLookups, [this] { check_ended_controllers(); });
  scheduler_.after(kFirstRound, [this] {
    scheduler_.run_blocking(work::kLookups, [this] { check_silent(kRounds - 1); });
  });
}

bool Liveness::is_connected(std::int32_t broker) const {
  const MutexLock lock(mutex_);
  return connections_.contains({broker, Use::kMetadata}) || connections_.contains({broker, Use::kHeartbeats});
}

bool Liveness::check(std::int32_t broker) {
  const auto image = metadata_.get();
  const controller::BrokerRegistration* registration = image->broker(broker);
  if (registration == nullptr || registration->fenced) return true;
  if (!std::ranges::all_of(registration->endpoints, refuses)) return false;
  fence(*registration, "it is not connected, and nothing listens on its ports");
  return true;
}

void Liveness::check_later(std::int32_t broker, int attempts) {
  if (check(broker) || attempts == 0) return;
  scheduler_.after(kBetweenProbes, [this, broker, attempts] {
    scheduler_.run_blocking(work::kLookups, [this, broker, attempts] { check_later(broker, attempts - 1); });
  });
}

// Controllers must reach each other. So a broker whose controller port is closed gets no time to connect.
void Liveness::check_ended_controllers() {
  const auto image = metadata_.get();
  for (const auto& [id, registration] : image->controllers())
    if (id != own_id_ && image->broker(id) != nullptr && !is_connected(id) &&
        std::ranges::all_of(registration->endpoints, refuses))
      check(id);
}

void Liveness::check_silent(int rounds) {
  bool all_known = true;
  const auto image = metadata_.get();
  for (const auto& [id, registration] : image->brokers())
    if (id != own_id_ && !is_connected(id) && !check(id)) all_known = false;
  if (all_known || rounds == 0) return;
  scheduler_.after(kBetweenRounds, [this, rounds] {
    scheduler_.run_blocking(work::kLookups, [this, rounds] { check_silent(rounds - 1); });
  });
}

}  // namespace barnabas::broker
