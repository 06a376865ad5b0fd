// Settings for a node in a cluster of several.
#pragma once

#include <string>
#include <vector>

#include "broker/cluster/controller_location.h"
#include "broker/cluster/remote_membership.h"
#include "broker/configs/config_layers.h"
#include "broker/configs/listeners.h"
#include "broker/replication/replica_fetcher.h"
#include "common/result.h"
#include "controller/quorum/voter_set.h"

namespace barnabas::broker {

// process.roles
bool is_controller(const ConfigLayers& layers);
// The nodes of the quorum, from `voters` or else from controller.quorum.bootstrap.servers. The error names
// what is invalid or missing.
Result<std::vector<ControllerLocation::Node>, std::string> quorum_nodes(
    const ConfigLayers& layers, const std::vector<controller::Voter>& voters);
// Whether `node` is one of this node's own controller listeners. May ask for the address of the name.
// The only entry of a list may be any address of this machine, also one at which the node does not listen.
bool is_own_listener(const client::Address& node, const ListenerSettings& listeners,
                     const std::string& host_name, bool is_only_entry = false);
// Without the broker's identity.
RemoteMembership::Settings membership_settings(const ConfigLayers& layers);
FetcherSettings fetcher_settings(const ConfigLayers& layers, std::int32_t broker_id);
// replica.selector.class names the one that Barnabas has, too.
bool selects_by_rack(const ConfigLayers& layers);

}  // namespace barnabas::broker
