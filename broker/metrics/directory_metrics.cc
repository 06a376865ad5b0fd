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
