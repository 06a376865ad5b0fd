// Injects faults into the requests that a broker serves.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "common/scheduler.h"
#include "dispatch/dispatcher.h"
#include "dispatch/faults/faults.h"
#include "dispatch/open_connections.h"

namespace barnabas::dispatch {

// Constant; called on the connections' threads. The references outlive the listeners.
class FaultInjector {
 public:
  // Requests whose client id `is_of_node` accepts get no faults. A timer of `timers` fires on the thread that
  // has set it.
  FaultInjector(Faults& faults, Scheduler& timers, std::function<bool(std::string_view)> is_of_node)
      : faults_(faults), timers_(timers), is_of_node_(std::move(is_of_node)) {}

  // Takes the request and dispatches it, unless its fault prevents that. False if no rule can apply; then the
  // request is left to the caller.
  bool take(const Dispatcher& dispatcher, const std::shared_ptr<ListedClient>& client,
            std::string_view client_id, SharedBytes& frame, network::ResponseSlot& slot) const;

 private:
  Faults& faults_;
  Scheduler& timers_;
  const std::function<bool(std::string_view)> is_of_node_;
};

}  // namespace barnabas::dispatch
