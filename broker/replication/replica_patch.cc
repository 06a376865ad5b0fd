#include "broker/replication/replica_patch.h"

#include <algorithm>
#include <utility>

#include "common/contains.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/replica_ids.h"
#include "storage/log/log_tiering.h"

namespace barnabas::broker {
namespace {

using PatchState = storage::LogPatch::State;

constexpr std::int32_t kPatchFetchBytes = 4 << 20;
constexpr std::int64_t kFirstPatchWaitMs = 100, kMaxPatchWaitMs = 5'000;
constexpr std::int64_t kMaxHandoverMs = 300'000;
// A patch that would lose more than this outlasts the first waits, which add up to half a minute.
constexpr std::int64_t kCheapPatchBytes = 16 << 20;
constexpr int kWaitsOfCostlyPatch = 10;
// Removed segments are copied back only if this part of the disk stays free.
constexpr std::int64_t kSparePart = 5;

}  // namespace

storage::StorageResult<ReplicaPatch::Progress> ReplicaPatch::step(const controller::MetadataImage& image,
                                                                  const controller::PartitionImage& state,
                                                                  bool may_write) {
  follow(state);
  const auto is_complete = go_on(image, state, may_write);
  if (is_complete) return *is_complete ? Progress::kDone : has_copied_ ? Progress::kCopies : Progress::kWaits;
  // The replaced segments free their space a little later, so the finished ones must stay finished.
  if (patch_ && is_complete.error().code == storage::StorageErrorCode::kNoSpace)
    patch_->rest();
  else
    patch_.reset();
  answers_.clear();
  wanted_.reset();
  return std::unexpected(is_complete.error());
}

void ReplicaPatch::follow(const controller::PartitionImage& state) {
  if (std::exchange(partition_epoch_, state.partition_epoch) != state.partition_epoch) {
    not_before_ms_ = 0;
    waits_ = 0;
  }
  const std::int32_t guide =
      state.leader != environment_.broker_id && contains(state.isr, holder_) ? holder_ : state.leader;
  if (leader_epoch_ == state.leader_epoch && guide_ == guide) return;
  leader_epoch_ = state.leader_epoch;
  guide_ = guide;
  if (partition_->log().config()->cleanup_compact) patch_.reset();
  question_.reset();
  answers_.clear();
  wanted_.reset();
  handover_until_ms_.reset();
  source_ = -1;
  needs_cut_ = false;
}

// Returns true when the log is repaired.
storage::StorageResult<bool> ReplicaPatch::go_on(const controller::MetadataImage& image,
                                                 const controller::PartitionImage& state, bool may_write) {
  storage::Log& log = partition_->log();
  if (const auto question = question_) {
    const MutexLock lock(question->mutex);
    if (!question->response) return false;
    question_.reset();
    const auto own_epoch = [&log](std::int64_t offset) {
      return offset < log.log_end_offset() ? log.epoch_of(offset) : std::nullopt;
    };
    SourceAnswer answer;
    if (const auto& response = *question->response)
      answer = read_source_answer(
          *response, asked_offset_,
          log.config()->cleanup_compact || asked_offset_ < environment_.cleaned_offset, own_epoch);
    if (auto done = take(question->broker, std::move(answer), state); !done)
      return std::unexpected(done.error());
  }
  if (environment_.clock.monotonic_ms() < not_before_ms_) return false;
  // Retention has made the question obsolete.
  if (wanted_ && *wanted_ < log.local_start_offset()) wanted_.reset();
  // No segment can be replaced during a move to another directory.
  if (!wanted_ && may_write && !log.is_moving()) {
    if (const auto is_complete = advance(state); is_complete != false) return is_complete;
  } else if (!wanted_) {
    if (!may_write && !log.is_moving()) waits_ = 0;  // another patch may end at any moment
    wait();
    // The replica must learn soon whether it should yield to another one.
    if (source_ < 0 && storage::lacks_only_oldest(log)) wanted_ = asked_offset_ = log.log_start_offset();
  }
  if (wanted_ && !ask_next(image, state))
    if (auto done = conclude(state.leader); !done) return std::unexpected(done.error());
  return false;
}

storage::StorageResult<bool> ReplicaPatch::advance(const controller::PartitionImage& state) {
  storage::Log& log = partition_->log();
  if (!patch_) {
    const auto damage = log.damage();
    if (!damage) return false;
    follows_guide_ = log.config()->cleanup_compact && state.leader != environment_.broker_id;
    patch_ = std::make_unique<storage::LogPatch>(log, *damage, follows_guide_);
  }
  const auto reached = patch_->advance();
  if (!reached) return std::unexpected(reached.error());
  damage_ = patch_->damage();
  if (*reached == PatchState::kWants) {
    wanted_ = patch_->offset();
    if (std::exchange(asked_offset_, *wanted_) != *wanted_) answers_.clear();
  } else if (*reached != PatchState::kGoesOn) {
    patch_.reset();
    answers_.clear();
    has_copied_ = false;
  }
  return *reached == PatchState::kDone;
}

bool ReplicaPatch::ask_next(const controller::MetadataImage& image, const controller::PartitionImage& state) {
  if (partition_->is_throttled_follower() && environment_.quota.is_exceeded()) {
    not_before_ms_ = environment_.clock.monotonic_ms() + kFirstPatchWaitMs;
    return true;
  }
  for (const std::int32_t broker : repair_sources(state, environment_.broker_id, guide_)) {
    if (follows_guide_ && answers_.contains(guide_) && answers_.at(guide_).kind == SourceAnswer::Kind::kAway)
      return false;
    if (answers_.contains(broker)) continue;
    if (!image.broker_active(broker) && broker != state.leader) {
      if (!contains(state.removing_replicas, broker)) answers_[broker] = {};
      continue;
    }
    protocol::FetchRequest request;
    request.replica_state.replica_id = protocol::kRepairReplicaId;
    request.max_wait_ms = kFirstPatchWaitMs;
    request.min_bytes = 1;
    request.max_bytes = is_writing() && has_room() ? kPatchFetchBytes : 1;
    auto& topic = request.topics.emplace_back();
    topic.topic = partition_->name().topic;
    topic.topic_id = partition_->topic_id();
    auto& wanted = topic.partitions.emplace_back();
    wanted.partition = partition_->name().partition;
    wanted.fetch_offset = asked_offset_;
    wanted.partition_max_bytes = request.max_bytes;
    question_ = std::make_shared<Question>();
    question_->broker = broker;
    environment_.peers.send<protocol::FetchResponse>(
        broker, std::move(request), {},
        [question = question_](Result<protocol::FetchResponse, client::Error> response) {
          const MutexLock lock(question->mutex);
          question->response = std::move(response);
        });
    return true;
  }
  return false;
}

bool ReplicaPatch::has_room() const {
  storage::Log& log = partition_->log();
  if (!storage::lacks_only_oldest(log)) return true;
  const auto space = storage::LogRepair(log).files().disk_space(log.directory());
  const std::int64_t needed = has_copied_ ? 0 : damage_.removed_bytes;
  return space && space->usable_bytes - needed >= space->total_bytes / kSparePart;
}

// The leader of a compacted log would mix its batches with those of a replica that has compacted others. If
// that one can catch up and lead, this one then follows it as a whole.
bool ReplicaPatch::awaits_handover(const controller::PartitionImage& state, std::int64_t source_end) {
  if (state.leader != environment_.broker_id || !partition_->log().config()->cleanup_compact ||
      source_end < damage_.to || state.directory_of(source_) == controller::kDirectoryLost)
    return false;
  const std::int64_t now_ms = environment_.clock.monotonic_ms();
  if (!handover_until_ms_) handover_until_ms_ = now_ms + kMaxHandoverMs;
  return now_ms < *handover_until_ms_;
}

storage::StorageResult<void> ReplicaPatch::take(std::int32_t broker, SourceAnswer answer,
                                                const controller::PartitionImage& state) {
  using enum SourceAnswer::Kind;
  const std::int32_t leader = state.leader;
  if (answer.kind == kRecords || answer.kind == kBusy) {
    // A leader may give up what its source lacks, so an in-sync replica that has not answered takes
    // precedence.
    const bool may_have_better =
        !contains(state.isr, broker) && storage::lacks_only_oldest(partition_->log()) &&
        std::ranges::any_of(answers_, [&state](const auto& one) {
          return contains(state.isr, one.first) && (one.second.kind == SourceAnswer::Kind::kAway ||
                                                    one.second.kind == SourceAnswer::Kind::kUnknown);
        });
    source_ = may_have_better ? -1 : broker;
    if (partition_->is_throttled_follower()) environment_.quota.record(std::ssize(answer.records));
    if (!has_room() || awaits_handover(state, answer.end_offset)) {
      wait();
      return {};
    }
    if (answer.kind == kBusy) {
      has_copied_ = true;
      not_before_ms_ = environment_.clock.monotonic_ms() + kFirstPatchWaitMs;
      return {};
    }
    if (!is_writing() || patch_->offer(std::move(answer.records), broker == guide_)) {
      has_copied_ |= is_writing();
      if (is_writing()) waits_ = 0;
      wanted_.reset();
      answers_.clear();
      return {};
    }
    answer = {kDiffers, asked_offset_ + 1};
  }
  if (broker == leader && answer.kind == kDeleted) {
    wanted_.reset();
    // If this log ends before the leader's start, replication begins it again.
    return storage::LogRepair(partition_->log()).begin_at(answer.next_offset);
  }
  if (broker == guide_ && follows_guide_ && is_writing() && answer.kind != kAway) {
    patch_->keep_own(answer.next_offset);
    wanted_.reset();
  }
  answers_[broker] = std::move(answer);
  return {};
}

storage::StorageResult<void> ReplicaPatch::conclude(std::int32_t leader) {
  const RepairVerdict verdict = judge_answers(answers_, leader, environment_.broker_id,
                                              {asked_offset_, !is_writing() || patch_->lacks_records(),
                                               partition_->watermark().highest_follower_end()});
  if (verdict.kind != RepairVerdict::Kind::kDoWithout) {
    needs_cut_ = verdict.kind == RepairVerdict::Kind::kCut;
    if (needs_cut_) patch_.reset();
    wait();
    return {};
  }
  wanted_.reset();
  answers_.clear();
  return is_writing() ? do_without(verdict.until, leader == environment_.broker_id)
                      : storage::StorageResult<void>();
}

storage::StorageResult<void> ReplicaPatch::do_without(std::int64_t until, bool leads) {
  storage::Log& log = partition_->log();
  storage::LogRepair repair(log);
  if (leads && storage::lacks_only_oldest(log) && asked_offset_ == log.log_start_offset()) {
    const auto first = repair.first_record();
    if (!first) return std::unexpected(first.error());
    if (*first > asked_offset_) {
      begins_later_ = true;
      return repair.begin_at(std::min(until, *first));
    }
  }
  if (leads && log.config()->is_tiered && log.remote_tier() != nullptr) {
    // The object store may have the records. Its snapshot is needed for the transactions that began there.
    if (log.tiering().copied_end() < 0) {
      wanted_ = asked_offset_;
      wait();
      return {};
    }
    if (asked_offset_ < log.tiering().copied_end()) {
      patch_.reset();
      return repair.leave_to_copies();
    }
  }
  return patch_->do_without(until, leads);
}

void ReplicaPatch::wait() {
  answers_.clear();
  has_copied_ = false;
  not_before_ms_ = environment_.clock.monotonic_ms() +
                   std::min(kFirstPatchWaitMs << std::min(waits_, kWaitsOfCostlyPatch), kMaxPatchWaitMs);
  ++waits_;
  if (patch_ && (waits_ > kWaitsOfCostlyPatch || patch_->unfinished_bytes() < kCheapPatchBytes))
    patch_->rest();
}

}  // namespace barnabas::broker
