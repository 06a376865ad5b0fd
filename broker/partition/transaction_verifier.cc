#include "broker/partition/transaction_verifier.h"

#include "common/assert.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using transactions::TransactionGate;

constexpr std::int16_t kFirstAbortableProduce = 11;
constexpr std::int16_t kFirstAddingProduce = 12;
constexpr std::int16_t kFirstAbortableOffsetCommit = 4;
constexpr std::int16_t kFirstAddingOffsetCommit = 5;

TransactionSupport support_of(std::int16_t version, std::int16_t abortable, std::int16_t adding) {
  if (version >= adding) return TransactionSupport::kImplicitAdd;
  return version >= abortable ? TransactionSupport::kAbortable : TransactionSupport::kOldErrors;
}

ErrorCode known_to_client(ErrorCode error, TransactionSupport support) {
  if (error == ErrorCode::kProducerFenced) return ErrorCode::kInvalidProducerEpoch;
  if (error == ErrorCode::kTransactionAbortable && support == TransactionSupport::kOldErrors)
    return ErrorCode::kInvalidTxnState;
  return error;
}

}  // namespace

TransactionSupport produce_support(std::int16_t api_version) {
  return support_of(api_version, kFirstAbortableProduce, kFirstAddingProduce);
}

TransactionSupport offset_commit_support(std::int16_t api_version) {
  return support_of(api_version, kFirstAbortableOffsetCommit, kFirstAddingOffsetCommit);
}

// Owned by the pending request to the coordinator or by the timer that repeats it.
struct TransactionVerifier::Pending {
  Question question;
  std::vector<Write> writes;
  Done done;
  std::int64_t give_up_ms = 0;  // monotonic time after which the request is not repeated
  std::vector<Verdict> verdicts;
  std::vector<std::size_t> asked;           // indexes of the writes that the coordinator must verify
  std::vector<std::int32_t> leader_epochs;  // of these writes
};

void TransactionVerifier::verify(Question question, std::vector<Write> writes, Done done) {
  const bool enabled = settings_.enabled();
  if (!enabled && question.support != TransactionSupport::kImplicitAdd)
    return done(std::vector<Verdict>(writes.size()));
  auto pending = std::make_shared<Pending>();
  pending->question = std::move(question);
  pending->writes = std::move(writes);
  pending->done = std::move(done);
  pending->give_up_ms = clock_.monotonic_ms() + settings_.retry_max_ms;
  ask(std::move(pending));
}

void TransactionVerifier::ask(std::shared_ptr<Pending> pending) {
  const Question& question = pending->question;
  const bool guarded = settings_.enabled();
  std::vector<TopicPartition> asked;
  pending->asked.clear();
  pending->leader_epochs.clear();
  pending->verdicts.assign(pending->writes.size(), {});
  for (std::size_t i = 0; i < pending->writes.size(); ++i) {
    const Write& write = pending->writes[i];
    const std::int32_t leader_epoch = write.partition->leader_epoch();
    const auto guard = write.partition->begin_verification(
        {question.producer_id, question.producer_epoch, write.base_sequence,
         question.support == TransactionSupport::kImplicitAdd});
    Verdict& verdict = pending->verdicts[i];
    if (!guard) {
      verdict.error = guard.error();
      continue;
    }
    if (guarded) verdict.guard = *guard;
    if (*guard == storage::kNoGuard) continue;
    asked.push_back(write.partition->name());
    pending->asked.push_back(i);
    pending->leader_epochs.push_back(leader_epoch);
  }
  if (asked.empty()) return pending->done(std::move(pending->verdicts));
  const auto mode = question.support == TransactionSupport::kImplicitAdd ? TransactionGate::Mode::kAdd
                                                                         : TransactionGate::Mode::kVerify;
  gate_.check(question.transactional_id, question.producer_id, question.producer_epoch, mode,
              std::move(asked), [this, pending](std::vector<TransactionGate::Result> results) mutable {
                answered(std::move(pending), std::move(results));
              });
}

void TransactionVerifier::answered(std::shared_ptr<Pending> pending,
                                   std::vector<TransactionGate::Result> results) {
  const Question& question = pending->question;
  bool completing = false;
  ASSERT(results.size() == pending->asked.size());
  for (std::size_t i = 0; i < results.size(); ++i) {
    // As a follower, the log may have been truncated and lost the guard. A replica that has left and returned
    // has a new log. The append would then end the producer, and a refusal would make its next batch fail.
    const Partition& partition = *pending->writes[pending->asked[i]].partition;
    if (partition.leader_epoch() != pending->leader_epochs[i] || partition.is_retired())
      return ask(std::move(pending));
    const ErrorCode error = results[i].second;
    completing |= error == ErrorCode::kConcurrentTransactions;
    pending->verdicts[pending->asked[i]].error = known_to_client(error, question.support);
  }
  const bool again = completing && question.waits_for_completion &&
                     question.support == TransactionSupport::kImplicitAdd &&
                     clock_.monotonic_ms() < pending->give_up_ms;
  if (!again) return pending->done(std::move(pending->verdicts));
  scheduler_.after(std::chrono::milliseconds(settings_.retry_backoff_ms),
                   [this, pending = std::move(pending)]() mutable { ask(std::move(pending)); });
}

}  // namespace barnabas::broker
