// DescribeLogDirs (35): log directories, their disk space and their partitions (KIP-113, KIP-827).
#pragma once

#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_log_dirs_request.h"
#include "protocol/messages/describe_log_dirs_response.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

void handle_describe_log_dirs(const dispatch::RequestContext& context, const storage::LogManager& logs,
                              protocol::DescribeLogDirsRequest&& request,
                              dispatch::Reply<protocol::DescribeLogDirsResponse> reply);

}  // namespace barnabas::broker
