#include "node/zookeeper/twin_broker.h"

#include <algorithm>
#include <thread>

#include "client/listens.h"
#include "common/contains.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "node/zookeeper/publication.h"

namespace barnabas::node {
namespace {

const Logger twin_logger("apps.Stack");

// The longest usual tickTime. ZooKeeper grants sessions of at least two ticks, and ends them at a tick.
constexpr std::chrono::milliseconds kZooKeeperTick{3'000};
constexpr std::chrono::milliseconds kBetweenTwinChecks{200};

}  // namespace

Result<void, std::string> check_no_twin(const client::zookeeper::Nodes& nodes, const Founder& self,
                                        const std::vector<client::Address>& own,
                                        std::chrono::milliseconds session_timeout) {
  const std::vector<client::Address> published = published_addresses(nodes, self.node_id);
  const auto other = std::ranges::find_if(
      published, [&own](const client::Address& at) { return !contains(own, at) && client::listens(at); });
  if (other == published.end()) return {};
  const auto members = Founding(nodes).others_of({self.cluster_id, -1, {}}, -1);
  if (!members || std::ranges::count(*members, self.node_id, &Founding::Member::node_id) == 0) return {};
  twin_logger.info("ZooKeeper shows broker ", self.node_id, " at ", other->to_string(),
                   ". Waiting for the end of that session");
  const auto deadline =
      std::chrono::steady_clock::now() + std::max(session_timeout, 2 * kZooKeeperTick) + kZooKeeperTick;
  while (std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kBetweenTwinChecks);
    if (nodes.exists(concat("/brokers/ids/", self.node_id)) == false) return {};
  }
  return unexpected(concat("Broker ", self.node_id, " of cluster ", self.cluster_id, " runs already at ",
                           other->to_string(),
                           ". A copy must not use the zookeeper.connect of its original (docs/copies.md). ",
                           "If the broker moves, stop it there first"));
}

}  // namespace barnabas::node
