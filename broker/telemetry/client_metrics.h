// Selects and accepts the metrics that clients push to the broker (KIP-714).
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/telemetry/client_subscription.h"
#include "broker/telemetry/pushed_metrics.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/result.h"
#include "common/uuid.h"
#include "dispatch/request_context.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

// The instructions for one client.
struct TelemetryPlan {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  Uuid client_instance_id;
  std::int32_t subscription_id = 0;
  std::int32_t push_interval_ms = 0;
  std::vector<std::string> metrics;  // name prefixes; "" selects all metrics, an empty list none
};

struct TelemetryPush {
  Uuid client_instance_id;
  std::int32_t subscription_id = 0;
  bool terminating = false;
  std::int8_t compression_type = 0;
  ByteView metrics;
};

// Keeps a plan and timestamps for each client. Thread-safe. The number of clients is limited: the least
// recently active client is removed first, and requests its plan again.
class ClientMetrics {
 public:
  struct Limits {
    std::size_t clients = 16'384;
    std::int32_t max_push_bytes = 1'048'576;  // telemetry.max.bytes
    std::size_t series = 10'000;              // barnabas.telemetry.max.series
  };
  // The clock must outlive the object.
  ClientMetrics(Limits limits, const Clock& clock, std::unique_ptr<Random> random)
      : limits_(limits), clock_(clock), pushed_(limits.series, clock), random_(std::move(random)) {}

  // Replaces the subscriptions. Clients are notified by an error at their next push.
  void set_subscriptions(std::vector<ClientSubscription> subscriptions);
  bool has_subscriptions() const { return has_subscriptions_.load(std::memory_order_relaxed); }

  // Returns the plan of a client. A zero id requests a new one. THROTTLING_QUOTA_EXCEEDED if the client
  // repeats the request before its interval has passed.
  TelemetryPlan plan_for(const ClientAttributes& client, Uuid client_instance_id);
  // Passes a push on to pushed(). Errors: UNKNOWN_SUBSCRIPTION_ID if the plan has changed,
  // THROTTLING_QUOTA_EXCEEDED before the interval has passed, TELEMETRY_TOO_LARGE,
  // UNSUPPORTED_COMPRESSION_TYPE, INVALID_REQUEST after a terminating push, INVALID_RECORD for malformed
  // metrics. Without a subscription, they are not read.
  protocol::ErrorCode accept_push(const ClientAttributes& client, const TelemetryPush& push);

  PushedMetrics& pushed() { return pushed_; }
  std::int32_t max_push_bytes() const { return limits_.max_push_bytes; }

 private:
  struct Client {
    TelemetryPlan plan;
    std::uint64_t generation = 0;  // generation of the subscriptions from which the plan was built
    std::int64_t asked_ms = -1;
    std::int64_t pushed_ms = -1;
    bool terminating = false;
  };
  using Clients = std::list<Client>;  // least recently active first

  Result<TelemetryPlan, protocol::ErrorCode> admit(const ClientAttributes& attributes,
                                                   const TelemetryPush& push);
  Client& client(const ClientAttributes& attributes, const Uuid& id) REQUIRES(mutex_);
  void plan(Client& client, const ClientAttributes& attributes) REQUIRES(mutex_);

  const Limits limits_;
  const Clock& clock_;
  PushedMetrics pushed_;
  Mutex mutex_;
  std::unique_ptr<Random> random_ GUARDED_BY(mutex_);
  std::vector<ClientSubscription> subscriptions_ GUARDED_BY(mutex_);
  std::atomic<bool> has_subscriptions_{false};
  std::uint64_t generation_ GUARDED_BY(mutex_) = 1;
  Clients clients_ GUARDED_BY(mutex_);
  std::unordered_map<Uuid, Clients::iterator> by_id_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
