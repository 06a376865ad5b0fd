// What a ConnectionGroup needs of its connections, whatever they do with the bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "network/connection.h"
#include "network/connection_limits.h"
#include "network/unique_socket.h"

namespace barnabas::network {

class ConnectionGroup;

// An accepted connection. Called on its group's thread. Calls ConnectionGroup::closed() when it has closed.
class GroupMember {
 public:
  virtual ~GroupMember() = default;
  // Called once, when the connection is in its group.
  virtual void open() = 0;
  // Takes no further requests and closes once nothing is outstanding.
  virtual void drain() = 0;
  // Closes the connection if a timeout has passed. `memory_short`: the budget was exhausted when this sweep
  // began.
  virtual void check_timeouts(std::int64_t now_ns, bool memory_short) = 0;
  // Closes immediately. `reason` is logged.
  virtual void close(std::string_view reason) = 0;
};

// Makes the connection for an accepted socket, on the group's thread.
using MemberFactory = std::function<std::shared_ptr<GroupMember>(
    std::shared_ptr<ConnectionGroup> group, UniqueSocket socket, ConnectionInfo info, Admission admission)>;

}  // namespace barnabas::network
