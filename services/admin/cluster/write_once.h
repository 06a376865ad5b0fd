// Writes records so that a repetition with the same id stores none of them again.
#pragma once

#include <map>
#include <span>

#include "client/producer/options.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/write_id.h"

namespace barnabas::services::cluster {

// A new id. It is -1 if the cluster refuses idempotent writes.
Outcome<client::ProducerId> producer_for_write(Requester& requester, const Topic& topic);

struct WriteOutcome {
  std::int64_t written = 0;  // beyond the progress in the id
  bool is_exact = true;      // otherwise more records may be written
  // By the index of the record. Unless they are skipped, each one ends the writing of its partition.
  std::map<std::size_t, ClusterError> refused = {};
  std::optional<ClusterError> error = {};  // the first one that is not about a single record
  std::map<std::int32_t, WriteId::Progress> unfinished = {};
  ProducedRecord last = {};  // the first record of the last batch that was confirmed
};

// Each record has its partition and its timestamp. Of `options`, only the compression applies. A failure in
// one partition does not stop the others.
WriteOutcome write_once(Requester& requester, const Topic& topic, std::span<const NewRecord> records,
                        const WriteId& id, const client::ProducerOptions& options, bool skips_refused);

// The size of a batch that has only this record, without compression.
std::size_t lone_batch_bytes(const NewRecord& record);

}  // namespace barnabas::services::cluster
