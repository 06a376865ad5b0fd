// DescribeTopicPartitions (75): partitions page by page, with eligible leaders (KIP-966).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_topic_partitions_request.h"
#include "protocol/messages/describe_topic_partitions_response.h"

namespace barnabas::broker {

void handle_describe_topic_partitions(const dispatch::RequestContext& context, const AdminService& service,
                                      protocol::DescribeTopicPartitionsRequest&& request,
                                      dispatch::Reply<protocol::DescribeTopicPartitionsResponse> reply);

}  // namespace barnabas::broker
