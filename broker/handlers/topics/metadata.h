// Metadata (3): brokers, and topics with their partitions and leaders; creates missing topics if allowed.
#pragma once

#include <functional>

#include "broker/advertised_addresses.h"
#include "broker/metadata_cache.h"
#include "broker/topic_creator.h"
#include "broker/unreached_addresses.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"

namespace barnabas::broker {

// The referenced objects must outlive the requests.
struct MetadataService {
  const MetadataCache& metadata;
  TopicCreator& creator;
  const AdvertisedAddresses& addresses;
  UnreachedAddresses& unreached;
  std::function<bool()> auto_create_topics;    // auto.create.topics.enable
  std::function<void(ClientEvent)> note = {};  // gets the topics that clients create by asking for them
};

// If topics are created, the response is sent after that, so that the client need not retry.
void handle_metadata(const dispatch::RequestContext& context, MetadataService& service,
                     protocol::MetadataRequest&& request, dispatch::Reply<protocol::MetadataResponse> reply);

}  // namespace barnabas::broker
