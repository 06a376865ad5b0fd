// Finds clients that never arrive at the advertised address, the most common mistake in a configuration.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/advertised_addresses.h"
#include "common/monitoring/client_events.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// A client asks the address in bootstrap.servers for the metadata of its topics, and continues at the
// addresses in the response. If it cannot reach them, it waits and tries again without an error. This class
// writes one warning for each listener and client host with both addresses. Thread-safe.
class UnreachedAddresses {
 public:
  static constexpr std::chrono::seconds kArrivalTimeout{10};

  // `scheduler` must outlive this object, which must outlive the scheduler's last callback. `note` gets an
  // event with each warning.
  explicit UnreachedAddresses(Scheduler& scheduler, std::function<void(ClientEvent)> note = {})
      : scheduler_(scheduler), note_(std::move(note)) {}

  // Called when a response with the metadata of named topics sends a client to `advertised`, the only broker.
  void told(const dispatch::RequestContext& context, const Address& advertised);
  // Called when a client introduces itself on a connection.
  void connected(const dispatch::RequestContext& context);

 private:
  struct Missing {
    std::uint64_t number = 0;
    std::weak_ptr<dispatch::ClientConnection> connection;
    std::string client_id;
    std::string peer;
    Address advertised;
    // librdkafka returns to the bootstrap address every two seconds, so its next connections prove nothing
    // yet.
    bool may_return = false;
    std::vector<std::shared_ptr<dispatch::ClientConnection>> next = {};  // the first ones from that host
  };
  void check(std::uint64_t number);

  Scheduler& scheduler_;
  const std::function<void(ClientEvent)> note_;
  std::atomic<std::size_t> count_ = 0;  // size of missing_
  Mutex mutex_;
  std::uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  std::vector<Missing> missing_ GUARDED_BY(mutex_);
  std::set<std::pair<std::string, std::string>> reported_ GUARDED_BY(mutex_);  // listener, client host
};

}  // namespace barnabas::broker
