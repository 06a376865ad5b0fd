#include "proxy/silent_servers.h"

#include <utility>

#include "common/logging.h"

namespace barnabas::proxy {
namespace {

const Logger servers_logger("proxy.SilentServers");

constexpr std::chrono::milliseconds kRound(500);
constexpr int kMaxUnaskedRounds = 120;

}  // namespace

void SilentServers::add(const Address& server, std::shared_ptr<const security::ClientSecurity> security) {
  {
    const MutexLock lock(mutex_);
    if (!unasked_rounds_.emplace(server, 0).second) return;
  }
  servers_logger.info("Server ", server, " of ", cluster_, " does not answer; clients bootstrap from others");
  client::ConnectionOptions to{.host = server.host,
                               .port = server.port,
                               .client_id = "barnabas-proxy",
                               .connect_timeout = kSilenceTimeout,
                               .security = std::move(security)};
  thread_.loop->post([self = shared_from_this(), to = std::move(to)] { self->probe(to, nullptr); });
}

bool SilentServers::contains(const Address& server) {
  const MutexLock lock(mutex_);
  const auto found = unasked_rounds_.find(server);
  if (found == unasked_rounds_.end()) return false;
  found->second = 0;
  return true;
}

// On the loop's thread. `connection` is the last attempt, or null.
void SilentServers::probe(const client::ConnectionOptions& to,
                          std::shared_ptr<client::Connection> connection) {
  const Address server{to.host, to.port};
  const bool answers = connection && connection->was_ready();
  if (answers) servers_logger.info("Server ", server, " of ", cluster_, " answers again");
  bool ends = false;
  {
    const MutexLock lock(mutex_);
    ends = answers || ++unasked_rounds_[server] > kMaxUnaskedRounds;
    if (ends) unasked_rounds_.erase(server);
  }
  if (ends && connection) connection->close();
  if (ends) return;
  if (!connection || connection->closed()) connection = client::Connection::open(thread_, to);
  thread_.loop->after(kRound, [self = shared_from_this(), to, connection] { self->probe(to, connection); });
}

}  // namespace barnabas::proxy
