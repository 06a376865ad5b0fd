#include "broker/handlers/transactions/apis.h"

#include "broker/access.h"
#include "broker/handlers/transactions/producer_errors.h"
#include "broker/refuse_request.h"

namespace barnabas::broker {
namespace {

constexpr std::int16_t kFirstEndTxnWithFencing = 2;
constexpr std::int16_t kFirstVersionWithEpochBump = 5;

}  // namespace

void handle_end_txn(const dispatch::RequestContext& context,
                    transactions::TransactionCoordinator& coordinator, protocol::EndTxnRequest&& request,
                    dispatch::Reply<protocol::EndTxnResponse> reply) {
  if (!Access(context).allows_transaction(Operation::kWrite, request.transactional_id))
    return refuse_request(reply, protocol::ErrorCode::kTransactionalIdAuthorizationFailed);
  const std::int16_t version = context.api_version;
  transactions::EndCommand command;
  command.transactional_id = std::move(request.transactional_id);
  command.producer = {request.producer_id, request.producer_epoch};
  command.commit = request.committed;
  command.client_version =
      version >= kFirstVersionWithEpochBump ? transactions::kVersionWithEpochBump : std::int16_t{0};
  coordinator.end(
      std::move(command), [reply = std::move(reply), version](transactions::ProducerReply&& outcome) mutable {
        protocol::EndTxnResponse response;
        response.error_code =
            static_cast<std::int16_t>(error_for_producer(outcome.error, version, kFirstEndTxnWithFencing));
        response.producer_id = outcome.producer_id;
        response.producer_epoch = outcome.producer_epoch;
        reply.send(response);
      });
}

}  // namespace barnabas::broker
