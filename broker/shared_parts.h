// What the broker role and the controller role of a node have in common.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "broker/advertised_addresses.h"
#include "broker/authorization.h"
#include "broker/client_quotas.h"
#include "broker/cluster/counted_servers.h"
#include "broker/cluster/quorum_contact.h"
#include "broker/configs/listeners.h"
#include "broker/configs/live_configs.h"
#include "broker/metadata_cache.h"
#include "broker/metrics/client_software.h"
#include "broker/metrics/request_metrics.h"
#include "broker/telemetry/client_metrics.h"
#include "broker/unreached_addresses.h"
#include "common/clock.h"
#include "common/monitoring/client_steps.h"
#include "common/monitoring/metrics.h"
#include "common/random.h"
#include "controller/controller.h"
#include "dispatch/api_table.h"
#include "dispatch/request_log.h"
#include "network/io_threads.h"
#include "security/settings.h"
#include "storage/directories/log_manager.h"
#include "storage/remote/object_store.h"

namespace barnabas::broker {

// Dependencies of a node. All must outlive the node and the last callback of its threads.
struct NodeEnvironment {
  storage::FileSystem& files;
  const Clock& clock;
  Random& random;
  network::IoThreads& scheduler;  // and the connections to other nodes
  MetricsRegistry& metrics;
  // Of connections to other brokers and to controllers; null: PLAINTEXT.
  std::shared_ptr<const security::ClientSecurity> broker_security = {};
  std::shared_ptr<const security::ClientSecurity> controller_security = {};
  std::size_t log_files_max = 8000;       // maximum number of file descriptors that the logs keep open
  std::size_t response_files_max = 8000;  // and that unsent responses keep open
  // Ends the process immediately, for the given reason. If empty, the node continues without the failed
  // directories.
  std::function<void(const std::string& reason)> halt = {};
  // Where the test controls have emptied a partition, or 0. Empty without the controls. Any thread.
  std::function<std::int64_t(const Uuid& topic_id, std::int32_t partition)> emptied_below = {};
  std::shared_ptr<storage::ObjectStore> object_store = {};  // null without tiered storage
  std::shared_ptr<security::CertificateWatch> certificates = std::make_shared<security::CertificateWatch>();
};

struct NodeIdentity {
  std::int32_t node_id = 1;
  std::string cluster_id;  // empty: read from the log directories, or generated
  std::string host_name;   // registered for listeners without an advertised host
};

// Outlives both roles, whose waiting replies refer to it. Any thread; only the start changes `identity`.
struct SharedParts {
  // `live` contains the static configuration and outlives the object. `bound` has the actual ports.
  SharedParts(const NodeEnvironment& given, LiveConfigs& live, NodeIdentity own, ListenerSettings bound);

  // False with process.roles=controller: the node keeps the metadata of other brokers and has no partitions.
  bool is_broker() const { return !listeners.broker.empty(); }
  // The endpoint that this node registers for an advertised listener.
  controller::Endpoint registered(const ListenerEndpoint& endpoint) const;
  // Adds the APIs that every listener has: logins, and ApiVersions with the features of `features`.
  void add_connection_apis(dispatch::ApiTable& apis, const MetadataCache& features);
  // Adds the event to `client_events`, with the current time.
  void note(ClientEvent event);

  const NodeEnvironment environment;
  LiveConfigs& configs;
  NodeIdentity identity;
  const ListenerSettings listeners;
  AdvertisedAddresses addresses;
  ClientEvents client_events{128};  // except those of the coordinators
  const std::shared_ptr<ClientSteps> client_steps = std::make_shared<ClientSteps>();
  UnreachedAddresses unreached;
  MetadataCache metadata;       // as the broker role has applied it
  Authorization authorization;  // by `metadata`
  dispatch::RequestLog request_log;
  RequestMetrics request_metrics;
  QuorumTraffic quorum_traffic;
  QuorumContact quorum_contact;
  ClientQuotas client_quotas;
  ClientMetrics client_metrics;
  ClientSoftware client_software;
  storage::LogManager logs;
};

}  // namespace barnabas::broker
