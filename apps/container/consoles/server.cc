#include "apps/container/consoles/server.h"

#include <chrono>
#include <cstdlib>
#include <deque>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "apps/container/consoles/inputs.h"
#include "apps/passwords.h"
#include "apps/stop_signals.h"
#include "client/registry/registry_client.h"
#include "common/encoding/json.h"
#include "common/host_port.h"
#include "common/logging.h"
#include "common/settings/properties.h"
#include "common/settings/settings_reader.h"
#include "common/strings/text.h"
#include "network/http/access.h"
#include "network/http/gate.h"
#include "network/http/message.h"
#include "network/http/router.h"
#include "network/http/server.h"
#include "services/admin/api.h"
#include "services/admin/cluster/sampling/watch.h"
#include "services/console/routes.h"
#include "tools/admin/foreign_cluster.h"
#include "tools/admin/settings.h"
#include "tools/framework/failure.h"

namespace barnabas::apps::consoles {
namespace {

using Json = json::Value;
using http::RequestPtr;
using http::Responder;

const Logger console_logger("apps.Console");

// With the names that the pages use.
constexpr std::pair<Changes, std::string_view> kChangeNames[] = {
    {kCreateTopics, "create-topics"}, {kDeleteTopics, "delete-topics"},
    {kAlterTopics, "topics"},         {kWriteRecords, "records"},
    {kAlterGroups, "groups"},         {kAddSchemas, "schemas"},
    {kAlterBrokers, "brokers"},       {kAlterAcls, "acls"},
    {kAlterQuotas, "quotas"},         {kAlterUsers, "users"}};

constexpr std::string_view kUp = R"({"status":"UP"})", kHttpOk = R"({"isHttpOk":true})";
// The health routes of all products, with their bodies. They say only that the console runs.
constexpr std::pair<std::string_view, std::string_view> kProbes[] = {
    {"/readyz", R"({"ready":true,"reason":""})"},
    {"/livez", R"({"alive":true})"},
    {"/actuator", "{}"},
    {"/actuator/info", "{}"},
    {"/actuator/health", kUp},
    {"/actuator/health/liveness", kUp},
    {"/actuator/health/readiness", kUp},
    {"/health_check", kUp},
    {"/health", kUp},
    {"/health/liveness", kUp},
    {"/health/readiness", kUp},
    {"/admin/health", kHttpOk},
    {"/admin/startup", kHttpOk}};

http::Handler answering(http::Response response) {
  return
      [response = std::move(response)](const RequestPtr&, Responder responder) { responder.send(response); };
}

// Locations are relative, so that a reverse proxy may add a prefix.
http::Handler leading_to(const std::string& location) {
  return answering({.status = 302,
                    .body = concat("The console is at ", location, ".\n"),
                    .content_type = "text/plain",
                    .headers = {{"Location", location}}});
}

void show_root(const RequestPtr& request, Responder responder) {
  if (services::console::wants_page(*request)) return responder.send(services::console::redirect());
  responder.send({.body = R"({"kind":"BarnabasConsole"})", .headers = {{"Vary", "Accept"}}});
}

// Unlike a tool, the console keeps the servers whose names do not resolve yet.
tools::AdminSettings connection_of(const Cluster& cluster) {
  Properties properties = tools::client_properties(cluster.client, tools::ClientKind::kAdmin);
  std::erase_if(properties, [](const auto& one) { return one.first == "bootstrap.servers"; });
  tools::AdminSettings settings =
      tools::connection_settings(properties, "127.0.0.1:9092", tools::ClientKind::kAdmin);
  settings.bootstrap_servers.clear();
  for (std::string server : split(*find_property(cluster.client, "bootstrap.servers"), ',')) {
    if (server.empty()) continue;
    if (server.contains("://")) server.erase(0, server.find("://") + 3);
    const auto address = parse_host_port(server);
    if (!address || address->host.empty())
      throw Refusal(
          concat("The bootstrap server '", server, "' of ", cluster.name, " is not like HOST:PORT"));
    settings.bootstrap_servers.push_back({address->host, address->port});
  }
  if (settings.bootstrap_servers.empty())
    throw Refusal(concat("The cluster ", cluster.name, " has no bootstrap servers"));
  return settings;
}

client::RegistryTransport transport_of(const Cluster& cluster) {
  if (find_property(cluster.registry, "schema.registry.url") == nullptr) return nullptr;
  auto transport = client::registry_transport(security::SettingLookup(SettingsReader(cluster.registry)));
  if (!transport) throw Refusal(concat(cluster.name, ": ", transport.error()));
  return std::move(*transport);
}

// The routes of all clusters. Its handlers run on the HTTP server's thread, and it outlives the servers.
class Site {
 public:
  explicit Site(const Settings& settings) : settings_(settings) {
    for (const Cluster& cluster : settings.clusters) {
      clusters_.emplace_back(connection_of(cluster), "barnabas-console", std::chrono::seconds(10),
                             transport_of(cluster), cluster.name);
      clusters_.back().service().watch->begin();
    }
    for (const auto& [path, body] : kProbes) {
      add(probes_, http::open_route(path, answering({.body = std::string(body)})));
      add(all_, http::open_route(path, answering({.body = std::string(body)})));
    }
    add_pages();
    add_cluster_routes();
  }

