// Where the active controller is, as far as this broker knows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "client/metadata.h"
#include "common/mutex.h"
#include "security/client_security.h"

namespace barnabas::broker {

// Thread-safe. The copy of the metadata log keeps it up to date, because every answer to its fetches names
// the leader of the quorum.
class ControllerLocation {
 public:
  // A node of the quorum from the configuration. The id is -1 with controller.quorum.bootstrap.servers.
  struct Node {
    std::int32_t id = -1;
    client::Address address;
  };
  struct Leader {
    std::int32_t id = -1;
    std::int32_t epoch = 0;
    std::optional<client::Address> address;  // none if the quorum has no leader that can be reached
    bool is_confirmed = false;               // its log continues what this node has seen
  };

  explicit ControllerLocation(std::vector<Node> nodes,
                              std::shared_ptr<const security::ClientSecurity> security = {})
      : security_(std::move(security)), nodes_(std::move(nodes)) {}

  // Of connections to the controllers; null: PLAINTEXT.
  const std::shared_ptr<const security::ClientSecurity>& security() const { return security_; }

  Leader leader() const;
  // Without an address, the one from the configuration applies.
  void found(std::int32_t id, std::int32_t epoch, std::optional<client::Address> address);
  void confirm(client::Address address);
  // Forgets the leader. Those from `epoch` on count again.
  void start_over(std::int32_t epoch);
  // The leader does not answer there, or does not lead any more.
  void lost(const client::Address& address);
  // Another address to ask for the leader, when the configured ones do not lead to it any more.
  void add(client::Address address);
  std::vector<Node> nodes() const;
  // The known nodes in turn, to ask for the leader.
  client::Address next_node();

 private:
  const std::shared_ptr<const security::ClientSecurity> security_;
  mutable Mutex mutex_;
  std::vector<Node> nodes_ GUARDED_BY(mutex_);
  Leader leader_ GUARDED_BY(mutex_);
  std::size_t next_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::broker
