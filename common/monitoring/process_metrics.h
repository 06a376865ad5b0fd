// Resource usage of this process, with the standard metric names of Prometheus clients.
#pragma once

#include <cstdint>
#include <optional>

#include "common/monitoring/metrics.h"

namespace barnabas {

struct ProcessUse {
  double cpu_seconds = 0;  // user and system
  std::int64_t resident_bytes = 0;
  std::int64_t virtual_bytes = 0;
  std::int64_t threads = 0;
  std::int64_t open_files = 0;
  std::int64_t open_files_max = 0;
  double started_at_seconds = 0;  // since 1970
};

// Reads /proc/self; values that cannot be read are 0.
ProcessUse read_process_use();

struct DiskUse {
  std::int64_t read_bytes = 0;
  std::int64_t written_bytes = 0;
};

// What reached the disks, the page cache apart: from /proc/self/io; nullopt where that cannot be read.
std::optional<DiskUse> read_disk_use();

// process_cpu_seconds_total, process_resident_memory_bytes, process_virtual_memory_bytes, process_threads,
// process_open_fds, process_max_fds, process_start_time_seconds.
void write_process_metrics(MetricsWriter& writer);
void write_version_metric(MetricsWriter& writer, std::string_view version);

}  // namespace barnabas