  const http::Router& all() const { return all_; }
  const http::Router& probes() const { return probes_; }

 private:
  // Adds the route with and without the context path, since a reverse proxy may have removed that.
  void add(http::Router& router, http::Route route) {
    const std::string& prefix = settings_.context_path;
    if (!prefix.empty()) {
      http::Route longer = route;
      longer.path = paths_.emplace_back(concat(prefix, route.path));
      longer.handler = [&prefix, handler = route.handler](const RequestPtr& request, Responder responder) {
        auto inner = std::make_shared<http::Request>(*request);
        inner->path.erase(0, prefix.size());
        inner->base_url += prefix;
        handler(std::move(inner), std::move(responder));
      };
      router.add(std::move(longer));
    }
    // With the context path /console, the routes would hide each other.
    if (prefix.empty() || !concat(route.path, "/").starts_with(prefix + "/")) router.add(std::move(route));
  }

  void add_pages() {
    http::Router pages;
    services::console::add_routes(pages);
    for (const http::Route& route : pages.routes()) add(all_, route);
    add(all_, http::open_route("/", show_root));
    // The first pages of AKHQ, kafka-ui and Redpanda Console, for bookmarks and health checks.
    for (const std::string_view path : {"/ui", "/api", "/overview"})
      add(all_, http::open_route(path, leading_to("console/")));
    add(all_, http::open_route("/ui/", leading_to("../console/")));
    if (const std::string& path = settings_.context_path; !path.empty())
      all_.add(http::open_route(path, leading_to(concat(".", path.substr(path.rfind('/')), "/console/"))));
    add(all_,
        {.method = "GET", .path = "/api/clusters", .handler = std::bind_front(&Site::list_clusters, this)});
  }

  void add_cluster_routes() {
    http::Router table;
    services::add_resource_routes(table, [this](services::Serve serve) -> http::Handler {
      return [this, serve = std::move(serve)](const RequestPtr& request, Responder responder) {
        serve(clusters_[*index_of(*request)].service(), request, std::move(responder));
      };
    });
    for (http::Route route : table.routes()) {
      if (route.path == "/v3/clusters" && clusters_.size() > 1) continue;  // it would list only one
      if (!route.path.contains("{cluster_id}"))
        route.query.push_back({"cluster", "string", "The name of the cluster; the first one by default."});
      route.handler = [this, change = change_of(route.method, route.path), handler = route.handler](
                          const RequestPtr& request, Responder responder) {
        if (auto refusal = check(*request, change)) return responder.send(std::move(*refusal));
        handler(request, std::move(responder));
      };
      add(all_, std::move(route));
    }
  }

  std::optional<std::size_t> index_of(const http::Request& request) const {
    const auto in_path = request.parameters.find("cluster_id");
    const bool is_in_path = in_path != request.parameters.end();
    if (is_in_path && clusters_.size() == 1) return 0;  // its routes also take the id, and check it
    const auto name = is_in_path ? std::optional(in_path->second) : request.query_value("cluster");
    for (std::size_t at = 0; at < clusters_.size(); ++at)
      if (!name || settings_.clusters[at].name == *name) return at;
    return std::nullopt;
  }

  // Without a login, it includes what a user could do after one.
  Changes offered_to(const std::string& principal) const {
    if (!principal.empty()) return settings_.users.at(principal);
    Changes changes = settings_.anonymous.value_or(0);
    for (const auto& [user, own] : settings_.users) changes |= own;
    return changes;
  }

