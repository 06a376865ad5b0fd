// Reads pages of records.
#pragma once

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

// As read_page() or search_page() of services/admin/cluster/paging. Decompresses the records.
Outcome<RecordPage> read_records(Requester& requester, RecordQuery query);

// Of the first record in the range; none if it has only markers and aborted records. Negative if the record
// has no timestamp, or follows more than 1 MiB of these.
Outcome<std::optional<std::int64_t>> first_timestamp(Requester& requester, const TopicPartition& partition,
                                                     std::int32_t leader, OffsetRange range);
// False if the range has only markers and aborted records. Fails if it has an open transaction before a
// record.
Outcome<bool> has_records(Requester& requester, const TopicPartition& partition, std::int32_t leader,
                          OffsetRange range);

}  // namespace barnabas::services::cluster
