// ZooKeeper as the third party of two controllers.
#pragma once

#include <memory>

#include "client/zookeeper/client.h"
#include "common/mutex.h"
#include "controller/quorum/arbiter.h"

namespace barnabas::node {

// Keeps the state as JSON in /barnabas/arbiter-CLUSTER_ID. Any thread; must outlive the client's callbacks.
class ZooKeeperArbiter final : public controller::Arbiter {
 public:
  // Without a client, every update fails. No earlier update calls back after use(nullptr).
  void use(std::shared_ptr<client::zookeeper::Client> client);
  void update(const std::string& cluster_id, Rule rule, Done done) override;

 private:
  void finish(Done& done, std::optional<controller::ArbiterState> state);

  Mutex finishing_;
  std::atomic<std::shared_ptr<client::zookeeper::Client>> client_;
};

}  // namespace barnabas::node
