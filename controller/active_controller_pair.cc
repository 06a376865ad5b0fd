// ActiveController: two voters with an arbiter (quorum/arbiter.h).
#include "controller/active_controller.h"

namespace barnabas::controller {
namespace {

constexpr std::int64_t kNameAgainMs = 2'000;  // the arbiter may have lost its state
constexpr std::int64_t kWithdrawalMs = 2'000;

std::vector<ReplicaKey> keys_of(const VoterSet& voters) {
  std::vector<ReplicaKey> keys;
  for (const Voter& voter : voters.voters()) keys.push_back(voter.key);
  std::ranges::sort(keys);
  return keys;
}

}  // namespace

bool ActiveController::is_arbitrated() const {
  return config_.arbiter != nullptr && named_voters_.kraft_version() >= 1 && core_->voters().size() == 2;
}

void ActiveController::ask_arbiter(const VoteRequest& request) {
  if (!is_arbitrated() || std::exchange(arbitration_.is_busy, true)) return;
  const std::vector<ReplicaKey> pair = keys_of(core_->voters());
  config_.arbiter->update(
      config_.cluster_id, [request, pair](ArbiterState& state) { return state.vote(request, pair); },
      here<ArbiterState>([this, request, pair](const std::optional<ArbiterState>& state) {
        arbitration_.is_busy = false;
        if (state && !is_out() && state->permits(request, pair)) react(core_->arbiter_agreed(request));
      }));
}

void ActiveController::inform_arbiter() {
  if (!is_arbitrated()) {
    arbitration_ = {.is_busy = arbitration_.is_busy};
    return;
  }
  const std::int64_t now_ms = clock_.monotonic_ms();
  const bool is_due = now_ms >= arbitration_.next_ms || arbitration_.informed_epoch != core_->epoch();
  if (arbitration_.is_busy || !is_due || !check_voter_change().ok()) return;
  ArbiterState wanted{
      .epoch = core_->epoch(), .pair = {}, .committed = {core_->high_watermark(), core_->epoch()}};
  if (now_ms >= arbitration_.withdraws_until_ms) wanted.pair = keys_of(core_->voters());
  arbitration_.is_busy = true;
  arbitration_.next_ms = now_ms + kNameAgainMs;
  arbitration_.informed_epoch = wanted.epoch;
  arbitration_.withdrawn_epoch = -1;
  config_.arbiter->update(
      config_.cluster_id, [wanted](ArbiterState& state) { return state.follow(wanted); },
      here<ArbiterState>([this, epoch = wanted.epoch](const std::optional<ArbiterState>& state) {
        arbitration_.is_busy = false;
        if (!state || is_out()) return;
        if (state->epoch > epoch) return react(core_->leader_announced(state->epoch, -1));
        if (state->pair.empty()) arbitration_.withdrawn_epoch = epoch;
      }));
}

ApiError ActiveController::withdraw_pair() {
  if (!is_arbitrated() || arbitration_.withdrawn_epoch == core_->epoch()) return {};
  const std::int64_t now_ms = clock_.monotonic_ms();
  if (std::exchange(arbitration_.withdraws_until_ms, now_ms + kWithdrawalMs) <= now_ms)
    arbitration_.next_ms = 0;
  return {protocol::ErrorCode::kRequestTimedOut,
          "ZooKeeper has not stored yet that the two voters change; try again."};
}

}  // namespace barnabas::controller
