// Reads pages of records.
#pragma once

#include "admin/cluster/requester.h"

namespace barnabas::admin::cluster {

// As read_page() or search_page() of admin/cluster/paging/record_reader.h. Decompresses the records.
Outcome<RecordPage> read_records(Requester& requester, const RecordQuery& query);

}  // namespace barnabas::admin::cluster
