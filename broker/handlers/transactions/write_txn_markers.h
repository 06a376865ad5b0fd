// WriteTxnMarkers (27): writes transaction markers for transaction coordinators and for tools that abort
// hanging transactions (KIP-98, KIP-664, KIP-890).
#pragma once

#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "coordinators/runtime/marker_sink.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/write_txn_markers_request.h"
#include "protocol/messages/write_txn_markers_response.h"

namespace barnabas::broker {

struct MarkerServices {
  transactions::MarkerSink& markers;
  const PartitionManager& partitions;
  const MetadataCache& metadata;
};

// Responds after every marker is committed or rejected. These requests write no marker: without a producer id
// or epoch (UNKNOWN_SERVER_ERROR), or with a coordinator epoch that no coordinator has reached yet
// (TRANSACTION_COORDINATOR_FENCED; in a cluster of several brokers NOT_LEADER_OR_FOLLOWER).
void handle_write_txn_markers(const dispatch::RequestContext& context, const MarkerServices& services,
                              protocol::WriteTxnMarkersRequest&& request,
                              dispatch::Reply<protocol::WriteTxnMarkersResponse> reply);

}  // namespace barnabas::broker
