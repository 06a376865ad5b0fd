#include "broker/handlers/topics/apis.h"

#include <set>
#include <string_view>

#include "broker/access.h"
#include "broker/handlers/topics/offline_replicas.h"
#include "controller/managers/topic_name.h"
#include "coordinators/internal_topics.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::MetadataImage;
using controller::PartitionImage;
using controller::TopicImage;
using protocol::ErrorCode;
using protocol::MetadataRequest;
using protocol::MetadataResponse;

constexpr std::int16_t kFirstMetadataWithTopicIds = 12;
constexpr std::int16_t kFirstVersionWithOfflineReplicas = 5;
constexpr std::int16_t kFirstVersionWithListenerErrors = 6;

bool asks_for_all(const MetadataRequest& request, std::int16_t version) {
  return !request.topics || (version == 0 && request.topics->empty());
}

// Versions 10 and 11 have fields for lookups by topic id, but no broker ever supported them.
bool is_malformed(const MetadataRequest& request, std::int16_t version) {
  if (!request.topics) return false;
  for (const auto& topic : *request.topics) {
    if (version < kFirstMetadataWithTopicIds && (!topic.name || !topic.topic_id.is_zero())) return true;
    if (!topic.name && topic.topic_id.is_zero()) return true;
  }
  return false;
}

// Builds one response from one metadata image for clients of one listener.
class Answer {
 public:
  Answer(const MetadataImage& image, const MetadataService& service, const dispatch::ClientConnection& client,
         const Access& access, std::int16_t version, const MetadataRequest& request)
      : image_(image),
        client_(client),
        access_(access),
        addresses_(service.addresses),
        version_(version),
        with_operations_(request.include_topic_authorized_operations) {
    response_.cluster_id = image.cluster_id();
    if (request.include_cluster_authorized_operations)
      response_.cluster_authorized_operations = access.cluster_operations();
    add_brokers();
  }

  void add(const TopicImage& topic) {
    auto& added = add_named(topic.name, ErrorCode::kNone);
    added.topic_id = topic.id;
    added.partitions.reserve(topic.partitions.size());
    for (std::int32_t number = 0; number < topic.partition_count(); ++number) {
      if (const auto* partition = topic.partition(number))
        add_partition(added.partitions.emplace_back(), number, *partition);
    }
  }
  void add_error(const std::string& name, ErrorCode error) { add_named(name, error); }
  void add_hidden(const std::string& name) {
    auto& added = response_.topics.emplace_back();
    added.name = name;
    added.error_code = protocol::wire(ErrorCode::kTopicAuthorizationFailed);
  }
  void add_error(const Uuid& id, ErrorCode error) {
    auto& added = response_.topics.emplace_back();
    added.topic_id = id;
    added.name.reset();
    added.error_code = static_cast<std::int16_t>(error);
  }
  const MetadataResponse& response() const { return response_; }

 private:
  MetadataResponse::MetadataResponseTopic& add_named(const std::string& name, ErrorCode error) {
    auto& added = response_.topics.emplace_back();
    added.name = name;
    added.error_code = static_cast<std::int16_t>(error);
    added.is_internal = is_internal_topic(name);
    if (with_operations_ && error != ErrorCode::kTopicAuthorizationFailed)
      added.topic_authorized_operations = access_.operations_on(ResourceType::kTopic, name);
    return added;
  }

  // Includes only brokers that have the client's listener.
  void add_brokers() {
    response_.controller_id = -1;
    for (const auto& [id, broker] : image_.brokers()) {
      const auto* endpoint = broker->endpoint(client_.listener);
      if (!broker->active() || endpoint == nullptr) continue;
      auto& added = response_.brokers.emplace_back();
      added.node_id = id;
      Address address = addresses_.of(id, *endpoint, client_);
      added.host = std::move(address.host);
      added.port = address.port;
      added.rack = broker->rack;
      // Every broker forwards metadata changes to the controller, so any broker can be named (KIP-500).
      if (response_.controller_id < 0) response_.controller_id = id;
    }
  }

  bool reachable(std::int32_t broker) const {
    const auto* registration = image_.broker(broker);
    return registration != nullptr && registration->active() &&
           registration->endpoint(client_.listener) != nullptr;
  }

