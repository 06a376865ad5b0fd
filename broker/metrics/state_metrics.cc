#include "broker/metrics/state_metrics.h"

#include "broker/metrics/further_names.h"
#include "broker/metrics/writers.h"
#include "client/versions.h"
#include "common/monitoring/process_metrics.h"

namespace barnabas::broker {

StateMetrics::StateMetrics(MetricsRegistry& registry, const Sources& sources)
    : sources_(sources),
      groups_(sources.groups, sources.persister, sources.metadata, sources.partitions, sources.brokers),
      registration_(registry.collect([this](MetricsWriter& writer) { write(writer); })) {
  registry.set_aliases(further_names());
}

void StateMetrics::write(MetricsWriter& writer) {
  const auto image = sources_.metadata.get();
  write_cluster_metrics(writer, *image, sources_.broker_id);
  write_move_metrics(writer, *image);
  write_quorum_metrics(writer, sources_.quorum);
  write_partition_metrics(writer, sources_.partitions, sources_.replication.proposals());
  write_follower_metrics(writer, sources_.replication.progress());
  write_directory_metrics(writer, sources_.logs);
  write_damage_metrics(writer, sources_.repairs.damages());
  write_comparison_metrics(writer, sources_.comparisons);
  groups_.write(writer);
  const auto transactions = sources_.transactions.counts();
  write_transaction_metrics(writer, transactions);
  write_transaction_times(writer, sources_.transactions, transactions);
  sources_.clients.write(writer);
  sources_.telemetry.pushed().write(writer);
  writer.gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions",
               "Open incremental fetch sessions.", {}, static_cast<double>(sources_.fetch_sessions.size()));
  writer.counter("kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total",
                 "Fetch sessions evicted to make room for others.", {},
                 static_cast<double>(sources_.fetch_sessions.evictions()));
  write_share_metrics(writer, sources_.share_sessions, sources_.share_partitions);
  write_share_state_metrics(writer, sources_.share_states);
  if (sources_.cleaner != nullptr) write_cleaner_metrics(writer, sources_.cleaner->status());
  security::write_certificate_metrics(writer, sources_.certificates.terms(), sources_.quorum.clock.wall_ms());
  write_version_metric(writer, client::own_version());
  write_process_metrics(writer);
}

}  // namespace barnabas::broker
