#include "broker/partition/in_sync_replicas.h"

#include <algorithm>
#include <functional>

#include "common/assert.h"
#include "common/contains.h"
#include "controller/managers/partition_change.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::AlteredPartition;
using controller::AlterPartition;
using protocol::ErrorCode;

// After the controller has refused a replica.
constexpr std::int64_t kRetryMs = 500;
// The high watermark waits this long for a follower that has fallen behind again before it was in sync.
constexpr std::int64_t kJoinMs = 1'000;
// And this long for one that has kept pace, but has stopped fetching: it hangs, or is set aside.
constexpr std::int64_t kSilentJoinerMs = 2'000;
constexpr std::int64_t kRepeatsOfStuck = 3;

}  // namespace

// A partition with fewer replicas than min.insync.replicas requires all of them, except the newcomers.
std::size_t InSyncReplicas::required(std::int32_t min_in_sync, std::size_t replicas) const {
  return std::min(static_cast<std::size_t>(std::max(min_in_sync, 1)), replicas - newcomers_.size());
}

void InSyncReplicas::set_followers(const controller::PartitionImage& image, std::int64_t now_ms) {
  std::vector<Follower> next;
  for (const std::int32_t broker : image.replicas) {
    if (broker == self_) continue;
    // The high watermark must not wait for a follower that the controller has removed.
    const bool is_removed = contains(isr_, broker) && !contains(image.isr, broker);
    const Follower* known = find(broker);
    if (known != nullptr && !is_removed) {
      next.push_back(*known);
      continue;
    }
    Follower& added = next.emplace_back();
    added.broker = broker;
    if (known != nullptr) added.start = known->start;
    added.known_since_ms = now_ms;
    // A member has the usual time before it counts as silent.
    if (contains(image.isr, broker)) added.caught_up_ms = now_ms;
  }
  followers_ = std::move(next);
}

void InSyncReplicas::lead(const controller::PartitionImage& image, std::int32_t self, std::int64_t log_end,
                          std::int64_t now_ms) {
  ASSERT(image.leader_epoch >= leader_epoch_);
  self_ = self;
  leader_epoch_ = image.leader_epoch;
  epoch_start_ = log_end;
  followers_.clear();
  next_proposal_ms_ = kLongAgo;
  partition_epoch_ = -1;
  update(image, now_ms);
}

void InSyncReplicas::update(const controller::PartitionImage& image, std::int64_t now_ms) {
  // The reply to a proposal may have overtaken the metadata log.
  if (image.partition_epoch < partition_epoch_) return;
  set_followers(image, now_ms);
  // The same state can come by the metadata log after the reply to a proposal.
  if (image.partition_epoch != partition_epoch_) proposed_.clear();
  partition_epoch_ = image.partition_epoch;
  isr_ = image.isr;
  eligible_ = image.elr;
  last_known_ = image.last_known_elr;
  removing_ = image.removing_replicas;
  newcomers_ = controller::newcomers_of(image);
}

InSyncReplicas::Follower* InSyncReplicas::find(std::int32_t broker) {
  const auto found = std::ranges::find(followers_, broker, &Follower::broker);
  return found == followers_.end() ? nullptr : &*found;
}

bool InSyncReplicas::has_follower(std::int32_t broker) const {
  return std::ranges::find(followers_, broker, &Follower::broker) != followers_.end();
}

bool InSyncReplicas::awaits_follower() const {
  return std::ranges::any_of(
      followers_, [this](const Follower& follower) { return follower.end < 0 && counts(follower.broker); });
}

std::optional<std::int64_t> InSyncReplicas::highest_follower_end(std::int64_t now_ms,
                                                                 std::int64_t offset) const {
  std::int64_t highest = 0;
  for (const Follower& follower : followers_) {
    const bool is_silent =
        now_ms - std::max(follower.known_since_ms, follower.last_request_ms()) > lag_max_ms_;
    if (is_silent && contains(removing_, follower.broker)) continue;
    if (follower.end < 0) return std::nullopt;
    if (follower.start < offset) highest = std::max(highest, follower.end);
  }
  return highest;
}

// One silent replica that may lead is enough for a successor. Its commits need no other replica after a
// reassignment or a change of min.insync.replicas, which this broker may not have seen.
bool InSyncReplicas::is_followed(FetchesSince& fetches, std::int64_t now_ms, std::int32_t min_in_sync) const {
  bool may_have_successor = false;
  for (const Follower& follower : followers_) {
    const std::int64_t last_ms = follower.last_request_ms();
    const bool has_fetched = last_ms > fetches.asked_ms &&
                             last_ms > fetches.first_ms.try_emplace(follower.broker, now_ms).first->second;
    may_have_successor |= !has_fetched && (counts(follower.broker) || is_short_of(min_in_sync));
  }
  return !may_have_successor;
}

