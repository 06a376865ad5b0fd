// Examines the files of a stopped node, for `barnabas storage check`. Only reads. Applies the rules of
// LogLoader, but reads every segment, also those that a start trusts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/files/file_system.h"
#include "storage/log/log.h"

namespace barnabas::storage {

struct FileFinding {
  enum class Kind : std::uint8_t {
    kLostRecords,  // this replica lacks records that it had synced
    kRebuilt,      // the node replaces the file, and no record is lost
    kUnusable,     // the operator must act
    kTornEnd,      // of unsynced data after a crash, which is no damage
  };
  Kind kind = Kind::kLostRecords;
  std::string path;
  std::string problem;            // without a period
  std::string_view outcome;       // a literal: sentences about what the node will do
  std::int64_t from = 0, to = 0;  // as in Damage
};
using FileFindings = std::vector<FileFinding>;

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
