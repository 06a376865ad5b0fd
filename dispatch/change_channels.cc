#include "dispatch/change_channels.h"

#include <algorithm>

#include "common/monitoring/client_events.h"
#include "common/strings/text.h"

namespace barnabas::dispatch {
namespace {

bool carries_changes(std::string_view client_id) {
  return is_of_node(client_id) && (client_id.ends_with("-forwarding") || client_id.ends_with("-changes"));
}

// A client id proves nothing, so another user or machine is another sender.
std::string sender_of(const ClientConnection& client, std::string_view client_id) {
  return concat(client.peer_address, " ", client.local_port, " ", client.principal, " ", client_id);
}

}  // namespace

void ChangeChannels::add(const ClientConnection& client, std::string_view client_id, std::uint64_t number) {
  if (!carries_changes(client_id)) return;
  const MutexLock lock(mutex_);
  std::uint64_t& latest = latest_[sender_of(client, client_id)];
  latest = std::max(latest, number);
}

bool ChangeChannels::is_given_up(const ClientConnection& client, std::string_view client_id,
                                 std::uint64_t number) {
  if (!carries_changes(client_id)) return false;
  const MutexLock lock(mutex_);
  const auto found = latest_.find(sender_of(client, client_id));
  return found != latest_.end() && number < found->second;
}

void ChangeChannels::forget(std::uint64_t number) {
  const MutexLock lock(mutex_);
  std::erase_if(latest_, [number](const auto& one) { return one.second == number; });
}

}  // namespace barnabas::dispatch
