// DescribeShareGroupOffsets 0-1, AlterShareGroupOffsets 0 and DeleteShareGroupOffsets 0: the start offsets of
// share groups, which the share coordinator stores (KIP-932, KIP-1226).
#pragma once

#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "client/sender.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/persister.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_share_group_offsets_request.h"
#include "protocol/messages/alter_share_group_offsets_response.h"
#include "protocol/messages/delete_share_group_offsets_request.h"
#include "protocol/messages/delete_share_group_offsets_response.h"
#include "protocol/messages/describe_share_group_offsets_request.h"
#include "protocol/messages/describe_share_group_offsets_response.h"

namespace barnabas::broker {

// Thread-safe. The referenced objects must outlive the last response.
struct ShareGroupService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  share::Persister& persister;
  client::Sender* brokers = nullptr;  // to ask the leaders of other partitions; null: there are none
};

void handle_describe_share_group_offsets(const dispatch::RequestContext& context,
                                         const ShareGroupService& service,
                                         protocol::DescribeShareGroupOffsetsRequest&& request,
                                         dispatch::Reply<protocol::DescribeShareGroupOffsetsResponse> reply);
void handle_alter_share_group_offsets(const dispatch::RequestContext& context,
                                      const ShareGroupService& service,
                                      protocol::AlterShareGroupOffsetsRequest&& request,
                                      dispatch::Reply<protocol::AlterShareGroupOffsetsResponse> reply);
void handle_delete_share_group_offsets(const dispatch::RequestContext& context,
                                       const ShareGroupService& service,
                                       protocol::DeleteShareGroupOffsetsRequest&& request,
                                       dispatch::Reply<protocol::DeleteShareGroupOffsetsResponse> reply);

}  // namespace barnabas::broker
