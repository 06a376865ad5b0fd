// A connection to ZooKeeper, for the options of older stacks that change it directly.
#pragma once

#include <memory>
#include <string>

#include "client/zookeeper/nodes.h"
#include "common/settings/properties.h"
#include "network/io_threads.h"
#include "tools/framework/failure.h"

namespace barnabas::tools {

class ZooKeeperConnection {
 public:
  // `servers` is as in zookeeper.connect. Waits for up to 30 s, or 2 s for localhost; null without an answer.
  // `settings` are those of client/zookeeper/access.h. Throws Failure if they are invalid.
  static std::unique_ptr<ZooKeeperConnection> open(const std::string& servers, const Properties& settings);
  // The same without waiting. Requests fail until there is a connection.
  static std::unique_ptr<ZooKeeperConnection> begin(const std::string& servers, const Properties& settings);

  ZooKeeperConnection(client::zookeeper::Ensemble ensemble, client::zookeeper::Access access);
  ~ZooKeeperConnection();
  ZooKeeperConnection(const ZooKeeperConnection&) = delete;

  client::zookeeper::Nodes nodes() const { return client::zookeeper::Nodes(client_); }

 private:
  network::IoThreads threads_;
  const std::shared_ptr<client::zookeeper::Client> client_;
};

Failure zookeeper_failure(const client::zookeeper::Error& error);
// Call after a change. The next command of a script may depend on it, so the brokers need time to read it.
void wait_for_zookeeper_readers();

}  // namespace barnabas::tools
