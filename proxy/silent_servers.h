// The servers of a cluster that refuse connections or do not answer.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "client/connection.h"
#include "common/mutex.h"
#include "proxy/address.h"
#include "security/client_security.h"

namespace barnabas::proxy {

// Connects to each such server again and again, until it answers ApiVersions or nobody asks about it any
// more. Sends nothing while all servers answer. Any thread.
class SilentServers : public std::enable_shared_from_this<SilentServers> {
 public:
  // The time that a server has to accept a connection, and then to answer, while there is another one.
  static constexpr std::chrono::milliseconds kSilenceTimeout{3'000};

  // `cluster` is for the log. `threads` outlives the object.
  SilentServers(std::string cluster, network::IoThreads& threads)
      : cluster_(std::move(cluster)), thread_(threads, threads.shared_loop(0)) {}

  // `security` is that of the attempts, and has no login.
  void add(const Address& server, std::shared_ptr<const security::ClientSecurity> security);
  bool contains(const Address& server);

 private:
  void probe(const client::ConnectionOptions& to, std::shared_ptr<client::Connection> connection);

  const std::string cluster_;
  const client::ThreadContext thread_;
  Mutex mutex_;
  std::map<Address, int> unasked_rounds_ GUARDED_BY(mutex_);  // of probe() since the last contains()
};

}  // namespace barnabas::proxy
