// The rights of a user of the HTTP endpoint.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "security/authorizer.h"
#include "services/admin/backend.h"

namespace barnabas::admin::cluster {

// Any thread. Cheap to copy into answers, which may be the last that needs it. The authorizer outlives it.
class Rights {
 public:
  using Audit = security::Audit;
  using Operation = security::Operation;
  using ResourceType = security::ResourceType;

  Rights(const security::Authorizer& authorizer, User user)
      : authorizer_(authorizer), user_(std::make_shared<const User>(std::move(user))) {}

  bool topic(Operation operation, std::string_view name, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kTopic, name, audit);
  }
  bool group(Operation operation, std::string_view id, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kGroup, id, audit);
  }
  bool cluster(Operation operation, Audit audit = Audit::kAll) const {
    return allows(operation, ResourceType::kCluster, "kafka-cluster", audit);
  }
  // For what is only left out of an answer.
  bool sees(const TopicPartition& partition) const { return sees_topic(partition.topic); }
  bool sees_topic(std::string_view name) const { return topic(Operation::kDescribe, name, Audit::kAllowed); }
  bool sees_group(std::string_view id) const { return group(Operation::kDescribe, id, Audit::kAllowed); }

  bool allows(Operation operation, ResourceType type, std::string_view name, Audit audit) const {
    return authorizer_.allows({user_->principal, user_->address, "Http"}, operation, type, name, audit);
  }

 private:
  const security::Authorizer& authorizer_;
  std::shared_ptr<const User> user_;
};

}  // namespace barnabas::admin::cluster
