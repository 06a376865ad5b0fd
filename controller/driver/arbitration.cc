#include "controller/driver/arbitration.h"

#include <algorithm>
#include <utility>

#include "controller/quorum/arbiter.h"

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

bool Arbitration::is_arbitrated() const {
  return config_.arbiter != nullptr && replica_.named_voters().kraft_version() >= 1 &&
         quorum_.core().voters().size() == 2;
}

void Arbitration::ask_arbiter(const VoteRequest& request) {
  if (!is_arbitrated() || std::exchange(is_busy_, true)) return;
  const std::vector<ReplicaKey> pair = keys_of(quorum_.core().voters());
  config_.arbiter->update(
      config_.cluster_id, [request, pair](ArbiterState& state) { return state.vote(request, pair); },
      quorum_.here<ArbiterState>([this, request, pair](const std::optional<ArbiterState>& state) {
        is_busy_ = false;
        if (state && !quorum_.is_out() && state->permits(request, pair))
          quorum_.react(quorum_.core().arbiter_agreed(request));
      }));
}

void Arbitration::inform_arbiter() {
  if (!is_arbitrated()) {
    notices_ = {};
    return;
  }
  const std::int64_t now_ms = clock_.monotonic_ms();
  const bool is_due = now_ms >= notices_.next_ms || notices_.informed_epoch != quorum_.core().epoch();
  if (is_busy_ || !is_due || !quorum_.check_voter_change().ok()) return;
  ArbiterState wanted{.epoch = quorum_.core().epoch(),
                      .pair = {},
                      .committed = {quorum_.core().high_watermark(), quorum_.core().epoch()}};
  if (now_ms >= notices_.withdraws_until_ms) wanted.pair = keys_of(quorum_.core().voters());
  is_busy_ = true;
  notices_.next_ms = now_ms + kNameAgainMs;
  notices_.informed_epoch = wanted.epoch;
  notices_.withdrawn_epoch = -1;
  config_.arbiter->update(
      config_.cluster_id, [wanted](ArbiterState& state) { return state.follow(wanted); },
      quorum_.here<ArbiterState>([this, epoch = wanted.epoch](const std::optional<ArbiterState>& state) {
        is_busy_ = false;
        if (!state || quorum_.is_out()) return;
        if (state->epoch > epoch) return quorum_.react(quorum_.core().leader_announced(state->epoch, -1));
        if (state->pair.empty()) notices_.withdrawn_epoch = epoch;
      }));
}

ApiError Arbitration::withdraw_pair() {
  if (!is_arbitrated() || notices_.withdrawn_epoch == quorum_.core().epoch()) return {};
  const std::int64_t now_ms = clock_.monotonic_ms();
  if (std::exchange(notices_.withdraws_until_ms, now_ms + kWithdrawalMs) <= now_ms) notices_.next_ms = 0;
  return {protocol::ErrorCode::kRequestTimedOut,
          "ZooKeeper has not stored yet that the two voters change; try again."};
}

}  // namespace barnabas::controller