  std::optional<http::Response> check(const http::Request& request, Changes change) const {
    const auto index = index_of(request);
    if (!index) return http::error_response(404, "The console has no cluster of that name.");
    if (!http::changes_something(request.method)) return std::nullopt;
    if ((change & settings_.clusters[*index].changes & offered_to(request.user)) == 0)
      return http::error_response(403, "The settings of this console do not allow that change.");
    if (!request.user.empty() || (change & settings_.anonymous.value_or(0)) != 0) return std::nullopt;
    http::Response refusal = login_request();
    refusal.headers.back().second.insert(0, "X-");  // so that the page's own dialog opens
    return refusal;
  }

  void list_clusters(const RequestPtr& request, Responder responder) const {
    Json list = Json::array();
    for (const Cluster& cluster : settings_.clusters) {
      const Changes changes = cluster.changes & offered_to(request->user);
      Json names = Json::array();
      for (const auto& [change, name] : kChangeNames)
        if ((changes & change) != 0) names.push_back(name);
      list.push_back({{"name", cluster.name}, {"readOnly", changes == 0}, {"changes", std::move(names)}});
    }
    responder.send({.body = json::print(list)});
  }

  const Settings& settings_;
  std::deque<tools::ForeignCluster> clusters_;  // in the order of the settings
  std::deque<std::string> paths_;               // routes have only views
  http::Router all_, probes_;
};

http::Access access_of(const Settings& settings) {
  http::Access access{.allowed_hosts = settings.allowed_hosts,
                      .hosts_hint = "Add it to the variable BARNABAS_ALLOWED_HOSTS."};
  http::allow_private_hosts(access);
  // A page of another site has no login, whatever name it gives this address.
  if (!settings.anonymous) access.allowed_hosts.emplace_back("*");
  // A caller without a login is a user without a principal, so Site decides about changes, not the token.
  access.check_user = [&settings](const std::string& authorization, http::UserAnswer answer) {
    const bool is_anonymous = settings.anonymous && (authorization.empty() || settings.passwords.empty());
    answer(is_anonymous ? http::User() : user_of(settings.passwords, authorization));
  };
  return access;
}

std::unique_ptr<http::Server> listen(const Settings& settings, std::uint16_t port,
                                     const http::Router& router) {
  const std::string host = settings.host.contains(':') ? concat("[", settings.host, "]") : settings.host;
  auto server = http::Server::start(
      {.listeners = {concat("http://", host, ":", port)}, .access = access_of(settings)}, router);
  if (!server) throw Refusal(server.error());
  return std::move(*server);
}

}  // namespace

Changes change_of(std::string_view method, std::string_view path) {
  constexpr std::string_view kTopic = "/topics/{topic_name}";
  if (path.ends_with("/topics")) return kCreateTopics;
  if (method == "DELETE" && path.ends_with(kTopic)) return kDeleteTopics;
  if (method == "POST" && path.contains(concat(kTopic, "/records"))) return kWriteRecords;
  if (path.ends_with("/replicas:set")) return 0;  // like other reassignments
  if (path.contains(kTopic)) return kAlterTopics;
  if (path.ends_with("groups/{group_id}") || path.contains("/offsets:")) return kAlterGroups;
  if (path.contains("/subjects/")) return kAddSchemas;
  if (path.contains("/broker-configs") || path.contains("/{broker_id}/configs")) return kAlterBrokers;
  if (path.contains("/acls")) return kAlterAcls;
  if (path.ends_with("/quotas")) return kAlterQuotas;
  return path.contains("/users/") ? kAlterUsers : 0;
}

int serve(const Settings& settings, const std::function<void(const std::vector<std::string>&)>& on_ready) {
  StopSignals signals(StopSignals::Start::kStoresNothing);
  for (const std::string& warning : settings.warnings) console_logger.warn(warning);
  try {
    const Site site(settings);
    const auto server = listen(settings, settings.port, site.all());
    const bool has_second = settings.health_port != 0 && settings.health_port != settings.port;
    const auto second = has_second ? listen(settings, settings.health_port, site.probes()) : nullptr;
    on_ready(server->addresses());
    console_logger.info("The console is at ",
                        services::console::url_of(server->addresses().front() + settings.context_path));
    signals.started();
    signals.wait();
    return EXIT_SUCCESS;
  } catch (const Refusal& refusal) {
    console_logger.fatal("The console cannot start: ", refusal.what());
  } catch (const tools::Failure& failure) {
    console_logger.fatal("The console cannot start: ", failure.message());
  }
  return EXIT_FAILURE;
}

}  // namespace barnabas::apps::consoles
