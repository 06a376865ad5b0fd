#include "broker/access.h"

#include <bit>

#include "broker/authorized_operations.h"

namespace barnabas::broker {
namespace {

// The operations that a type of resource supports.
std::int32_t supported_operations(ResourceType type) {
  switch (type) {
    case ResourceType::kTopic:
      return kTopicOperations;
    case ResourceType::kGroup:
      return kGroupOperations;
    case ResourceType::kCluster:
      return kClusterOperations;
    default:
      return 0;  // no response has the field for these
  }
}

}  // namespace

std::shared_ptr<const Access::Asker> Access::asker_of(const dispatch::RequestContext& context) {
  const security::Subject subject = context.subject();
  const auto asker = std::make_shared<Asker>();
  asker->principal = subject.principal;
  asker->client = context.client;
  asker->request = subject.request;
  return asker;
}

// Only denials that stop a producer or a consumer. Tools try other operations to see whether they may.
void Access::note_denial(Operation operation, ResourceType type, std::string_view name) const {
  constexpr int kMaxNoted = 10;  // of one request
  using enum ClientEvent::Kind;
  const bool looks_up = operation == Operation::kDescribe &&
                        (asker_->request == "Metadata" || asker_->request == "FindCoordinator");
  if (!looks_up && operation != Operation::kRead && operation != Operation::kWrite) return;
  if (asker_->denials++ >= kMaxNoted) return;
  asker_->client->note({.kind = type == ResourceType::kTopic   ? kDeniedTopic
                                : type == ResourceType::kGroup ? kDeniedGroup
                                                               : kDeniedTransaction,
                        .subject = std::string(name),
                        .detail = asker_->principal,
                        .code = static_cast<std::int32_t>(operation)});
}

bool Access::allows_any_topic(Operation operation) const {
  return authorizer_ == nullptr || authorizer_->allows_any(subject(), operation, ResourceType::kTopic);
}

protocol::ErrorCode Access::topic_refusal(Operation operation, const controller::MetadataImage& image,
                                          const Uuid& id, std::string_view name, Audit audit) const {
  if (authorizer_ == nullptr) return protocol::ErrorCode::kNone;
  std::shared_ptr<const controller::TopicImage> topic;
  if (!id.is_zero()) {
    topic = image.topic(id);
    if (topic == nullptr) return protocol::ErrorCode::kUnknownTopicId;
    name = topic->name;
  }
  return allows_topic(operation, name, audit) ? protocol::ErrorCode::kNone
                                              : protocol::ErrorCode::kTopicAuthorizationFailed;
}

std::int32_t Access::operations_on(ResourceType type, std::string_view name) const {
  const std::int32_t supported = supported_operations(type);
  if (authorizer_ == nullptr) return supported;
  std::int32_t authorized = 0;
  for (std::int32_t left = supported; left != 0; left &= left - 1) {
    const auto operation = static_cast<Operation>(std::countr_zero(static_cast<std::uint32_t>(left)));
    if (allows(operation, type, name, Audit::kNone)) authorized |= 1 << static_cast<int>(operation);
  }
  return authorized;
}

std::int32_t Access::cluster_operations() const {
  return allows_cluster(Operation::kDescribe) ? operations_on(ResourceType::kCluster, kClusterResource) : 0;
}

}  // namespace barnabas::broker
