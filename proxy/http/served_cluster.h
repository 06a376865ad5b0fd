// A virtual cluster as the callers of the HTTP endpoint see it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "client/cluster.h"
#include "common/mutex.h"
#include "proxy/virtual_cluster.h"
#include "services/admin/api.h"
#include "services/admin/service.h"

namespace barnabas::proxy {

// Has a service for each caller, whose requests pass the filters and reach the brokers as those of a Kafka
// client with the same principal. Any thread, except that of the clients.
class ServedCluster : public std::enable_shared_from_this<ServedCluster> {
 public:
  // The clusters with these names; all for none. Blocks.
  using ListClusters = std::function<services::Outcome<std::vector<services::ClusterInfo>>(
      const std::vector<std::string>& names)>;
  ServedCluster(network::IoThreads& threads, services::Workers& workers,
                std::shared_ptr<VirtualCluster> cluster, ListClusters clusters,
                const security::CertificateWatch& endpoint_certificates);

  const std::string& name() const { return cluster_->settings().name; }
  // Whether it has the current rules of this cluster.
  bool serves(const VirtualCluster& cluster) const { return cluster.filters() == filters_; }
  client::Cluster& own_client() const { return *client_; }

  // The id that the upstream had last time; empty: not known yet.
  std::string id() const;
  void set_id(const std::string& id);

  // The object lives until the response is sent, with all its parts.
  void handle(const services::Serve& serve, http::RequestPtr request, http::Responder responder);
  // Stops its clients.
  void stop();

 private:
  using Caller =
      std::tuple<std::string, std::string, std::vector<std::string>>;  // principal, address, realms

  // Null if the brokers have no login for the caller.
  std::shared_ptr<services::Service> service_for(const http::Request& request);
  std::shared_ptr<client::Cluster> client_of(const std::string& user) REQUIRES(mutex_);
  std::shared_ptr<client::Cluster> open_client(
      std::shared_ptr<const security::ClientSecurity> security) const;
  std::shared_ptr<client::Sender> filtered(std::shared_ptr<client::Cluster> upstream,
                                           const Requester& who) const;

  network::IoThreads& threads_;
  services::Workers& workers_;
  const security::CertificateWatch& endpoint_certificates_;
  const std::shared_ptr<VirtualCluster> cluster_;
  const std::shared_ptr<FilterChain> filters_ = cluster_->filters();
  const std::shared_ptr<client::Cluster> client_;  // with the proxy's own login
  const std::shared_ptr<client::RegistryClient> schemas_;
  const ListClusters list_clusters_;
  mutable Mutex mutex_;
  std::map<Caller, std::shared_ptr<services::Service>> services_ GUARDED_BY(mutex_);
  // For upstream_identities.
  std::map<std::shared_ptr<const UpstreamCredentials>, std::shared_ptr<client::Cluster>> clients_
      GUARDED_BY(mutex_);
  std::string id_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::proxy
