// Examines the files of a stopped node, for `barnabas storage check`. Only reads. It reports the plan of a
// start, and then reads every segment, also those that a start trusts.
#pragma once

#include <cstdint>
#include <string>

#include "storage/files/file_system.h"
#include "storage/log/log_types.h"
#include "storage/recovery/file_finding.h"

namespace barnabas::storage {

struct ExaminedLog {
  FileFindings findings;
  std::int64_t start_offset = 0, end_offset = 0;
  bool has_inventory = false;
};

// `path` is the directory of a partition.
ExaminedLog examine_log(FileSystem& files, const std::string& path, const LogOpenOptions& options);

struct ExaminedDirectory {
  FileFindings findings;
  std::size_t logs = 0;
  bool is_clean = false;  // the last stop
};

// `path` is an entry of log.dirs. Leaves out the metadata log. The caller keeps nodes away from the
// directory.
IoResult<ExaminedDirectory> examine_directory(FileSystem& files, const std::string& path);

}  // namespace barnabas::storage
