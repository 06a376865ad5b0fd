#include <algorithm>

#include "broker/metrics/writers.h"
#include "common/monitoring/process_metrics.h"

namespace barnabas::broker {

void write_directory_metrics(MetricsWriter& writer, const storage::LogManager& logs) {
  const auto offline = logs.log_dirs().offline_paths();
  writer.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Log directories that have failed.", {},
               static_cast<double>(offline.size()));
  for (const std::string& directory : logs.directories()) {
    writer.gauge("kafka_log_logmanager_logdirectoryoffline", "1 if the log directory has failed.",
                 {{"logDirectory", directory}}, std::ranges::count(offline, directory) > 0);
  }
  for (const auto& directory : logs.log_dirs().all()) {
    if (!directory->is_online()) continue;
    const auto space = logs.disk_space(directory->path());
    const MetricLabels labels{{"directory", directory->path()}};
    const bool is_known = space && space->total_bytes > 0;
    writer.gauge("barnabas_disk_full", "1 while the directory has no space for records.", labels,
                 directory->is_full || (is_known && space->usable_bytes == 0));
    if (!is_known) continue;
    writer.gauge("barnabas_disk_free_bytes", "Usable space on the directory's disk.", labels,
                 static_cast<double>(space->usable_bytes));
    writer.gauge("barnabas_disk_total_bytes", "Size of the directory's disk.", labels,
                 static_cast<double>(space->total_bytes));
  }
  const auto strays = logs.strays();
  writer.gauge("kafka_server_replicamanager_straypartitionscount",
               "Partitions in the log directories that are not in the metadata.", {},
               static_cast<double>(strays.partitions));
  writer.gauge("kafka_server_replicamanager_straypartitionstotalsize", "Bytes of stray partitions.", {},
               static_cast<double>(strays.bytes));
  const auto disk = read_disk_use();
  if (!disk) return;
  writer.counter("kafka_server_kafkaserver_linux_disk_read_bytes",
                 "Bytes that the process read from disks, without the page cache.", {},
                 static_cast<double>(disk->read_bytes));
  writer.counter("kafka_server_kafkaserver_linux_disk_write_bytes",
                 "Bytes that the process wrote to disks, without the page cache.", {},
                 static_cast<double>(disk->written_bytes));
}

}  // namespace barnabas::broker
