#include "broker/handlers/transactions/apis.h"

#include "broker/access.h"
#include "broker/handlers/transactions/producer_errors.h"
#include "broker/refuse_request.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

constexpr std::int16_t kFirstAddOffsetsWithFencing = 2;

}  // namespace

void handle_add_offsets_to_txn(const dispatch::RequestContext& context,
                               transactions::TransactionCoordinator& coordinator,
                               const groups::GroupCoordinator& groups,
                               protocol::AddOffsetsToTxnRequest&& request,
                               dispatch::Reply<protocol::AddOffsetsToTxnResponse> reply) {
  const Access access(context);
  if (!access.allows_transaction(Operation::kWrite, request.transactional_id))
    return refuse_request(reply, protocol::ErrorCode::kTransactionalIdAuthorizationFailed);
  if (!access.allows_group(Operation::kRead, request.group_id))
    return refuse_request(reply, protocol::ErrorCode::kGroupAuthorizationFailed);
  transactions::AddPartitionsCommand command;
  command.transactional_id = std::move(request.transactional_id);
  command.producer = {request.producer_id, request.producer_epoch};
  command.partitions.push_back({std::string(kGroupMetadataTopic), groups.partition_for(request.group_id)});
  coordinator.add_partitions(std::move(command), [reply = std::move(reply), version = context.api_version](
                                                     transactions::PartitionResults&& results) mutable {
    protocol::AddOffsetsToTxnResponse response;
    response.error_code = static_cast<std::int16_t>(
        error_for_producer(results.front().second, version, kFirstAddOffsetsWithFencing));
    reply.send(response);
  });
}

}  // namespace barnabas::broker
