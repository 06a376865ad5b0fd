#include "common/monitoring/metrics.h"
#include "client/versions.h"
#include "common/monitoring/process_metrics.h"
#include "protocol/api_list.h"
#include "proxy/encryption/key_ring.h"
#include "proxy/http/routes.h"

namespace barnabas::proxy {
namespace {

// Everybody may read the metrics, so they name rules and no topics.
void write_encryption(MetricsWriter& writer, const std::string& cluster, const FilterChain& filters) {
  if (filters.keys() == nullptr) return;
  writer.gauge("barnabas_proxy_key_service_up", "0 if Vault or the key file has failed at the last lookup.",
               {{"cluster", cluster}}, filters.keys()->is_service_up() ? 1 : 0);
  const std::vector<EncryptRule>& rules = filters.settings().encryption.rules;
  std::map<std::pair<std::string, std::string>, std::int64_t> counts;  // a rule may be there twice
  for (std::size_t at = 0; at < rules.size(); ++at)
    counts[{rules[at].text, rules[at].key}] += filters.writes()[at];
  counts[{}] = filters.writes().back();
  for (const auto& [rule, count] : counts)
    writer.counter("barnabas_proxy_encryption_writes_total",
                   "Writes to a topic, by its rule. Those without a key are plain text.",
                   {{"cluster", cluster}, {"rule", rule.first}, {"key", rule.second}},
                   static_cast<double>(count));
}

void write_cluster(MetricsWriter& writer, const VirtualCluster& cluster) {
  const MetricLabels labels{{"cluster", cluster.settings().name}};
  const auto counter = [&](std::string_view name, std::string_view help, std::int64_t value) {
    writer.counter(name, help, labels, static_cast<double>(value));
  };
  const network::ListenerCounters connections = cluster.counters();
  const RelayMetrics& metrics = cluster.metrics();
  writer.gauge("barnabas_proxy_connections", "Open connections of clients.", labels,
               static_cast<double>(connections.connections));
  counter("barnabas_proxy_connections_accepted_total", "Connections accepted.", connections.accepted);
  counter("barnabas_proxy_connections_failed_total", "Connections closed because of an error.",
          connections.closed_on_error);
  counter("barnabas_proxy_connects_failed_total", "Connections closed because no broker could be reached.",
          metrics.failed_connects.value());
  counter("barnabas_proxy_received_bytes_total", "Bytes received from clients.",
          metrics.bytes_from_clients.value());
  counter("barnabas_proxy_sent_bytes_total", "Bytes sent to clients.", metrics.bytes_to_clients.value());
  counter("barnabas_proxy_faults_total", "Faults injected.", cluster.faults().injected.value());
  for (const auto& [kind, count] : cluster.filters()->audit().counts()) {
    MetricLabels of_event = labels;
    const auto& [event, result, rule] = kind;
    of_event.insert(of_event.end(), {{"event", event}, {"result", result}, {"rule", rule}});
    writer.counter("barnabas_proxy_audit_events_total", "Logins, refusals and changes, by the deciding rule.",
                   of_event, static_cast<double>(count));
  }
  if (const compare::Comparison* comparison = cluster.comparison()) {
    const compare::CompareCounters& counters = comparison->counters();
    counter("barnabas_proxy_compared_total", "Requests whose responses of both clusters were compared.",
            counters.compared.value());
    counter("barnabas_proxy_compared_different_total", "Compared requests with different responses.",
            counters.different.value());
    counter("barnabas_proxy_compare_skipped_total", "Requests without a response of the second cluster.",
            counters.skipped.value());
  }
  if (const SwitchState& switch_state = cluster.settings().switch_state; switch_state.gate) {
    writer.gauge("barnabas_proxy_holds_writes", "1 while new writes must wait.", labels,
                 switch_state.gate->is_closed() || !switch_state.gate->has_lease() ? 1 : 0);
    counter("barnabas_proxy_switches_total", "Switches to another cluster.", switch_state.generation());
  }
  writer.gauge("barnabas_proxy_brokers", "Known brokers.", labels,
               static_cast<double>(cluster.brokers().brokers().size()));
  for (const protocol::ApiInfo& api : protocol::kApis) {
    const auto& of_api = metrics.apis[static_cast<std::size_t>(api.key)];
    if (of_api.requests.value() == 0) continue;
    MetricLabels with_api = labels;
    with_api.emplace_back("api", api.name);
    writer.counter("barnabas_proxy_requests_total", "Requests forwarded.", with_api,
                   static_cast<double>(of_api.requests.value()));
    writer.histogram("barnabas_proxy_request_seconds",
                     "Time from a request to the last byte of its response.", with_api, of_api.latency);
  }
}

}  // namespace

PackedText proxy_metrics(const Proxy& proxy) {
  MetricsWriter writer(proxy.clock().monotonic_ms());
  write_process_metrics(writer);
  write_version_metric(writer, client::own_version());
  proxy.pauses().write(writer);
  security::CertificateTerms terms = proxy.certificates().terms();
  for (const auto& cluster : proxy.clusters()) {
    write_cluster(writer, *cluster);
    write_encryption(writer, cluster->settings().name, *cluster->filters());
    for (auto& term : cluster->security().certificates->terms()) terms.push_back(std::move(term));
  }
  security::write_certificate_metrics(writer, terms, proxy.clock().wall_ms());
  return writer.take();
}

}  // namespace barnabas::proxy
