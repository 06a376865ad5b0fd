// A broker's place in its cluster: registration, heartbeats, controlled shutdown.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/result.h"
#include "common/scheduler.h"
#include "common/uuid.h"
#include "controller/commands.h"
#include "controller/node_commands.h"

namespace barnabas::broker {

// Called by the thread that starts and stops the broker, except epoch() and the methods after it, which any
// thread may call. Errors are messages for the operator.
class Membership {
 public:
  virtual ~Membership() = default;
  // Registers the broker. It is fenced: it leads nothing. Blocks until the registration is published here.
  virtual Result<void, std::string> join(const controller::BrokerDescription& broker) = 0;
  // Blocks until the controller lets the broker serve clients.
  virtual Result<void, std::string> serve() = 0;
  // Blocks until other brokers lead its partitions, if there are any that can.
  virtual void leave() = 0;

  // -1 before join().
  virtual std::int64_t epoch() const = 0;
  // `online` holds the log directories that have not failed.
  virtual void directories_changed(std::vector<Uuid> online) = 0;
  virtual void report(controller::ReplicaReport replicas) = 0;
  // The metadata has published changes of brokers. One that stops waits until all others know.
  virtual void brokers_changed() {}
  // Sends the vitals soon, and returns the controller's verdict on earlier ones. Does not block.
  virtual controller::HealthVerdict exchange_vitals(controller::Vitals vitals) = 0;
  // The log directories that take no new partitions. A controller in this process sees them itself.
  virtual void cordon(const std::vector<Uuid>& /*directories*/) {}
  // Calls `done` when the controller knows the result of the last cordon(), or after a while.
  virtual void after_cordon(Task done) { done(); }
};

}  // namespace barnabas::broker
