// Reads pages of records from one partition, or merged from several.
#pragma once

#include <memory>
#include <span>

#include "services/admin/cluster/paging/readable_log.h"
#include "services/admin/service.h"

namespace barnabas::services::cluster {

struct ReadablePartition {
  std::int32_t partition = 0;
  std::unique_ptr<const ReadableLog> log;
};

// Reads records as a read_committed consumer does, from logs that are ordered by partition. Ignores the
// query's topic and partition. Blocks while it reads and decompresses. If many records must be skipped, a
// page ends early, possibly without records; its next offsets are where to continue.
Result<RecordPage, ClusterError> read_page(std::span<const ReadablePartition> logs, const RecordQuery& query);

// The last of all partitions of a topic, which are merged. The error says that there are too many.
Result<std::int32_t, ClusterError> last_merged_partition(std::size_t partitions);

// As read_page(), for a query with a search. Each log is searched between its start offset and its last
// stable offset. The part before a partition's next offset is done or, with the newest first, the part
// from there on. Every page makes progress. Its last record may exceed `max_bytes`.
Result<RecordPage, ClusterError> search_page(std::span<const ReadablePartition> logs,
                                             const RecordQuery& query);

}  // namespace barnabas::services::cluster
