#include "node/simulation/clients/transactor.h"

#include "protocol/messages/add_offsets_to_txn_request.h"
#include "protocol/messages/add_offsets_to_txn_response.h"
#include "protocol/messages/add_partitions_to_txn_request.h"
#include "protocol/messages/add_partitions_to_txn_response.h"
#include "protocol/messages/end_txn_request.h"
#include "protocol/messages/end_txn_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/txn_offset_commit_request.h"
#include "protocol/messages/txn_offset_commit_response.h"

namespace barnabas::node::simulation {

bool Transactor::may_have_expired() const {
  return plan_.producer_time && scheduler().now() + most_clock_error() >= changed_at_ + *plan_.producer_time;
}

// Only a time-out may fence the producer, or a late InitProducerId without an epoch, which looks like that
// of a successor.
void Transactor::check_refusal(const Setback& setback) {
  using enum protocol::ErrorCode;
  may_fence_itself_ |= safe_until_ == 0s && setback.code == kNetworkException;
  if (may_fence_itself_ || scheduler().now() >= safe_until_ || times_reached("jump_clock") > 0) return;
  if (setback.code == kInvalidProducerIdMapping && may_have_expired()) return;
  for (const ErrorCode fatal :
       {kProducerFenced, kInvalidProducerEpoch, kInvalidTxnState, kInvalidProducerIdMapping})
    if (setback.code == fatal) violate("producers_are_served", concat(name_, ": ", setback.text));
}

void Transactor::persist(FunctionRef<void()> send) {
  for (int attempt = 0;; ++attempt) {
    try {
      return send();
    } catch (const Setback& setback) {
      // In the old protocol, a late request would count for the next transaction of the same epoch.
      is_spoiled_ |= is_old_ && (setback.code == ErrorCode::kNetworkException ||
                                 setback.code == ErrorCode::kRequestTimedOut);
      check_refusal(setback);
      const bool is_busy = setback.code == ErrorCode::kConcurrentTransactions;
      if (attempt == 10 || !(is_busy || protocol::is_retriable(setback.code))) throw;
      note_detail(concat(name_, " repeats: ", setback.text));
      if (!is_busy) client_.forget();
      scheduler().sleep(dice_.up_to(20ms + attempt * 200ms));
    }
  }
}

template <class Response, class Request>
Response Transactor::tell_coordinator(const Request& request, std::int16_t version) {
  Response response;
  persist([&] {
    response = client_.ask<Response>(client_.coordinator(name_, true), request, version);
    maybe_lose_answer();
  });
  return response;
}

template <class Request>
Request Transactor::identified() const {
  Request request;
  request.transactional_id = name_;
  request.producer_id = id_;
  request.producer_epoch = epoch_;
  return request;
}

void Transactor::adopt(std::int64_t id, std::int16_t epoch) {
  if (id_ >= 0 && id != id_ && may_have_expired())
    reach("expired_transactional_ids");
  else if (id_ >= 0 && (id != id_ || epoch <= epoch_))
    violate("nothing_goes_back", concat(name_, " gets ", id, "/", epoch, " after ", id_, "/", epoch_));
  id_ = id;
  epoch_ = epoch;
  streams_.clear();
  is_spoiled_ = false;
}

void Transactor::initialize() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = name_;
  // A running producer sends its epoch. One that has restarted does so only after its first answer.
  if (safe_until_ == 0s || may_fence_itself_ || dice_.one_in(4)) {
    safe_until_ = 0s;
    timeout_ms_ = dice_.pick({2000, 10'000});
  } else {
    request = identified<protocol::InitProducerIdRequest>();
    safe_until_ = kNever;
  }
  request.transaction_timeout_ms = timeout_ms_;
  first_asked_at_ = std::min(first_asked_at_, scheduler().now());
  const auto given = tell_coordinator<protocol::InitProducerIdResponse>(request, 4);
  adopt(given.producer_id, given.producer_epoch);
  changed_at_ = std::exchange(first_asked_at_, kNever);
  safe_until_ = kNever;
}

Transaction& Transactor::begin() {
  maybe_rest_until_expiry();
  if (std::exchange(is_open_, true) || is_spoiled_) initialize();
  safe_until_ = scheduler().now() + timeout_ms_ * 1ms;
  return history_.transactions.emplace_back();
}

void Transactor::write(const Partition& partition, Transaction& transaction) {
  if (is_old_) {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = name_;
    request.v3_and_below_producer_id = id_;
    request.v3_and_below_producer_epoch = epoch_;
    request.v3_and_below_topics.emplace_back().name = partition.topic;
    request.v3_and_below_topics[0].partitions = {partition.number};
    tell_coordinator<protocol::AddPartitionsToTxnResponse>(request, 3);
  }
  Stream& stream = streams_.try_emplace(partition, history_, partition, id_, epoch_).first->second;
  Stream::Batch batch = stream.next_batch(&transaction);
  persist([&] {
    const int leader = client_.leader(partition);
    protocol::ProduceRequest request = stream.request_for(batch);
    request.transactional_id = name_;
    stream.settle(batch, client_.exchange<protocol::ProduceResponse>(leader, request, is_old_ ? 11 : 12),
                  leader, true);
  });
}

void Transactor::add_offset(const std::string& group, const char* topic, std::int64_t offset) {
  auto addition = identified<protocol::AddOffsetsToTxnRequest>();
  auto commit = identified<protocol::TxnOffsetCommitRequest>();
  addition.group_id = commit.group_id = group;
  note_detail(concat(name_, " commits ", offset, " for the group ", group));
  if (is_old_) tell_coordinator<protocol::AddOffsetsToTxnResponse>(addition, 3);
  commit.topics.emplace_back().name = topic;
  commit.topics[0].partitions.emplace_back().committed_offset = offset;
  persist([&] {
    client_.ask<protocol::TxnOffsetCommitResponse>(client_.coordinator(commit.group_id), commit,
                                                   is_old_ ? 3 : 5);
  });
}

// An earlier instance wakes up. The epoch just before this one could pass for a repeat.
void Transactor::end_as_zombie(bool commits) {
  auto request = identified<protocol::EndTxnRequest>();
  request.producer_epoch = static_cast<std::int16_t>(epoch_ - 2);
  request.committed = commits;
  const auto answer =
      client_.exchange<protocol::EndTxnResponse>(client_.coordinator(name_, true), request, is_old_ ? 3 : 5);
  if (answer.error_code == 0)
    violate("zombies_are_fenced", concat(name_, " ends a transaction with an epoch before ", epoch_));
  reach("fenced_zombies");
}

void Transactor::end(Transaction& transaction, bool commits) {
  if (epoch_ >= 2 && dice_.one_in(10)) end_as_zombie(!commits);
  auto request = identified<protocol::EndTxnRequest>();
  request.committed = commits;
  if (commits) transaction.outcome = Transaction::Outcome::kUnknown;
  const Time asked_at = scheduler().now();
  const auto answer = tell_coordinator<protocol::EndTxnResponse>(request, is_old_ ? 3 : 5);
  if (commits) transaction.outcome = Transaction::Outcome::kCommitted;
  note_detail(concat(name_, commits ? " has committed" : " has aborted", " as producer ", id_, "/", epoch_));
  if (!is_old_) adopt(answer.producer_id, answer.producer_epoch);
  changed_at_ = asked_at;
  is_open_ = false;
}

}  // namespace barnabas::node::simulation
