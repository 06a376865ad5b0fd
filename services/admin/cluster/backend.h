// The backend of the HTTP endpoint, for a node and for a proxy. It speaks Kafka's protocol to a cluster.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "client/sender.h"
#include "common/client_events.h"
#include "common/open_connection.h"
#include "common/scheduler.h"
#include "security/authorizer.h"
#include "services/admin/backend.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/damaged_replica.h"

namespace barnabas::client {
class RegistryClient;
}

namespace barnabas::admin::cluster {

// What the protocol cannot tell about the node that has the endpoint. Any thread; no method blocks.
class Node {
 public:
  virtual ~Node() = default;
  virtual std::int32_t id() const = 0;
  // With the active controller; Metadata responses name any broker.
  virtual ClusterInfo cluster() const = 0;
  // Why the node is not ready, as a sentence; empty if it is.
  virtual std::string trouble() const = 0;
  virtual std::future<std::vector<OpenConnection>> connections() const = 0;
  // The latest ones of each kind, the oldest first.
  virtual std::vector<ClientEvent> client_events() const = 0;
  // Sorted by partition.
  virtual std::vector<DamagedReplica> damaged_replicas() const = 0;
  // Whether the cluster is small enough to be sampled before the first request for its history.
  virtual bool is_small() const = 0;
  virtual void metrics(Answer<std::string> answer) const = 0;
  // Null if every user may do everything.
  virtual const security::Authorizer* authorizer() const = 0;
};

// Queues a task on threads that may block.
using RunBlocking = std::function<void(Task)>;
using ListClusters = std::function<void(Answer<std::vector<ClusterInfo>>)>;

struct BackendParts {
  // Null for routes that ask no cluster; then all calls fail.
  std::shared_ptr<client::Sender> sender = nullptr;
  // In a proxy: the same without its filters. `sender` keeps it alive.
  client::Sender* unfiltered = nullptr;
  // Its tasks wait for responses, so the cluster's handlers must not need the same threads.
  RunBlocking run_blocking = {};
  AddressOf address_of = {};
  std::shared_ptr<const Node> node = nullptr;  // null in a proxy
  // Only in a proxy: the name of this virtual cluster, and the list of all.
  std::string name = {};
  ListClusters clusters = {};
  std::chrono::milliseconds history_interval{10'000};
  std::shared_ptr<client::RegistryClient> schemas = nullptr;  // null without a schema registry
};

// Answers come after at most 10 s; for records, 30 s.
std::unique_ptr<BrokerBackend> make_backend(BackendParts parts);

}  // namespace barnabas::admin::cluster
