#include "controller/balance/balancer.h"

#include <algorithm>

#include "common/contains.h"
#include "common/logging.h"
#include "common/strings/joined.h"
#include "controller/balance/admission.h"
#include "controller/balance/automation.h"
#include "controller/balance/moves.h"
#include "controller/balance/node_status.h"
#include "controller/balance/removal.h"
#include "controller/balance/throttles.h"

namespace barnabas::controller::balance {

namespace {

using protocol::ErrorCode;

const Logger balancer_logger("controller.Balancer");

constexpr std::int64_t kBusyTickMs = 100;  // plus 1 ms for 100 partitions
constexpr std::int64_t kIdleTickMs = 1'000;
// The ages at which sizes are measured again.
constexpr std::int64_t kSizesOfRequestMs = 100;
constexpr std::int64_t kSizesOfTickMs = 10'000;
constexpr std::int64_t kSizesOfFullDiskMs = 60'000;  // Each survey takes from the disk's reserve.
constexpr std::int64_t kShowObstacleMs = 3'000;
constexpr std::int64_t kAutomaticCheckMs = 60'000;
constexpr std::int64_t kAutomaticPauseMs = 3'600'000;
// Brokers delete the files of moved replicas only after a while.
constexpr std::int64_t kReliefAfterMoveMs = 300'000;

constexpr const char* kCancelCount = "cancellations";

std::int64_t cancel_count_of(const Situation& now) {
  return noted_fact(*now.image, kCancelCount).value_or(0);
}

}  // namespace

// --- what it knows ---

bool Balancer::is_running(const ReplicaProgress& node) const {
  return node.last_fetch_ms >= 0 &&
         environment_.clock.wall_ms() - node.last_fetch_ms <= environment_.config.quorum_times.fetch_ms;
}

Situation Balancer::situation() {
  const ControllerConfig& config = environment_.config;
  Situation now{environment_.replica.latest(), config.settings, survey_, config.node_id};
  now.intents = stored_intents(*now.image);
  const auto is_back = [&now](const auto& down) {
    return now.image->broker(down.first) == nullptr || now.image->broker_active(down.first);
  };
  if (std::erase_if(down_since_ms_, is_back) > 0) mover_.retry_soon();
  for (const auto& [id, broker] : now.image->brokers()) {
    if (environment_.set_aside_for)
      if (std::string why = environment_.set_aside_for(id); !why.empty()) now.set_aside[id] = std::move(why);
    if (!broker->active()) {
      const std::int64_t since_ms = down_since_ms_.try_emplace(id, now_ms()).first->second;
      now.down_ms[id] = now_ms() - since_ms;
    } else if (!environment_.is_cordoned(id) && !now.set_aside.contains(id)) {
      now.usable.push_back(id);
    }
  }
  std::erase_if(full_, [&now](const auto& one) { return !now.image->broker_active(one.first); });
  now.full = full_;
  const QuorumDescription quorum = environment_.quorum.describe();
  const auto has_caught_up = [&](const ReplicaProgress& node) {
    return is_running(node) && (node.log_end_offset >= quorum.high_watermark ||
                                node.last_fetch_ms - node.last_caught_up_ms <= config.quorum_times.fetch_ms);
  };
  for (const ReplicaProgress& node : quorum.voters) {
    now.voters.push_back(node.key.id);
    if (has_caught_up(node) && node.log_end_offset > survey_.closed_id())
      now.caught_up.push_back(node.key.id);
  }
  for (const ReplicaProgress& node : quorum.observers)
    if (has_caught_up(node) && !contains(now.voters, node.key.id)) now.caught_up.push_back(node.key.id);
  for (const auto& [id, broker] : now.image->brokers()) {
    const DiskUsage* usage = survey_.usage_of(id);
    if (broker->active() && now.view().reports(id) &&
        (usage != nullptr ? usage->survey : -1) < survey_.closed_id())
      now.silent.push_back(id);
  }
  for (const auto* nodes : {&quorum.voters, &quorum.observers})
    for (const ReplicaProgress& node : *nodes)
      if (node.log_end_offset > survey_.closed_id()) std::erase(now.silent, node.key.id);
  return now;
}

void Balancer::begin_survey() {
  const std::int64_t id = environment_.replica.end().offset;
  MetadataRecords records;
  put_note(*environment_.replica.latest(), kSurveyNotes, kSurveyKey, concat(id), records);
  if (environment_.append(std::move(records)).ok()) survey_.open(id, now_ms());
}

bool Balancer::has_sizes(std::int64_t age_ms) {
  if (full_.contains(environment_.config.node_id)) age_ms = kSizesOfFullDiskMs;
  if (survey_.is_older_than(age_ms, *environment_.replica.latest(), now_ms())) begin_survey();
  return !awaits_sizes();
}

bool Balancer::has_sizes_for_plan(std::int64_t age_ms) {
  const Situation now = situation();
  const auto is_unknown = [this](std::int32_t id) { return !contains(surveyed_, id); };
  if (!awaits_sizes() &&
      (!survey_.is_since(mover_.ended_ms()) || std::ranges::any_of(now.usable, is_unknown))) {
    surveyed_ = now.usable;
    begin_survey();
  }
  return has_sizes(age_ms);
}

void Balancer::ask_for_sizes() {
  has_sizes_for_plan(kSizesOfRequestMs);
}

bool Balancer::awaits_sizes() {
  if (!survey_.is_open()) return false;
  std::vector<ReplicaProgress> voters = environment_.quorum.describe().voters;
  std::erase_if(voters, [this](const ReplicaProgress& voter) { return !is_running(voter); });
  survey_.try_close(ClusterView(*environment_.replica.latest(), environment_.config.settings), voters,
                    now_ms());
  return survey_.is_open();
}

void Balancer::take_report(std::int32_t broker, const ReplicaReport& report) {
  if (report.usage) survey_.take(broker, *report.usage);
  if (report.full_directories.empty())
    full_.erase(broker);
  else
    full_.try_emplace(broker, FullDirectories{{}, now_ms()}).first->second.ids = report.full_directories;
}

ClusterStatus Balancer::status() {
  const Situation now = situation();
  ClusterStatus all{describe_nodes(now), {}, cancel_count_of(now)};
  for (const Intent& intent : now.intents) {
    ChangeStatus& one = all.changes.emplace_back(mover_.progress(now, intent, now_ms()));
    one.command = {.change = intent.change > Change::kThrottle ? Change::kRebalance : intent.change,
                   .node = intent.node,
                   .factor = intent.factor,
                   .throttle = throttle_of(now)};
    // The replicas of a leaving node are also left if no plan has a place for them.
    const auto leaving = std::ranges::find(all.nodes, intent.node, &NodeStatus::id);
    if (intent.change == Change::kRemove && leaving != all.nodes.end() &&
        leaving->replicas > one.moves_left) {
      one.moves_left = leaving->replicas;
      one.bytes_left = leaving->bytes;
    }
    if (const auto topic = now.image->topic(intent.subject)) one.command.topic = topic->name;
    one.is_automatic = intent.is_automatic;
    const auto obstacle = obstacles_.find(intent.key());
    one.obstacle = obstacle == obstacles_.end() ? "" : obstacle->second.shown;
  }
  return all;
}

// --- requests ---

bool Balancer::awaits_plan(const ChangeCommand& command) {
  if (plans_.poll(now_ms())) return true;
  Situation now = situation();
  return admit(now, command) && !plans_.prepare(now, now_ms());
}

ApiResult<ChangeReply> Balancer::change(const ChangeCommand& command) {
  if (command.throttle < -1) return refuse(ErrorCode::kInvalidRequest, "The throttle cannot be negative.");
  next_tick_ms_ = 0;
  if (command.change == Change::kCancel) return cancel(command.is_dry_run);
  return command.change == Change::kThrottle ? set_throttle(command) : begin(command);
}

ApiResult<ChangeReply> Balancer::begin(const ChangeCommand& command) {
  Situation now = situation();
  if (command.change == Change::kRemove && !is_known_node(now, command.node) &&
      was_ever_removed(*now.image, command.node))
    return ChangeReply{{}, {concat("Node ", command.node, " was removed already.")}, cancel_count_of(now)};
  const auto made = admit(now, command);
  if (!made) return unexpected(made.error());
  const Intent& intent = *made;
  PlannedMoves planned = plans_.take(now);
  ChangeReply reply;
  for (const Move& move : planned.moves)
    if (intent.concerns(move)) reply.moves.push_back(move);
  reply.cancel_count = cancel_count_of(now);
  reply.notes = remarks_on(now, intent, reply.moves);
  if (intent.change == Change::kRebalance && !planned.crowded.empty())
    reply.notes.push_back(
        concat("A disk of these brokers stays nearly full, because its replicas fit nowhere else: ",
               joined(planned.crowded, ", "), ". Add a broker or a disk, or delete records."));
  if (const auto found = planned.unplaced.find(intent.key()); found != planned.unplaced.end()) {
    if (intent.change != Change::kRebalance)
      return refuse(ErrorCode::kInvalidReplicaAssignment, found->second);
    reply.notes.push_back(found->second);
  }
  if (command.is_dry_run) return reply;
  MetadataRecords records;
  intent.store(*now.image, records);
  if (command.throttle >= 0)
    put_note(*now.image, kFactNotes, kChosenThrottle, concat(command.throttle), records);
  if (ApiError error = environment_.append(std::move(records)); !error.ok())
    return unexpected(std::move(error));
  balancer_logger.info(intent.title(*now.image), " begins with ", counted(reply.moves.size(), "move"));
  mover_.adopt(now, std::move(planned), true, now_ms());
  return reply;
}

ApiResult<ChangeReply> Balancer::cancel(bool is_dry_run) {
  const Situation now = situation();
  ChangeReply reply;
  MetadataRecords records;
  if (now.intents.empty()) reply.notes.emplace_back("No change is running.");
  for (const Intent& intent : now.intents) {
    if (intent.change == Change::kRemove && !intent.subject.is_zero() && !contains(now.voters, intent.node))
      reply.notes.push_back(concat("Node ", intent.node, " has lost its vote, so its removal continues."));
    else
      intent.erase(*now.image, records);
  }
  if (const std::int64_t wall_ms = environment_.clock.wall_ms();
      is_auto_on(now, wall_ms) && std::ranges::any_of(now.intents, &Intent::is_automatic)) {
    put_note(*now.image, kFactNotes, kPausedUntil, concat(wall_ms + kAutomaticPauseMs), records);
    reply.notes.emplace_back("Automatic changes pause for an hour. To end them, set barnabas.balance=off.");
  }
  std::vector<Move> continuing;
  for (const Move& move : running_moves(now)) {
    if (revert_move(now, move, records)) {
      reply.moves.push_back({move.name, move.topic_id, move.to, move.from});
    } else {
      continuing.push_back(move);
      reply.notes.push_back(
          concat("The move of ", move.name, " continues, because too few of its old replicas are in sync."));
    }
  }
  if (is_dry_run) return reply;
  if (!now.intents.empty())
    put_note(*now.image, kFactNotes, kCancelCount, concat(cancel_count_of(now) + 1), records);
  note_moves(now, continuing, records);
  throttle_moves(now, continuing, records);
  put_note(*now.image, kFactNotes, kChosenThrottle, std::nullopt, records);
  if (ApiError error = environment_.append(std::move(records)); !error.ok())
    return unexpected(std::move(error));
  if (!now.intents.empty()) balancer_logger.info("A user has cancelled the changes of nodes and replicas");
  mover_.discard();
  obstacles_.clear();
  return reply;
}

ApiResult<ChangeReply> Balancer::set_throttle(const ChangeCommand& command) {
  const auto image = environment_.replica.latest();
  if (stored_intents(*image).empty())
    return refuse(ErrorCode::kNoReassignmentInProgress,
                  "No change is running. The setting barnabas.balance.throttle applies to later ones.");
  MetadataRecords records;
  if (!command.is_dry_run)
    put_note(*image, kFactNotes, kChosenThrottle,
             command.throttle < 0 ? std::nullopt : std::optional(concat(command.throttle)), records);
  if (ApiError error = environment_.append(std::move(records)); !error.ok())
    return unexpected(std::move(error));
  return ChangeReply();
}

// --- automatic changes ---

void Balancer::broker_added() {
  MetadataRecords records = grow_internal_topics(situation());
  const bool grows = !records.empty();
  is_growth_due_ = grows && !environment_.append(std::move(records)).ok();
  if (!grows || is_growth_due_) return;
  mover_.discard();
  next_tick_ms_ = 0;
}

void Balancer::begin_automatic(Situation now) {
  Intents wanted = intents_for_brokers(now);
  std::string trial = joined(now.usable);
  for (const Intent& intent : wanted) trial += intent.key();
  for (const auto& [id, broker] : now.image->brokers()) trial += concat(" ", broker->directories.size());
  if ((trial == tried_ && now_ms() < next_automatic_ms_) || !has_sizes_for_plan(kSizesOfTickMs)) return;
  if (!now.intends(Change::kRelieve) &&
      (has_failed_replica(now) ||
       (now.intents.empty() && now_ms() >= next_relief_ms_ && has_filling_disk(now))))
    wanted.push_back({Change::kRelieve, true});
  now.intents.insert(now.intents.end(), wanted.begin(), wanted.end());
  if (!wanted.empty() && !plans_.prepare(now, now_ms())) return;
  tried_ = std::move(trial);
  next_automatic_ms_ = now_ms() + kAutomaticCheckMs;
  if (wanted.empty()) return;
  PlannedMoves planned = plans_.take(now);
  MetadataRecords records;
  bool begins = false;
  for (const Intent& intent : wanted) {
    if (intent.change == Change::kRebalance)
      for (const std::int32_t id : now.usable) note_filled(*now.image, id, true, records);
    // The partitions that are moving now may fill a new broker later.
    const bool may_get_moves = intent.change == Change::kRebalance && mover_.is_copying();
    if (!may_get_moves &&
        std::ranges::none_of(planned.moves, [&](const Move& move) { return intent.concerns(move); }))
      continue;
    if (intent.change == Change::kRestore) note_filled(*now.image, intent.node, false, records);
    intent.store(*now.image, records);
    balancer_logger.info(intent.title(*now.image), " begins, because barnabas.balance is auto");
    begins = true;
  }
  if (environment_.append(std::move(records)).ok() && begins)
    mover_.adopt(now, std::move(planned), false, now_ms());
}

// --- periodic work ---

std::optional<std::int64_t> Balancer::tick() {
  if (now_ms() >= next_tick_ms_) {
    if (is_growth_due_) broker_added();
    is_busy_ = work() || is_growth_due_;
    is_busy_ |= awaits_sizes();
    is_busy_ |= plans_.poll(now_ms());
    environment_.quorum.commit();
    const auto extra_ms = static_cast<std::int64_t>(environment_.replica.latest()->partition_count() / 100);
    next_tick_ms_ = now_ms() + (is_busy_ ? kBusyTickMs + extra_ms : kIdleTickMs);
  }
  return is_busy_ ? next_tick_ms_ : survey_.expire(now_ms());
}

bool Balancer::work() {
  if (Situation before = situation(); is_auto_on(before, environment_.clock.wall_ms()))
    begin_automatic(std::move(before));
  const auto has_notes = [this](const char* notes) {
    return !environment_.replica.latest()->configs({kNoteType, notes})->empty();
  };
  if (!has_notes(kChangeNotes) && !has_notes(kMoveNotes) && !has_notes(kThrottleNotes)) return false;
  if (!environment_.append(mover_.advance(situation(), now_ms())).ok()) mover_.discard();
  if (mover_.is_copying()) {
    next_relief_ms_ = now_ms() + kReliefAfterMoveMs;
    has_sizes(kSizesOfTickMs);
  }
  for (const Intent& intent : situation().intents) note_obstacle(intent, try_to_end(intent));
  if (has_notes(kChangeNotes) && mover_.needs_plan(now_ms()) && has_sizes_for_plan(kSizesOfTickMs)) {
    const Situation now = situation();
    if (plans_.prepare(now, now_ms())) mover_.adopt(now, plans_.take(now), false, now_ms());
  }
  return true;
}

std::string Balancer::try_to_end(const Intent& intent) {
  const Situation now = situation();
  if (intent.change == Change::kRestore && now.image->broker_active(intent.node)) {
    mover_.discard();
  } else if (const ChangeStatus left = mover_.progress(now, intent, now_ms()); left.moves_left > 0) {
    // A move may need another partition, such as that of the tiered segments' metadata.
    const bool is_stalled_removal = intent.change == Change::kRemove && !left.obstacle.empty();
    const std::string leaderless = is_stalled_removal ? leaderless_part(now, intent) : "";
    return leaderless.empty() ? left.obstacle : leaderless;
  } else if (intent.change != Change::kRemove && intent.change != Change::kFactor) {
    if (!mover_.has_whole_plan())
      return "It waits for a broker that has just stopped, or for partitions that cannot move yet.";
    // An automatic change begins again when it has moves.
    if (!intent.is_automatic && !left.obstacle.empty()) return left.obstacle;
  } else if (const std::string part = unfinished_part(now, intent); !part.empty()) {
    return left.obstacle.empty() ? part : left.obstacle;
  } else if (const Voter* voter = environment_.quorum.core().voters().find(intent.node)) {
    // The next controller must know the directory, to keep it from voting again.
    const ReplicaKey key = voter->key;
    Intent noted = intent;
    noted.subject = key.directory_id;
    MetadataRecords records;
    noted.store(*now.image, records);
    const ApiError error = environment_.append(std::move(records));
    return error.ok() ? withdraw_vote(now, key, environment_.voters).message : error.message;
  } else if (intent.node == now.controller) {
    return {};  // This node resigns, and the next controller ends its removal.
  }
  end(now, intent);
  return {};
}

void Balancer::end(const Situation& now, const Intent& intent) {
  MetadataRecords records;
  if (intent.change == Change::kRebalance) records = environment_.brokers.elect(*now.image, {}).records;
  if (intent.change == Change::kRemove) {
    unregister_node(now, intent.node, {intent.subject, environment_.quorum.core().directory_of(intent.node)},
                    environment_.brokers, records);
    note_filled(*now.image, intent.node, false, records);
  }
  intent.erase(*now.image, records);
  if (now.intents.size() == 1) put_note(*now.image, kFactNotes, kChosenThrottle, std::nullopt, records);
  if (environment_.append(std::move(records)).ok())
    balancer_logger.info(intent.title(*now.image), " has ended");
}

void Balancer::note_obstacle(const Intent& intent, const std::string& text) {
  if (text.empty()) {
    obstacles_.erase(intent.key());
    return;
  }
  Obstacle& obstacle = obstacles_.try_emplace(intent.key(), Obstacle{now_ms(), {}}).first->second;
  if (now_ms() - obstacle.since_ms < kShowObstacleMs || obstacle.shown == text) return;
  obstacle.shown = text;
  balancer_logger.warn(intent.title(*environment_.replica.latest()), " is stalled. ", text);
}

}  // namespace barnabas::controller::balance
