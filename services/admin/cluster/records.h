// Reads pages of records.
#pragma once

#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {

// As read_page() or search_page() of services/admin/cluster/paging/record_reader.h. Decompresses the records.
Outcome<RecordPage> read_records(Requester& requester, RecordQuery query);

// False if the range has only markers and aborted records. Fails if it has an open transaction before a
// record.
Outcome<bool> has_records(Requester& requester, const TopicPartition& partition, std::int32_t leader,
                          OffsetRange range);

}  // namespace barnabas::admin::cluster
