// The rights that routes need, and those that their users have.
#pragma once

#include <optional>
#include <string_view>

#include "network/http/message.h"
#include "security/authorizer.h"

namespace barnabas::services {

using security::Audit;
using security::Operation;
using security::ResourceType;

inline constexpr std::string_view kClusterResource = "kafka-cluster";

// The ACL that a route needs. The resource is the cluster, or the one of this type that the path names.
struct Right {
  std::optional<Operation> operation = {};
  ResourceType type = ResourceType::kCluster;
  bool or_on_cluster = false;  // the same operation on the cluster is enough, too
  bool is_for_each = false;    // see kRightForEach

  std::string_view resource(const http::Request& request) const;
};
// The route shows only what Kafka tells every user.
inline constexpr Right kNoRight;
// The resources are in the query, in the body or in a list, so the route's function checks each of them.
inline constexpr Right kRightForEach{.is_for_each = true};
inline constexpr Right kDescribeTopic{Operation::kDescribe, ResourceType::kTopic};
inline constexpr Right kDescribeGroup{Operation::kDescribe, ResourceType::kGroup};
inline constexpr Right kReadTopic{Operation::kRead, ResourceType::kTopic};
inline constexpr Right kReadGroup{Operation::kRead, ResourceType::kGroup};
inline constexpr Right kWriteTopic{Operation::kWrite, ResourceType::kTopic};

// What the user of a request may do: as much as over Kafka's protocol. Any thread.
class Rights {
 public:
  // Without an authorizer or without a user, everything is allowed. The authorizer outlives the object.
  Rights(const security::Authorizer* authorizer, const http::Request& request)
      : authorizer_(request.user.empty() ? nullptr : authorizer),
        user_(request.user),
        address_(request.address) {}

  bool are_limited() const { return authorizer_ != nullptr; }
  bool allows(Operation operation, ResourceType type, std::string_view name, Audit audit = Audit::kAll) const;
  bool allows(const Right& right, std::string_view name) const;
  // For what is only left out of a list.
  bool sees(ResourceType type, std::string_view name) const {
    return allows(Operation::kDescribe, type, name, Audit::kAllowed);
  }

 private:
  const security::Authorizer* authorizer_;
  std::string user_, address_;
};

}  // namespace barnabas::services
