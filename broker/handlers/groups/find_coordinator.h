// FindCoordinator (10): finds the coordinator of a group, a transactional id or, from version 6 on, a share
// partition (KIP-932). Creates the coordinator's topic if it does not exist.
#pragma once

#include "broker/advertised_addresses.h"
#include "broker/metadata_cache.h"
#include "broker/topic_creator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"

namespace barnabas::broker {

// The referenced objects must outlive the requests.
struct CoordinatorLookup {
  const MetadataCache& metadata;
  TopicCreator& creator;
  const AdvertisedAddresses& addresses;
};

// If the topic is missing, the response is sent after its creation, so that the client need not retry.
// INVALID_REQUEST for a share partition if the key is not "group:topic id:partition".
void handle_find_coordinator(const dispatch::RequestContext& context, CoordinatorLookup& lookup,
                             protocol::FindCoordinatorRequest&& request,
                             dispatch::Reply<protocol::FindCoordinatorResponse> reply);

}  // namespace barnabas::broker
