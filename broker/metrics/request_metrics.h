// Counts requests by API, version and error code, and measures how long they take.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "dispatch/api_table.h"
#include "dispatch/reply.h"

namespace barnabas::broker {

// kafka_network_requestmetrics_* and kafka_network_requestchannel_*. Thread-safe. A response takes a
// lock only for the first occurrence of an error code. Requests do not queue between a connection and its
// handlers, so queue times are written as 0 without being measured.
class RequestMetrics final : public dispatch::ReplyObserver {
 public:
  RequestMetrics(MetricsRegistry& registry, const Clock& clock) : registry_(registry), clock_(clock) {}

  // Creates the metrics of all APIs in `apis`, so that they are shown before they are used. Call before the
  // first request of these APIs. Fetch is also shown in two parts, FetchConsumer and FetchFollower.
  void add(const dispatch::ApiTable& apis);
  void began(std::int64_t received_ns) override;
  void from_follower() override;
  void replied(protocol::ApiKey key, std::int16_t version, std::int64_t received_ns,
               std::size_t response_bytes) override;
  void answered(protocol::ApiKey key, std::int16_t error_code, std::int64_t times) override;
  void sent(protocol::ApiKey key, std::int64_t elapsed_ns) override;
  void handled(protocol::ApiKey key, std::int64_t received_ns, int requests) override;

 private:
  static constexpr std::size_t kKeys = 128;
  static constexpr std::size_t kVersions = 32;
  static constexpr std::size_t kErrors = 160;  // codes -1 to 158
  struct Api {
    std::string name;
    Api* whole = nullptr;  // also counts the requests of this part of an API, and has their errors
    std::array<std::shared_ptr<Counter>, kVersions> requests;
    std::shared_ptr<Summary> total_time;
    std::shared_ptr<Summary> local_time;
    std::shared_ptr<Summary> remote_time;
    std::shared_ptr<Summary> send_time;
    std::array<std::atomic<Counter*>, kErrors> errors{};  // null until the error first occurs
  };

  void add(std::unique_ptr<Api>& api, std::string_view name, const dispatch::ServedApi& served,
           Api* whole = nullptr);
  Api* find(protocol::ApiKey key) const { return apis_.at(static_cast<std::size_t>(key)).get(); }
  Counter* first_of(const Api& api, std::int16_t error_code);
  void write_queues(MetricsWriter& writer) const;

  MetricsRegistry& registry_;
  const Clock& clock_;
  std::array<std::unique_ptr<Api>, kKeys + 1> apis_;  // by key; the last one is all of Fetch
  Mutex mutex_;
  std::vector<std::shared_ptr<Counter>> error_counters_ GUARDED_BY(mutex_);  // owns the targets of `errors`
  MetricsRegistration registration_;  // last: destroyed before the members it reads
};

}  // namespace barnabas::broker
