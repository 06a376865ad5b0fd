// Transactions as their coordinators know them, and producers as partitions know them (KIP-664).
#include "services/admin/routes/operations/transactions.h"

#include <algorithm>

#include "client/producer/transactions.h"
#include "common/clock.h"
#include "common/strings/text.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/job.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"
#include "services/admin/time_text.h"

namespace barnabas::services::operations {
namespace {

Json transaction_json(const Job& job, const Transaction& transaction) {
  const auto& state = transaction.state;
  Json partitions = Json::array();
  for (const TopicPartition& name : transaction.partitions())
    if (job.sees(ResourceType::kTopic, name.topic)) partitions.push_back(partition_fields(name));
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
std::optional<std::vector<Topic>> transaction_storage(Job& job) {
  if (job.failed()) return std::nullopt;
  Requester unfiltered = job.requester.unfiltered();
  auto found = cluster::find_topics(unfiltered, {"__transaction_state"});
  if (!found && found.error().kind == ClusterError::Kind::kUnauthorized) return std::nullopt;
  return job.take(std::move(found));
}

Json list_transactions(Job& job) {
  const client::TransactionFilter filter =
      job.flag("open") ? open_transactions() : client::TransactionFilter();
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
  const client::Node coordinator =
      job.ask(client::find_coordinator({id, client::Coordinator::Kind::kTransaction}));
  for (Transaction& found : job.ask(client::describe_transactions(client::node(coordinator.id), {id})))
    return std::move(found);
  job.not_found(missing);
  return {};
}

Json get_transaction(Job& job) {
  return transaction_json(job, find_transaction(job, job.request.parameter("transactional_id")));
}

// Older clients keep their epoch, so only the time of its start tells a transaction from the next one.
void require_shown(Job& job, const Transaction& now) {
  const auto producer = job.body.integer("producer_id", 0, INT64_MAX);
  const auto epoch = job.body.integer("producer_epoch", 0, INT16_MAX);
  const auto start = job.body.text("started_at");
  const auto start_ms = start ? parse_time(*start) : std::nullopt;
  if (start && !start_ms) job.refuse("'started_at' must be that of the transaction.");
  const auto& state = now.state;
  if ((producer || epoch || start) &&
      (!now.is_open() || producer.value_or(state.producer_id) != state.producer_id ||
       epoch.value_or(state.producer_epoch) != state.producer_epoch ||
       start_ms.value_or(state.transaction_start_time_ms) != state.transaction_start_time_ms))
    job.conflict("That transaction has ended.");
}

// InitProducerId makes the coordinator abort the open transaction and fence its producer.
Json abort_transaction(Job& job) {
  const std::string id = job.body.required_text("transactional_id");
  job.require(Operation::kWrite, ResourceType::kTransactionalId, id);
  Transaction now = find_transaction(job, id);
  require_shown(job, now);
  if (!now.is_open()) job.refuse(concat("Transactional id ", id, " has no open transaction."));
  const std::int64_t started_ms = now.state.transaction_start_time_ms;
  bool is_first = true;
  job.begin_change();
  while (!job.failed() && now.state.transaction_start_time_ms == started_ms &&
         (now.is_open() || now.is_ending())) {
    if (now.is_open()) {
      const client::Coordinator coordinator{id, client::Coordinator::Kind::kTransaction};
      const auto fence = [&](client::Callback<client::ProducerId> done) {
        client::init_producer(job.requester.admin(), coordinator,
                              std::chrono::milliseconds(now.state.transaction_timeout_ms), std::move(done));
      };
      const auto fenced = job.requester.begin<client::ProducerId>(fence).get();
      if (!fenced && fenced.error().code != ErrorCode::kConcurrentTransactions) job.fail(fenced.error());
      // The first request succeeds only if it finds no open transaction.
      if (std::exchange(is_first, false) && fenced)
        job.refuse("The producer has ended the transaction meanwhile. It is fenced now.");
    }
    if (!job.requester.pause())
      job.fail({ClusterError::Kind::kRetriable, "The transaction has not ended yet."});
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

// For a transaction that is in no list. Only a node gets complete lists: elsewhere, ACLs and a tenant's
// prefix hide transactions without an error.
bool surely_hangs(Job& job, const TopicPartition& name, const ActiveProducer& producer) {
  constexpr std::int64_t kLongestTransactionMs = 900'000;  // the default of transaction.max.timeout.ms
  if (job.service.node != nullptr) return true;
  if (SystemClock().wall_ms() - producer.last_timestamp < kLongestTransactionMs) return false;
  Requester unfiltered = job.requester.unfiltered();
  Job look(job, unfiltered);
  if (const auto storage = transaction_storage(look); !storage || !storage->empty())
    look.ask(client::find_coordinator({"any-transactional-id", client::Coordinator::Kind::kTransaction}));
  for (const Transaction& one : all_transactions(look, {.producer_ids = {producer.producer_id}}))
    for (const TopicPartition& own : one.partitions())
      if (own.partition == name.partition && own.topic.ends_with(name.topic)) return false;
  return !look.failed();
}

// A marker in one partition of a transaction that its coordinator may still commit would break its atomicity.
void require_hanging(Job& job, const TopicPartition& name, const ActiveProducer& producer) {
  for (const Transaction& one : all_transactions(job, {.producer_ids = {producer.producer_id}}))
    if (one.partitions().contains(name))
      job.refuse("The transaction does not hang: its coordinator knows it. Use transactions:abort.");
  if (!job.failed() && !surely_hangs(job, name, producer))
    job.refuse(
        "The transaction may belong to a transactional id that this endpoint cannot see. Ask a broker's own "
        "endpoint, or one with Describe on all transactional ids, 15 minutes after its last record.");
}

// Writes the marker that the coordinator would write.
template <bool kCommits>
Json end_hanging(Job& job) {
  const std::string topic = job.body.required_text("topic_name");
  const TopicPartition name{topic,
                            static_cast<std::int32_t>(job.required_integer("partition_id", 0, INT32_MAX))};
  const std::int64_t id = job.required_integer("producer_id", 0, INT64_MAX);
  job.require(Operation::kRead, ResourceType::kTopic, topic);
  const cluster::Leaders leaders = find_leaders(job, find_partitions(job, {{topic, {name.partition}}}));
  const ActiveProducer producer = active_producers(job, leaders)[{name, id}];
  if (const auto shown = job.body.integer("transaction_start_offset", 0, INT64_MAX);
      shown && shown != producer.current_txn_start_offset)
    job.conflict("That transaction has ended.");
  if (producer.current_txn_start_offset < 0)
    job.not_found(concat("Producer ", id, " has no open transaction in partition ", name, "."));
  require_hanging(job, name, producer);
  // The coordinator also forgets the partitions of a transaction that has just ended.
  if (active_producers(job, leaders)[{name, id}].current_txn_start_offset !=
      producer.current_txn_start_offset)
    job.refuse("The transaction has ended meanwhile.");
  if (job.failed()) return {};
  job.begin_change();
  if (const auto done =
          job.requester.call(client::end_in_partition(leaders.at(name), name, producer, kCommits));
      !done)
    job.fail_in(name, done.error());
  return producer_list(active_producers(job, leaders));
}

Json list_held_partitions(Job& job) {
  const std::vector<Topic> topics = visible_topics(job, cluster::Reassignments::kOmitted);
  Json list = Json::array();
  for (const HeldPartition& one : held_partitions(job, cluster::leaders_of(topics)))
    if (job.rights.allows(Operation::kRead, ResourceType::kTopic, one.partition.topic, Audit::kAllowed))
      list.push_back(held_partition_json(job, one));
  return list;
}

}  // namespace

// A transaction counts if the partition has it both before and after the coordinators are asked.
std::vector<HeldPartition> held_partitions(Job& job, cluster::Leaders leaders) {
  if (job.failed()) return {};
  using cluster::OffsetSearch;
  OffsetSearch of_all(job.requester, leaders, OffsetSearch::kLatest, cluster::Isolation::kUncommitted);
  OffsetSearch of_stable(job.requester, leaders, OffsetSearch::kLatest, cluster::Isolation::kCommitted);
  cluster::Offsets ends = job.take(of_all.get()), stable = job.take(of_stable.get());
  std::erase_if(leaders, [&](const auto& entry) { return stable[entry.first] >= ends[entry.first]; });
  if (leaders.empty()) return {};
  const ActiveProducers before = active_producers(job, leaders);
  const std::vector<Transaction> transactions = all_transactions(job, open_transactions());
  std::vector<HeldPartition> all;
  for (const auto& [key, producer] : active_producers(job, leaders)) {
    const std::int64_t first = producer.current_txn_start_offset;
    if (first < 0 || !before.contains(key) || before.at(key).current_txn_start_offset != first) continue;
    HeldPartition& held = all.emplace_back(HeldPartition{key.first, producer, ends[key.first]});
    for (const Transaction& one : transactions)
      if (one.state.producer_id == producer.producer_id && one.partitions().contains(held.partition))
        held.transaction = one;
    held.is_hanging = !held.transaction && surely_hangs(job, held.partition, producer);
  }
  return all;
}

Json held_partition_json(const Job& job, const HeldPartition& held) {
  const auto& known = held.transaction;
  Json json = partition_fields(held.partition);
  const bool reads =
      job.rights.allows(Operation::kRead, ResourceType::kTopic, held.partition.topic, Audit::kNone);
  json["producer_id"] = reads ? Json(held.producer.producer_id) : Json();
  json["transaction_start_offset"] = reads ? Json(held.producer.current_txn_start_offset) : Json();
  json["last_timestamp"] = known_time(reads ? held.producer.last_timestamp : -1);
  json["is_hanging"] = known || held.is_hanging ? Json(held.is_hanging) : Json();
  json["transactional_id"] = known && job.sees(ResourceType::kTransactionalId, known->state.transactional_id)
                                 ? Json(known->state.transactional_id)
                                 : Json();
  return json;
}

client::TransactionFilter open_transactions() {
  return {.states = {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}};
}

// Brokers omit without an error what has no coordinator, and what they may not show.
std::vector<Transaction> all_transactions(Job& job, const client::TransactionFilter& filter) {
  const auto storage = transaction_storage(job);
  if (const auto offline = storage ? cluster::first_offline(*storage) : std::nullopt)
    job.fail(cluster::cluster_error(
        ErrorCode::kLeaderNotAvailable,
        concat("Not all transactions are known: partition ", *offline, " has no leader.")));
  if (job.service.authorizer() != nullptr) job.call(cluster::check_rights);
  std::map<std::int32_t, std::vector<std::string>> ids;  // by coordinator
  const auto list = [&filter](std::int32_t broker) { return client::list_transactions(broker, filter); };
  for (auto& [broker, listed] : job.ask_each(active_brokers(job), list))
    for (const auto& one : job.take(std::move(listed))) ids[broker].push_back(one.transactional_id);
  std::vector<Transaction> all;
  const auto describe = [](const auto& own) {
    return client::describe_transactions(client::node(own.first), own.second);
  };
  for (auto& [broker, found] : job.ask_each(ids, describe))
    std::ranges::move(job.take(std::move(found)), std::back_inserter(all));
  std::ranges::sort(all, {},
                    [](const Transaction& one) -> const auto& { return one.state.transactional_id; });
  return all;
}

ActiveProducers active_producers(Job& job, const cluster::Leaders& leaders) {
  ActiveProducers producers;
  const auto describe = [](const auto& own) { return client::describe_producers(own.first, own.second); };
  for (auto& [broker, found] : job.ask_each(by_broker(leaders), describe)) {
    for (const auto& [name, own] : job.take(std::move(found))) {
      if (!own) job.fail_in(name, own.error());
      for (const ActiveProducer& producer : own.value_or(std::vector<ActiveProducer>()))
        producers[{name, producer.producer_id}] = producer;
    }
  }
  return producers;
}

Rows transaction_rows() {
  return {
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/transactions", "listTransactions",
          "The transactional ids with their last transactions.", kRightForEach, list_transactions,
          "TransactionList", "", {{"open", "boolean", "Only transactions that have not ended."}}),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/transactions/{transactional_id}", "getTransaction",
          "One transactional id.", Right{Operation::kDescribe, ResourceType::kTransactionalId},
          get_transaction, "Transaction"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/transactions:abort", "abortTransaction",
          "Aborts the open transaction of a transactional id and fences its producer.", kRightForEach,
          abort_transaction, "Transaction", "AbortTransactionRequest"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/topics/{topic_name}/producers", "listProducers",
          "The idempotent and transactional producers of a topic.", kReadTopic, list_producers,
          "ProducerList", "", {{"partition", "integer", "Only those of this partition.", false, true}}),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/held-partitions", "listHeldPartitions",
          "The partitions with an open transaction, also those that no coordinator knows.", kRightForEach,
          list_held_partitions, "HeldPartitionList"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/transactions:abort-hanging", "abortHangingTransaction",
          "Aborts a transaction in one partition that no coordinator knows. Returns the partition's "
          "producers.",
          Right{Operation::kAlter}, end_hanging<false>, "ProducerList", "AbortHangingRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/transactions:commit-hanging",
          "commitHangingTransaction",
          "Commits such a transaction, for example one whose commit marker is lost.",
          Right{Operation::kAlter}, end_hanging<true>, "ProducerList", "AbortHangingRequest"),
  };
}

}  // namespace barnabas::services::operations