  void add_partition(MetadataResponse::MetadataResponsePartition& added, std::int32_t number,
                     const PartitionImage& partition) const {
    added.partition_index = number;
    added.leader_epoch = partition.leader_epoch;
    added.replica_nodes = partition.replicas;
    added.isr_nodes = partition.isr;
    if (version_ == 0) {  // its clients expect every replica among the brokers of the response
      const auto is_down = [this](std::int32_t broker) { return !reachable(broker); };
      if (std::erase_if(added.replica_nodes, is_down) > 0)
        added.error_code = protocol::wire(ErrorCode::kReplicaNotAvailable);
      std::erase_if(added.isr_nodes, is_down);
    }
    if (version_ >= kFirstVersionWithOfflineReplicas)
      added.offline_replicas = offline_replicas(image_, partition);
    added.leader_id = partition.leader;
    if (!partition.has_leader() || !image_.broker_active(partition.leader)) {
      added.error_code = static_cast<std::int16_t>(ErrorCode::kLeaderNotAvailable);
      added.leader_id = controller::kNoLeader;
    } else if (!reachable(partition.leader)) {
      added.error_code = static_cast<std::int16_t>(version_ >= kFirstVersionWithListenerErrors
                                                       ? ErrorCode::kListenerNotFound
                                                       : ErrorCode::kLeaderNotAvailable);
      added.leader_id = controller::kNoLeader;
    }
  }

  const MetadataImage& image_;
  const dispatch::ClientConnection& client_;
  const Access& access_;
  const AdvertisedAddresses& addresses_;
  const std::int16_t version_;
  const bool with_operations_;
  MetadataResponse response_;
};

using Errors = TopicCreator::Outcome;

ErrorCode error_for_missing(const std::string& name, const Errors& creation) {
  if (const auto found = creation.find(name); found != creation.end() && found->second != ErrorCode::kNone) {
    return found->second;
  }
  return !controller::invalid_topic_name_reason(name).empty() ? ErrorCode::kInvalidTopicException
                                                              : ErrorCode::kUnknownTopicOrPartition;
}

MetadataResponse answer(const MetadataService& service, const MetadataImage& image,
                        const dispatch::ClientConnection& client, const Access& access, std::int16_t version,
                        const MetadataRequest& request, const Errors& creation) {
  Answer answer(image, service, client, access, version, request);
  if (asks_for_all(request, version)) {
    image.for_each_topic([&](const auto& topic) {
      if (access.allows_topic(Operation::kDescribe, topic->name, Audit::kAllowed)) answer.add(*topic);
    });
    return answer.response();
  }
  std::set<std::string_view> named;  // duplicate names get one result
  std::set<Uuid> identified;
  for (const auto& wanted : *request.topics) {
    // Kafka's Java client sends an empty name instead of null with an id.
    if (!wanted.topic_id.is_zero()) {
      if (!identified.insert(wanted.topic_id).second) continue;
      const auto topic = image.topic(wanted.topic_id);
      const ErrorCode error = !topic ? ErrorCode::kUnknownTopicId
                              : access.allows_topic(Operation::kDescribe, topic->name)
                                  ? ErrorCode::kNone
                                  : ErrorCode::kTopicAuthorizationFailed;
      if (error == ErrorCode::kNone)
        answer.add(*topic);
      else
        answer.add_error(wanted.topic_id, error);
      continue;
    }
    if (!named.insert(*wanted.name).second) continue;
    if (!access.allows_topic(Operation::kDescribe, *wanted.name)) {
      answer.add_hidden(*wanted.name);
      continue;
    }
    const auto topic = image.topic(*wanted.name);
    if (topic) answer.add(*topic);
    if (!topic) answer.add_error(*wanted.name, error_for_missing(*wanted.name, creation));
  }
  return answer.response();
}

