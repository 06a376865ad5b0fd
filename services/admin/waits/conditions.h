// The conditions that a client can wait for. Include only in .cc files.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "services/admin/job.h"

namespace barnabas::services::waits {

// Sentences about what does not hold yet; none if the condition holds. Ignored if the job has failed.
using Missing = std::vector<std::string>;

// What one wait remembers between its looks.
struct Progress {
  std::int64_t records = 0;
  std::vector<std::int64_t> next_offsets;  // by partition
  bool has_more = false;                   // the next look needs no pause
};

Missing missing_assignments(Job& job, Progress& progress);
Missing missing_reads(Job& job, Progress& progress);
Missing missing_records(Job& job, Progress& progress);

}  // namespace barnabas::services::waits
