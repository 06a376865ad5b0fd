// Invariants of every log. Failure messages contain their names:
//   OffsetsDense     records follow each other without a gap (in a log that was never compacted)
//   LookUpsAgree     look-ups of offsets and timestamps give the result of a linear search
//   ProducersAgree   the producer state matches the records
//   AbortedAgree     read_committed consumers get the aborted transactions that are in the records
//   EpochsAgree      the leader epoch of every record matches its batch
#pragma once

#include "storage/log/log.h"

namespace barnabas::storage {

// Requires the high watermark at the log end.
void check_log(const Log& log);

}  // namespace barnabas::storage
