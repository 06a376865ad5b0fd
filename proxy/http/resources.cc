#include "proxy/http/resources.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/registry/registry_client.h"
#include "common/mutex.h"
#include "common/text.h"
#include "network/io_threads.h"
#include "proxy/http/filtered_sender.h"
#include "services/admin/api.h"
#include "services/admin/service.h"

namespace barnabas::proxy {
namespace {

using http::RequestPtr;
using http::Responder;
using ListClusters = decltype(admin::ServiceParts::clusters);

// For the answers of all clusters: shorter than for one, because the slowest delays the others.
constexpr std::chrono::milliseconds kIdentifyTimeout(3'000);
// Of HTTP clients, whose services are kept.
constexpr std::size_t kAddressesMax = 64;

// A virtual cluster with its services. Any thread, except that of the client.
class ServedCluster : public std::enable_shared_from_this<ServedCluster> {
 public:
  ServedCluster(network::IoThreads& threads, admin::Workers& workers, std::shared_ptr<VirtualCluster> cluster,
                ListClusters clusters)
      : threads_(threads),
        workers_(workers),
        cluster_(std::move(cluster)),
        client_(open_client(threads, cluster_->settings())),
        list_clusters_(std::move(clusters)) {}

  const std::string& name() const { return cluster_->settings().name; }
  const VirtualCluster* cluster() const { return cluster_.get(); }
  client::Cluster* client() const { return client_.get(); }

  // The id that the upstream had last time; empty: not known yet.
  std::string id() const {
    const MutexLock lock(mutex_);
    return id_;
  }
  void set_id(const std::string& id) {
    const MutexLock lock(mutex_);
    id_ = id;
  }

  // Lives until the response is sent, with all its parts.
  void handle(const admin::Serve& serve, RequestPtr request, Responder responder) {
    const std::shared_ptr<admin::Service> service = service_for(request->address);
    Responder keeping([self = shared_from_this(), service,
                       responder = std::move(responder)](http::Response response) mutable {
      if (response.more)
        response.more = [self, service, more = std::move(response.more)](http::PartSink sink) {
          more(std::move(sink));
        };
      responder.send(std::move(response));
    });
    serve(*service, std::move(request), std::move(keeping));
  }

 private:
  // Filters decide by the client's address, so each address then has a service.
  std::shared_ptr<admin::Service> service_for(const std::string& address) {
    const bool is_filtered = cluster_->filters().is_configured();
    const std::string key = is_filtered ? address : "";
    const MutexLock lock(mutex_);
    if (const auto found = services_.find(key); found != services_.end()) return found->second;
    if (services_.size() == kAddressesMax) services_.erase(services_.begin());
    const std::string& registry = cluster_->settings().filters.schema_registry;
    return services_[key] = std::make_shared<admin::Service>(admin::ServiceParts{
               .sender = is_filtered ? filtered_client(address) : client_,
               .unfiltered = client_.get(),
               .workers = &workers_,
               .address_of = [&addresses = cluster_->brokers()](
                                 std::int32_t id,
                                 const client::Address& own) { return addresses.advertise(id, own); },
               .name = name(),
               .clusters = list_clusters_,
               .schemas = registry.empty()
                              ? nullptr
                              : std::make_shared<client::RegistryClient>(admin::Workers::stepping_aside(
                                    client::registry_transport(registry).value()))});
  }

  std::shared_ptr<client::Sender> filtered_client(const std::string& address) const {
    // It may be the last owner of the client and the cluster, which cannot be stopped on an I/O thread.
    return std::shared_ptr<FilteredSender>(
        new FilteredSender(client_, {cluster_, &cluster_->filters()}, address),
        [&threads = threads_](FilteredSender* sender) {
          threads.run_blocking([ended = std::unique_ptr<FilteredSender>(sender)] {});
        });
  }

  static std::shared_ptr<client::Cluster> open_client(network::IoThreads& threads,
                                                      const ClusterSettings& settings) {
    // The cluster itself has read the same file already.
    auto security = read_upstream_security(settings);
    return std::make_shared<client::Cluster>(
        threads, threads.shared_loop(0),
        client::ClusterOptions{.bootstrap_servers = settings.bootstrap_servers,
                               .client_id = std::string(kHttpClientId),
                               .connect_timeout = std::chrono::milliseconds(2'000),
                               .metadata_timeout = std::chrono::milliseconds(5'000),
                               .security = security ? std::move(*security) : nullptr});
  }

  network::IoThreads& threads_;
  admin::Workers& workers_;
  const std::shared_ptr<VirtualCluster> cluster_;
  const std::shared_ptr<client::Cluster> client_;
  const ListClusters list_clusters_;
  mutable Mutex mutex_;
  std::map<std::string, std::shared_ptr<admin::Service>> services_ GUARDED_BY(mutex_);  // by address
  std::string id_ GUARDED_BY(mutex_);
};

using Clusters = std::vector<std::shared_ptr<ServedCluster>>;

struct Identified {
  std::vector<admin::ClusterInfo> clusters;
  std::optional<admin::ClusterError> error;  // of a cluster that does not respond
};

// Asks all clusters for their ids. Blocks.
Identified identify(const Clusters& clusters) {
  std::vector<std::pair<ServedCluster*, admin::cluster::ClusterSearch>> asked;
  for (const auto& cluster : clusters) {
    admin::Requester requester(*cluster->client(), kIdentifyTimeout);
    requester.tell_stalls(admin::Workers::note_stall);
    asked.emplace_back(cluster.get(), admin::cluster::ClusterSearch(requester));
  }
  Identified all;
  for (auto& [cluster, pending] : asked) {
    const auto response = pending.get();
    if (!response) {
      all.error = response.error();
      continue;
    }
    admin::ClusterInfo info = *response;
    cluster->set_id(info.cluster_id);
    if (std::ranges::find(all.clusters, info.cluster_id, &admin::ClusterInfo::cluster_id) !=
        all.clusters.end())
      info.name = cluster->name();
    all.clusters.push_back(std::move(info));
  }
  return all;
}

// Null if it is not known yet which cluster has the id.
std::shared_ptr<ServedCluster> find(const Clusters& clusters, const std::string& id_or_name) {
  if (clusters.size() == 1) return clusters.front();  // its routes check the id
  const auto named = std::ranges::find(clusters, id_or_name, [](const auto& one) { return one->name(); });
  if (named != clusters.end()) return *named;
  const auto known = std::ranges::find(clusters, id_or_name, [](const auto& one) { return one->id(); });
  return known == clusters.end() ? nullptr : *known;
}

// Passes each request to the cluster that it names. Call it on the HTTP server's thread. Clients and threads
// start with the first request.
class ProxyResources {
 public:
  explicit ProxyResources(const Proxy& proxy) : proxy_(proxy) {}
  ~ProxyResources() {
    if (!threads_) return;
    for (const auto& cluster : known()) cluster->client()->stop();
    workers_.stop();
    threads_->stop();
  }
  ProxyResources(const ProxyResources&) = delete;

  void handle(const admin::Serve& serve, RequestPtr request, Responder responder) {
    const Clusters clusters = update();
    if (clusters.empty()) return responder.send(http::error_response(404, "The proxy serves no cluster."));
    const auto in_path = request->parameters.find("cluster_id");
    const auto wanted = in_path == request->parameters.end() ? request->query_value("cluster")
                                                             : std::optional(in_path->second);
    if (!wanted) return clusters.front()->handle(serve, std::move(request), std::move(responder));
    if (const auto found = find(clusters, *wanted))
      return found->handle(serve, std::move(request), std::move(responder));
    workers_.run([clusters, wanted = *wanted, serve, request = std::move(request),
                  responder = std::move(responder)]() mutable {
      const Identified all = identify(clusters);
      if (const auto found = find(clusters, wanted))
        return found->handle(serve, std::move(request), std::move(responder));
      if (all.error) return responder.send(http::error_response(503, 50003, all.error->message));
      responder.send(http::error_response(404, concat("Cluster ", wanted, " cannot be found.")));
    });
  }

 private:
  // Follows the proxy, whose clusters change when it reads its settings again.
  Clusters update() {
    if (!threads_) {
      threads_ = std::make_unique<network::IoThreads>(
          network::IoThreads::Options{.threads = 1, .blocking_threads = 2, .name = "proxy-admin"});
    }
    const Clusters before = known();
    Clusters latest;
    for (const auto& cluster : proxy_.clusters()) {
      const auto same =
          std::ranges::find(before, cluster.get(), [](const auto& one) { return one->cluster(); });
      latest.push_back(same != before.end() ? *same
                                            : std::make_shared<ServedCluster>(*threads_, workers_, cluster,
                                                                              [this] { return list(); }));
    }
    const MutexLock lock(mutex_);
    return clusters_ = std::move(latest);
  }

  Clusters known() const {
    const MutexLock lock(mutex_);
    return clusters_;
  }

  // Blocks.
  admin::Outcome<std::vector<admin::ClusterInfo>> list() const {
    Identified all = identify(known());
    if (all.clusters.empty() && all.error) return unexpected(std::move(*all.error));
    return std::move(all.clusters);
  }

  const Proxy& proxy_;
  std::unique_ptr<network::IoThreads> threads_;  // apart from those of the relay, which must not wait
  admin::Workers workers_;
  mutable Mutex mutex_;
  Clusters clusters_ GUARDED_BY(mutex_);
};

}  // namespace

void add_proxy_resources(http::Router& router, const Proxy& proxy) {
  const admin::Bind bind = [resources = std::make_shared<ProxyResources>(proxy)](admin::Serve own) {
    return [resources, serve = std::move(own)](RequestPtr request, Responder responder) {
      // The proxy itself is ready whatever its clusters do.
      if (request->path == "/readyz" && !request->query_value("topic") && !request->query_value("group"))
        return responder.send({.status = 200, .body = R"({"ready":true,"reason":""})"});
      resources->handle(serve, std::move(request), std::move(responder));
    };
  };
  http::Router table;
  admin::add_resource_routes(table, bind);
  admin::add_readiness_route(table, bind);
  for (http::Route route : table.routes()) {
    if (!route.path.starts_with("/v3/clusters") && !route.path.contains("{cluster_id}"))
      route.query.push_back({"cluster", "string", "Id or name of the cluster; the first one by default."});
    router.add(std::move(route));
  }
}

}  // namespace barnabas::proxy
