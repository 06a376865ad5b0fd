// How the brokers of one machine notice each other before their ZooKeeper answers.
#pragma once

#include <string>

#include "client/zookeeper/ensemble.h"
#include "network/unique_socket.h"

namespace barnabas::node {

// Only the brokers of one network namespace can share a ZooKeeper on the loopback interface. At most one of
// them holds the claim to it, until the object or its process ends. The claim is the name of an abstract Unix
// socket, so it needs no common directory and leaves no file. Used by one thread.
class LocalClaim {
 public:
  explicit LocalClaim(const client::zookeeper::Ensemble& ensemble);

  // Returns whether this object holds the claim now. Always false if a server is on another machine.
  bool take();
  bool is_held_by_another() const;

 private:
  std::string name_;  // empty if a server is on another machine
  network::UniqueSocket socket_{-1};
};

}  // namespace barnabas::node
