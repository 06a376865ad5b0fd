#include "node/server.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "broker/cluster/peers.h"
#include "broker/configs/component_settings.h"
#include "broker/options/all_options.h"
#include "common/config_providers.h"
#include "common/logging.h"
#include "common/process_metrics.h"
#include "common/text.h"
#include "dispatch/faults/injector.h"
#include "node/admin_listeners.h"
#include "node/backend.h"
#include "node/listener_security.h"
#include "node/network_settings.h"
#include "node/own_registry.h"
#include "node/own_rest_proxy.h"
#include "node/starting_api.h"
#include "node/test_controls/kept_endpoint.h"
#include "services/admin/api.h"

namespace barnabas::node {
namespace {

const Logger server_logger("apps.Server");

constexpr std::chrono::milliseconds kGraceForRequests{2000};
// Clients that find a port open during the start wait this long at most.
constexpr std::chrono::milliseconds kLongestHold{3000};

[[noreturn]] void halt(const std::string& reason) {
  server_logger.fatal(reason);
  std::_Exit(EXIT_FAILURE);
}

std::string address_text(const broker::ListenerEndpoint& endpoint) {
  return concat(endpoint.name, "://", endpoint.host, ":", endpoint.port);
}

// The index of the inter-broker listener, if it also takes the requests of other nodes to the controller.
// Both listeners must admit the same clients.
std::optional<std::size_t> find_shared_listener(const broker::ListenerSettings& all,
                                                const broker::ConfigLayers& layers) {
  const auto told = std::ranges::find(all.advertised, all.inter_broker_name, &broker::ListenerEndpoint::name);
  if (told == all.advertised.end() || all.advertised_controller.empty()) return std::nullopt;
  const broker::ListenerEndpoint& controller = all.advertised_controller.front();
  const auto like = layers.fixed().find("barnabas.controller.security.listener");
  if (controller.host != told->host || controller.port != told->port || like == layers.fixed().end() ||
      like->second != told->name)
    return std::nullopt;
  return std::ranges::find(all.broker, told->name, &broker::ListenerEndpoint::name) - all.broker.begin();
}

std::string with_setting(std::string_view error, std::string_view key) {
  return concat(error, ". The address is from ", key,
                ": change it in the properties file or with --override ", key,
                "=... A second broker on a machine needs listeners, admin.listeners and log.dirs of its own");
}

}  // namespace

Server::Server(broker::ConfigTexts fixed, Machine machine, OtherUsers other_users,
               const security::OtherAcls* other_acls)
    : other_users_(std::move(other_users)),
      other_acls_(other_acls),
      machine_(std::move(machine)),
      random_(system_random()),
      options_(broker::all_options()),
      metrics_(clock_),
      configs_(options_, fixed, ConfigProviders(fixed, provider_sources())),
      open_files_(share_open_files(read_process_use().open_files_max)) {
  broker_frames_.list_in(connections_);
  controller_frames_.list_in(connections_);
}

Server::~Server() {
  stop();
}

void Server::use_test_controls(KeptEndpoint& endpoint, dispatch::Faults& faults) {
  kept_endpoint_ = &endpoint;
  faults_ = &faults;
}

Result<void, std::string> Server::start(const Prepare& prepare) {
  const auto layers = configs_.layers();
  auto endpoints = broker::parse_listeners(*layers);
  if (!endpoints) return unexpected(std::move(endpoints.error()));
  endpoints_ = std::move(*endpoints);

  threads_ = std::make_unique<network::IoThreads>(io_thread_options(*layers));
  resources_.threads = threads_.get();
  resources_.clock = &clock_;
  resources_.limits =
      std::make_shared<network::ConnectionLimits>(connection_limits(*layers, open_files_.connections));
  configs_.observe(
      [this, limits = resources_.limits](const broker::ConfigLayers&, const broker::ConfigLayers& now) {
        limits->set(connection_limits(now, open_files_.connections));
        threads_->resize(io_thread_options(now).threads);
      });
  resources_.budget = std::make_shared<network::MemoryBudget>(request_memory_bytes(*layers));
  // Binds the ports first, so that a second broker on the same port fails before it touches the data.
  if (auto opened = open_listeners(); !opened) return opened;

  changing_ = std::make_unique<ChangingListeners>(configs_, endpoints_, listeners_, resources_,
                                                  login_environment(), connections_);
  shared_listener_ = find_shared_listener(endpoints_, *layers);
  auto security = secure_connections(configs_, endpoints_);
  if (!security) return unexpected(std::move(security.error()));
  broker::NodeIdentity identity;
  identity.node_id = static_cast<std::int32_t>(node_id(*layers));
  identity.cluster_id = wanted_cluster_id(*layers);
  identity.host_name = machine_name();
  node_ = std::make_unique<Node>(
      broker::NodeEnvironment{*machine_.files, clock_, *random_, *threads_, metrics_,
                              std::move(security->brokers), std::move(security->controllers),
                              open_files_.logs, open_files_.responses, halt},
      configs_, std::move(identity), endpoints_,
      NodeHooks{std::bind_front(&Server::serve_controllers, this),
                std::bind_front(&Server::serve_survey, this), found_other_cluster_, arbiter_});
  if (other_acls_ != nullptr)
    node_->consult(*other_acls_, [this](const controller::ScramKey& key) {
      const auto hash = key.second == 1 ? security::ScramHash::kSha256 : security::ScramHash::kSha512;
      return other_users_ && other_users_(hash, key.first);
    });
  resources_.limits->set_address_rates(node_->parts().client_quotas.address_rates());
  if (auto chosen = choose_schemas(); !chosen) return chosen;
  backend_ = make_node_backend(*node_, metrics_, connections_, waiting_, schemas_);
  if (auto started = start_admin(); !started) return started;
  if (auto started = node_->start(); !started) return started;
  if (auto applied = apply_stored_logins(); !applied) return applied;
  if (has_registry()) registry_ = std::make_unique<OwnRegistry>(*node_, *layers);
  if (is_broker() && !layers->list("barnabas.rest.listeners").empty())
    rest_proxy_ = std::make_unique<OwnRestProxy>(*node_, *backend_, schemas(), *layers);
  if (layers->text("admin.authentication") == "basic" ||
      ((registry_ || rest_proxy_) && needs_login(*layers, endpoints_))) {
    std::vector<std::shared_ptr<const security::ListenerLogin>> logins;
    for (const auto& endpoint : endpoints_.broker)
      if (auto login = broker_frames_.login_of(endpoint.name)) logins.push_back(std::move(login));
    http_users_ = std::make_unique<HttpUsers>(std::move(logins), *threads_, clock_, *random_);
  }
  if (admin_token_)
    if (auto published = admin_token_->publish(node_->parts().logs.metadata_directory()); !published)
      server_logger.warn("Changes over HTTP are not possible until the next start: ", published.error());
  if (prepare)
    if (auto prepared = prepare(*this); !prepared) return prepared;
  if (auto opened = open_services(); !opened) return opened;
  broker_frames_.serve(node_->dispatcher());
  listener_metrics_ = std::make_unique<ListenerMetrics>(metrics_, *changing_, *threads_, clock_);
  // Before the first client, which may ask HTTP next. The open ports already hold new connections.
  serves_ = true;
  if (!admin_addresses_.empty() && is_broker()) backend_->begin_history();
  changing_->start(node_->dispatcher(), [this] { accept(0, endpoints_.broker.size()); });
  return {};
}

// The listeners of controllers follow those of the broker.
void Server::serve_controllers(const dispatch::Dispatcher& dispatcher) {
  controller_frames_.serve(dispatcher);
  controller_dispatcher_ = &dispatcher;
  accept(endpoints_.broker.size(), listeners_.size());
  if (!shared_listener_) return;
  broker_frames_.divert(std::bind_front(&Server::divert, this));
  accept(*shared_listener_, *shared_listener_ + 1);
  threads_->after(kLongestHold, [this] { broker_frames_.stop_holding(); });
}

void Server::serve_brokers() {
  const auto own =
      std::ranges::find(endpoints_.broker, endpoints_.inter_broker_name, &broker::ListenerEndpoint::name);
  if (own == endpoints_.broker.end()) return;
  const auto index = static_cast<std::size_t>(own - endpoints_.broker.begin());
  serves_brokers_ = true;
  if (!accepting_.contains(index)) broker_frames_.divert(std::bind_front(&Server::divert, this));
  accept(index, index + 1);
}

// Chooses the dispatcher for requests of other nodes; null for those of clients.
const dispatch::Dispatcher* Server::divert(dispatch::ClientConnection& client,
                                           std::string_view client_id) const {
  const std::string_view purpose = broker::Peers::purpose_in(client_id);
  if (!shared_listener_ || !broker::Peers::is_for_controllers(purpose))
    return !purpose.empty() && serves_brokers_ ? &node_->dispatcher() : nullptr;
  const std::string& name = endpoints_.controller.front().name;
  if (client.listener == endpoints_.inter_broker_name) client.listener = name;
  return client.listener == name ? controller_dispatcher_.load() : nullptr;
}

void Server::serve_survey(const dispatch::Dispatcher& dispatcher) {
  controller_frames_.divert([this, &dispatcher](dispatch::ClientConnection&, std::string_view id) {
    return controller_dispatcher_ == nullptr && broker::Peers::purpose_in(id) == "start" ? &dispatcher
                                                                                         : nullptr;
  });
  accept(endpoints_.broker.size(), listeners_.size());
}

void Server::accept(std::size_t first, std::size_t end) {
  for (std::size_t i = first; i < end; ++i)
    if (accepting_.insert(i).second) listeners_[i]->start();
}

Result<void, std::string> Server::open_listeners() {
  if (faults_ != nullptr) {
    injector_ = std::make_unique<dispatch::FaultInjector>(
        *faults_, *threads_, [](std::string_view id) { return !broker::Peers::purpose_in(id).empty(); });
    broker_frames_.inject(*injector_);
  }
  for (auto& endpoint : endpoints_.broker) {
    if (auto opened = open_listener(endpoint, endpoints_.advertised, broker_frames_); !opened) return opened;
  }
  for (auto& endpoint : endpoints_.controller) {
    if (auto opened = open_listener(endpoint, endpoints_.advertised_controller, controller_frames_); !opened)
      return opened;
  }
  return {};
}

Result<void, std::string> Server::open_listener(broker::ListenerEndpoint& endpoint,
                                                std::vector<broker::ListenerEndpoint>& advertised,
                                                dispatch::KafkaFrames& frames) {
  network::ListenerOptions options = listener_options(*configs_.layers(), endpoint);
  auto login = secure_listener(configs_, endpoint, login_environment(), options);
  if (!login) return unexpected(std::move(login.error()));
  if (*login) frames.require_login(endpoint.name, std::move(*login), clock_, *threads_);
  auto listener = network::Listener::open(std::move(options), resources_, frames);
  if (!listener) return unexpected(with_setting(listener.error(), "listeners"));
  for (auto& told : advertised) {
    if (told.name == endpoint.name && told.port == 0 && endpoint.port == 0) told.port = (*listener)->port();
  }
  endpoint.port = (*listener)->port();
  listeners_.push_back(std::move(*listener));
  return {};
}

security::LoginEnvironment Server::login_environment() {
  return {clock_, *threads_,
          [this](security::ScramHash hash, const std::string& user) { return scram_keys(hash, user); },
          [this](security::ScramHash hash, const std::string& id) { return node_->token_keys(hash, id); }};
}

// As in Kafka, settings of SASL that kafka-configs has stored apply from the next start on.
Result<void, std::string> Server::apply_stored_logins() {
  for (const auto& endpoint : endpoints_.broker) {
    const auto old = broker_frames_.login_of(endpoint.name);
    if (!old || !has_stored_login(*configs_.layers(), endpoint)) continue;
    auto login = read_login(*configs_.layers(), endpoint, login_environment(), old->request_bytes_max);
    if (!login) return unexpected(concat("With the settings that kafka-configs has stored: ", login.error()));
    broker_frames_.replace_login(endpoint.name, std::move(*login));
  }
  return {};
}

// Clients connect after the broker exists.
std::optional<security::ScramKeys> Server::scram_keys(security::ScramHash hash,
                                                      const std::string& user) const {
  const std::int8_t mechanism = hash == security::ScramHash::kSha256 ? 1 : 2;
  auto known = node_->scram_credential({user, mechanism});
  if (!known) return other_users_ ? other_users_(hash, user) : std::nullopt;
  return security::ScramKeys{std::move(known->salt), std::move(known->stored_key),
                             std::move(known->server_key), known->iterations};
}

// Binds the HTTP port before the data is touched, too. Until the broker has started, requests that need it
// get 503.
Result<void, std::string> Server::start_admin() {
  admin::ServerOptions options = admin_options(*configs_.layers(), endpoints_);
  if (options.listeners.empty()) return {};
  if (auto added = add_certificate(options); !added) return added;
  if (options.token.empty()) {
    const std::string kept = kept_endpoint_ ? kept_endpoint_->token() : "";
    options.token = (kept.empty() ? admin_token_.emplace(*random_) : admin_token_.emplace(kept)).text();
    const auto logs = broker::log_manager_config(*configs_.layers());
    std::error_code ignored;
    options.token_file = AdminToken::path_in(std::filesystem::absolute(
        logs.metadata_directory.empty() ? logs.directories.front() : logs.metadata_directory, ignored));
  }
  if (configs_.layers()->text("admin.authentication") == "basic") {
    options.check_user = [this](std::string authorization, admin::UserAnswer answer) {
      check_user(std::move(authorization), std::move(answer));
    };
  }
  const admin::Router controls = kept_endpoint_ ? kept_endpoint_->controls() : admin::Router();
  router_ = std::make_unique<admin::Router>(with_start(admin::make_api(*backend_, controls), serves_));
  auto started = open_admin(options);
  if (auto others =
          started ? options.listeners : admin_listeners_on_free_ports(*configs_.layers(), endpoints_);
      others != options.listeners) {
    server_logger.warn(started.error(),
                       ". The HTTP endpoint takes a free port; admin.listeners can name another");
    options.listeners = std::move(others);
    started = open_admin(options);
  }
  if (!started) return unexpected(with_setting(started.error(), "admin.listeners"));
  for (std::size_t i = 0; i < options.listeners.size(); ++i) {
    const std::string& text = options.listeners[i];
    admin_addresses_.push_back(concat(text.substr(0, text.rfind(':') + 1), (*started)[i]));
  }
  return {};
}

Result<std::vector<std::uint16_t>, std::string> Server::open_admin(const admin::ServerOptions& options) {
  if (kept_endpoint_) return kept_endpoint_->attach(options, *router_);
  auto started = admin::Server::start(options, *router_);
  if (!started) return unexpected(std::move(started.error()));
  admin_ = std::move(*started);
  return admin_->ports();
}

Result<void, std::string> Server::add_certificate(admin::ServerOptions& options) {
  if (std::ranges::any_of(options.listeners, [](const auto& one) { return one.starts_with("https://"); })) {
    auto tls = secure_admin(configs_, *threads_);
    if (!tls) return unexpected(std::move(tls.error()));
    options.tls = [tls = std::move(*tls)] {
      auto context = tls->current();
      SSL_CTX* const native = context->native();
      return std::shared_ptr<SSL_CTX>(std::move(context), native);
    };
  }
  return {};
}

bool Server::has_registry() const {
  const auto layers = configs_.layers();
  return !layers->list("barnabas.registry.listeners").empty() &&
         std::ranges::count(layers->list("process.roles"), "broker") > 0;
}

Result<void, std::string> Server::choose_schemas() {
  client::RegistryTransport transport;
  if (const auto url = configs_.layers()->find("admin.schema.registry.url")) {
    auto remote = client::registry_transport(std::get<std::string>(*url));
    if (!remote) return unexpected("admin.schema.registry.url: " + remote.error());
    transport = std::move(*remote);
  } else if (has_registry()) {
    // Nothing asks before the registry exists.
    transport = [this](const auto&... request) { return registry_->service().transport()(request...); };
  }
  if (transport) schemas_ = std::make_shared<client::RegistryClient>(std::move(transport));
  return {};
}

// `key` has the addresses.
Result<admin::ServerOptions, std::string> Server::service_options(std::string_view key) {
  const auto layers = configs_.layers();
  admin::ServerOptions options{.listeners = layers->list(key), .token = admin_token()};
  if (auto added = add_certificate(options); !added) return unexpected(std::move(added.error()));
  if (needs_login(*layers, endpoints_)) options.check_user = std::bind_front(&Server::check_user, this);
  return options;
}

Result<void, std::string> Server::open_services() {
  const auto open = [this](auto& service, std::string_view key) -> Result<void, std::string> {
    if (!service) return {};
    auto options = service_options(key);
    if (!options) return unexpected(std::move(options.error()));
    return service->listen(std::move(*options), *configs_.layers());
  };
  if (auto opened = open(registry_, "barnabas.registry.listeners"); !opened) return opened;
  return open(rest_proxy_, "barnabas.rest.listeners");
}

// The users are known when the broker has started.
void Server::check_user(std::string authorization, admin::UserAnswer answer) {
  if (!serves_) return answer(unexpected(broker_is_starting()));
  http_users_->check(metadata(), std::move(authorization), std::move(answer));
}

std::string Server::admin_token() const {
  return admin_token_ ? admin_token_->text() : admin_options(*configs_.layers(), endpoints_).token;
}

std::vector<std::string> Server::registry_addresses() const {
  return registry_ ? registry_->addresses() : std::vector<std::string>();
}

std::vector<std::string> Server::rest_proxy_addresses() const {
  return rest_proxy_ ? rest_proxy_->addresses() : std::vector<std::string>();
}

std::string Server::console_url() const {
  return admin_addresses_.empty() ? "" : admin::console_url(admin_addresses_.front());
}

std::vector<std::string> Server::addresses() const {
  std::vector<std::string> addresses;
  for (const auto& endpoint : endpoints_.broker) addresses.push_back(address_text(endpoint));
  for (const auto& endpoint : endpoints_.controller) addresses.push_back(address_text(endpoint));
  addresses.insert(addresses.end(), admin_addresses_.begin(), admin_addresses_.end());
  std::ranges::move(registry_addresses(), std::back_inserter(addresses));
  std::ranges::move(rest_proxy_addresses(), std::back_inserter(addresses));
  return addresses;
}

void Server::stop() {
  if (std::exchange(stopped_, true)) return;
  if (rest_proxy_) rest_proxy_->stop();
  if (registry_) registry_->stop();
  if (node_) node_->leave();
  if (admin_) admin_->stop();
  if (kept_endpoint_) kept_endpoint_->detach();
  admin_token_.reset();
  listener_metrics_.reset();
  if (changing_) {
    changing_->stop();
    listeners_ = changing_->all();
  }
  for (const auto& listener : listeners_) listener->stop_accepting();
  for (const auto& listener : listeners_)
    listener->stop(has_test_controls() ? std::chrono::milliseconds(0) : kGraceForRequests);
  if (node_) node_->stop();
  waiting_.stop();
  // No callback runs after the threads have stopped. Only then destroy what callbacks refer to.
  if (threads_) threads_->stop();
  changing_.reset();
  listeners_.clear();
}

}  // namespace barnabas::node
