#include "node/http_services.h"

#include <algorithm>
#include <filesystem>

#include "broker/cluster/peers.h"
#include "broker/configs/acl_settings.h"
#include "broker/configs/component_settings.h"
#include "common/contains.h"
#include "common/logging.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/http/gate.h"
#include "node/listener_security.h"
#include "node/network_settings.h"
#include "node/own_backup.h"
#include "node/own_node.h"
#include "node/test_controls/kept_endpoint.h"
#include "services/admin/api.h"
#include "services/admin/cluster/sampling/watch.h"
#include "services/backup/restores.h"
#include "services/console/routes.h"
#include "services/registry/service.h"
#include "services/rest_proxy/rest_proxy.h"
#include "services/users.h"

namespace barnabas::node {
namespace {

const Logger http_logger("apps.Server");

// The address of the broker's first listener. The node's own requests see those of the inter-broker listener.
std::optional<client::Address> first_address(const controller::MetadataImage& image, std::int32_t id) {
  const auto* broker = image.broker(id);
  if (broker == nullptr || broker->endpoints.empty()) return std::nullopt;
  return client::Address{broker->endpoints.front().host, broker->endpoints.front().port};
}

// The cluster's SCRAM users count even if no listener offers SCRAM.
std::shared_ptr<const security::ListenerLogin> scram_login(const security::LoginEnvironment& users) {
  const auto login = std::make_shared<security::ListenerLogin>();
  for (const security::ScramHash hash : security::kScramHashes)
    login->mechanisms.push_back({std::string(mechanism_of(hash)), [hash, find = users.find_scram_keys] {
                                   return security::scram_server(hash, std::bind_front(find, hash));
                                 }});
  return login;
}

bool has_service(const broker::ConfigLayers& layers, std::string_view key) {
  return !layers.list(key).empty() && std::ranges::count(layers.list("process.roles"), "broker") > 0;
}

registry::Options registry_options(const Node& node, const broker::ConfigLayers& layers) {
  registry::Options options;
  options.topic = layers.text("barnabas.registry.topic");
  options.compatibility = layers.text("barnabas.registry.compatibility");
  // The other nodes of a new cluster may still be starting.
  if (node.has_other_controllers() || std::ranges::count(layers.list("process.roles"), "controller") == 0)
    options.awaited_brokers = static_cast<std::int16_t>(std::min<std::int64_t>(
        layers.integer("offsets.topic.replication.factor"), options.replication_factor));
  options.authorizer = node.authorizer();
  return options;
}

// The node's own client, but with connections of its own to the other brokers.
class SeparateConnections final : public client::Sender {
 public:
  explicit SeparateConnections(const Node& node)
      : own_(node.own_client()),
        own_id_(node.node_id()),
        peers_(node.parts().environment.scheduler, node.parts().environment.scheduler.shared_loop(0),
               node.metadata(),
               {node.parts().listeners.inter_broker_name, node.parts().environment.broker_security}, "rest",
               own_id_) {}

  void send(client::Target target, std::unique_ptr<client::Call> call) override {
    if (target.kind == client::Target::Kind::kNode && target.node != own_id_)
      return peers_.send(target.node, std::move(call));
    own_->send(target, std::move(call));
  }
  void after(std::chrono::milliseconds delay, client::Callback<void> done) override {
    own_->after(delay, std::move(done));
  }

