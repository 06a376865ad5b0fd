#include "node/listener_metrics.h"

#include <string>

#include "common/strings/text.h"
#include "network/io_threads.h"
#include "node/changing_listeners.h"

namespace barnabas::node {

ListenerMetrics::ListenerMetrics(MetricsRegistry& registry, const ChangingListeners& listeners,
                                 const network::IoThreads& threads, const Clock& clock)
    : listeners_(listeners),
      threads_(threads),
      idle_(clock,
            [&threads] {
              double seconds = 0;
              for (std::size_t index = 0; index < threads.size(); ++index)
                seconds += threads.cpu_seconds(index);
              return seconds;
            }),
      pauses_(threads) {
  registration_ = registry.collect([this](MetricsWriter& writer) { write(writer); });
}

void ListenerMetrics::write(MetricsWriter& writer) {
  const std::size_t threads = threads_.size();
  const double idle = idle_.measure(threads_.in_use());
  writer.gauge("kafka_network_socketserver_networkprocessoravgidle_percent",
               "Share of time that the I/O threads were idle, 0 to 1.", {}, idle);
  writer.gauge("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
               "Share of time that the I/O threads, which handle requests, were idle, 0 to 1.", {}, idle);
  writer.counter("kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_total",
                 "Nanoseconds that the I/O threads were idle, on average.", {}, idle_.idle_ns());
  pauses_.write(writer);
  for (const auto& listener : listeners_.all()) {
    for (std::size_t thread = 0; thread < threads; ++thread) {
      writer.gauge("kafka_server_socket_server_metrics_connection_count", "Open connections.",
                   {{"listener", listener->name()}, {"networkProcessor", std::to_string(thread)}},
                   static_cast<double>(listener->connections_on(thread)));
    }
    const network::ListenerCounters counters = listener->counters();
    const auto counter = [&](std::string_view name, std::string_view help, std::int64_t value) {
      writer.counter(concat("kafka_server_socket_server_metrics_", name, "_total"), help,
                     {{"listener", listener->name()}}, static_cast<double>(value));
    };
    counter("connection_creation", "Connections accepted.", counters.accepted);
    counter("connection_close", "Connections closed.", counters.closed);
    counter("connection_refused", "Connections refused at a connection limit.", counters.refused);
    counter("expired_connections_killed", "Connections closed by a timeout.", counters.closed_idle);
    counter("request", "Requests read.", counters.frames_in);
    counter("response", "Responses written.", counters.frames_out);
    counter("incoming_byte", "Bytes read.", counters.bytes_in);
    counter("outgoing_byte", "Bytes written.", counters.bytes_out);
    writer.counter("kafka_network_acceptor_blocked_seconds_total",
                   "Seconds that accepting connections has paused.", {{"listener", listener->name()}},
                   static_cast<double>(counters.blocked_ms) / 1000);
  }
}

}  // namespace barnabas::node
