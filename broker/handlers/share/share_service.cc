#include "broker/handlers/share/share_service.h"

#include <functional>
#include <utility>
#include <vector>

namespace barnabas::broker {
namespace {

// The callback of a connection that has opened share sessions.
struct SessionsOfConnection {
  struct Opened {
    std::string group_id;
    std::string member_id;
    std::uint64_t serial = 0;
  };

  void end(const Opened& one) const {
    if (const auto about = service->sessions.close_if(one.group_id, one.member_id, one.serial))
      service->partitions.release(one.group_id, one.member_id, *about);
    if (!service->sessions.has_members(one.group_id)) service->partitions.drop_group(one.group_id);
  }
  void operator()() const {
    for (const Opened& one : opened) end(one);
    if (earlier) earlier();
  }

  ShareService* service;
  std::function<void()> earlier;  // the callback of another handler
  std::vector<Opened> opened = {};
};

}  // namespace

void ShareService::end_session(const std::string& group_id, const std::string& member_id) {
  if (const auto about = sessions.close(group_id, member_id)) partitions.release(group_id, member_id, *about);
}

void ShareService::end_with_connection(const std::shared_ptr<dispatch::ClientConnection>& client,
                                       const std::string& group_id, const std::string& member_id) {
  if (client->on_close.target<SessionsOfConnection>() == nullptr)
    client->on_close = SessionsOfConnection{this, std::move(client->on_close)};
  SessionsOfConnection& own = *client->on_close.target<SessionsOfConnection>();
  // Forgets the sessions that have ended, so that the list is no longer than the limit of sessions.
  std::erase_if(own.opened, [&](const SessionsOfConnection::Opened& one) {
    if (sessions.serial_of(one.group_id, one.member_id) == one.serial) return false;
    own.end(one);
    return true;
  });
  if (const std::uint64_t serial = sessions.serial_of(group_id, member_id); serial != 0)
    own.opened.push_back({group_id, member_id, serial});
}

}  // namespace barnabas::broker
