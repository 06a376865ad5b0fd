#include "broker/cluster/quorum_contact.h"

#include <algorithm>

#include "common/logging.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "controller/quorum/voter_set.h"

namespace barnabas::broker {
namespace {

const Logger contact_logger("broker.Quorum");

// A controller restarts within the first time, and the others elect a leader within the second.
constexpr std::int64_t kLostMajorityMs = 2'000, kFailedElectionsMs = 10'000;

std::string nodes_to_start(const std::vector<std::string>& silent, std::size_t needed) {
  if (needed == silent.size()) return joined(silent, " and ");
  return needed == 1 ? joined(silent, " or ") : concat(needed, " of these: ", joined(silent, ", "));
}

}  // namespace

void QuorumContact::set_voters(const std::vector<controller::Voter>& voters) {
  std::vector<Node> nodes;
  for (const controller::Voter& voter : voters) {
    if (voter.endpoints.empty()) return;
    nodes.push_back({voter.key.id, {voter.endpoints.front().host, voter.endpoints.front().port}});
  }
  const MutexLock lock(mutex_);
  if (!nodes.empty()) voters_ = std::move(nodes);
}

void QuorumContact::note(const client::Address& asked, Answer answer, const ControllerLocation& known,
                         std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  if (answer == Answer::kOfLeader) {
    since_ms_.reset();
    is_silent_.clear();
    if (!std::exchange(outage_, {}).empty()) contact_logger.info("There is an active controller again");
    return;
  }
  if (!since_ms_) since_ms_ = now_ms;
  is_silent_[asked.to_string()] = answer == Answer::kNone;
  std::string now = explain(known.nodes(), now_ms - *since_ms_);
  if (now.empty() || now == outage_) return;
  outage_ = std::move(now);
  contact_logger.warn(outage_);
}

std::string QuorumContact::explain(const std::vector<Node>& known, std::int64_t without_leader_ms) const {
  if (without_leader_ms < kLostMajorityMs) return {};
  std::vector<Node> voters = voters_.empty() ? known : voters_;
  const bool knows_voters = std::ranges::any_of(voters, [](const Node& node) { return node.id >= 0; });
  if (knows_voters) std::erase_if(voters, [](const Node& node) { return node.id < 0; });
  std::vector<std::string> silent;
  for (const Node& voter : voters) {
    const std::string address = voter.address.to_string();
    if (const auto found = is_silent_.find(address); found != is_silent_.end() && found->second)
      silent.push_back(knows_voters ? concat("node ", voter.id, " (", address, ")") : address);
  }
  const std::size_t reached = voters.size() - silent.size(), majority = voters.size() / 2 + 1;
  if (knows_voters && reached < majority)
    return concat("The majority of the controllers is lost, with ", silent.size(), " of ", voters.size(),
                  " silent. Start ", nodes_to_start(silent, majority - reached),
                  ". If a silent node runs, check its log and the network.");
  if (without_leader_ms < kFailedElectionsMs) return {};
  return concat("There is no active controller. ",
                silent.empty() ? "" : concat("Start the silent controllers: ", joined(silent, ", "), ". "),
                "A majority must reach each other and write to their disks, so read their logs.");
}

std::string QuorumContact::outage() const {
  const MutexLock lock(mutex_);
  return outage_;
}

}  // namespace barnabas::broker
