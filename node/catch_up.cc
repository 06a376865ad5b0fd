#include "node/catch_up.h"

#include <utility>

#include "broker/partition/partition_manager.h"
#include "common/contains.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "node/node.h"

namespace barnabas::node {
namespace {

const Logger catch_up_logger("kafka.server.BrokerServer");
constexpr std::int64_t kMaxCatchUpStallMs = 300'000;

}  // namespace

Backlog backlog_of(const Node& node) {
  Backlog backlog{.lacks_vote = node.lacks_vote()};
  const std::int32_t id = node.node_id();
  node.metadata().get()->for_each_topic([&](const auto& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const controller::PartitionImage* state = topic->partition(number);
      if (state == nullptr || !state->has_leader() || !state->has_replica(id)) continue;
      if (contains(state->isr, id) || contains(state->adding_replicas, id)) continue;
      const auto replica = node.partitions().find(topic->id, number);
      if (!replica) continue;
      ++backlog.replicas;
      backlog.progress += static_cast<std::uint64_t>((*replica)->log().log_end_offset());
    }
  });
  return backlog;
}

std::string CatchUp::obstacle(std::int64_t now_ms, FunctionRef<Backlog()> measure) {
  const MutexLock lock(mutex_);
  if (has_ended_) return {};
  const Backlog backlog = measure();
  if (std::exchange(last_, backlog) != backlog) changed_ms_ = now_ms;
  if (backlog.lacks_vote || backlog.replicas > 0) {
    std::string reason = backlog.lacks_vote
                             ? "The controller of this node has not caught up."
                             : concat("Replicas that are not in sync yet: ", backlog.replicas, ".");
    if (now_ms - changed_ms_ < kMaxCatchUpStallMs) return reason;
    catch_up_logger.warn("/readyz/in-sync stops waiting, because this node makes no progress. ", reason);
  }
  has_ended_ = true;
  return {};
}

}  // namespace barnabas::node
