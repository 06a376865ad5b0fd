#include "controller/balance/obstacles.h"

#include "common/contains.h"
#include "common/strings/text.h"
#include "controller/balance/throttles.h"

namespace barnabas::controller::balance {

namespace {

// The brokers that copy, and after them the old replicas that are not in sync.
NodeIds awaited_brokers(const Move& move, const PartitionImage& partition) {
  const NodeIds receivers = receivers_of(move, partition);
  return receivers.empty() ? all_but(move.to, partition.isr) : receivers;
}

std::string advice_on_throttle(const Situation& now, std::int32_t broker) {
  if (has_users_rate(*now.image, broker))
    return "Its follower.replication.throttled.rate holds them back. Raise it above the write rate.";
  return concat(
      "The throttle of ", throttle_of(now),
      " bytes per second holds them back. Raise it above the write rate with barnabas nodes throttle.");
}

}  // namespace

std::string obstacle_of(const Situation& now, const Move& move) {
  const PartitionImage* partition = now.partition_of(move);
  if (partition == nullptr) return {};
  if (!partition->has_leader())
    return concat("Partition ", move.name,
                  " has no leader. Start a broker that has its records. If none can "
                  "start, accept a possible loss with barnabas leader-election --election-type unclean.");
  for (const std::int32_t id : awaited_brokers(move, *partition)) {
    if (!now.image->broker_active(id)) return concat("It waits for broker ", id, ", which is down.");
    const Uuid directory = final_directory(move, *partition, id);
    if (now.is_full(id, directory))
      return concat("It waits for broker ", id,
                    ", whose disk is full. Add space or a broker, or delete records.");
    if (directory == partition->directory_of(id) && now.has_failed(id, *partition))
      return concat("It waits for broker ", id,
                    ", whose disk has failed. Replace the disk, and restart the broker.");
  }
  return {};
}

std::string cause_of_stall(const Situation& now, const Move& move) {
  const PartitionImage& partition = *now.partition_of(move);
  const NodeIds awaited = awaited_brokers(move, partition);
  if (awaited.empty())
    return "The new replicas lack the oldest records, which were removed by hand. See the logs of their "
           "brokers.";
  const std::int32_t broker = awaited.front();
  const DiskUsage* receiver = now.survey.usage_of(broker);
  const DiskUsage* leader = now.survey.usage_of(partition.leader);
  if (partition.directory_of(broker) != final_directory(move, partition, broker))
    return concat("Broker ", broker, " does not finish a copy to another disk. ",
                  receiver != nullptr && receiver->throttles_directory_moves
                      ? "Its replica.alter.log.dirs.io.max.bytes.per.second holds it back. Raise it above "
                        "the write rate."
                      : "See its log.");
  const std::string text = concat("The replicas on broker ", broker, " do not catch up. ");
  if (now.set_aside.contains(broker)) return concat(text, "It is set aside: ", now.set_aside.at(broker));
  if (receiver != nullptr && receiver->throttles_receiving) return text + advice_on_throttle(now, broker);
  if (leader != nullptr && leader->throttles_sending)
    return concat(text, "The leader.replication.throttled.rate of broker ", partition.leader,
                  " holds them back. Raise it above the write rate.");
  if (receiver == nullptr || receiver->directories.empty())
    return text + "It does not report why; see its log.";
  if (now.survey.bytes_on(broker, move.name) == 0)
    return concat(text, "It has received nothing from broker ", partition.leader,
                  ", and no throttle holds it back. Its log says whether it can reach that broker.");
  return concat(text, "No throttle holds them back. Check its log, its disk and its connection to broker ",
                partition.leader, ".");
}

}  // namespace barnabas::controller::balance
