#include "proxy/switch/running_groups.h"

#include <thread>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "proxy/cluster_security.h"
#include "proxy/switch/checked_cluster.h"

namespace barnabas::proxy {

Result<MemberCounts, std::string> running_groups(const ClusterSettings& cluster) {
  const auto security = read_upstream_security(cluster);
  if (!security) return unexpected(security.error());
  network::IoThreads threads({.threads = 1, .name = "proxy-switch"});
  CheckedCluster upstream(threads, {.bootstrap_servers = cluster.bootstrap_servers,
                                    .client_id = "barnabas-proxy-switch",
                                    .security = *security});
  const auto groups = upstream.groups();
  if (!groups) return unexpected(concat(groups.error()));
  MemberCounts counts;
  for (const client::GroupListing& group : *groups) {
    const std::string type = lower_case(group.type);
    if (group.state == "Empty" || (group.protocol != "consumer" && type != "streams") ||
        (cluster.filters.tenants.empty() && !group.id.starts_with(cluster.filters.prefix)))
      continue;
    const auto count = [&](auto call) {
      const auto found = upstream.requester().call(std::move(call));
      // A group that is not empty has at least one member.
      const std::size_t members =
          found && !found->empty() && found->front() ? found->front()->members.size() : 1;
      if (members > 0) counts[group.id] = members;
    };
    const auto at = client::Coordinator::at(group.coordinator, group.id);
    if (type == "streams")
      count(client::describe_streams_groups(at, {group.id}));
    else if (type == "consumer")
      count(client::describe_consumer_groups(at, {group.id}));
    else
      count(client::describe_classic_groups(at, {group.id}));
  }
  return counts;
}

MemberCounts await_members(const ClusterSettings& cluster, MemberCounts wanted) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(15);
  while (!wanted.empty() && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    MemberCounts present = running_groups(cluster).value_or(MemberCounts());
    std::erase_if(wanted, [&present](const auto& group) { return present[group.first] >= group.second; });
  }
  return wanted;
}

}  // namespace barnabas::proxy
