// Gives the tiered objects of a topic to the cluster of a restore. Failures are thrown as RestoreFailure.
#pragma once

#include "broker/tiering/segment_topic.h"
#include "node/restore/restore.h"
#include "node/restore/restore_client.h"

namespace barnabas::node {

// -1 unless a leader serves the partition.
std::int64_t served_offset(RestoreClient& client, const client::Topic& topic, std::int32_t number,
                           std::int64_t timestamp);

// For a topic that the cluster may have had before another one restored it.
void prepare_return(RestoreClient& client, storage::ObjectStore& store, broker::SegmentTopic& segments,
                    storage::StoredTopic topic, const PrintLine& print);

// Tells the cluster about the segments. Returns a sentence about those that it cannot use, if there are any.
std::string publish_segments(RestoreClient& client, broker::SegmentTopic& segments,
                             const storage::StoredTopic& topic);

}  // namespace barnabas::node
