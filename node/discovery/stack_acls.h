// The ACLs that `kafka-acls --authorizer-properties` has written to ZooKeeper.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>
#include <string>

#include "client/zookeeper/acl_nodes.h"
#include "common/result.h"
#include "node/discovery/repeated_read.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::node {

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
  // Call this before making the folders of the ACLs. Their absence shows that ZooKeeper has lost its data.
  void note_missing_folders() { had_no_folders_ = true; }
  const security::OtherAcls& rules() const { return rules_; }

 private:
  std::optional<std::chrono::milliseconds> read(const client::zookeeper::Nodes& nodes);
  std::chrono::milliseconds restore(const client::zookeeper::Nodes& nodes);
  void apply(client::zookeeper::AclNodes nodes);
  void load();
  void save();
  std::string file() const;
  void warn(std::string text);

  security::OtherAcls rules_;
  std::atomic<bool> is_known_ = false;  // from ZooKeeper or from the copy
  std::atomic<bool> had_no_folders_ = false;
  // The reader's thread uses these once it runs.
  std::string directory_;
  client::zookeeper::AclNodes nodes_;
  bool is_saved_ = false;
  bool was_empty_ = false;     // at the last read, although ACLs are known
  bool is_restoring_ = false;  // not all ACLs could be written back yet
  std::string warning_;        // the last one in the log
  RepeatedRead reader_;
};

}  // namespace barnabas::node
