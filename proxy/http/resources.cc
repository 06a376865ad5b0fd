#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/strings/text.h"
#include "network/io_threads.h"
#include "proxy/http/routes.h"
#include "proxy/http/served_cluster.h"
#include "services/admin/api.h"
#include "services/admin/service.h"

namespace barnabas::proxy {
namespace {

using http::RequestPtr;
using http::Responder;

// For the answers of all clusters: shorter than for one, because the slowest delays the others.
constexpr std::chrono::milliseconds kIdentifyTimeout(3'000);

using Clusters = std::vector<std::shared_ptr<ServedCluster>>;

struct Identified {
  std::vector<services::ClusterInfo> clusters;
  std::optional<services::ClusterError> error;  // of a cluster that does not respond
};

// Asks all clusters for their ids. Blocks.
Identified identify(const Clusters& clusters) {
  std::vector<std::pair<ServedCluster*, services::cluster::ClusterSearch>> asked;
  for (const auto& cluster : clusters) {
    services::Requester requester(cluster->own_client(), kIdentifyTimeout);
    requester.tell_stalls(services::Workers::note_stall);
    asked.emplace_back(cluster.get(), services::cluster::ClusterSearch(requester));
  }
  Identified all;
  for (auto& [cluster, pending] : asked) {
    const auto response = pending.get();
    if (!response) {
      all.error = response.error();
      continue;
    }
    services::ClusterInfo info = *response;
    cluster->set_id(info.cluster_id);
    if (std::ranges::find(all.clusters, info.cluster_id, &services::ClusterInfo::cluster_id) !=
        all.clusters.end())
      info.name = cluster->name();
    all.clusters.push_back(std::move(info));
  }
  return all;
}

// A user has only the clusters that have accepted the login; other callers have no realms.
Clusters of_realms(Clusters clusters, const std::vector<std::string>& realms) {
  if (!realms.empty())
    std::erase_if(clusters,
                  [&realms](const auto& one) { return std::ranges::count(realms, one->name()) == 0; });
  return clusters;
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
    for (const auto& cluster : known()) cluster->stop();
    workers_.stop();
    threads_->stop();
  }
  ProxyResources(const ProxyResources&) = delete;

  void handle(const services::Serve& serve, RequestPtr request, Responder responder) {
    const Clusters clusters = of_realms(update(), request->realms);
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
          network::IoThreads::Options{.threads = 1, .name = "proxy-admin"});
    }
    const Clusters before = known();
    Clusters latest;
    for (const auto& cluster : proxy_.clusters()) {
      const auto same = std::ranges::find_if(before, [&](const auto& one) { return one->serves(*cluster); });
      latest.push_back(same != before.end()
                           ? *same
                           : std::make_shared<ServedCluster>(*threads_, workers_, cluster,
                                                             std::bind_front(&ProxyResources::list, this),
                                                             proxy_.certificates()));
    }
    const MutexLock lock(mutex_);
    return clusters_ = std::move(latest);
  }

  Clusters known() const {
    const MutexLock lock(mutex_);
    return clusters_;
  }

  // Blocks.
  services::Outcome<std::vector<services::ClusterInfo>> list(const std::vector<std::string>& realms) const {
    Identified all = identify(of_realms(known(), realms));
    if (all.clusters.empty() && all.error) return unexpected(std::move(*all.error));
    return std::move(all.clusters);
  }

  const Proxy& proxy_;
  std::unique_ptr<network::IoThreads> threads_;  // apart from those of the relay, which must not wait
  services::Workers workers_;
  mutable Mutex mutex_;
  Clusters clusters_ GUARDED_BY(mutex_);
};

}  // namespace

void add_proxy_resources(http::Router& router, const Proxy& proxy) {
  const services::Bind bind = [resources = std::make_shared<ProxyResources>(proxy)](services::Serve own) {
    return [resources, serve = std::move(own)](RequestPtr request, Responder responder) {
      // The proxy itself is ready whatever its clusters do.
      if (request->path == "/readyz" && !request->query_value("topic") && !request->query_value("group"))
        return responder.send({.status = 200, .body = R"({"ready":true,"reason":""})"});
      resources->handle(serve, std::move(request), std::move(responder));
    };
  };
  http::Router table;
  services::add_resource_routes(table, bind);
  services::add_readiness_route(table, bind);
  for (http::Route route : table.routes()) {
    if (!route.path.starts_with("/v3/clusters") && !route.path.contains("{cluster_id}"))
      route.query.push_back({"cluster", "string", "Id or name of the cluster; the first one by default."});
    router.add(std::move(route));
  }
}

}  // namespace barnabas::proxy
