// The users of SCRAM that `kafka-configs --zookeeper` has written below /config/users.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "client/zookeeper/nodes.h"
#include "common/mutex.h"
#include "node/discovery/repeated_read.h"
#include "security/sasl/scram_keys.h"

namespace barnabas::node {

// Follows the users, and keeps the last ones while ZooKeeper is away.
class StackUsers {
 public:
  // Returns when the users are known, or after `patience`. `nodes` must exist until stop().
  void follow(const client::zookeeper::Nodes& nodes, std::chrono::milliseconds patience);
  void stop() { reader_.stop(); }
  // Any thread.
  std::optional<security::ScramKeys> find(security::ScramHash hash, const std::string& user) const;

 private:
  using Users = std::map<std::pair<security::ScramHash, std::string>, security::ScramKeys>;

  std::optional<Users> read(const client::zookeeper::Nodes& nodes);

  mutable Mutex mutex_;
  Users users_ GUARDED_BY(mutex_);
  bool has_warned_ = false;  // the reader's
  RepeatedRead reader_;
};

}  // namespace barnabas::node