 private:
  const std::shared_ptr<client::Sender> own_;
  const std::int32_t own_id_;
  broker::Peers peers_;
};

}  // namespace

HttpServices::HttpServices(Parts parts)
    : parts_(parts),
      protection_(std::make_shared<std::atomic<Protection>>(
          Protection::of(*parts.configs.layers(), parts.listeners))),
      workers_(std::make_unique<services::Workers>()) {
  parts.configs.observe(
      [protection = protection_](const broker::ConfigLayers&, const broker::ConfigLayers& now) {
        if (const auto listeners = broker::parse_listeners(now))
          *protection = Protection::of(now, *listeners);
      });
}

HttpServices::~HttpServices() = default;

// If the ports cannot all have their usual connections, each gets the same part of them.
void HttpServices::limit_connections(http::ServerOptions& options) const {
  const auto layers = parts_.configs.layers();
  const std::size_t usual = http::ServerOptions().connections_max;
  std::size_t wanted = usual;
  if (has_service(*layers, "barnabas.registry.listeners")) wanted += usual;
  if (has_service(*layers, "barnabas.rest.listeners")) wanted += services::rest_proxy::kMaxConnections;
  if (!layers->list("barnabas.metrics.listeners").empty()) wanted += usual;
  if (!redpanda_addresses(*layers, parts_.listeners).empty()) wanted += usual;
  options.connections_max = std::clamp<std::size_t>(options.connections_max * parts_.descriptors / wanted, 1,
                                                    options.connections_max);
}

Result<void, std::string> HttpServices::choose_schemas() {
  const auto layers = parts_.configs.layers();
  client::RegistryTransport transport;
  if (const auto url = layers->find("admin.schema.registry.url")) {
    auto remote = client::registry_transport(std::get<std::string>(*url));
    if (!remote) return unexpected("admin.schema.registry.url: " + remote.error());
    transport = std::move(*remote);
  } else if (has_service(*layers, "barnabas.registry.listeners")) {
    // Nothing asks before the registry exists.
    transport = [this](const auto&... request) { return registry_->transport()(request...); };
  }
  if (transport)
    schemas_ =
        std::make_shared<client::RegistryClient>(services::Workers::stepping_aside(std::move(transport)));
  return {};
}

Result<void, std::string> HttpServices::open_admin() {
  if (auto chosen = choose_schemas(); !chosen) return chosen;
  const auto layers = parts_.configs.layers();
  const Node& node = parts_.node;
  start_.outage = [&node] { return node.parts().quorum_contact.outage(); };
  const auto backup = own_backup(node);
  const auto acls = broker::acl_settings(layers->fixed()).value_or(std::nullopt);
  auto logins = services::login_of(node.parts().environment.broker_security.get(), "The brokers");
  std::ranges::move(
      services::login_of(node.parts().environment.controller_security.get(), "At the controllers, the nodes"),
      std::back_inserter(logins));
  service_ = std::make_shared<services::Service>(services::ServiceParts{
      .sender = node.own_client(),
      .workers = workers_.get(),
      .address_of = [&node](std::int32_t id,
                            const client::Address&) { return first_address(*node.metadata().get(), id); },
      .node = own_node(node, node.parts().environment.metrics, parts_.connections),
      .history_interval = std::chrono::milliseconds(layers->integer("admin.history.interval.ms")),
      .schemas = schemas_,
      .registry_topic = layers->text("barnabas.registry.topic"),
      .scram_keys = [this](const auto&... user) { return scram_keys_(user...); },
      .backup = backup,
      .restores = backup ? std::make_shared<services::Restores>(backup) : nullptr,
      .logins = std::move(logins),
      .super_users = acls ? acls->super_users : security::Principals()});

  http::ServerOptions options = admin_options(*layers, parts_.listeners);
  if (options.listeners.empty()) return {};
  limit_connections(options);
  if (auto added = add_certificate(options); !added) return added;
  KeptEndpoint* const kept = parts_.kept_endpoint;
  if (options.access.token.empty()) {
    const bool has_token = kept != nullptr && !kept->token().empty();
    options.access.token =
        (has_token ? own_token_.emplace(kept->token()) : own_token_.emplace(node.parts().environment.random))
            .text();
    const auto logs = broker::log_manager_config(*layers);
    std::error_code ignored;
    const std::string file = AdminToken::path_in(std::filesystem::absolute(
        logs.metadata_directory.empty() ? logs.directories.front() : logs.metadata_directory, ignored));
    options.access.token_hint = concat("On the broker's machine, this command prints the token: cat ", file,
                                       " - and for a container: docker compose exec SERVICE cat ", file);
  }
  if (layers->text("admin.authentication") == "basic")
    options.access.check_user = std::bind_front(&HttpServices::check_user, this);
  const http::Router api = services::make_api(*service_, kept != nullptr ? kept->controls() : http::Router());
  router_ = with_start(api, start_);
  const http::Access access = options.access;
  if (kept != nullptr)  // its server outlives this node
    options.access = protection_->load().added_to(access);
  else
    options.changing_access = [this, access](const http::RequestHead&) {
      return protection_->load().added_to(access);
    };
  auto addresses = listen_for_admin(options);
  if (auto others = addresses ? options.listeners : admin_listeners_on_free_ports(*layers, parts_.listeners);
      others != options.listeners) {
    http_logger.warn(addresses.error(),
                     ". The HTTP endpoint takes a free port; admin.listeners can name another");
    options.listeners = std::move(others);
    addresses = listen_for_admin(options);
  }
  if (!addresses) return unexpected(with_setting(addresses.error(), "admin.listeners"));
  admin_addresses_ = std::move(*addresses);
  return open_redpanda(access, api);
}

Result<void, std::string> HttpServices::open_redpanda(const http::Access& access, const http::Router& api) {
  const auto layers = parts_.configs.layers();
  http::ServerOptions options{.listeners = redpanda_addresses(*layers, parts_.listeners)};
  if (options.listeners.empty()) return {};
  limit_connections(options);
  if (auto added = add_certificate(options, "redpanda"); !added) return added;
  // In Redpanda, this port leads to no records or schemas.
  const services::RedpandaPort port{
      .has_all_routes = !protection_->load().restricts_services() &&
                        layers->text("barnabas.registry.authentication") != "basic" &&
                        layers->text("barnabas.rest.authentication") != "basic",
      .needs_no_token = own_token_ && !access.check_user};
  const auto is_trusted =
      [listed = layers->list("barnabas.redpanda.trusted.addresses")](const http::RequestHead& head) {
        return head.peer_is_local || head.peer_is_self || contains(listed, "*") ||
               (!head.peer.empty() && contains(listed, head.peer));
      };
  // A stored value must not lift what the settings of this start demand.
  const auto fixed = layers->fixed().find("barnabas.redpanda.login.required");
  const bool always_needs_login = fixed != layers->fixed().end() && lower_case(trim(fixed->second)) == "true";
  options.changing_access = [this, access, port, always_needs_login,
                             is_trusted](const http::RequestHead& head) {
    const Protection protection = *protection_;
    http::Access now = protection.added_to(access);
    if (port.needs_no_token && !port.has_all_routes) now.readers = http::Readers::kEverybody;
    if (!start_.serves) {  // a stored demand for logins is still unknown
      now.check_user = [this](const std::string&, http::UserAnswer answer) {
        answer(unexpected(start_.refusal({})));
      };
    } else if (always_needs_login || parts_.configs.layers()->flag("barnabas.redpanda.login.required")) {
      now.readers = http::Readers::kNone;
      if (port.needs_no_token) now.check_user = std::bind_front(&HttpServices::check_user, this);
    } else if (head.audience == http::Audience::kPrograms && (protection.has_acls || protection.has_sasl) &&
               !is_trusted(head)) {
      now.check_user = std::bind_front(&HttpServices::check_stranger, this);
    }
    return now;
  };
  redpanda_router_ = with_start(services::make_redpanda_api(*service_, api, port), start_);
  if (auto started = http::Server::start(std::move(options), redpanda_router_))
    redpanda_server_ = std::move(*started);
  else
    http_logger.warn(started.error(), ". The broker runs without Redpanda's admin API");
  return {};
}

Result<std::vector<std::string>, std::string> HttpServices::listen_for_admin(
    const http::ServerOptions& options) {
  if (parts_.kept_endpoint != nullptr) return parts_.kept_endpoint->attach(options, router_);
  auto started = http::Server::start(options, router_);
  if (!started) return unexpected(std::move(started.error()));
  admin_server_ = std::move(*started);
  return admin_server_->addresses();
}

Result<void, std::string> HttpServices::add_certificate(http::ServerOptions& options,
                                                        std::string_view service) {
  if (std::ranges::any_of(options.listeners, [](const auto& one) { return one.starts_with("https://"); })) {
    auto tls = secure_admin(parts_.configs, parts_.threads, service);
    if (!tls) return unexpected(std::move(tls.error()));
    options.tls = (*tls)->native_contexts();
    parts_.node.parts().environment.certificates->add(concat("HTTP ", service.empty() ? "admin" : service),
                                                      *tls);
  }
  return {};
}

void HttpServices::start(Logins logins, const security::LoginEnvironment& scram_users) {
  const auto layers = parts_.configs.layers();
  const Node& node = parts_.node;
  if (has_service(*layers, "barnabas.registry.listeners"))
    registry_ = std::make_unique<registry::Service>(*service_->sender, registry_options(node, *layers));
  if (has_service(*layers, "barnabas.rest.listeners"))
    rest_proxy_ = std::make_unique<services::rest_proxy::RestProxy>(services::rest_proxy::Parts{
        .service = *service_,
        .connect = [&node] { return std::make_shared<SeparateConnections>(node); },
        .options = {.instance_timeout =
                        std::chrono::milliseconds(layers->integer("barnabas.rest.consumer.timeout.ms"))}});
  const broker::NodeEnvironment& environment = node.parts().environment;
  scram_keys_ = scram_users.find_scram_keys;
  logins.push_back(scram_login(scram_users));
  users_ = std::make_shared<services::Users>(
      [all = services::Realms{{"", std::move(logins)}}] { return all; }, parts_.threads, environment.clock);
  if (own_token_) node.parts().logs.make_room(node.parts().logs.metadata_directory());
  if (own_token_)
    if (auto published = own_token_->publish(node.parts().logs.metadata_directory()); !published)
      http_logger.warn("Changes over HTTP are not possible until the next start: ", published.error());
}

// The broker is of use without this port, so a failure does not end the start.
void HttpServices::open_metrics() {
  const auto layers = parts_.configs.layers();
  http::ServerOptions options{.listeners = layers->list("barnabas.metrics.listeners"),
                              .access = service_access(*layers, parts_.listeners)};
  if (options.listeners.empty()) return;
  metrics_router_ = services::make_exporter(*service_);
  limit_connections(options);
  if (const auto added = add_certificate(options); !added) return http_logger.warn(added.error());
  auto started = http::Server::start(options, metrics_router_);
  if (!started) return http_logger.warn(started.error(), ". The address is from barnabas.metrics.listeners");
  metrics_server_ = std::move(*started);
  http_logger.info("The metrics are at ", metrics_server_->addresses().front(), "/metrics");
}

Result<void, std::string> HttpServices::open_others() {
  open_metrics();
  if (registry_)
    if (auto opened =
            open_other(registry_server_, "registry", {}, "GET,POST,PUT,DELETE", registry_->router());
        !opened)
      return opened;
  if (!rest_proxy_) return {};
  return open_other(rest_server_, "rest", {.connections_max = services::rest_proxy::kMaxConnections},
                    "GET,POST,PUT,PATCH,DELETE", rest_proxy_->router());
}

Result<void, std::string> HttpServices::open_other(std::unique_ptr<http::Server>& server,
                                                   std::string_view name, http::ServerOptions options,
                                                   std::string methods, const http::Router& router) {
  const auto layers = parts_.configs.layers();
  const std::string key = concat("barnabas.", name, ".listeners");
  options.listeners = layers->list(key);
  options.access = service_access(*layers, parts_.listeners);
  options.access.token = token();
  limit_connections(options);
  if (auto added = add_certificate(options, name); !added) return added;
  const std::string login = layers->text("admin.authentication") == "basic"
                                ? "basic"
                                : layers->text(concat("barnabas.", name, ".authentication"));
  options.changing_access = [this, login, access = options.access](const http::RequestHead&) {
    http::Access now = access;
    if (login == "basic" || (login == "auto" && protection_->load().restricts_services()))
      now.check_user = std::bind_front(&HttpServices::check_user, this);
    return now;
  };
  options.foreign_api = {layers->list(concat("barnabas.", name, ".allowed.origins")), std::move(methods),
                         "Content-Type,Accept,Authorization"};
  auto started = http::Server::start(std::move(options), router);
  if (!started) return unexpected(concat(started.error(), ". The address is from ", key));
  server = std::move(*started);
  return {};
}

void HttpServices::serve() {
  start_.serves = true;
  if (!admin_addresses_.empty() && parts_.node.is_broker()) service_->watch->begin();
}

// The users are known when the broker has started.
void HttpServices::check_user(std::string authorization, http::UserAnswer answer) {
  if (!start_.serves) return answer(unexpected(start_.refusal({})));
  users_->check(std::move(authorization), std::move(answer));
}

// Redpanda needs no login here, so the refusal says what to do.
void HttpServices::check_stranger(std::string authorization, http::UserAnswer answer) {
  check_user(std::move(authorization),
             [own = std::move(answer)](Result<http::User, http::Response> user) mutable {
               if (!user && user.error().status == 401)
                 user.error().body =
                     http::error_response(401, 40101,
                                          "This broker has SASL or ACLs, so other machines must log in as a "
                                          "superuser. Call from the broker's "
                                          "container, or start a new broker with "
                                          "RP_BOOTSTRAP_USER=NAME:PASSWORD, list NAME in superusers, "
                                          "and give rpk -X user=NAME -X pass=PASSWORD.")
                         .body;
               own(std::move(user));
             });
}

void HttpServices::stop_others() {
  if (rest_server_) rest_server_->stop();
  if (rest_proxy_) rest_proxy_->stop();
  if (registry_server_) registry_server_->stop();
  if (registry_) registry_->stop();
}

void HttpServices::stop_admin() {
  if (redpanda_server_) redpanda_server_->stop();
  if (metrics_server_) metrics_server_->stop();
  if (admin_server_) admin_server_->stop();
  if (parts_.kept_endpoint != nullptr) parts_.kept_endpoint->detach();
  own_token_.reset();
}

void HttpServices::stop_workers() {
  workers_->stop();
  if (service_ && service_->restores) service_->restores->stop();
}

std::vector<std::string> HttpServices::registry_addresses() const {
  return registry_server_ ? registry_server_->addresses() : std::vector<std::string>();
}

std::vector<std::string> HttpServices::rest_proxy_addresses() const {
  return rest_server_ ? rest_server_->addresses() : std::vector<std::string>();
}

std::string HttpServices::console_url() const {
  return admin_addresses_.empty() ? "" : services::console::url_of(admin_addresses_.front());
}

std::string HttpServices::token() const {
  return own_token_ ? own_token_->text()
                    : admin_options(*parts_.configs.layers(), parts_.listeners).access.token;
}

}  // namespace barnabas::node
