#include "broker/replication/in_sync_proposals.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

const Logger proposals_logger("kafka.server.AlterPartitionManager");

constexpr std::chrono::milliseconds kProposalRetryDelay(50);

std::string text_of(const std::vector<std::int32_t>& brokers) {
  std::string text;
  for (const std::int32_t broker : brokers) text += concat(text.empty() ? "" : ",", broker);
  return text;
}

}  // namespace

void InSyncProposals::add(std::shared_ptr<Partition> partition, controller::AlterPartition wanted) {
  wanted.topic_id = partition->topic_id();
  wanted.partition = partition->name().partition;
  const std::size_t members = partition->watermark().in_sync().size();
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    waiting_.push_back({std::move(partition), std::move(wanted), members});
    if (std::exchange(sending_, true)) return;
  }
  send();
}

void InSyncProposals::stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  waiting_.clear();
}

// A reply names only the partition. With two proposals for it, the newer one could get the refusal of the
// outdated one, and would wait forever for a newer state.
void InSyncProposals::keep_newest(Proposals& proposals) {
  const auto name = [](const Proposal& one) { return std::pair(one.wanted.topic_id, one.wanted.partition); };
  std::ranges::sort(proposals, {}, [&name](const Proposal& one) {
    return std::tuple(name(one), -one.wanted.leader_epoch, -one.wanted.partition_epoch);
  });
  const auto outdated = std::ranges::unique(proposals, {}, name);
  proposals.erase(outdated.begin(), outdated.end());
}

void InSyncProposals::send() {
  Proposals sent;
  {
    const MutexLock lock(mutex_);
    sent = std::exchange(waiting_, {});
    if (sent.empty()) {
      sending_ = false;
      return;
    }
  }
  keep_newest(sent);
  std::vector<controller::AlterPartition> wanted;
  wanted.reserve(sent.size());
  for (const Proposal& proposal : sent) wanted.push_back(proposal.wanted);
  environment_.controller.alter_partitions(
      environment_.broker_id, environment_.broker_epoch(), std::move(wanted),
      [self = shared_from_this(), sent = std::move(sent)](
          const controller::ApiResult<std::vector<controller::AlteredPartition>>& reply) {
        self->answered(sent, reply);
      });
}

void InSyncProposals::count(const Proposal& proposal) {
  const std::size_t members = proposal.wanted.isr.size();
  if (members < proposal.members_before) shrinks_.add();
  if (members > proposal.members_before) expansions_.add();
  proposals_logger.info("In-sync replicas of ", proposal.partition->name(), ": ",
                        text_of(proposal.partition->watermark().in_sync()));
}

void InSyncProposals::answered(
    const Proposals& sent, const controller::ApiResult<std::vector<controller::AlteredPartition>>& reply) {
  Proposals again;
  std::map<std::pair<Uuid, std::int32_t>, const controller::AlteredPartition*> replies;
  if (reply)
    for (const controller::AlteredPartition& one : *reply) replies[{one.topic_id, one.partition}] = &one;
  if (!reply)
    proposals_logger.info("The controller has not changed the in-sync replicas yet: ", reply.error().message);
  for (const Proposal& proposal : sent) {
    const auto found = replies.find({proposal.wanted.topic_id, proposal.wanted.partition});
    if (found == replies.end() || !proposal.partition->altered(proposal.wanted, *found->second))
      again.push_back(proposal);
    else if (found->second->error.ok())
      count(proposal);
  }
  bool wait = false;
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    wait = !again.empty();
    waiting_.insert(waiting_.end(), again.begin(), again.end());
  }
  if (!wait) return send();
  environment_.scheduler.after(kProposalRetryDelay, [self = shared_from_this()] { self->send(); });
}

}  // namespace barnabas::broker
