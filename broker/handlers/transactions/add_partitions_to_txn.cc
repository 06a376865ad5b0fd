#include "broker/handlers/transactions/apis.h"

#include <memory>

#include "broker/access.h"
#include "broker/handlers/transactions/producer_errors.h"
#include "broker/refuse_request.h"
#include "coordinators/internal_topics.h"
#include "coordinators/runtime/gathering.h"

namespace barnabas::broker {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using protocol::ErrorCode;
using transactions::PartitionResults;
using TransactionRequest = AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using TopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

constexpr std::int16_t kFirstAddPartitionsWithFencing = 2;
constexpr std::int16_t kFirstVersionOfBrokers = 4;

struct Asked {
  std::string transactional_id;
  PartitionResults results;
};

std::vector<TransactionRequest> transactions_of(AddPartitionsToTxnRequest&& request, std::int16_t version) {
  if (version >= kFirstVersionOfBrokers) return std::move(request.transactions);
  std::vector<TransactionRequest> only(1);
  only[0].transactional_id = std::move(request.v3_and_below_transactional_id);
  only[0].producer_id = request.v3_and_below_producer_id;
  only[0].producer_epoch = request.v3_and_below_producer_epoch;
  only[0].topics = std::move(request.v3_and_below_topics);
  return only;
}

std::vector<TopicPartition> partitions_of(const TransactionRequest& request) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : request.topics) {
    for (const std::int32_t partition : topic.partitions) partitions.push_back({topic.name, partition});
  }
  return partitions;
}

// Other brokers may name every topic.
bool may_write(const Access& access, const std::string& topic, std::int16_t version) {
  if (version >= kFirstVersionOfBrokers) return true;
  // Prevents clients from causing transaction markers in the coordinators' topics.
  return !is_internal_topic(topic) && access.allows_topic(Operation::kWrite, topic);
}

ErrorCode refusal_of(const controller::MetadataImage& image, const TopicPartition& partition) {
  const auto topic = image.topic(partition.topic);
  const bool exists = topic != nullptr && topic->partition(partition.partition) != nullptr;
  return exists ? ErrorCode::kNone : ErrorCode::kUnknownTopicOrPartition;
}

// Returns the errors of all partitions if any of them is not permitted, else an empty list.
PartitionResults refusals_of(const controller::MetadataImage& image,
                             const std::vector<TopicPartition>& partitions, const Access& access,
                             std::int16_t version) {
  PartitionResults results;
  bool all_may = true, may_use_topic = true;
  const std::string* topic = nullptr;  // of the partition before
  for (const TopicPartition& partition : partitions) {
    if (topic == nullptr || *topic != partition.topic)
      may_use_topic = may_write(access, partition.topic, version);
    topic = &partition.topic;
    const ErrorCode error =
        may_use_topic ? refusal_of(image, partition) : ErrorCode::kTopicAuthorizationFailed;
    all_may &= error == ErrorCode::kNone;
    results.emplace_back(partition, error == ErrorCode::kNone ? ErrorCode::kOperationNotAttempted : error);
  }
  if (all_may) results.clear();
  return results;
}

PartitionResults all_refused(const std::vector<TopicPartition>& partitions) {
  PartitionResults results;
  for (const TopicPartition& partition : partitions)
    results.emplace_back(partition, ErrorCode::kTransactionalIdAuthorizationFailed);
  return results;
}

// Groups adjacent partitions of the same topic.
TopicResults grouped(PartitionResults results, std::int16_t version) {
  TopicResults topics;
  for (auto& [partition, error] : results) {
    if (topics.empty() || topics.back().name != partition.topic)
      topics.emplace_back().name = std::move(partition.topic);
    auto& out = topics.back().results_by_partition.emplace_back();
    out.partition_index = partition.partition;
    out.partition_error_code =
        static_cast<std::int16_t>(error_for_producer(error, version, kFirstAddPartitionsWithFencing));
  }
  return topics;
}

AddPartitionsToTxnResponse response_of(std::vector<Asked>&& asked, std::int16_t version) {
  AddPartitionsToTxnResponse response;
  if (version < kFirstVersionOfBrokers) {
    response.results_by_topic_v3_and_below = grouped(std::move(asked.front().results), version);
    return response;
  }
  for (Asked& one : asked) {
    auto& out = response.results_by_transaction.emplace_back();
    out.transactional_id = std::move(one.transactional_id);
    out.topic_results = grouped(std::move(one.results), version);
  }
  return response;
}

}  // namespace

void handle_add_partitions_to_txn(const dispatch::RequestContext& context,
                                  transactions::TransactionCoordinator& coordinator,
                                  const MetadataCache& metadata, AddPartitionsToTxnRequest&& request,
                                  dispatch::Reply<AddPartitionsToTxnResponse> reply) {
  const std::int16_t version = context.api_version;
  const Access access(context);
  const bool is_broker = version >= kFirstVersionOfBrokers;
  if (is_broker && !access.allows_cluster(Operation::kClusterAction))
    return refuse_request(reply, ErrorCode::kClusterAuthorizationFailed);
  auto wanted = transactions_of(std::move(request), version);
  std::vector<Asked> parts;
  for (const auto& one : wanted) parts.push_back({one.transactional_id, {}});
  const auto gathering = std::make_shared<coordinators::Gathering<std::vector<Asked>>>(
      std::move(parts), wanted.size(),
      [reply = std::move(reply), version](std::vector<Asked>&& asked) mutable {
        reply.send(response_of(std::move(asked), version));
      });
  const auto image = metadata.get();
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    auto answer = [gathering, i](PartitionResults&& results) {
      gathering->part([&](auto& all) { all[i].results = std::move(results); });
    };
    transactions::AddPartitionsCommand command;
    command.partitions = partitions_of(wanted[i]);
    if (!is_broker && !access.allows_transaction(Operation::kWrite, wanted[i].transactional_id)) {
      answer(all_refused(command.partitions));
      continue;
    }
    if (auto refusals = refusals_of(*image, command.partitions, access, version); !refusals.empty()) {
      answer(std::move(refusals));
      continue;
    }
    command.transactional_id = std::move(wanted[i].transactional_id);
    command.producer = {wanted[i].producer_id, wanted[i].producer_epoch};
    command.client_version = is_broker ? transactions::kVersionWithEpochBump : std::int16_t{0};
    if (wanted[i].verify_only) {
      coordinator.verify(std::move(command), std::move(answer));
    } else {
      coordinator.add_partitions(std::move(command), std::move(answer));
    }
  }
}

}  // namespace barnabas::broker
