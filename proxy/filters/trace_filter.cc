// The trace: a line of JSON for each request of a connection. It has no records and no credentials.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/logging.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

const Logger trace_logger("proxy.trace");

// Longer requests and responses pass as they arrive; their line has no names or errors.
constexpr std::size_t kMaxTracedBytes = 1024 * 1024;
constexpr std::size_t kMaxTracedTopics = 100;

struct Traced {
  std::int64_t began_ns = 0;
  std::int64_t upstream_ns = 0;     // from the request to the first bytes of the response
  std::vector<std::string> topics;  // without repetitions; the id if the request has no name
  std::string group;
  std::string transactional_id;
  std::map<std::int16_t, int> errors;  // how often each code occurs, 0 included
};

class TraceFilter final : public Filter {
 public:
  TraceFilter(std::string cluster, const std::atomic<bool>& is_on, const Clock& clock)
      : cluster_(std::move(cluster)), is_on_(is_on), clock_(clock) {}

  bool begin(FilterContext& context) override {
    if (!is_on_ || !context.client->live) return false;
    context.notes.get<Traced>().began_ns = clock_.monotonic_ns();
    return context.request_bytes <= kMaxTracedBytes;
  }

  void on_request(FilterContext& context, Message& request) override {
    Traced& traced = context.notes.get<Traced>();
    traced.group = request["group_id"].view();
    traced.transactional_id = request["transactional_id"].view();
    visit_names(request, [&topics = traced.topics](const Name& name) {
      if (name.entity != protocol::Entity::kTopic || name.is_forgotten() || topics.size() == kMaxTracedTopics)
        return Fate::kStays;
      std::string topic = name.text != nullptr ? *name.text : name.id->to_string();
      if (std::ranges::find(topics, topic) == topics.end()) topics.push_back(std::move(topic));
      return Fate::kStays;
    });
  }

  bool wants_response(FilterContext& context) override {
    auto* traced = context.notes.find<Traced>();
    if (traced == nullptr) return false;
    traced->upstream_ns = clock_.monotonic_ns() - traced->began_ns;
    return context.response_bytes <= kMaxTracedBytes;
  }

  void on_response(FilterContext& context, Message& response) override {
    for_each_error(response.root(), [&errors = context.notes.get<Traced>().errors](const Field& error) {
      ++errors[static_cast<std::int16_t>(error.number())];
    });
  }

  void end(FilterContext& context) override {
    const auto* traced = context.notes.find<Traced>();
    if (traced == nullptr) return;
    const auto in_ms = [](std::int64_t ns) { return static_cast<double>(ns / 1000) / 1000; };
    const LiveConnection::Names names = context.client->live->names();
    const std::string_view api = context.api_name();
    json::Value line{{"cluster", cluster_},
                     {"client", names.client},
                     {"principal", context.who.principal},
                     {"client_id", names.client_id},
                     {"upstream", names.upstream},
                     {"api", api.empty() ? std::to_string(static_cast<int>(context.api)) : std::string(api)},
                     {"version", context.version}};
    if (!traced->topics.empty()) line["topics"] = traced->topics;
    if (!traced->group.empty()) line["group"] = traced->group;
    if (!traced->transactional_id.empty()) line["transactional_id"] = traced->transactional_id;
    line["request_bytes"] = context.request_bytes;
    line["response_bytes"] = context.response_bytes;
    for (const auto& [code, count] : traced->errors)
      line["errors"][std::string(protocol::error_name(protocol::error_from_wire(code)))] = count;
    line["upstream_ms"] = in_ms(traced->upstream_ns);
    line["total_ms"] = in_ms(context.response_bytes == 0 ? 0 : clock_.monotonic_ns() - traced->began_ns);
    trace_logger.info(json::print(line));
  }

 private:
  const std::string cluster_;
  const std::atomic<bool>& is_on_;
  const Clock& clock_;
};

}  // namespace

FilterPtr make_trace_filter(std::string cluster, const std::atomic<bool>& is_on, const Clock& clock) {
  return std::make_unique<TraceFilter>(std::move(cluster), is_on, clock);
}

}  // namespace barnabas::proxy
