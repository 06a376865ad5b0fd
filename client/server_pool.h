// The connections to the servers of a cluster.
#pragma once

#include <map>
#include <memory>

#include "client/connection.h"
#include "client/options.h"
#include "common/random.h"

namespace barnabas::client {

// At most one connection to each address: opened when a request needs it, closed when it is idle, opened
// again after a back-off. Belongs to one I/O thread.
class ServerPool {
 public:
  // `options` and `random` outlive the pool.
  ServerPool(ThreadContext thread, const ClusterOptions& options, Random& random)
      : thread_(std::move(thread)), options_(options), random_(random) {}

  // During the back-off of `address`, the request waits for the next attempt to connect.
  void send(const Address& address, std::unique_ptr<Call> call);
  bool ready(const Address& address) const;
  // True if the last attempt to connect has failed.
  bool failing(const Address& address) const;
  // The connected server with the fewest outstanding requests; null if there is none.
  const Address* least_loaded() const;

  // Ends the requests to `address` with kStopped before returning. The next one connects without a back-off.
  void close(const Address& address);
  // Closes the connections that were idle for too long, and forgets servers that are no longer used.
  void close_idle();
  // Ends all requests with kStopped before returning.
  void close_all();

 private:
  struct Server {
    std::shared_ptr<Connection> connection;
    bool closed_here = false;  // not a failure of the server
    int failures = 0;          // in a row, before the current connection
  };
  std::shared_ptr<Connection> open(const Address& address, Server& server);

  const ThreadContext thread_;
  const ClusterOptions& options_;
  Random& random_;
  std::map<Address, Server> servers_;
};

}  // namespace barnabas::client
