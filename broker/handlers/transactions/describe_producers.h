// DescribeProducers (61): the active producers of partitions (KIP-664).
#pragma once

#include "broker/partition/partition_manager.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_producers_request.h"
#include "protocol/messages/describe_producers_response.h"

namespace barnabas::broker {

void handle_describe_producers(const dispatch::RequestContext& context, const PartitionManager& partitions,
                               protocol::DescribeProducersRequest&& request,
                               dispatch::Reply<protocol::DescribeProducersResponse> reply);

}  // namespace barnabas::broker
