// The steps of a hold and of a switch. They block, need a cluster with a gate, and must not overlap.
#pragma once

#include <chrono>
#include <string>

#include "proxy/proxy.h"

namespace barnabas::proxy {

// With a `commit_time`, consumers get no records until the release, and running groups have that time before
// the hold. Waits up to 2 s for the writes in flight.
Result<void, std::string> hold_writes(Proxy& proxy, const Proxy::ClusterPtr& cluster,
                                      std::chrono::seconds commit_time = {});
Result<void, std::string> release_writes(Proxy& proxy, const Proxy::ClusterPtr& cluster);

struct SwitchOptions {
  bool is_forced = false;       // it holds the writes itself, and leaves them held if it fails
  bool must_be_shared = false;  // otherwise a login without the right to record switches this instance alone
};
// Replaces the cluster, which has targets.
Result<CutoverCheck, std::string> switch_cluster(Proxy& proxy, const Proxy::ClusterPtr& cluster,
                                                 const SwitchTarget& target, SwitchOptions options);

}  // namespace barnabas::proxy
