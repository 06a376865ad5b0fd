#include "broker/handlers/groups/apis.h"

#include <algorithm>

#include "broker/access.h"
#include "coordinators/internal_topics.h"
#include "coordinators/runtime/java_text.h"
#include "coordinators/share/key_text.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr std::int8_t kGroupKeyType = 0;
constexpr std::int8_t kTransactionKeyType = 1;
constexpr std::int8_t kShareKeyType = 2;
constexpr std::int16_t kFirstVersionWithManyKeys = 4;
constexpr std::int16_t kFirstVersionWithShares = 6;

// The type of coordinator that a request looks up.
struct Kind {
  std::int8_t key_type = kGroupKeyType;
  std::string_view topic;

  // Returns the normalized key, which determines the coordinator's partition. Nullopt if the key is invalid
  // for this type.
  std::optional<std::string> normal(const std::string& key) const {
    if (key_type != kShareKeyType) return key;
    const auto parsed = share::parse_key(key);
    return parsed ? std::optional(share::key_text(*parsed)) : std::nullopt;
  }
};

std::optional<Kind> kind_of(std::int8_t key_type, std::int16_t version) {
  if (key_type == kGroupKeyType) return Kind{key_type, kGroupMetadataTopic};
  if (key_type == kTransactionKeyType) return Kind{key_type, kTransactionStateTopic};
  if (key_type == kShareKeyType && version >= kFirstVersionWithShares)
    return Kind{key_type, kShareGroupStateTopic};
  return std::nullopt;
}

Coordinator refused(const std::string& key, ErrorCode error, std::string_view message) {
  Coordinator out;
  out.key = key;
  out.node_id = -1;
  out.port = -1;
  out.error_code = static_cast<std::int16_t>(error);
  out.error_message = std::string(message);
  return out;
}

Coordinator unavailable(const std::string& key) {
  constexpr auto kError = ErrorCode::kCoordinatorNotAvailable;
  return refused(key, kError, protocol::error_message(kError));
}

// A coordinator that is looked up, and why the client may not know it.
struct Key {
  std::string text;
  ErrorCode refusal = ErrorCode::kNone;
};

ErrorCode rights_refusal(const Access& access, std::int8_t key_type, const std::string& key) {
  switch (key_type) {
    case kGroupKeyType:
      return access.allows_group(Operation::kDescribe, key) ? ErrorCode::kNone
                                                            : ErrorCode::kGroupAuthorizationFailed;
    case kTransactionKeyType:
      return access.allows_transaction(Operation::kDescribe, key)
                 ? ErrorCode::kNone
                 : ErrorCode::kTransactionalIdAuthorizationFailed;
    default:
      return access.allows_cluster(Operation::kClusterAction) ? ErrorCode::kNone
                                                              : ErrorCode::kClusterAuthorizationFailed;
  }
}

Coordinator find(const controller::MetadataImage& image, const AdvertisedAddresses& addresses,
                 const dispatch::ClientConnection& client, const Kind& kind, const std::string& key) {
  const auto normal_key = kind.normal(key);
  if (!normal_key) return refused(key, ErrorCode::kInvalidRequest, "");
  const auto topic = image.topic(kind.topic);
  if (topic == nullptr || topic->partition_count() == 0) return unavailable(key);
  const auto* partition =
      topic->partition(coordinators::coordinator_partition(*normal_key, topic->partition_count()));
  const auto* broker = partition != nullptr ? image.broker(partition->leader) : nullptr;
  const auto* endpoint = broker != nullptr && broker->active() ? broker->endpoint(client.listener) : nullptr;
  if (endpoint == nullptr) return unavailable(key);
  Coordinator out;
  out.key = key;
  out.node_id = partition->leader;
  Address address = addresses.of(partition->leader, *endpoint, client);
  out.host = std::move(address.host);
  out.port = address.port;
  return out;
}

FindCoordinatorResponse response_of(std::vector<Coordinator> coordinators, std::int16_t version) {
  FindCoordinatorResponse response;
  if (version >= kFirstVersionWithManyKeys) {
    response.coordinators = std::move(coordinators);
    return response;
  }
  Coordinator& only = coordinators.front();
  response.error_code = only.error_code;
  // In old versions the message of a successful response is "NONE".
  response.error_message =
      only.error_code == 0 ? std::string("NONE")
                           : std::string(protocol::error_message(static_cast<ErrorCode>(only.error_code)));
  response.node_id = only.node_id;
  response.host = std::move(only.host);
  response.port = only.port;
  return response;
}

FindCoordinatorResponse answer(const CoordinatorLookup& lookup, const dispatch::ClientConnection& client,
                               const Kind& kind, const std::vector<Key>& keys, std::int16_t version) {
  const auto image = lookup.metadata.get();
  std::vector<Coordinator> coordinators;
  coordinators.reserve(keys.size());
  for (const Key& key : keys) {
    coordinators.push_back(key.refusal == ErrorCode::kNone
                               ? find(*image, lookup.addresses, client, kind, key.text)
                               : refused(key.text, key.refusal, protocol::error_message(key.refusal)));
  }
  return response_of(std::move(coordinators), version);
}

}  // namespace

void handle_find_coordinator(const dispatch::RequestContext& context, CoordinatorLookup& lookup,
                             FindCoordinatorRequest&& request,
                             dispatch::Reply<FindCoordinatorResponse> reply) {
  std::vector<std::string> texts = std::move(request.coordinator_keys);
  if (context.api_version < kFirstVersionWithManyKeys) texts = {std::move(request.key)};
  const auto kind = kind_of(request.key_type, context.api_version);
  if (!kind) {
    std::vector<Coordinator> refusals;
    for (const std::string& key : texts) refusals.push_back(refused(key, ErrorCode::kInvalidRequest, ""));
    return reply.send(response_of(std::move(refusals), context.api_version));
  }
  const Access access(context);
  std::vector<Key> keys;
  for (std::string& text : texts) {
    const ErrorCode refusal = rights_refusal(access, kind->key_type, text);
    keys.push_back({std::move(text), refusal});
  }
  const bool needs_topic = std::any_of(keys.begin(), keys.end(), [&](const Key& key) {
    return key.refusal == ErrorCode::kNone && kind->normal(key.text).has_value();
  });
  if (!needs_topic || lookup.metadata.get()->topic(kind->topic) != nullptr) {
    return reply.send(answer(lookup, *context.client, *kind, keys, context.api_version));
  }
  lookup.creator.create(
      {std::string(kind->topic)},
      [&lookup, kind = *kind, client = context.client, keys = std::move(keys), version = context.api_version,
       reply = std::move(reply)](const TopicCreator::Outcome& created) mutable {
        for (const auto& [topic, error] : created)
          if (error == ErrorCode::kInvalidReplicationFactor)
            client->note(
                {.kind = ClientEvent::Kind::kUnknownTopic, .subject = topic, .code = protocol::wire(error)});
        reply.send(answer(lookup, *client, kind, keys, version));
      });
}

}  // namespace barnabas::broker
