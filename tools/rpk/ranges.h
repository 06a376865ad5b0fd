// Reads ranges of offsets, without a group.
#pragma once

#include <string>
#include <vector>

#include "tools/clients/consumer.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {

// Both have the same partitions.
struct Ranges {
  Positions first;
  Positions end;  // behind the last record
};

// All that the call's topics have now, or their partitions in --partitions.
Ranges stored_ranges(const Call& call, const std::vector<std::string>& topics, bool committed_only,
                     bool skips_offline = false);
// With the call's isolation level. It creates no topics.
ConsumerSettings reader_settings(const Call& call);

// Passes on the records until `see` or a signal stops that. Throws Failure if the cluster sends nothing for
// default.api.timeout.ms.
void read_ranges(Consumer& consumer, const Ranges& ranges, client::SeeRecord see);
// Passes on the last `offsets` offsets of up to 32 partitions that have a leader, also those of open and
// aborted transactions.
void read_recent(const Call& call, const std::string& topic, std::int64_t offsets, client::SeeRecord see);

using RecordPlace = std::pair<TopicPartition, std::int64_t>;
// The last `count` records that match, the oldest first. Timestamps decide between partitions, and offsets
// within each.
std::vector<RecordPlace> find_last_records(Consumer& consumer, const Ranges& ranges, std::size_t count,
                                           FunctionRef<bool(const ReceivedRecord&)> matches);

}  // namespace barnabas::tools::rpk
