#include "controller/quorum/quorum_core.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <limits>
#include <tuple>

#include "common/assert.h"

namespace barnabas::controller {
namespace {

constexpr std::int64_t kObserverSilenceMs = 300'000;   // after which it is forgotten, as in Kafka
constexpr std::int64_t kCaughtUpWithinMs = 3'600'000;  // of an observer that becomes a voter, as in Kafka
// Nodes that start together find a leader within this time. Small, because a node that asks too early is only
// refused.
constexpr std::int64_t kStartMs = 30;
constexpr std::int64_t kAskAgainMs = 50;
constexpr std::int64_t kMinBackoffMs = 20;
constexpr std::int64_t kSuccessionMs = 100;  // between the successors of a leader that stops
// After a split vote, until the next election of the better candidate, and of the other one.
constexpr std::int64_t kSplitAheadMs = 50;
constexpr std::int64_t kSplitBehindMs = 250;
// A leader whose connections fail twice within this time has ended. Timeouts take longer.
constexpr std::int64_t kLeaderGoneMs = 500;
// Voters without data wait this long for the others, one of which may have data, before they found a cluster.
constexpr std::int64_t kFoundingMs = 1'000;
constexpr std::int64_t kMaxPatience = 8;
constexpr std::int64_t kArbiterAfterMs = 500;
constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

}  // namespace

QuorumCore::QuorumCore(ReplicaKey self, VoterSet voters, ElectionState stored, LogEnd log, QuorumTimes times,
                       Random* random)
    : times_(times),
      random_(random),
      is_new_(stored.is_catching_up || (voters.size() > 1 && stored == ElectionState())),
      self_(self),
      voters_(std::move(voters)),
      state_(std::move(stored)),
      log_(log),
      flushed_offset_(log.offset) {}

// One write serves all changes of an event, because a candidate may be waiting for a slow disk.
void QuorumCore::store(QuorumActions& actions) {
  state_.is_catching_up = is_new_;
  for (QuorumAction& action : actions)
    if (auto* earlier = std::get_if<StoreElectionState>(&action)) return void(earlier->state = state_);
  actions.emplace_back(StoreElectionState{state_});
}

std::int64_t QuorumCore::random_ms(std::int64_t below) const {
  if (random_ == nullptr || below <= 0) return 0;
  return static_cast<std::int64_t>(random_->below(static_cast<std::uint64_t>(below)));
}

void QuorumCore::campaign_after(std::int64_t delay_ms) {
  campaign_ = Campaign::kNone;
  campaign_ms_ = now_ms_ + delay_ms;
}

// The delay covers the timeout of followers that have missed a resignation, and their first election.
std::int64_t QuorumCore::next_campaign_ms() const {
  return campaign_ms_ + (holds_back_ ? times_.fetch_ms + times_.election_ms : 0);
}

QuorumActions QuorumCore::start(std::int64_t now_ms) {
  started_ms_ = now_ms_ = now_ms;
  QuorumActions actions;
  // The stored state was lost or is older than the log, so its vote does not apply to the log's epoch.
  const bool is_outdated = log_.epoch > state_.epoch;
  if (is_outdated) {
    state_ = ElectionState();
    state_.epoch = log_.epoch;
  }
  if (is_voter() && voters_.size() == 1) {
    // Its own vote is the majority. Stores only the result of the election, before any record of the epoch is
    // written.
    raise_epoch();
    become_leader(actions);
    return actions;
  }
  // A former leader may have appended records that it never flushed, so it must not lead in that epoch again.
  role_ = state_.leader_id == self_.id ? Role::kResigned
          : state_.leader_id           ? Role::kFollower
                                       : Role::kUnattached;
  campaign_after(random_ms(kStartMs));
  if (is_outdated || state_.is_catching_up) store(actions);
  actions.emplace_back(ChangeLeader{state_.epoch, leader_id()});
  return actions;
}

void QuorumCore::actions_done(std::int64_t now_ms) {
  campaign_ms_ += now_ms - now_ms_;
  if (leads_since_ms_ == now_ms_) leads_since_ms_ = now_ms;
  now_ms_ = now_ms;
}

QuorumActions QuorumCore::restate() {
  ASSERT(role_ != Role::kLeader);
  QuorumActions actions;
  store(actions);
  actions.emplace_back(ChangeLeader{state_.epoch, leader_id()});
  if (high_watermark_ > 0) actions.emplace_back(AdvanceHighWatermark{high_watermark_});
  return actions;
}

QuorumActions QuorumCore::tick(std::int64_t now_ms) {
  now_ms_ = now_ms;
  QuorumActions actions;
  if (next_tick_ms() == kNever) return actions;
  if (role_ == Role::kLeader) {
    check_majority(actions);
    announce(actions);
  } else if (now_ms_ >= next_campaign_ms()) {
    is_following_ = false;
    if (campaign_ == Campaign::kElection) patience_ = std::min(2 * patience_, kMaxPatience);
    if (role_ == Role::kCandidate) role_ = Role::kUnattached;
    campaign(Campaign::kPreliminary, actions);
  } else if (campaign_ != Campaign::kNone && now_ms_ >= ask_again_ms_) {
    ask(actions);
  }
  return actions;
}

std::int64_t QuorumCore::next_tick_ms() const {
  if (role_ == Role::kLeader) return voters_.is_only(self_) ? kNever : announce_ms_;
  // A leader that has removed itself may be the only one with that record. The others then need its vote, but
  // their logs are too short. So it stays a candidate until the record is committed or another node leads.
  const bool has_led_last = role_ == Role::kResigned || (!state_.leader_id && state_.voted == self_);
  const bool is_removed =
      !self_.directory_id.is_zero() && !voters_.empty() && voters_.find(self_.id) == nullptr;
  if (!is_voter() &&
      !(is_removed && (has_led_last || is_needed_) && !is_new_ && high_watermark_ < log_.offset))
    return kNever;
  return campaign_ == Campaign::kNone ? next_campaign_ms() : std::min(next_campaign_ms(), ask_again_ms_);
}

// --- elections ---

void QuorumCore::raise_epoch() {
  ++state_.epoch;
  state_.leader_id = std::nullopt;
  state_.voted = self_;
  role_ = Role::kCandidate;
  granted_by_ = {self_.id};
}

void QuorumCore::campaign(Campaign kind, QuorumActions& actions) {
  campaign_after((kind == Campaign::kElection ? patience_ : 1) * times_.election_ms +
                 random_ms(times_.election_ms));
  campaign_ = kind;
  if (kind == Campaign::kElection) {
    is_new_ = false;
    raise_epoch();
    store(actions);
    actions.emplace_back(ChangeLeader{state_.epoch, -1});
  }
  granted_by_.assign(is_voter() ? 1 : 0, self_.id);
  refused_by_.clear();
  replaced_.clear();
  if (!ask_arbiter_ms_) ask_arbiter_ms_ = now_ms_ + kArbiterAfterMs;
  if (granted_by_.size() >= voters_.majority()) return win(kind, actions);
  ask(actions);
}

void QuorumCore::win(Campaign kind, QuorumActions& actions) {
  if (kind == Campaign::kPreliminary)
    campaign(Campaign::kElection, actions);
  else
    become_leader(actions);
}

void QuorumCore::ask(QuorumActions& actions) {
  ask_again_ms_ = now_ms_ + kAskAgainMs;
  AskForVotes ask;
  ask.request = {self_, state_.epoch, log_.epoch, log_.offset, campaign_ == Campaign::kPreliminary};
  ask.asks_arbiter = is_voter() && is_arbitrated() && ask_arbiter_ms_ && now_ms_ >= *ask_arbiter_ms_;
  for (const Voter& voter : voters_.voters()) {
    // A follower refuses preliminary votes until it misses the leader, too.
    const bool has_answered =
        std::ranges::count(granted_by_, voter.key.id) > 0 ||
        (campaign_ == Campaign::kElection && std::ranges::count(refused_by_, voter.key.id) > 0);
    if (!has_answered) ask.voters.push_back(voter.key.id);
  }
  if (!ask.voters.empty() || ask.asks_arbiter) actions.emplace_back(std::move(ask));
}

bool QuorumCore::is_current(const VoteRequest& request) const {
  return request.epoch == state_.epoch &&
         campaign_ == (request.preliminary ? Campaign::kPreliminary : Campaign::kElection);
}

bool QuorumCore::has_won() const {
  if (!is_voter()) return granted_by_.size() >= voters_.majority();
  if (granted_by_.size() + replaced_.size() >= voters_.size()) return true;  // no disk has more
  if (granted_by_.size() < voters_.majority()) return false;
  return !is_new_ || (log_.offset == 0 && !has_met_cluster_ && now_ms_ >= started_ms_ + kFoundingMs);
}

QuorumActions QuorumCore::arbiter_agreed(const VoteRequest& request) {
  QuorumActions actions;
  if (is_current(request) && is_arbitrated()) win(campaign_, actions);
  return actions;
}

QuorumActions QuorumCore::vote_answered(std::int32_t voter, const VoteRequest& request,
                                        const VoteAnswer& answer) {
  QuorumActions actions = leader_announced(answer.epoch, answer.leader_id);
  if (!actions.empty() || !is_current(request)) return actions;
  if (std::ranges::count(granted_by_, voter) > 0) return actions;
  std::erase(replaced_, voter);
  if (answer.is_replaced && answer.granted) candidates_.try_emplace(voter);
  if (answer.is_replaced && !answer.granted) return actions;
  auto& count = answer.is_replaced ? replaced_ : answer.granted ? granted_by_ : refused_by_;
  if (std::ranges::count(count, voter) == 0) count.push_back(voter);
  if (answer.leader_id == voter) ask_arbiter_ms_.reset();
  if (has_won()) {
    win(campaign_, actions);
  } else if (may_skip_preliminary_votes()) {
    campaign(Campaign::kElection, actions);
  } else if (refused_by_.size() > voters_.size() - voters_.majority() &&
             !(is_arbitrated() && ask_arbiter_ms_)) {
    // Another leader is alive, or another candidate is ahead.
    campaign_after(role_ == Role::kFollower ? times_.fetch_ms : kMinBackoffMs + random_ms(times_.backoff_ms));
  }
  return actions;
}

// Apache Kafka's followers refuse preliminary votes until their fetch timeout has passed, even if the
// leader's process has ended. They do vote in an election. This node begins one if the leader's port is
// closed and a majority is in reach. If only this node has lost the leader, that costs one needless election.
bool QuorumCore::may_skip_preliminary_votes() const {
  const bool leader_is_gone = role_ == Role::kFollower && failed_fetches_ >= 2 &&
                              now_ms_ < leader_lost_ms_ + kLeaderGoneMs &&
                              std::ranges::count(refused_by_, leader_id()) == 0;
  const auto has_answered = [this](const Voter& voter) {
    return std::ranges::count(granted_by_, voter.key.id) + std::ranges::count(refused_by_, voter.key.id) > 0;
  };
  const auto in_reach = static_cast<std::size_t>(std::ranges::count_if(voters_.voters(), has_answered));
  return leader_is_gone && is_voter() && !is_new_ && in_reach >= voters_.majority();
}

void QuorumCore::become_leader(QuorumActions& actions) {
  if (granted_by_.size() < voters_.majority()) {
    std::vector<Voter> left = voters_.voters();
    std::erase_if(left,
                  [this](const Voter& one) { return std::ranges::count(granted_by_, one.key.id) == 0; });
    voters_ = VoterSet(std::move(left));
  }
  ask_arbiter_ms_.reset();
  state_.leader_id = self_.id;
  state_.voted = std::nullopt;
  role_ = Role::kLeader;
  campaign_ = Campaign::kNone;
  epoch_start_offset_ = log_.offset;
  is_needed_ = false;
  others_.clear();
  heard_.clear();
  leads_since_ms_ = now_ms_;
  store(actions);
  AppendLeaderChange change;
  change.epoch = state_.epoch;
  for (const Voter& voter : voters_.voters()) change.voters.push_back(voter.key.id);
  change.granted_by = granted_by_;
  actions.emplace_back(std::move(change));
  actions.emplace_back(ChangeLeader{state_.epoch, self_.id});
  announce_ms_ = now_ms_;
  announce(actions);
}

void QuorumCore::become_unattached(std::int32_t epoch, QuorumActions& actions) {
  ASSERT(epoch > state_.epoch);
  state_ = ElectionState();
  state_.epoch = epoch;
  role_ = Role::kUnattached;
  is_following_ = false;
  campaign_after(times_.election_ms + random_ms(times_.election_ms));
  store(actions);
  actions.emplace_back(ChangeLeader{epoch, -1});
}

// Whether the candidate has all records that this node may have confirmed.
bool QuorumCore::is_complete(const VoteRequest& request) {
  const auto has = [&](const LogEnd& log) {
    return std::tie(request.last_epoch, request.end_offset) >= std::tie(log.epoch, log.offset);
  };
  if (!is_new_) return has(log_);
  candidates_[request.candidate.id] = {request.end_offset, request.last_epoch};
  // A removed voter may ask, too, and does not stand for a silent one.
  const auto is_of_voter = [this](const auto& other) { return voters_.find(other.first) != nullptr; };
  const bool knows_all =
      static_cast<std::size_t>(std::ranges::count_if(candidates_, is_of_voter)) + 1 >= voters_.size();
  return has(log_) && (request.end_offset == 0 || knows_all) &&
         std::ranges::all_of(candidates_, [&](const auto& other) { return has(other.second); });
}

// A candidate that this node has refused may lack a majority, if the voter that would decide is down. Instead
// of waiting for the election's timeout, the two try one after the other: first the one with the longer log,
// or else with the lower id.
void QuorumCore::outrun(const VoteRequest& rival) {
  const bool is_ahead = std::tie(log_.epoch, log_.offset, rival.candidate.id) >
                        std::tie(rival.last_epoch, rival.end_offset, self_.id);
  campaign_ms_ = std::min(campaign_ms_, now_ms_ + (is_ahead ? kSplitAheadMs : kSplitBehindMs));
}

QuorumActions QuorumCore::vote_requested(const VoteRequest& request, VoteAnswer& answer) {
  QuorumActions actions;
  if (request.epoch > state_.epoch) become_unattached(request.epoch, actions);
  has_met_cluster_ |= request.end_offset > 0;
  const bool up_to_date = is_complete(request);
  // An observer begins no campaign that would end is_following_.
  const bool has_leader =
      role_ == Role::kLeader || (role_ == Role::kFollower && is_following_ && now_ms_ < campaign_ms_);
  is_needed_ |= !up_to_date && !has_leader;
  if (request.preliminary) {
    answer.granted = request.epoch == state_.epoch && up_to_date && !has_leader;
  } else {
    const bool free = !state_.voted || *state_.voted == request.candidate;
    answer.granted = request.epoch == state_.epoch && role_ == Role::kUnattached && !state_.leader_id &&
                     free && up_to_date;
    if (answer.granted) {
      campaign_after(times_.election_ms + random_ms(times_.election_ms));
      if (!state_.voted) {
        if (request.end_offset == 0) is_new_ = false;  // the cluster is new, too
        state_.voted = request.candidate;
        store(actions);
      }
    } else if (request.epoch == state_.epoch &&
               (role_ == Role::kCandidate || (role_ == Role::kUnattached && !state_.voted))) {
      outrun(request);
    }
  }
  answer.epoch = state_.epoch;
  answer.leader_id = leader_id();
  return actions;
}

QuorumActions QuorumCore::leader_announced(std::int32_t epoch, std::int32_t leader_id) {
  QuorumActions actions;
  has_met_cluster_ |= leader_id >= 0;
  if (epoch < state_.epoch || leader_id == self_.id) return actions;
  if (leader_id < 0) {
    if (epoch > state_.epoch) become_unattached(epoch, actions);
    return actions;
  }
  if (epoch == state_.epoch && state_.leader_id) return actions;
  if (epoch > state_.epoch) {
    state_ = ElectionState();
    state_.epoch = epoch;
  }
  candidates_.clear();
  is_needed_ = false;
  state_.leader_id = leader_id;
  role_ = Role::kFollower;
  is_following_ = false;
  failed_fetches_ = 0;
  campaign_after(times_.fetch_ms);
  store(actions);
  actions.emplace_back(ChangeLeader{epoch, leader_id});
  return actions;
}

QuorumActions QuorumCore::resign() {
  QuorumActions actions;
  if (role_ != Role::kLeader) return actions;
  role_ = Role::kResigned;
  campaign_after(times_.election_ms + random_ms(times_.election_ms));
  actions.emplace_back(ChangeLeader{state_.epoch, -1});
  if (voters_.is_only(self_)) return actions;
  AnnounceResignation leaving;
  leaving.epoch = state_.epoch;
  std::vector<ReplicaProgress> voters;
  for (const auto& [key, progress] : others_)
    if (voters_.contains(key)) voters.push_back(progress);
  std::ranges::sort(voters, std::greater<>(), &ReplicaProgress::log_end_offset);
  for (const ReplicaProgress& voter : voters) leaving.successors.push_back(voter.key);
  actions.emplace_back(std::move(leaving));
  return actions;
}

QuorumActions QuorumCore::resignation_announced(std::int32_t epoch, std::int32_t leader_id,
                                                const std::vector<ReplicaKey>& successors) {
  QuorumActions actions = leader_announced(epoch, leader_id);
  if (epoch != state_.epoch || role_ != Role::kFollower) return actions;
  is_following_ = false;
  const auto own = std::ranges::find(successors, self_.id, &ReplicaKey::id);
  campaign_after((own - successors.begin()) * kSuccessionMs + random_ms(kStartMs));
  return actions;
}

// --- the leader and its followers ---

std::int64_t QuorumCore::last_heard_ms(std::int32_t voter) const {
  const auto found = heard_.find(voter);
  return found == heard_.end() ? leads_since_ms_ : found->second;
}

// Without a majority nothing can be committed, and another leader may exist already.
void QuorumCore::check_majority(QuorumActions& actions) {
  const auto recent = std::ranges::count_if(voters_.voters(), [&](const Voter& voter) {
    // The first batch of an epoch costs a follower the most writes.
    const bool copies_first = !is_established() && heard_.contains(voter.key.id);
    const std::int64_t allowed_ms = copies_first ? times_.fetch_ms * 3 : times_.fetch_ms * 3 / 2;
    return voter.key.id == self_.id || last_heard_ms(voter.key.id) > now_ms_ - allowed_ms;
  });
  if (static_cast<std::size_t>(recent) >= voters_.majority()) return;
  role_ = Role::kResigned;
  campaign_after(random_ms(times_.election_ms));
  actions.emplace_back(ChangeLeader{state_.epoch, -1});
}

std::string_view QuorumCore::state_name() const {
  if (role_ == Role::kLeader) return "leader";
  if (campaign_ == Campaign::kPreliminary) return state_.voted ? "prospective-voted" : "prospective";
  if (role_ == Role::kFollower) return is_voter() ? "follower" : "observer";
  if (role_ == Role::kCandidate) return "candidate";
  if (role_ == Role::kResigned) return "resigned";
  return state_.voted ? "unattached-voted" : "unattached";
}

void QuorumCore::announce(QuorumActions& actions) {
  if (role_ != Role::kLeader || now_ms_ < announce_ms_ || voters_.is_only(self_)) return;
  announce_ms_ = now_ms_ + times_.fetch_ms / 2;
  AnnounceLeader news;
  news.epoch = state_.epoch;
  for (const Voter& voter : voters_.voters()) {
    const bool follows =
        heard_.contains(voter.key.id) && heard_[voter.key.id] > now_ms_ - times_.fetch_ms / 2;
    if (voter.key.id != self_.id && !follows) news.voters.push_back(voter.key.id);
  }
  if (!news.voters.empty()) actions.emplace_back(std::move(news));
}

void QuorumCore::appended(std::int64_t end_offset) {
  ASSERT(role_ == Role::kLeader && end_offset >= log_.offset);
  log_ = {end_offset, state_.epoch};
}

QuorumActions QuorumCore::flushed(std::int64_t end_offset) {
  ASSERT(end_offset <= log_.offset);
  flushed_offset_ = std::max(flushed_offset_, end_offset);
  QuorumActions actions;
  advance(actions);
  return actions;
}

void QuorumCore::fetched_snapshot(const ReplicaKey& replica) {
  if (role_ == Role::kLeader && voters_.contains(replica)) heard_[replica.id] = now_ms_;
}

QuorumActions QuorumCore::fetched(const ReplicaKey& replica, std::int64_t offset, std::int64_t now_ms) {
  QuorumActions actions;
  // Followers without an id are brokers whose node is a controller, too.
  if (role_ != Role::kLeader || offset > log_.offset || replica.id < 0) return actions;
  if (voters_.contains(replica)) {
    heard_[replica.id] = now_ms_;
    // Forgets a replaced disk. The wall clock may have been set back since its last fetch.
    std::erase_if(others_, [&](const auto& other) {
      return other.first.id == replica.id && other.first != replica && voters_.contains(other.first) &&
             std::abs(now_ms - other.second.last_fetch_ms) > times_.fetch_ms;
    });
  }
  if (!others_.contains(replica)) {
    std::erase_if(others_, [&](const auto& other) {
      return !voters_.contains(other.first) && other.second.last_fetch_ms < now_ms - kObserverSilenceMs;
    });
  }
  ReplicaProgress& progress = others_[replica];
  progress.key = replica;
  progress.log_end_offset = offset;
  progress.last_fetch_ms = now_ms;
  if (offset == log_.offset) progress.last_caught_up_ms = now_ms;
  advance(actions);
  return actions;
}

// A fixed voter has no directory id, so several directories can fetch in its name: a new disk, or a second
// process with its node.id. The leader cannot tell which one will vote, so the shortest log counts.
const ReplicaProgress* QuorumCore::progress_of(const Voter& voter) const {
  const VoterSet one({voter});
  const ReplicaProgress* shortest = nullptr;
  for (const auto& [key, progress] : others_)
    if (one.contains(key) && (shortest == nullptr || progress.log_end_offset < shortest->log_end_offset))
      shortest = &progress;
  return shortest;
}

Uuid QuorumCore::directory_of(std::int32_t voter) const {
  const auto has_id = [voter](const auto& other) { return other.first.id == voter; };
  if (std::ranges::count_if(others_, has_id) != 1) return {};
  return std::ranges::find_if(others_, has_id)->first.directory_id;
}

bool QuorumCore::is_caught_up(const ReplicaKey& observer, std::int64_t now_ms) const {
  const auto found = others_.find(observer);
  return found != others_.end() && found->second.last_caught_up_ms > now_ms - kCaughtUpWithinMs;
}

QuorumActions QuorumCore::change_voters(const ReplicaKey& self, VoterSet voters, std::int64_t now_ms) {
  ASSERT(self.id == self_.id);
  now_ms_ = now_ms;  // a single voter has no ticks
  const bool was_voter = is_voter();
  for (const Voter& voter : voters.voters())
    if (!voters_.contains(voter.key)) heard_[voter.key.id] = now_ms_;
  self_ = self;
  voters_ = std::move(voters);
  QuorumActions actions;
  if (role_ == Role::kLeader)
    advance(actions);
  else if (!was_voter && is_voter())
    campaign_after(times_.fetch_ms + random_ms(times_.election_ms));
  return actions;
}

// Raises the high watermark to the largest offset that is durable on a majority. Records of earlier epochs
// are committed only together with the first record of the leader's own epoch; otherwise a later leader could
// remove them.
void QuorumCore::advance(QuorumActions& actions) {
  if (role_ != Role::kLeader) return;
  std::vector<std::int64_t> ends;
  for (const Voter& voter : voters_.voters()) {
    if (voter.key.id == self_.id) {
      ends.push_back(flushed_offset_);
      continue;
    }
    const ReplicaProgress* progress = progress_of(voter);
    ends.push_back(progress == nullptr ? -1 : progress->log_end_offset);
  }
  std::sort(ends.begin(), ends.end(), std::greater<>());
  const std::int64_t held = ends[voters_.majority() - 1];
  if (held <= epoch_start_offset_ || held <= high_watermark_) return;
  high_watermark_ = held;
  patience_ = 1;
  actions.emplace_back(AdvanceHighWatermark{held});
}

void QuorumCore::leader_answered() {
  if (role_ != Role::kFollower) return;
  is_following_ = true;
  patience_ = 1;
  is_needed_ = false;
  ask_arbiter_ms_.reset();
  failed_fetches_ = 0;
  campaign_after(times_.fetch_ms);
}

void QuorumCore::leader_disconnected() {
  if (role_ != Role::kFollower) return;
  if (is_following_) {
    is_following_ = false;
    leader_lost_ms_ = now_ms_;
  } else if (failed_fetches_ != 1 || now_ms_ >= leader_lost_ms_ + kLeaderGoneMs) {
    return;
  }
  ++failed_fetches_;
  // After the second failure, voters that have refused are asked again.
  if (campaign_ == Campaign::kNone)
    campaign_ms_ = std::min(campaign_ms_, now_ms_ + kStartMs + random_ms(kStartMs));
}

void QuorumCore::log_changed(const LogEnd& end) {
  ASSERT(role_ != Role::kLeader);
  log_ = end;
  flushed_offset_ = end.offset;
}

QuorumActions QuorumCore::committed(std::int64_t offset) {
  QuorumActions actions;
  const std::int64_t known = std::min(offset, log_.offset);
  if (is_new_ && offset > 0 && known == offset && log_.epoch == state_.epoch) {
    is_new_ = false;
    store(actions);
  }
  if (role_ == Role::kLeader || known <= high_watermark_) return actions;
  high_watermark_ = known;
  actions.emplace_back(AdvanceHighWatermark{known});
  return actions;
}

QuorumDescription QuorumCore::describe(std::int64_t now_ms) const {
  QuorumDescription description;
  description.is_from_leader = leader_id() == self_.id;
  description.leader_id = leader_id();
  description.leader_epoch = state_.epoch;
  description.high_watermark = high_watermark_;
  description.nodes = voters_.voters();
  for (const Voter& voter : voters_.voters()) {
    ReplicaProgress& progress = description.voters.emplace_back();
    progress.key = voter.key;
    if (voter.key.id == self_.id) {
      progress.log_end_offset = log_.offset;
      progress.last_fetch_ms = now_ms;
      progress.last_caught_up_ms = now_ms;
    } else if (const ReplicaProgress* known = progress_of(voter)) {
      progress = *known;
      progress.key = voter.key;
    }
  }
  for (const auto& [key, progress] : others_) {
    if (!voters_.contains(key)) description.observers.push_back(progress);
  }
  return description;
}

}  // namespace barnabas::controller
