#include <algorithm>
#include <string>

#include "broker/metrics/writers.h"
#include "common/strings/text.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

struct PartitionTotals {
  double partitions = 0, led = 0, under_replicated = 0, under_min_isr = 0, at_min_isr = 0, offline = 0;
  std::int64_t transaction_state_bytes = 0;
};

void write_replicas(MetricsWriter& writer, const Partition& partition, const MetricLabels& labels,
                    PartitionTotals& totals) {
  ++totals.partitions;
  totals.offline += partition.log().is_offline();
  const bool leads = partition.is_leader();
  const Leadership led = partition.leadership();
  // A partition with fewer replicas than min.insync.replicas requires all of them.
  const std::int32_t wanted = led.required(partition.rules()->min_insync_replicas);
  const bool is_under = leads && led.isr_count < wanted;
  const bool is_at = leads && led.isr_count == wanted;
  totals.led += leads;
  totals.under_replicated += leads && led.isr_count < led.replica_count;
  totals.under_min_isr += is_under;
  totals.at_min_isr += is_at;
  if (leads && partition.name().topic == kTransactionStateTopic)
    totals.transaction_state_bytes += partition.log().size_bytes();
  writer.gauge("kafka_cluster_partition_underminisr",
               "1 if the partition is led here and has fewer in-sync replicas than required.", labels,
               is_under);
  writer.gauge("kafka_cluster_partition_atminisr",
               "1 if the partition is led here and has exactly the required in-sync replicas.", labels,
               is_at);
  writer.gauge("kafka_cluster_partition_replicascount", "Replicas of the partition, 0 if it is not led here.",
               labels, leads ? led.replica_count : 0);
}

void write_log(MetricsWriter& writer, const Partition& partition, const MetricLabels& labels) {
  const storage::Log& log = partition.log();
  const auto gauge = [&](std::string_view name, std::string_view help, std::int64_t value) {
    writer.gauge(name, help, labels, static_cast<double>(value));
  };
  gauge("kafka_log_log_size", "Bytes of the log's segments.", log.size_bytes());
  gauge("kafka_log_log_logstartoffset", "First offset of the log.", log.log_start_offset());
  gauge("kafka_log_log_logendoffset", "Offset after the last record.", log.log_end_offset());
  gauge("kafka_log_log_numlogsegments", "Segments of the log.",
        static_cast<std::int64_t>(log.segments().size()));
  if (!partition.is_leader()) return;
  gauge("kafka_topic_partition_current_offset", "High watermark: the offset after the last committed record.",
        log.high_watermark());
  gauge("kafka_topic_partition_oldest_offset", "First offset that can be read.", log.log_start_offset());
}

}  // namespace

void write_partition_metrics(MetricsWriter& writer, const PartitionManager& partitions,
                             const InSyncProposals& proposals) {
  PartitionTotals totals;
  auto all = partitions.all();
  std::ranges::sort(all, {},
                    [](const auto& partition) -> const TopicPartition& { return partition->name(); });
  for (const auto& partition : all) {
    const MetricLabels labels{{"partition", std::to_string(partition->name().partition)},
                              {"topic", partition->name().topic}};
    write_replicas(writer, *partition, labels, totals);
    write_log(writer, *partition, labels);
  }
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    writer.gauge(concat("kafka_server_replicamanager_", name), help, {}, value);
  };
  gauge("partitioncount", "Partitions on this broker.", totals.partitions);
  gauge("leadercount", "Partitions that this broker leads.", totals.led);
  gauge("underreplicatedpartitions", "Partitions led here with replicas that are not in sync.",
        totals.under_replicated);
  gauge("underminisrpartitioncount", "Partitions led here with fewer in-sync replicas than required.",
        totals.under_min_isr);
  gauge("atminisrpartitioncount", "Partitions led here with exactly the required in-sync replicas.",
        totals.at_min_isr);
  gauge("offlinereplicacount", "Partitions whose log directory has failed.", totals.offline);
  writer.gauge("kafka_server_transaction_coordinator_metrics_partitions_total_size",
               "Bytes of the partitions of __transaction_state that this broker leads.", {},
               static_cast<double>(totals.transaction_state_bytes));
  const auto counter = [&](std::string_view name, std::string_view help, std::int64_t value) {
    writer.counter(concat("kafka_server_replicamanager_", name), help, {}, static_cast<double>(value));
  };
  counter("isrshrinks_total", "Replicas that fell behind and left the in-sync replicas.",
          proposals.shrinks());
  counter("isrexpands_total", "Replicas that caught up and joined the in-sync replicas.",
          proposals.expansions());
}

void write_follower_metrics(MetricsWriter& writer, const Replication::Progress& progress) {
  std::int64_t most = 0;
  for (const auto& [name, lag] : progress.lags) {
    most = std::max(most, lag);
    writer.gauge("kafka_server_fetcherlagmetrics_consumerlag",
                 "Records by which this replica was behind its leader's high watermark at the last fetch.",
                 {{"partition", std::to_string(name.partition)}, {"topic", name.topic}},
                 static_cast<double>(lag));
  }
  const MetricLabels fetchers{{"clientid", "Replica"}};
  writer.gauge("kafka_server_replicafetchermanager_maxlag",
               "Largest lag of this broker's followers in records.", fetchers, static_cast<double>(most));
  writer.gauge("kafka_server_replicafetchermanager_minfetchrate",
               "Answered fetches per second of the slowest fetcher, averaged over a minute.", fetchers,
               progress.least_fetch_rate);
  writer.counter("kafka_server_brokertopicmetrics_replicationbytesin_total",
                 "Bytes of batches copied from leaders.", {}, static_cast<double>(progress.copied_bytes));
}

}  // namespace barnabas::broker
