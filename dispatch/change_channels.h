// A broker passes changes to the controller on one connection, and repeats them on a new one when that seems
// broken. A late request on the old connection could then undo a newer change, so it must not be served.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "common/mutex.h"
#include "dispatch/request_context.h"

namespace barnabas::dispatch {

// Any thread. Later connections have higher numbers.
class ChangeChannels {
 public:
  // Call this once for a connection, after its login.
  void add(const ClientConnection& client, std::string_view client_id, std::uint64_t number);
  // Whether the sender of a request with this client id has gone over to a later connection.
  bool is_given_up(const ClientConnection& client, std::string_view client_id, std::uint64_t number);
  void forget(std::uint64_t number);

 private:
  Mutex mutex_;
  std::map<std::string, std::uint64_t> latest_ GUARDED_BY(mutex_);  // by sender
};

}  // namespace barnabas::dispatch
