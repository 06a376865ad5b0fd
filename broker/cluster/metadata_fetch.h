// Fetches of the metadata log as messages, for voters and for brokers.
#pragma once

#include "controller/node_commands.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"

namespace barnabas::broker {

protocol::FetchRequest metadata_fetch_request(const std::string& cluster_id,
                                              const controller::MetadataFetch& fetch);
// The leader's epoch is -1 if the whole request was refused.
controller::FetchedMetadata fetched_metadata(const protocol::FetchResponse& response);

}  // namespace barnabas::broker
