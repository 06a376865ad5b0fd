#include "broker/replication/comparison_answers.h"

#include <algorithm>
#include <utility>

#include "broker/error_mapping.h"

namespace barnabas::broker {

std::optional<std::vector<storage::RecordFingerprint>> prints_of(const ComparisonAnswer& answer,
                                                                 std::int64_t from) {
  using Kind = storage::RecordFingerprint::Kind;
  std::vector<storage::RecordFingerprint> prints;
  for (const auto& one : answer.records) {
    const auto kind = static_cast<Kind>(one.kind);
    if (one.offset < from || one.offset >= answer.to_offset || kind > Kind::kMarker) return std::nullopt;
    from = one.offset + 1;
    prints.push_back({one.offset, static_cast<std::uint64_t>(one.key_hash),
                      static_cast<std::uint32_t>(one.content_crc), one.producer_id, kind, one.is_aborted});
  }
  return prints;
}

void ComparisonAnswers::answer(const ComparisonQuestion& question,
                               std::move_only_function<void(ComparisonAnswer)> done) {
  // Followers repeat their questions, so a disk that hangs would otherwise take all threads of the pool.
  // The request for a repair is not repeated.
  constexpr int kMaxRunning = 2;
  if (++running_ > kMaxRunning && !question.is_lost) {
    --running_;
    ComparisonAnswer refusal;
    refusal.error_code = protocol::wire(protocol::ErrorCode::kThrottlingQuotaExceeded);
    return done(std::move(refusal));
  }
  parts_.scheduler.run_blocking(work::kMaintenance, [this, question, done = std::move(done)]() mutable {
    ComparisonAnswer answer;
    answer.error_code = protocol::wire(fill(question, answer));
    --running_;
    done(std::move(answer));
  });
}

void ComparisonAnswers::stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
}

protocol::ErrorCode ComparisonAnswers::fill(const ComparisonQuestion& question, ComparisonAnswer& answer) {
  using enum protocol::ErrorCode;
  const MutexLock lock(mutex_);
  if (parts_.check.bytes_per_second == 0) return kUnsupportedVersion;
  if (stopped_) return kNotLeaderOrFollower;
  if (question.leader_epoch < 0 || question.from_offset < 0 || question.to_offset <= question.from_offset)
    return kInvalidRequest;
  const auto found = parts_.partitions.find(question.topic_id, question.partition);
  if (!found) return found.error();
  Partition& partition = **found;
  const storage::Log& log = partition.log();
  if (const auto error = partition.check_leader(question.leader_epoch); error != kNone) return error;
  if (log.damage()) return kKafkaStorageError;
  const bool is_committed = question.to_offset <= log.high_watermark();
  if (question.is_lost) {
    // Only a replica that can take over may ask for a repair.
    if (!is_committed || question.replica_id == parts_.broker_id ||
        !parts_.is_in_sync(partition, question.replica_id))
      return kInvalidRequest;
    parts_.mark_lost(partition, {question.from_offset, question.to_offset}, question.replica_id);
    return kNone;
  }
  if (pace_.is_exceeded()) return kThrottlingQuotaExceeded;
  answer.to_offset = question.from_offset;
  if (is_committed && question.from_offset >= log.local_start_offset())
    if (const auto error = compare(log, question, answer); error != kNone) return error;
  // After the read, so that they cover every compaction that it has seen.
  answer.start_offset = log.local_start_offset();
  answer.high_watermark = log.high_watermark();
  answer.is_compacted = parts_.is_compacted(log);
  return partition.check_leader(question.leader_epoch);
}

protocol::ErrorCode ComparisonAnswers::compare(const storage::Log& log, const ComparisonQuestion& question,
                                               ComparisonAnswer& answer) {
  const auto excerpt = storage::LogExcerpt::read(
      log, question.from_offset, question.to_offset,
      std::clamp<std::int64_t>(question.max_bytes, 0, ComparisonParts::kMaxStepBytes));
  if (!excerpt) return error_code_of(excerpt.error().code);
  answer.is_equal =
      excerpt->to() == question.to_offset && excerpt->digest() == static_cast<std::uint64_t>(question.digest);
  const auto prints = answer.is_equal ? storage::RecordFingerprints{excerpt->to()}
                                      : excerpt->prints(static_cast<std::uint64_t>(question.secret));
  pace_.record(excerpt->bytes_read(), prints ? prints->records.size() : 0);
  if (!prints) {
    log.suspect(question.from_offset);
    return error_code_of(prints.error().code);
  }
  answer.to_offset = prints->to;
  for (const storage::RecordFingerprint& print : prints->records) {
    auto& added = answer.records.emplace_back();
    added.offset = print.offset;
    added.key_hash = static_cast<std::int64_t>(print.key);
    added.content_crc = static_cast<std::int32_t>(print.content);
    added.producer_id = print.producer_id;
    added.kind = static_cast<std::int8_t>(print.kind);
    added.is_aborted = print.is_aborted;
  }
  return protocol::ErrorCode::kNone;
}

}  // namespace barnabas::broker
