// The handlers of the APIs that write, read and delete records, or find their offsets.
#pragma once

#include "broker/fetch/fetch_service.h"
#include "broker/partition/partition_manager.h"
#include "broker/produce/produce_service.h"
#include "common/clock.h"
#include "common/scheduler.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/delete_records_request.h"
#include "protocol/messages/delete_records_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/offset_for_leader_epoch_request.h"
#include "protocol/messages/offset_for_leader_epoch_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::broker {

// DeleteRecords (21): advances the log start offset (KIP-107).
void handle_delete_records(const dispatch::RequestContext& context, const PartitionManager& partitions,
                           Scheduler& scheduler, protocol::DeleteRecordsRequest&& request,
                           dispatch::Reply<protocol::DeleteRecordsResponse> reply);

// Fetch (1): reads committed records and waits if there are too few.
// Responds when min_bytes are available or the size limits are reached, when a partition has an error, or
// when max_wait_ms has passed.
void handle_fetch(const dispatch::RequestContext& context, FetchService& service,
                  protocol::FetchRequest&& request, dispatch::Reply<protocol::FetchResponse> reply);

// ListOffsets (2): finds offsets by timestamp or by a special timestamp: earliest, latest, maximum timestamp
// and those for tiered storage. Version 0 returns the start offsets of segments.
void handle_list_offsets(const dispatch::RequestContext& context, const PartitionManager& partitions,
                         const Clock& clock, protocol::ListOffsetsRequest&& request,
                         dispatch::Reply<protocol::ListOffsetsResponse> reply);

// The same, but on the pool for blocking work if the request searches by time, which reads files.
void dispatch_list_offsets(const dispatch::RequestContext& context, const PartitionManager& partitions,
                           const Clock& clock, Scheduler& pool, protocol::ListOffsetsRequest&& request,
                           dispatch::Reply<protocol::ListOffsetsResponse> reply);

// OffsetForLeaderEpoch (23): returns the end offset of a leader epoch, so that clients can detect truncation
// (KIP-320).
void handle_offset_for_leader_epoch(const dispatch::RequestContext& context,
                                    const PartitionManager& partitions,
                                    protocol::OffsetForLeaderEpochRequest&& request,
                                    dispatch::Reply<protocol::OffsetForLeaderEpochResponse> reply);

// Produce (0): appends record batches to the partitions that this broker leads.
// acks=0 has no response, so a failure closes the connection. With acks=1 the response is sent when this
// broker has the records, with barnabas.flush=group from the thread that synced the log; with acks=-1 (all)
// when all in-sync replicas have them. A request with transactional batches continues after the transaction
// coordinator has verified its partitions, on the thread that reports this. Later produce requests that have
// already arrived on the connection are written together with this one, because the file system writes them
// much faster in one call.
void handle_produce(const dispatch::RequestContext& context, ProduceService& service,
                    protocol::ProduceRequest&& request, dispatch::Reply<protocol::ProduceResponse> reply);

}  // namespace barnabas::broker
