// OffsetCommit (8): stores a group's offsets for existing partitions. Version 0 stored them in ZooKeeper;
// it gets UNSUPPORTED_VERSION, as from Kafka 3.9 without ZooKeeper.
#pragma once

#include "broker/metadata_cache.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"

namespace barnabas::broker {

void handle_offset_commit(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          const MetadataCache& metadata, protocol::OffsetCommitRequest&& request,
                          dispatch::Reply<protocol::OffsetCommitResponse> reply);

}  // namespace barnabas::broker
