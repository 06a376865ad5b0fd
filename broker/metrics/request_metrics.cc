#include "broker/metrics/request_metrics.h"

#include <string>

#include "common/strings/text.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

constexpr double kMicrosecondsInMs = 0.001;

// Receive time of the request that this thread is handling; -1 outside handlers. A response to any other
// request, or after the handler has returned, was delayed by a wait.
thread_local std::int64_t handling_ns = -1;
thread_local bool handles_follower = false;

}  // namespace

void RequestMetrics::add(const dispatch::ApiTable& apis) {
  registration_ = {};  // waits for a scrape, which reads apis_
  for (const dispatch::ServedApi* served : apis.all()) {
    auto& api = apis_.at(static_cast<std::size_t>(served->info->key));
    if (served->info->key != protocol::ApiKey::kFetch) {
      add(api, served->info->name, *served);
      continue;
    }
    add(apis_.back(), "Fetch", *served);
    add(api, "FetchConsumer", *served, apis_.back().get());
    add(apis_.at(static_cast<std::size_t>(dispatch::kFollowerFetch)), "FetchFollower", *served,
        apis_.back().get());
  }
  registration_ = registry_.collect([this](MetricsWriter& writer) { write_queues(writer); });
}

// Brokers and controllers serve different versions of some APIs.
void RequestMetrics::add(std::unique_ptr<Api>& api, std::string_view name, const dispatch::ServedApi& served,
                         Api* whole) {
  const std::string request(name);
  if (!api) {
    const auto time = [&](std::string_view metric, std::string_view help) {
      return registry_.summary(concat("kafka_network_requestmetrics_", metric), help, {{"request", request}},
                               kMicrosecondsInMs);
    };
    api = std::make_unique<Api>();
    api->name = request;
    api->whole = whole;
    api->total_time =
        time("totaltimems", "Milliseconds from the last byte of a request to its response, including waits.");
    api->local_time =
        time("localtimems",
             "Milliseconds from the last byte of a request until its handler returned, without later waits.");
    api->remote_time = time(
        "remotetimems",
        "Milliseconds to the response if a request waited for data, other clients or the disk; otherwise 0.");
    api->send_time = time("responsesendtimems", "Milliseconds from a response until its last byte was sent.");
  }
  for (std::int16_t version = served.min_version; version <= served.max_version; ++version) {
    auto& counter = api->requests.at(static_cast<std::size_t>(version));
    if (counter) continue;
    counter = registry_.counter("kafka_network_requestmetrics_requests_total", "Requests answered.",
                                {{"request", request}, {"version", std::to_string(version)}});
  }
}

void RequestMetrics::write_queues(MetricsWriter& writer) const {
  writer.gauge("kafka_network_requestchannel_requestqueuesize",
               "Requests queued for a handler: always 0, since the connection's thread handles them.", {}, 0);
  writer.gauge("kafka_network_requestchannel_responsequeuesize",
               "Responses queued for sending: always 0, since the thread that makes a response sends it.", {},
               0);
  for (const auto& api : apis_) {
    if (!api) continue;
    const MetricLabels labels{{"request", api->name}};
    const std::int64_t count = api->total_time->count();
    writer.zeros("kafka_network_requestmetrics_requestqueuetimems",
                 "Milliseconds in a queue before the handler: always 0, since there is none.", labels, count);
    writer.zeros("kafka_network_requestmetrics_responsequeuetimems",
                 "Milliseconds in a queue after the handler: always 0, since there is none.", labels, count);
  }
}

void RequestMetrics::began(std::int64_t received_ns) {
  handling_ns = received_ns;
  handles_follower = false;
}

void RequestMetrics::from_follower() {
  handles_follower = true;
}

void RequestMetrics::replied(protocol::ApiKey key, std::int16_t version, std::int64_t received_ns,
                             std::size_t) {
  const std::int64_t total_us = (clock_.monotonic_ns() - received_ns) / 1000;
  for (const Api* api = find(key); api != nullptr; api = api->whole) {
    if (const auto& counter = api->requests.at(static_cast<std::size_t>(version))) counter->add();
    api->total_time->record(total_us);
    api->remote_time->record(received_ns == handling_ns ? 0 : total_us);
  }
}

void RequestMetrics::sent(protocol::ApiKey key, std::int64_t elapsed_ns) {
  for (const Api* api = find(key); api != nullptr; api = api->whole)
    api->send_time->record(elapsed_ns / 1000);
}

void RequestMetrics::handled(protocol::ApiKey key, std::int64_t received_ns, int requests) {
  handling_ns = -1;
  if (std::exchange(handles_follower, false)) key = dispatch::kFollowerFetch;
  // Requests that were handled together share the time equally.
  const std::int64_t each_us = (clock_.monotonic_ns() - received_ns) / 1000 / requests;
  for (const Api* api = find(key); api != nullptr; api = api->whole)
    for (int i = 0; i < requests; ++i) api->local_time->record(each_us);
}

void RequestMetrics::answered(protocol::ApiKey key, std::int16_t error_code, std::int64_t times) {
  Api* api = find(key);
  if (api != nullptr && api->whole != nullptr) api = api->whole;
  const auto place = static_cast<std::size_t>(error_code + 1);
  if (api == nullptr || place >= kErrors) return;
  Counter* counter = api->errors.at(place).load(std::memory_order_acquire);
  if (counter == nullptr) {
    counter = first_of(*api, error_code);
    api->errors.at(place).store(counter, std::memory_order_release);
  }
  counter->add(times);
}

// Concurrent calls get the same counter, because the registry finds it by its labels.
Counter* RequestMetrics::first_of(const Api& api, std::int16_t error_code) {
  const std::string error(protocol::error_name(static_cast<protocol::ErrorCode>(error_code)));
  auto counter = registry_.counter("kafka_network_requestmetrics_errors_total",
                                   "Error codes in responses; NONE counts successes.",
                                   {{"request", api.name}, {"error", error}});
  const MutexLock lock(mutex_);
  return error_counters_.emplace_back(std::move(counter)).get();
}

}  // namespace barnabas::broker
