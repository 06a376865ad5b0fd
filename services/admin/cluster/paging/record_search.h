// Reads pages of the records that match a search.
#pragma once

#include "services/admin/cluster/paging/record_reader.h"

namespace barnabas::services::cluster {

// As read_page(), for a query with a search. Each log is searched between its start offset and its last
// stable offset. The part before a partition's next offset is done or, with the newest first, the part
// from there on. Every page makes progress. Its last record may exceed `max_bytes`.
Result<RecordPage, ClusterError> search_page(std::span<const ReadablePartition> logs,
                                             const RecordQuery& query);

}  // namespace barnabas::services::cluster