bool InSyncReplicas::has_enough_complete(std::int32_t min_in_sync) const {
  return isr_.size() + (eligible_ ? eligible_->size() : 0) >= required(min_in_sync, followers_.size() + 1);
}

bool InSyncReplicas::is_stuck(std::int32_t broker) const {
  const auto found = std::ranges::find(followers_, broker, &Follower::broker);
  return found != followers_.end() && found->repeats == kRepeatsOfStuck;
}

bool InSyncReplicas::has_other_session(std::int32_t broker, const SessionTime& session) const {
  const auto found = std::ranges::find(followers_, broker, &Follower::broker);
  return found != followers_.end() && found->session && found->session != session;
}

void InSyncReplicas::note_end(std::int64_t log_end) {
  for (Follower& follower : followers_)
    if (follower.end != log_end) follower.end_rest();
}

void InSyncReplicas::forget(const SessionTime& session) {
  for (Follower& follower : followers_)
    if (follower.session == session) follower.end_rest();
}

bool InSyncReplicas::is_level(std::int64_t log_end) const {
  return std::ranges::all_of(followers_, [&](const Follower& follower) {
    return follower.end == log_end || !counts(follower.broker);
  });
}

bool InSyncReplicas::fetched(const FollowerFetch& fetch, std::int64_t log_end, std::int64_t now_ms,
                             const SessionTime& session) {
  note_end(log_end);
  Follower* follower = find(fetch.broker);
  if (follower == nullptr) return false;
  // The network has delayed a fetch of its earlier process. The controller would refuse that epoch.
  if (fetch.broker_epoch >= 0 && fetch.broker_epoch < follower->broker_epoch &&
      now_ms - follower->last_request_ms() <= lag_max_ms_)
    return false;
  if (fetch.is_full && !counts(fetch.broker)) {
    *follower = {.broker = fetch.broker,
                 .broker_epoch = fetch.broker_epoch,
                 .end = fetch.offset,
                 .start = fetch.log_start_offset,
                 .last_fetch_ms = now_ms};
    return true;
  }
  // What its earlier process has fetched says nothing about its pace.
  if (follower->end >= 0 && fetch.broker_epoch != follower->broker_epoch && !contains(isr_, fetch.broker))
    *follower = {.broker = fetch.broker};
  follower->keeps_pace =
      fetch.offset >= log_end || (follower->log_end_then >= 0 && fetch.offset >= follower->log_end_then);
  follower->repeats =
      fetch.offset == follower->end && fetch.offset < follower->log_end_then ? follower->repeats + 1 : 0;
  if (fetch.offset >= log_end)
    follower->caught_up_ms = std::max(follower->caught_up_ms, now_ms);
  else if (follower->log_end_then >= 0 && fetch.offset >= follower->log_end_then)
    follower->caught_up_ms = std::max(follower->caught_up_ms, follower->last_fetch_ms);
  follower->broker_epoch = fetch.broker_epoch;
  follower->end = fetch.offset;
  follower->start = fetch.log_start_offset;
  follower->last_fetch_ms = now_ms;
  follower->log_end_then = log_end;
  follower->has_all = fetch.offset >= log_end;
  if (follower->session != session) follower->session = session;
  return true;
}

bool InSyncReplicas::is_caught_up(const Follower& follower, std::int64_t log_end, std::int64_t now_ms) const {
  return follower.end == log_end || now_ms - follower.caught_up_ms <= lag_max_ms_;
}

bool InSyncReplicas::counts(std::int32_t broker) const {
  return contains(isr_, broker) || contains(proposed_, broker);
}

bool InSyncReplicas::is_short_of(std::int32_t min_in_sync) const {
  return isr_.size() < required(min_in_sync, followers_.size() + 1);
}

// An earlier leader may have acknowledged whatever enough replicas and all possible leaders have. If those
// are too few, any log may win an election, so each must be known not to diverge from this one.
std::int64_t InSyncReplicas::inherited(std::int32_t min_in_sync) const {
  if (!eligible_) return -1;
  const std::size_t enough = required(min_in_sync, followers_.size() + 1);
  const bool needs_all = !has_enough_complete(min_in_sync);
  std::int64_t shared = epoch_start_;
  std::vector<std::int64_t> ends{epoch_start_};
  for (const Follower& follower : followers_) {
    if (follower.end < 0 && (needs_all || contains(last_known_, follower.broker))) return -1;
    if (counts(follower.broker) || contains(*eligible_, follower.broker))
      shared = std::min(shared, follower.end);
    ends.push_back(follower.end);
  }
  std::ranges::sort(ends, std::greater());
  return std::min(shared, ends[enough - 1]);
}

