// Transactions as their coordinators know them, and producers as partitions know them (KIP-664).
#include "services/admin/operations/transactions.h"

#include <algorithm>

#include "common/text.h"
#include "protocol/messages/describe_producers_request.h"
#include "protocol/messages/describe_producers_response.h"
#include "protocol/messages/describe_transactions_request.h"
#include "protocol/messages/describe_transactions_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/list_transactions_request.h"
#include "protocol/messages/list_transactions_response.h"
#include "protocol/messages/write_txn_markers_request.h"
#include "protocol/messages/write_txn_markers_response.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/operations/operation.h"
#include "services/admin/operations/selection.h"
#include "services/admin/routes/call.h"

namespace barnabas::admin::operations {
namespace {

Json transaction_json(const Job& job, const Transaction& transaction) {
  const auto& state = transaction.state;
  std::set<TopicPartition> sorted;
  for (const auto& topic : state.topics)
    if (job.sees(ResourceType::kTopic, topic.topic))
      for (const std::int32_t number : topic.partitions) sorted.insert({topic.topic, number});
  Json partitions = Json::array();
  for (const TopicPartition& name : sorted) partitions.push_back(partition_fields(name));
  return {{"transactional_id", state.transactional_id},
          {"state", upper_snake(state.transaction_state)},
          {"coordinator_id", transaction.coordinator},
          {"producer_id", state.producer_id},
          {"producer_epoch", state.producer_epoch},
          {"timeout_ms", state.transaction_timeout_ms},
          {"started_at", known_time(state.transaction_start_time_ms)},
          {"partitions", std::move(partitions)}};
}

// Empty until the first transactional producer starts. Nullopt if a proxy's user may not see the topic.
std::optional<std::vector<TopicInfo>> transaction_storage(Job& job) {
  if (job.failed()) return std::nullopt;
  cluster::Requester unfiltered = job.requester.unfiltered();
  auto found = cluster::find_topics(unfiltered, {"__transaction_state"});
  if (!found && found.error().kind == BackendError::Kind::kUnauthorized) return std::nullopt;
  return job.take(std::move(found));
}

Json list_transactions(Job& job) {
  protocol::ListTransactionsRequest filter;
  if (parse_flag(job.request.query_value("open").value_or("")).value_or(false))
    filter.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"};
  Json list = Json::array();
  for (const Transaction& one : all_transactions(job, filter))
    if (job.sees(ResourceType::kTransactionalId, one.state.transactional_id))
      list.push_back(transaction_json(job, one));
  return list;
}

Transaction find_transaction(Job& job, const std::string& id) {
  const std::string missing = concat("Transactional id ", id, " not found.");
  // FindCoordinator would create the topic.
  if (const auto storage = transaction_storage(job); storage && storage->empty()) job.not_found(missing);
  if (job.failed()) return {};
  const auto find = [&](const client::Admin& admin, client::Callback<client::Node> done) {
    admin.find({id, client::Coordinator::Kind::kTransaction}, std::move(done));
  };
  const std::int32_t coordinator = job.take(job.requester.begin<client::Node>(find).get()).id;
  protocol::DescribeTransactionsRequest request;
  request.transactional_ids = {id};
  for (auto& state : job.ask<protocol::DescribeTransactionsResponse>(coordinator, request).transaction_states)
    if (state.error_code != protocol::wire(ErrorCode::kTransactionalIdNotFound) &&
        job.check(state.error_code))
      return {coordinator, std::move(state)};
  job.not_found(missing);
  return {};
}

Json get_transaction(Job& job) {
  return transaction_json(job, find_transaction(job, job.request.parameter("transactional_id")));
}

// InitProducerId makes the coordinator abort the open transaction and fence its producer.
Json abort_transaction(Job& job) {
  constexpr std::int16_t kLastWithoutTwoPhases = 5;
  const std::string id = job.body.required_text("transactional_id");
  job.require(Operation::kWrite, ResourceType::kTransactionalId, id);
  Transaction now = find_transaction(job, id);
  if (!now.is_open()) job.refuse(concat("Transactional id ", id, " has no open transaction."));
  protocol::InitProducerIdRequest request;
  request.transactional_id = id;
  request.transaction_timeout_ms = now.state.transaction_timeout_ms;
  const std::int64_t started_ms = now.state.transaction_start_time_ms;
  bool is_first = true;
  job.begin_change();
  while (!job.failed() && now.state.transaction_start_time_ms == started_ms &&
         (now.is_open() || now.is_ending())) {
    if (now.is_open()) {
      const auto response =
          job.ask<protocol::InitProducerIdResponse>(now.coordinator, request, kLastWithoutTwoPhases);
      if (response.error_code != protocol::wire(ErrorCode::kConcurrentTransactions))
        job.check(response.error_code);
      // The first request succeeds only if it finds no open transaction.
      if (std::exchange(is_first, false) && response.error_code == 0)
        job.refuse("The producer has ended the transaction meanwhile. It is fenced now.");
    }
    if (!job.requester.pause())
      job.fail({BackendError::Kind::kRetriable, "The transaction has not ended yet."});
    now = find_transaction(job, id);
  }
  if (now.state.transaction_state == "CompleteCommit")
    job.refuse("The producer has committed the transaction meanwhile.");
  return transaction_json(job, now);
}

Json producer_list(const ActiveProducers& producers) {
  Json list = Json::array();
  for (const auto& [key, producer] : producers) {
    Json& json = list.emplace_back(partition_fields(key.first));
    json["producer_id"] = producer.producer_id;
    json["producer_epoch"] = producer.producer_epoch;
    json["last_sequence"] = known_number(producer.last_sequence);
    json["last_timestamp"] = known_time(producer.last_timestamp);
    json["coordinator_epoch"] = known_number(producer.coordinator_epoch);
    json["transaction_start_offset"] = known_number(producer.current_txn_start_offset);
  }
  return list;
}

Json list_producers(Job& job) {
  return producer_list(
      active_producers(job, find_leaders(job, find_partitions(job, selection_in_path(job)))));
}

// A marker in one partition of a transaction that its coordinator may still commit would break its atomicity.
void require_hanging(Job& job, const TopicPartition& name, std::int64_t producer_id) {
  protocol::ListTransactionsRequest filter;
  filter.producer_id_filters = {producer_id};
  for (const Transaction& one : all_transactions(job, filter))
    for (const auto& topic : one.state.topics)
      if (topic.topic == name.topic && std::ranges::count(topic.partitions, name.partition) > 0)
        job.refuse("The transaction does not hang: its coordinator knows it. Use transactions:abort.");
}

// Writes the marker that the coordinator would write.
Json abort_hanging(Job& job) {
  const std::string topic = job.body.required_text("topic_name");
  const TopicPartition name{topic,
                            static_cast<std::int32_t>(job.required_integer("partition_id", 0, INT32_MAX))};
  const std::int64_t id = job.required_integer("producer_id", 0, INT64_MAX);
  job.require(Operation::kRead, ResourceType::kTopic, topic);
  const cluster::Leaders leaders = find_leaders(job, find_partitions(job, {{topic, {name.partition}}}));
  const ActiveProducer producer = active_producers(job, leaders)[{name, id}];
  if (producer.current_txn_start_offset < 0)
    job.not_found(concat("Producer ", id, " has no open transaction in partition ", name, "."));
  require_hanging(job, name, id);
  // The coordinator also forgets the partitions of a transaction that has just ended.
  if (active_producers(job, leaders)[{name, id}].current_txn_start_offset !=
      producer.current_txn_start_offset)
    job.refuse("The transaction has ended meanwhile.");
  if (job.failed()) return {};
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = id;
  marker.producer_epoch = static_cast<std::int16_t>(producer.producer_epoch);
  marker.coordinator_epoch = std::max(producer.coordinator_epoch, 0);  // -1 before the first marker
  topic_entry(marker.topics, name).partition_indexes = {name.partition};
  job.begin_change();
  job.ask<protocol::WriteTxnMarkersResponse>(leaders.at(name), request)
      .for_each_error([&](std::int16_t code) { job.check(name, code); });
  return producer_list(active_producers(job, leaders));
}

}  // namespace

// Brokers omit without an error what has no coordinator, and what they may not show.
std::vector<Transaction> all_transactions(Job& job, const protocol::ListTransactionsRequest& filter) {
  const auto storage = transaction_storage(job);
  if (const auto offline = storage ? cluster::first_offline(*storage) : std::nullopt)
    job.check(protocol::wire(ErrorCode::kLeaderNotAvailable),
              concat("Not all transactions are known: partition ", *offline, " has no leader."));
  if (job.access.authorizer() != nullptr) job.call(cluster::check_rights);
  std::map<std::int32_t, protocol::DescribeTransactionsRequest> requests;
  for (auto& [broker, response] :
       job.ask_each<protocol::ListTransactionsResponse>(for_all_brokers(job, filter))) {
    const auto listed = job.take(std::move(response));
    job.check(listed.error_code);
    for (const auto& one : listed.transaction_states)
      requests[broker].transactional_ids.push_back(one.transactional_id);
  }
  std::vector<Transaction> all;
  for (auto& [broker, response] : job.ask_each<protocol::DescribeTransactionsResponse>(std::move(requests)))
    for (auto& state : job.take(std::move(response)).transaction_states)
      if (state.error_code != protocol::wire(ErrorCode::kTransactionalIdNotFound) &&
          job.check(state.error_code))
        all.push_back({broker, std::move(state)});
  std::ranges::sort(all, {},
                    [](const Transaction& one) -> const auto& { return one.state.transactional_id; });
  return all;
}

ActiveProducers active_producers(Job& job, const cluster::Leaders& leaders) {
  std::map<std::int32_t, protocol::DescribeProducersRequest> requests;
  for (const auto& [name, leader] : leaders)
    topic_entry(requests[leader].topics, name).partition_indexes.push_back(name.partition);
  ActiveProducers producers;
  for (auto& [broker, response] : job.ask_each<protocol::DescribeProducersResponse>(std::move(requests))) {
    for (const auto& topic : job.take(std::move(response)).topics) {
      for (const auto& one : topic.partitions) {
        const TopicPartition name{topic.name, one.partition_index};
        job.check(name, one.error_code, one.error_message);
        for (const ActiveProducer& producer : one.active_producers)
          producers[{name, producer.producer_id}] = producer;
      }
    }
  }
  return producers;
}

Rows transaction_rows() {
  return {
      {"GET",
       "/barnabas/v1/clusters/{cluster_id}/transactions",
       "listTransactions",
       "The transactional ids with their last transactions.",
       std::nullopt,
       list_transactions,
       "TransactionList",
       "",
       {{"open", "boolean", "Only transactions that have not ended."}}},
      {"GET", "/barnabas/v1/clusters/{cluster_id}/transactions/{transactional_id}", "getTransaction",
       "One transactional id.", Right{Operation::kDescribe, ResourceType::kTransactionalId}, get_transaction,
       "Transaction"},
      {"POST", "/barnabas/v1/clusters/{cluster_id}/transactions:abort", "abortTransaction",
       "Aborts the open transaction of a transactional id and fences its producer.", std::nullopt,
       abort_transaction, "Transaction", "AbortTransactionRequest"},
      {"GET",
       "/barnabas/v1/clusters/{cluster_id}/topics/{topic_name}/producers",
       "listProducers",
       "The idempotent and transactional producers of a topic.",
       Right{Operation::kRead, ResourceType::kTopic},
       list_producers,
       "ProducerList",
       "",
       {{"partition", "integer", "Only those of this partition.", false, true}}},
      {"POST", "/barnabas/v1/clusters/{cluster_id}/transactions:abort-hanging", "abortHangingTransaction",
       "Aborts a transaction in one partition that no coordinator knows. Returns the partition's producers.",
       Right{Operation::kAlter}, abort_hanging, "ProducerList", "AbortHangingRequest"},
  };
}

}  // namespace barnabas::admin::operations
