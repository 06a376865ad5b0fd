#include "client/producer/transactions.h"

#include "client/admin/first_error.h"
#include "protocol/messages/add_partitions_to_txn_request.h"
#include "protocol/messages/add_partitions_to_txn_response.h"
#include "protocol/messages/end_txn_request.h"
#include "protocol/messages/end_txn_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"

namespace barnabas::client {

void init_producer(const Admin& admin, const std::optional<Coordinator>& transactions,
                   std::chrono::milliseconds timeout, Callback<ProducerId> done) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = transactions ? std::optional(transactions->key) : std::nullopt;
  request.transaction_timeout_ms = transactions ? static_cast<std::int32_t>(timeout.count()) : INT32_MAX;
  const auto read = [](const protocol::InitProducerIdResponse& response) -> Result<ProducerId, Error> {
    if (response.error_code != 0) return refusal(response.error_code);
    return ProducerId{response.producer_id, response.producer_epoch};
  };
  admin.ask_for<protocol::InitProducerIdResponse>(transactions ? Destination(*transactions) : Target{},
                                                  std::move(request), read, std::move(done));
}

void add_to_transaction(const Admin& admin, const Coordinator& transactions, ProducerId producer,
                        const std::set<TopicPartition>& partitions, Callback<void> done) {
  using Response = protocol::AddPartitionsToTxnResponse;
  constexpr std::int16_t kLastOfClients = 3;
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = transactions.key;
  request.v3_and_below_producer_id = producer.id;
  request.v3_and_below_producer_epoch = producer.epoch;
  auto& topics = request.v3_and_below_topics;
  for (const TopicPartition& partition : partitions) {
    if (topics.empty() || topics.back().name != partition.topic) topics.emplace_back().name = partition.topic;
    topics.back().partitions.push_back(partition.partition);
  }
  admin.ask_for<Response>(transactions, std::move(request), first_error<Response>, std::move(done),
                          kLastOfClients);
}

void commit_transaction(const Admin& admin, const Coordinator& transactions, ProducerId producer,
                        Callback<void> done) {
  using Response = protocol::EndTxnResponse;
  constexpr std::int16_t kLastWithoutNewEpoch = 4;
  protocol::EndTxnRequest request;
  request.transactional_id = transactions.key;
  request.producer_id = producer.id;
  request.producer_epoch = producer.epoch;
  request.committed = true;
  admin.ask_for<Response>(transactions, std::move(request), first_error<Response>, std::move(done),
                          kLastWithoutNewEpoch);
}

}  // namespace barnabas::client
