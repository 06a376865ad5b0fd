#include "coordinators/groups/consumer_subscription.h"

#include "coordinators/runtime/prefixed_messages.h"
#include "protocol/messages/consumer_protocol_subscription.h"

namespace barnabas::groups {

std::optional<std::vector<std::string>> subscribed_topics(ByteView member_metadata) {
  if (member_metadata.size() < 2 || load_be<std::int16_t>(member_metadata.data()) < 0) return std::nullopt;
  protocol::ConsumerProtocolSubscription subscription;
  if (!coordinators::decode_message(member_metadata, subscription, 0)) return std::nullopt;
  return std::move(subscription.topics);
}

}  // namespace barnabas::groups
