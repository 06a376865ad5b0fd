// Reads streams groups (KIP-1071).
#pragma once

#include <set>
#include <string>

#include "tools/admin/client.h"
#include "tools/admin/groups.h"

namespace barnabas::tools {

using client::StreamsGroup;
using Subtopology = protocol::StreamsGroupDescribeResponse::Subtopology;

// A group with a topology. Throws Failure with GROUP_ID_NOT_FOUND if it does not exist.
StreamsGroup describe_streams_group(AdminClient& admin, const std::string& group,
                                    bool with_description = false);

// The topics that a part of the topology reads.
std::set<std::string> source_topics(const Subtopology& subtopology, bool with_repartition);
// The offsets of the group in all topics that it reads.
CommittedOffsets source_offsets(AdminClient& admin, const StreamsGroup& group, bool with_repartition);

// Topics that Kafka Streams creates for an application: "<group>-...-changelog" and the like.
bool is_internal_topic(const std::string& topic, const std::string& group);

}  // namespace barnabas::tools
