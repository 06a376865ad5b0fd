// The ACLs that `kafka-acls --authorizer-properties` has written to ZooKeeper.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "client/zookeeper/acl_nodes.h"
#include "common/result.h"
#include "node/discovery/repeated_read.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::node {

using AclRoots = std::map<std::string, client::zookeeper::Node>;  // those of acl_roots() that exist

// Follows the ACLs, and keeps the last ones while ZooKeeper is away. A copy in the log directory keeps them
// over a restart, because a resource without its ACLs may be open to everybody.
class StackAcls {
 public:
  struct Patience {
    std::chrono::milliseconds usual;
    // Replaces `usual` if there is no copy, and makes it an error if the ACLs are not known by then.
    std::optional<std::chrono::milliseconds> if_required = std::nullopt;
  };

  // Returns when ZooKeeper has answered, or after the time limit. `nodes` must exist until stop(). The
  // error is a sentence for the operator.
  Result<void, std::string> follow(const client::zookeeper::Nodes& nodes, const std::string& log_directory,
                                   Patience patience);
  void stop() { reader_.stop(); }
  const security::OtherAcls& rules() const { return rules_; }

 private:
  std::optional<std::chrono::milliseconds> read(const client::zookeeper::Nodes& nodes);
  std::optional<std::chrono::milliseconds> after_failure(const client::zookeeper::Error& error);
  bool must_restore(const AclRoots& roots) const;
  Result<void, client::zookeeper::Error> restore(const client::zookeeper::Nodes& nodes,
                                                 const client::zookeeper::AclNodes& found);
  // Applies `nodes_` together with `more`.
  void apply(const client::zookeeper::AclNodes& more = {});
  void load();
  void save();
  std::string file() const;
  void warn(std::string text);

  security::OtherAcls rules_;
  std::atomic<bool> is_known_ = false;  // from ZooKeeper or from the copy
  // The reader's thread uses these once it runs.
  std::string directory_;
  client::zookeeper::AclNodes nodes_;
  bool is_saved_ = false;
  // When the roots of `nodes_` were created. Another time shows that ZooKeeper has lost its data.
  std::map<std::string, std::int64_t> created_ms_;
  std::int64_t copied_ms_ = 0;  // when the file was written, which counts if it lacks those times
  bool is_from_file_ = false;   // ZooKeeper has not confirmed `nodes_` since the start
  bool is_mixed_ = false;       // `rules_` has more than `nodes_`
  std::string warning_;         // the last one in the log
  RepeatedRead reader_;
};

}  // namespace barnabas::node
