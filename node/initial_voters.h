// The controllers with which kafka-storage begins the metadata quorum of a new cluster (KIP-853).
#pragma once

#include <string>
#include <string_view>

#include "broker/configs/config_layers.h"
#include "common/result.h"
#include "controller/quorum/voter_set.h"

namespace barnabas::node {

// This node, with its controller listeners as other nodes reach them.
Result<controller::Voter, std::string> own_voter(const broker::ConfigTexts& settings, std::int32_t node_id);

// Parses "1@host1:9093:DIRECTORY_ID,2@host2:9093:DIRECTORY_ID". `listener` is the name of all endpoints.
Result<controller::VoterSet, std::string> parse_initial_controllers(std::string_view text,
                                                                    const std::string& listener);

}  // namespace barnabas::node
