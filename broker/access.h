// What the client of a request may do, by Kafka's access control lists.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "controller/image/metadata_image.h"
#include "dispatch/request_context.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

using security::Audit;
using security::Operation;
using security::ResourceType;

// The name of the only resource of its type.
inline constexpr std::string_view kClusterResource = "kafka-cluster";

// Cheap to copy, also into callbacks on other threads.
class Access {
 public:
  explicit Access(const dispatch::RequestContext& context)
      : authorizer_(context.authorizer), asker_(authorizer_ == nullptr ? nullptr : asker_of(context)) {}

  // False without an authorizer: the client may do everything.
  bool is_limited() const { return authorizer_ != nullptr; }
  // See Authorizer::version.
  std::uint64_t version() const { return is_limited() ? authorizer_->version() : 0; }

  bool allows_topic(Operation operation, std::string_view name, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kTopic, name, audit);
  }
  bool allows_group(Operation operation, std::string_view id, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kGroup, id, audit);
  }
  bool allows_transaction(Operation operation, std::string_view id, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kTransactionalId, id, audit);
  }
  bool allows_cluster(Operation operation, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kCluster, kClusterResource, audit);
  }
  // Whether the client may do this with at least one topic (KIP-679).
  bool allows_any_topic(Operation operation) const;

  // Why the client may not use a topic that it names by `id`, or by `name` if the id is zero:
  // TOPIC_AUTHORIZATION_FAILED, or UNKNOWN_TOPIC_ID if there is no such topic; else NONE.
  protocol::ErrorCode topic_refusal(Operation operation, const controller::MetadataImage& image,
                                    const Uuid& id, std::string_view name, Audit audit = Audit::kAll) const;

  // The authorized operations as the bit field of KIP-430: bit n stands for the operation with code n.
  std::int32_t operations_on(ResourceType type, std::string_view name) const;
  // 0 for a client that may not describe the cluster.
  std::int32_t cluster_operations() const;

 private:
  struct Asker {
    std::string principal;
    std::shared_ptr<const dispatch::ClientConnection> client;
    std::string_view request;
    mutable std::atomic<int> denials = 0;
  };
  static std::shared_ptr<const Asker> asker_of(const dispatch::RequestContext& context);
  security::Subject subject() const {
    return {asker_->principal, asker_->client->peer_address, asker_->request};
  }
  bool allows(Operation operation, ResourceType type, std::string_view name, Audit audit) const {
    if (authorizer_ == nullptr || authorizer_->allows(subject(), operation, type, name, audit)) return true;
    if (audit == Audit::kAll) note_denial(operation, type, name);
    return false;
  }
  void note_denial(Operation operation, ResourceType type, std::string_view name) const;

  const security::Authorizer* authorizer_;
  std::shared_ptr<const Asker> asker_;  // null without an authorizer
};

}  // namespace barnabas::broker