std::int64_t InSyncReplicas::committed(std::int64_t own_end, std::int64_t log_end, std::int32_t min_in_sync,
                                       std::int64_t now_ms, MayJoin may_join) const {
  if (is_short_of(min_in_sync)) return std::min(own_end, inherited(min_in_sync));
  std::int64_t lowest = own_end;
  for (const Follower& follower : followers_) {
    if (follower.end >= lowest) continue;
    // Waits for a follower that is about to join, which would otherwise never reach the high watermark.
    const bool is_near = is_caught_up(follower, log_end, now_ms) &&
                         now_ms - follower.last_request_ms() <= kSilentJoinerMs &&
                         (follower.keeps_pace || now_ms - follower.caught_up_ms <= kJoinMs);
    if (counts(follower.broker) ||
        (follower.end >= 0 && is_near && may_join(follower.broker, follower.broker_epoch)))
      lowest = follower.end;
  }
  return lowest;
}

std::int64_t InSyncReplicas::lowest_start(std::int64_t own_start, std::int32_t min_in_sync) const {
  const bool all_count = is_short_of(min_in_sync);
  std::int64_t lowest = own_start;
  for (const Follower& follower : followers_)
    if (all_count || counts(follower.broker))
      lowest = std::min(lowest, std::max<std::int64_t>(follower.start, 0));
  return lowest;
}

AlterPartition InSyncReplicas::propose(std::vector<std::int32_t> isr) {
  AlterPartition wanted;
  wanted.leader_epoch = leader_epoch_;
  wanted.partition_epoch = partition_epoch_;
  for (const std::int32_t broker : isr) {
    const Follower* follower = find(broker);
    wanted.isr.push_back({broker, follower == nullptr ? -1 : follower->broker_epoch});
  }
  proposed_ = std::move(isr);
  return wanted;
}

std::optional<AlterPartition> InSyncReplicas::add(std::int32_t joining, std::int64_t high_watermark,
                                                  std::int64_t now_ms, MayJoin may_join) {
  if (contains(isr_, joining) || !proposed_.empty() || now_ms < next_proposal_ms_) return std::nullopt;
  const Follower* follower = find(joining);
  if (follower == nullptr || follower->end < high_watermark || follower->end < epoch_start_ ||
      !may_join(joining, follower->broker_epoch))
    return std::nullopt;
  std::vector<std::int32_t> isr = isr_;
  isr.push_back(joining);
  return propose(std::move(isr));
}

std::optional<AlterPartition> InSyncReplicas::remove_silent(std::int64_t log_end, std::int64_t now_ms) {
  note_end(log_end);
  if (!proposed_.empty() || now_ms < next_proposal_ms_) return std::nullopt;
  std::vector<std::int32_t> isr = isr_;
  for (const Follower& follower : followers_)
    if (!is_caught_up(follower, log_end, now_ms)) std::erase(isr, follower.broker);
  if (isr.size() == isr_.size() || isr.empty()) return std::nullopt;
  return propose(std::move(isr));
}

bool InSyncReplicas::altered(const AlterPartition& wanted, const AlteredPartition& reply,
                             std::int64_t now_ms) {
  // A newer state has come by the metadata log.
  if (wanted.leader_epoch != leader_epoch_ || wanted.partition_epoch != partition_epoch_) return true;
  switch (reply.error.code) {
    case ErrorCode::kNone:
      proposed_.clear();
      isr_ = reply.state.isr;
      std::erase_if(newcomers_, [this](std::int32_t broker) { return contains(isr_, broker); });
      eligible_.reset();  // until the metadata log tells them
      partition_epoch_ = std::max(partition_epoch_, reply.state.partition_epoch);
      return true;
    case ErrorCode::kIneligibleReplica:
    case ErrorCode::kOperationNotAttempted:
      proposed_.clear();
      next_proposal_ms_ = now_ms + kRetryMs;
      return true;
    // The controller has a newer state, which the metadata log will bring. Until then the proposal may be a
    // part of it.
    case ErrorCode::kInvalidUpdateVersion:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kNewLeaderElected:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kInvalidRequest:
      return true;
    default:
      return false;
  }
}

std::vector<ReadableReplica> InSyncReplicas::readable_at(std::int64_t offset) const {
  std::vector<ReadableReplica> readable;
  for (const Follower& follower : followers_)
    if (contains(isr_, follower.broker) && follower.start <= offset && follower.end >= offset)
      readable.push_back({follower.broker, follower.end});
  return readable;
}

}  // namespace barnabas::broker
