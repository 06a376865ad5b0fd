// Keeps the last metrics that each client has pushed, for /metrics.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"

namespace barnabas::broker {

// Shows org.apache.kafka.producer.NAME as kafka_client_producer_NAME, with the labels client_id,
// client_instance_id and the client's own. The prefix keeps clients from writing metrics of the broker.
// Thread-safe.
class PushedMetrics {
 public:
  static constexpr std::size_t kMaxSeriesOfClient = 1000;
  static constexpr std::size_t kMaxSeriesBytes = 1024;  // name and labels together

  struct Source {
    std::string instance_id;
    std::string_view client_id;
    std::span<const std::string> prefixes;  // of the metrics that the client was asked for
    std::int64_t keep_ms = 0;               // unless another push follows
  };

  // `series_max` applies to all clients together. The clock must outlive the object.
  PushedMetrics(std::size_t series_max, const Clock& clock) : series_max_(series_max), clock_(clock) {}

  // Replaces the client's series; a delta is added to the earlier value. Drops and counts series beyond the
  // limits. Returns false and changes nothing if `otlp` is malformed.
  bool take(const Source& source, ByteView otlp);
  void write(MetricsWriter& writer);

 private:
  struct Value {
    double number = 0;
    bool is_counter = false;
    bool is_delta = false;
  };
  using Series = std::map<std::pair<std::string, MetricLabels>, Value>;
  struct Client {
    std::shared_ptr<const Series> series;
    std::int64_t until_ms = 0;
  };

  void store(const Source& source, Series series);
  void expire() REQUIRES(mutex_);

  const std::size_t series_max_;
  const Clock& clock_;
  Counter dropped_;
  Mutex mutex_;
  std::map<std::string, Client> clients_ GUARDED_BY(mutex_);  // by instance id; each has a series
  std::size_t series_count_ GUARDED_BY(mutex_) = 0;
  std::int64_t expire_at_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::broker
