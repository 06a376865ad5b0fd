#include "controller/balance/admission.h"

#include <algorithm>
#include <set>

#include "common/contains.h"
#include "common/strings/joined.h"
#include "controller/balance/planning.h"
#include "controller/balance/racks.h"
#include "controller/balance/removal.h"
#include "controller/balance/throttles.h"

namespace barnabas::controller::balance {

namespace {

using protocol::ErrorCode;

constexpr std::size_t kMaxIntents = 100;

ApiError check_partition_for(const Situation& now, const Intent& intent, std::size_t brokers,
                             const TopicImage& topic, const PartitionImage& partition) {
  const std::size_t wanted = wanted_replicas(now, topic, partition);
  const bool is_removal = intent.change == Change::kRemove;
  if (wanted > brokers)
    return {ErrorCode::kInvalidReplicationFactor,
            concat("Topic ", topic.name, " needs ", counted(wanted, "replica"),
                   ", but the cluster would have only ", counted(brokers, "broker"),
                   ". Add a broker, or choose a lower replication factor.")};
  if (is_removal && partition.replicas.size() == 1 && !now.image->broker_active(intent.node))
    return {ErrorCode::kInvalidRequest,
            concat("Node ", intent.node, " is down, and has the only replica of a partition of topic ",
                   topic.name,
                   ". Start the node. If it is lost, start an empty one with its id, which loads "
                   "the partition if the cluster has a backup.")};
  if (!is_removal && wanted < final_replicas(partition).size() &&
      intent.factor < now.view().min_isr(topic.name, partition))
    return {ErrorCode::kInvalidReplicationFactor,
            concat("The replication factor ", wanted, " is below the min.insync.replicas of topic ",
                   topic.name, ". Lower that setting first.")};
  return {};
}

}  // namespace

bool is_known_node(const Situation& now, std::int32_t node) {
  const auto registered = now.image->controllers().find(node);
  bool is_known = now.image->broker(node) != nullptr || contains(now.voters, node) ||
                  (registered != now.image->controllers().end() &&
                   !was_removed(*now.image, node, registered->second->incarnation_id));
  if (!is_known)
    now.for_each_partition([&](const TopicImage&, std::int32_t, const PartitionImage& partition) {
      is_known |= partition.has_replica(node);
    });
  return is_known;
}

ApiResult<Intent> intent_of(const Situation& now, const ChangeCommand& command) {
  Intent intent{.change = command.change};
  if (command.change == Change::kRemove) {
    if (command.node < 0 || !is_known_node(now, command.node))
      return refuse(ErrorCode::kBrokerIdNotRegistered, concat("The cluster has no node ", command.node, "."));
    intent.node = command.node;
  } else if (command.change == Change::kFactor) {
    const auto topic = now.image->topic(command.topic);
    if (!topic)
      return refuse(ErrorCode::kUnknownTopicOrPartition,
                    concat("The cluster has no topic ", command.topic.substr(0, 255), "."));
    if (command.factor < 1)
      return refuse(ErrorCode::kInvalidReplicationFactor, "The replication factor must be at least 1.");
    intent.subject = topic->id;
    intent.factor = command.factor;
  } else if (command.change != Change::kRebalance) {
    return refuse(ErrorCode::kInvalidRequest,
                  concat("The controller does not know the change ", static_cast<int>(command.change), "."));
  }
  return intent;
}

ApiError check_intent(const Situation& now, const Intent& intent) {
  if (now.intents.size() > kMaxIntents)
    return {ErrorCode::kPolicyViolation,
            concat("At most ", kMaxIntents, " changes can run together. Wait until one ends.")};
  if (intent.change == Change::kRebalance) return {};
  const std::size_t brokers = now.staying_brokers();
  if (brokers == 0 && now.image->broker(intent.node) != nullptr)
    return {ErrorCode::kInvalidRequest, "The last broker cannot be removed."};
  ApiError error;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t, const PartitionImage& partition) {
    if (error.ok() && intent.concerns(topic.id, partition.replicas))
      error = check_partition_for(now, intent, brokers, topic, partition);
  });
  return error.ok() && contains(now.voters, intent.node) ? check_vote_removal(now, intent.node) : error;
}

ApiResult<Intent> admit(Situation& now, const ChangeCommand& command) {
  auto made = intent_of(now, command);
  if (!made) return unexpected(std::move(made.error()));
  Intent& intent = *made;
  if (const auto earlier = std::ranges::find(now.intents, intent.key(), &Intent::key);
      earlier != now.intents.end()) {
    intent.subject = earlier->subject;
    now.intents.erase(earlier);
  }
  now.intents.push_back(intent);
  std::erase(now.usable, intent.node);
  if (ApiError error = check_intent(now, intent); !error.ok()) return unexpected(std::move(error));
  return made;
}

std::vector<std::string> remarks_on(const Situation& now, const Intent& intent,
                                    const std::vector<Move>& moves) {
  std::vector<std::string> remarks = remarks_on_racks(now, intent, moves);
  std::set<std::int32_t> resting, unmeasured, limited;
  for (const auto& [id, broker] : now.image->brokers())
    if (!contains(now.usable, id) && !now.intends(Change::kRemove, id)) resting.insert(id);
  for (const Move& move : moves) {
    const auto is_measured = [&now](std::int32_t id) { return now.survey.usage_of(id) != nullptr; };
    if (std::ranges::none_of(move.from, is_measured)) unmeasured.insert(move.from.begin(), move.from.end());
    for (const std::int32_t id : all_but(move.to, move.from))
      if (has_users_rate(*now.image, id)) limited.insert(id);
  }
  const auto list = [&remarks](const char* text, const std::set<std::int32_t>& ids) {
    if (!ids.empty()) remarks.push_back(concat(text, joined(ids, ", "), "."));
  };
  list("These brokers are down, cordoned or set aside, and get no replicas: ", resting);
  list("The bytes are too low, because these brokers report no sizes: ", unmeasured);
  list("Your follower.replication.throttled.rate replaces the throttle on these brokers: ", limited);
  std::size_t pinned = 0;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t, const PartitionImage& partition) {
    pinned +=
        intent.concerns(topic.id, partition.replicas) && (is_moving(partition) || !partition.has_leader());
  });
  if (pinned > 0)
    remarks.push_back(concat("The plan leaves out ", counted(pinned, "partition"),
                             " with a running move or without a leader."));
  if (!contains(now.voters, intent.node)) return remarks;
  if (now.image->kraft_version() == 0)
    remarks.emplace_back(
        "The fixed voters become changeable (kraft.version=1), which cannot be undone. All voters that stay "
        "must run for that.");
  remarks.push_back(concat(
      "Node ", intent.node,
      " loses its vote. Before another node restarts, its settings must name one of these controllers: ",
      joined(all_but(now.voters, {intent.node}), ", "), "."));
  return remarks;
}

}  // namespace barnabas::controller::balance
