// The ACLs that `kafka-acls --authorizer-properties` has written to ZooKeeper.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "apps/discovery/repeated_read.h"
#include "client/zookeeper/acl_nodes.h"
#include "common/result.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::apps {

// Follows the ACLs, and keeps the last ones while ZooKeeper is away. A copy in the log directory keeps them
// over a restart, because a resource without its ACLs may be open to everybody.
class StackAcls {
 public:
  // Returns when ZooKeeper has answered, or after `patience`. `nodes` must exist until stop(). The error is
  // a sentence for the operator.
  Result<void, std::string> follow(const client::zookeeper::Nodes& nodes, const std::string& log_directory,
                                   std::chrono::milliseconds patience);
  void stop() { reader_.stop(); }
  const security::OtherAcls& rules() const { return rules_; }

 private:
  std::optional<std::size_t> read(const client::zookeeper::Nodes& nodes);
  void apply(client::zookeeper::AclNodes nodes);
  // Returns false if the copy exists but cannot be read.
  bool load();
  void save();
  std::string file() const;
  void warn(std::string text);

  security::OtherAcls rules_;
  // The reader's thread uses these once it runs.
  std::string directory_;
  client::zookeeper::AclNodes nodes_;
  bool is_saved_ = true;
  std::string warning_;  // the last one in the log
  RepeatedRead reader_;
};

}  // namespace barnabas::apps