// Missing topics that the client may create; sets the errors of the others.
std::vector<std::string> to_create(const MetadataImage& image, const MetadataService& service,
                                   const Access& access, const MetadataRequest& request, std::int16_t version,
                                   Errors& refused) {
  std::vector<std::string> missing;
  if (asks_for_all(request, version) || !request.allow_auto_topic_creation || !service.auto_create_topics())
    return missing;
  for (const auto& wanted : *request.topics) {
    if (!wanted.name || !wanted.topic_id.is_zero() || image.topic(*wanted.name) ||
        !controller::invalid_topic_name_reason(*wanted.name).empty() ||
        !access.allows_topic(Operation::kDescribe, *wanted.name, Audit::kNone))
      continue;
    if (access.allows_cluster(Operation::kCreate, Audit::kAllowed) ||
        access.allows_topic(Operation::kCreate, *wanted.name))
      missing.push_back(*wanted.name);
    else
      refused[*wanted.name] = ErrorCode::kTopicAuthorizationFailed;
  }
  return missing;
}

// A client that asks for topics by name goes on to their leaders, which are all at one address if there is
// only one broker.
void expect_client(const dispatch::RequestContext& context, MetadataService& service,
                   const MetadataImage& image) {
  if (context.client->works || image.brokers().size() != 1) return;
  const auto& [id, broker] = *image.brokers().begin();
  if (const auto* endpoint = broker->endpoint(context.client->listener); endpoint != nullptr)
    service.unreached.told(context, service.addresses.of(id, *endpoint, *context.client));
}

// Reports the first topics that a client has asked for in vain. After a creation, the response may still
// call the new topics unknown.
void note_unknown_topics(const dispatch::ClientConnection& client, const MetadataResponse& response,
                         bool has_created) {
  constexpr int kMaxNoted = 10;
  int noted = 0;
  for (const auto& topic : response.topics) {
    if (topic.error_code == 0 || !topic.name || is_internal_topic(*topic.name)) continue;
    const ErrorCode error = protocol::error_from_wire(topic.error_code);
    const bool is_invalid =
        error == ErrorCode::kInvalidTopicException || error == ErrorCode::kInvalidReplicationFactor;
    if (!is_invalid && (has_created || error != ErrorCode::kUnknownTopicOrPartition)) continue;
    client.note({.kind = ClientEvent::Kind::kUnknownTopic,
                 .subject = *topic.name,
                 .code = is_invalid ? topic.error_code : 0});
    if (++noted == kMaxNoted) return;
  }
}

MetadataResponse malformed(const MetadataRequest& request) {
  MetadataResponse response;
  response.error_code = static_cast<std::int16_t>(ErrorCode::kInvalidRequest);
  for (const auto& wanted : *request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = wanted.name.value_or("");
    topic.topic_id = wanted.topic_id;
    topic.error_code = static_cast<std::int16_t>(ErrorCode::kInvalidRequest);
  }
  return response;
}

}  // namespace

void handle_metadata(const dispatch::RequestContext& context, MetadataService& service,
                     MetadataRequest&& request, dispatch::Reply<MetadataResponse> reply) {
  if (is_malformed(request, context.api_version)) return reply.send(malformed(request));
  const auto image = service.metadata.get();
  if (request.topics && !request.topics->empty()) expect_client(context, service, *image);
  const Access access(context);
  Errors refused;
  auto missing = to_create(*image, service, access, request, context.api_version, refused);
  if (missing.empty()) {
    const MetadataResponse response =
        answer(service, *image, *context.client, access, context.api_version, request, refused);
    if (request.topics) note_unknown_topics(*context.client, response, false);
    return reply.send(response);
  }
  for (const std::string& topic : missing)
    if (service.note && !is_internal_topic(topic))
      service.note({.kind = ClientEvent::Kind::kCreatedTopic,
                    .subject = topic,
                    .client_id = context.client_id_or_empty(),
                    .host = context.client->peer_address});
  // Another broker may not have opened its new partitions yet. It would refuse the first batch of a producer
  // and accept the second. So the client learns of the topic only when it asks again, as with Apache Kafka.
  auto before = image->brokers().size() > 1 ? image : nullptr;
  service.creator.create(std::move(missing), [&service, access, before = std::move(before),
                                              refused = std::move(refused), client = context.client,
                                              version = context.api_version, request = std::move(request),
                                              reply = std::move(reply)](Errors creation) mutable {
    creation.merge(refused);
    const auto shown = before ? before : service.metadata.get();
    const MetadataResponse response = answer(service, *shown, *client, access, version, request, creation);
    note_unknown_topics(*client, response, true);
    reply.send(response);
  });
}

}  // namespace barnabas::broker
