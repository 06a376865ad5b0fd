// The last steps of a node's removal: its vote and its registrations.
#pragma once

#include "controller/balance/situation.h"
#include "controller/driver/voter_changes.h"
#include "controller/managers/brokers.h"

namespace barnabas::controller::balance {

// Whether the quorum can do without the voter, also when the other removals have ended.
ApiError check_vote_removal(const Situation& now, std::int32_t node);
// Takes one step: it makes fixed voters changeable, or removes the voter.
ApiError withdraw_vote(const Situation& now, const ReplicaKey& voter, VoterChanges& voters);
// For a node without replicas and vote. `directories` are those of its metadata, or zero.
void unregister_node(const Situation& now, std::int32_t node, std::vector<Uuid> directories,
                     const BrokerManager& brokers, MetadataRecords& records);

}  // namespace barnabas::controller::balance
