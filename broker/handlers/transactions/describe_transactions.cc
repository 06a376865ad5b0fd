#include "broker/handlers/transactions/apis.h"

#include "broker/access.h"
#include "broker/handlers/repeats.h"

namespace barnabas::broker {
namespace {

using protocol::DescribeTransactionsResponse;
using transactions::TransactionDescription;

void describe(TransactionDescription&& description, const Access& access,
              DescribeTransactionsResponse::TransactionState& out) {
  out.error_code = static_cast<std::int16_t>(description.error);
  out.transactional_id = std::move(description.transactional_id);
  if (description.error != protocol::ErrorCode::kNone) return;
  const transactions::TransactionMetadata& metadata = description.metadata;
  out.transaction_state = std::string(state_name(metadata.state));
  out.transaction_timeout_ms = metadata.timeout_ms;
  out.transaction_start_time_ms = metadata.start_ms;
  out.producer_id = metadata.producer_id;
  out.producer_epoch = metadata.producer_epoch;
  const std::string* hidden = nullptr;
  for (const TopicPartition& partition : metadata.partitions) {
    if (hidden != nullptr && *hidden == partition.topic) continue;
    if (out.topics.empty() || out.topics.back().topic != partition.topic) {
      if (!access.allows_topic(Operation::kDescribe, partition.topic)) {
        hidden = &partition.topic;
        continue;
      }
      out.topics.emplace_back().topic = partition.topic;
    }
    out.topics.back().partitions.push_back(partition.partition);
  }
}

}  // namespace

void handle_describe_transactions(const dispatch::RequestContext& context,
                                  transactions::TransactionCoordinator& coordinator,
                                  protocol::DescribeTransactionsRequest&& request,
                                  dispatch::Reply<DescribeTransactionsResponse> reply) {
  drop_repeats(request.transactional_ids);
  const Access access(context);
  DescribeTransactionsResponse response;
  std::erase_if(request.transactional_ids, [&](const std::string& id) {
    if (access.allows_transaction(Operation::kDescribe, id)) return false;
    auto& refused = response.transaction_states.emplace_back();
    refused.transactional_id = id;
    refused.error_code = protocol::wire(protocol::ErrorCode::kTransactionalIdAuthorizationFailed);
    return true;
  });
  coordinator.describe(
      std::move(request.transactional_ids),
      [access, response = std::move(response),
       reply = std::move(reply)](std::vector<TransactionDescription>&& descriptions) mutable {
        for (auto& description : descriptions) {
          describe(std::move(description), access, response.transaction_states.emplace_back());
        }
        reply.send(response);
      });
}

}  // namespace barnabas::broker
