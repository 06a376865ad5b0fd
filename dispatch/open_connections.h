// The open connections of a node, for its HTTP endpoint.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string_view>
#include <unordered_set>
#include <vector>

#include <optional>
#include "common/clock.h"
#include "common/monitoring/open_connection.h"
#include "common/mutex.h"
#include "dispatch/request_context.h"
#include "dispatch/timeline/witness.h"
#include "network/connection.h"

namespace barnabas::dispatch {

class BatchOrder;

// The state of a connection with what no handler needs. Used by the connection's thread.
struct ListedClient : ClientConnection {
  std::int64_t opened_ms = 0;
  bool is_introduced = false;               // to the limits of connections
  bool is_dropped = false;                  // by an injected fault: no request is answered any more
  std::shared_ptr<BatchOrder> batch_order;  // null until an injected fault refuses a request
};

// Thread-safe. Outlives the connections.
class OpenConnections {
 public:
  explicit OpenConnections(const Clock& clock) : clock_(clock) {}

  // `observer` gets the events of all clients, on any thread. Call before the first connection.
  void report_to(std::function<void(ClientEvent)> observer) { observer_ = std::move(observer); }
  // The same for their steps.
  void follow_in(Witness::Place place) { timeline_.emplace(std::move(place)); }
  const std::optional<Witness::Place>& timeline() const { return timeline_; }

  // On the connection's thread. Its session is a ListedClient.
  void add(network::Connection& connection);
  void remove(network::Connection& connection);
  // Sorted by id. Each connection is read on its own thread, so requests need no lock.
  std::future<std::vector<OpenConnection>> list() const;

 private:
  const Clock& clock_;
  std::function<void(ClientEvent)> observer_;
  std::optional<Witness::Place> timeline_;
  mutable Mutex mutex_;
  std::unordered_set<network::Connection*> open_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::dispatch
