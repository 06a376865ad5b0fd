#include "node/server.h"
#include "node/test_controls/emptied_logs.h"

#include <algorithm>
#include <cstdlib>

#include "broker/cluster/peers.h"
#include "broker/configs/component_settings.h"
#include "broker/configs/tiering_checks.h"
#include "broker/node_client_id.h"
#include "broker/options/all_options.h"
#include "common/contains.h"
#include "common/logging.h"
#include "common/monitoring/process_metrics.h"
#include "common/settings/config_providers.h"
#include "common/strings/text.h"
#include "dispatch/faults/injector.h"
#include "node/health/health_watch.h"
#include "node/health/stop_guard.h"
#include "node/health_answers.h"
#include "node/listener_security.h"
#include "node/network_settings.h"
#include "node/object_stores/open_store.h"
#include "node/seed/apply.h"
#include "node/zookeeper/security.h"

namespace barnabas::node {
namespace {

const Logger server_logger("apps.Server");

constexpr std::chrono::milliseconds kGraceForRequests{2000};
// Clients that find a port open during the start wait this long at most.
constexpr std::chrono::milliseconds kMaxHold{3000};

[[noreturn]] void halt(const std::string& reason) {
  server_logger.fatal(reason);
  std::_Exit(EXIT_FAILURE);
}

std::string address_text(const broker::ListenerEndpoint& endpoint) {
  return concat(endpoint.name, "://", endpoint.host, ":", endpoint.port);
}

ClientEvent event_of(const network::Crowding& crowding) {
  return {.kind = ClientEvent::Kind::kConnectionLimit,
          .subject = crowding.listener,
          .client_id = crowding.client_id,
          .host = crowding.address,
          .detail = std::string(crowding.limit_name()),
          .code = std::to_underlying(crowding.limit),
          .number = crowding.connections};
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

}  // namespace

Server::Server(broker::ConfigTexts fixed, Machine machine)
    : machine_(std::move(machine)),
      files_(std::make_unique<TimedFileSystem>(*machine_.files)),
      random_(system_random()),
      options_(broker::all_options()),
      metrics_(clock_),
      configs_(options_, fixed, ConfigProviders(fixed, provider_sources())),
      open_files_(share_open_files(read_process_use().open_files_max)) {
  broker_frames_.list_in(connections_);
  controller_frames_.list_in(connections_, /*follows=*/false);
  controller_frames_.serve_only_nodes();
}

Server::~Server() {
  stop();
}

void Server::use_test_controls(KeptEndpoint& endpoint, dispatch::Faults& faults, const EmptiedLogs& emptied) {
  kept_endpoint_ = &endpoint;
  faults_ = &faults;
  emptied_ = &emptied;
}

Result<void, std::string> Server::start(const Prepare& prepare) {
  if (auto joined = join(); !joined) return joined;
  return open(prepare);
}

Result<void, std::string> Server::join() {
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
  resources_.budget = std::make_shared<network::MemoryBudget>(request_memory(*layers));
  // Binds the ports first, so that a second broker on the same port fails before it touches the data.
  if (auto opened = open_listeners(); !opened) return opened;

  changing_ = std::make_unique<ChangingListeners>(configs_, endpoints_, listeners_, resources_,
                                                  login_environment(), connections_);
  shared_listener_ = find_shared_listener(endpoints_, *layers);
  auto security = secure_connections(configs_, endpoints_, *certificates_);
  if (!security) return unexpected(std::move(security.error()));
  Result<std::unique_ptr<storage::ObjectStore>, std::string> store;
  if (layers->flag("remote.log.storage.system.enable") && !endpoints_.broker.empty())
    store = open_object_store(broker::object_store_settings(*layers), *machine_.files);
  else if (layers->integer("barnabas.backup.interval.ms") > 0 && !endpoints_.broker.empty())
    return unexpected("barnabas.backup.interval.ms needs remote.log.storage.system.enable=true and a store");
  if (!store) return unexpected(std::move(store.error()));
  broker::NodeIdentity identity;
  identity.node_id = static_cast<std::int32_t>(node_id(*layers));
  identity.cluster_id = wanted_cluster_id(*layers);
  identity.host_name = machine_name();
  node_ = std::make_unique<Node>(
      broker::NodeEnvironment{*files_, clock_, *random_, *threads_, metrics_, std::move(security->brokers),
                              std::move(security->controllers), open_files_.logs, open_files_.responses, halt,
                              emptied_ != nullptr ? emptied_->look_up() : nullptr, std::move(*store),
                              certificates_},
      configs_, std::move(identity), endpoints_,
      NodeHooks{std::bind_front(&Server::serve_controllers, this),
                std::bind_front(&Server::serve_probe, this), found_other_cluster_, arbiter_,
                [this] { return health_ ? health_->trouble() : std::string(); },
                std::bind_front(&Server::wait_for_cluster, this)});
  if (layers->flag("barnabas.sick.nodes.enable"))
    health_ = std::make_unique<HealthWatch>(*node_, *files_, [this] { sever_clients(); });
  connections_.report_to(std::bind_front(&Node::note, node_.get()));
  resources_.limits->report_to(
      [this](const network::Crowding& crowding) { node_->note(event_of(crowding)); });
  node_->on_removal(on_removal_);
  connections_.follow_in({node_->parts().client_steps, clock_,
                          std::bind_front(&dispatch::RequestLog::name_of, &node_->parts().request_log)});
  if (zookeeper_security_ != nullptr) zookeeper_security_->attach(*node_);
  resources_.limits->set_address_rates(node_->parts().client_quotas.address_rates());
  http_ = std::make_unique<HttpServices>(HttpServices::Parts{*node_, configs_, endpoints_, connections_,
                                                             *threads_, kept_endpoint_, open_files_.http});
  if (auto opened = http_->open_admin(); !opened) return opened;
  if (auto started = node_->start(); !started) return started;
  http_->explain_start(nullptr);
  if (zookeeper_security_ != nullptr)
    if (auto known = zookeeper_security_->settle(); !known) return known;
  return apply_stored_logins();
}

Result<void, std::string> Server::open(const Prepare& prepare) {
  HttpServices::Logins logins;
  for (const auto& endpoint : endpoints_.broker)
    if (auto login = broker_frames_.login_of(endpoint.name)) logins.push_back(std::move(login));
  http_->start(std::move(logins), login_environment());
  if (prepare)
    if (auto prepared = prepare(*this); !prepared) return prepared;
  if (auto opened = http_->open_others(); !opened) return opened;
  answers_health_checks_ = false;
  broker_frames_.serve(node_->dispatcher());
  listener_metrics_ = std::make_unique<ListenerMetrics>(metrics_, *changing_, *threads_, clock_);
  http_->serve();  // the open ports already hold new connections
  changing_->start(node_->dispatcher(), [this] { accept(0, endpoints_.broker.size()); });
  if (health_) health_->start();
  return {};
}

Result<void, std::string> Server::apply(const Seed& seed, bool expects_brokers) {
  seeding_ = std::make_unique<Seeding>(seed, node_->own_client(), expects_brokers, http_->schemas());
  return seeding_->start();
}

void Server::sever_clients() {
  for (const auto& listener : changing_->all())
    if (std::ranges::count(endpoints_.controller, listener->name(), &broker::ListenerEndpoint::name) == 0)
      listener->sever();
}

// The listeners of controllers follow those of the broker.
void Server::serve_controllers(const dispatch::Dispatcher& dispatcher) {
  if (zookeeper_security_ != nullptr) zookeeper_security_->guard_controller();
  controller_frames_.serve(dispatcher);
  controller_dispatcher_ = &dispatcher;
  accept(endpoints_.broker.size(), listeners_.size());
  if (!shared_listener_) return;
  accept_early(*shared_listener_);
  threads_->after(kMaxHold, [this] { broker_frames_.stop_holding(); });
}

void Server::serve_brokers() {
  const auto own =
      std::ranges::find(endpoints_.broker, endpoints_.inter_broker_name, &broker::ListenerEndpoint::name);
  if (own == endpoints_.broker.end()) return;
  serves_brokers_ = true;
  accept_early(static_cast<std::size_t>(own - endpoints_.broker.begin()));
}

void Server::wait_for_cluster(const std::string& reason) {
  http_->explain_start(std::make_shared<const std::string>(reason));
  if (!on_wait_ || health_answers_) return;
  on_wait_();
  health_answers_ = std::make_unique<HealthAnswers>(node_->node_id(), clock_);
  answers_health_checks_ = true;
  for (std::size_t i = 0; i < endpoints_.broker.size(); ++i) accept_early(i);
}

void Server::accept_early(std::size_t broker_listener) {
  if (!std::exchange(diverts_, true)) broker_frames_.divert(std::bind_front(&Server::divert, this));
  accept(broker_listener, broker_listener + 1);
}

// Chooses the dispatcher for requests of other nodes and of health checks; null for those of clients.
const dispatch::Dispatcher* Server::divert(dispatch::ClientConnection& client, std::string_view client_id,
                                           protocol::ApiKey key) const {
  const std::string_view purpose = broker::purpose_in(client_id);
  if (purpose.empty()) return answers_health_checks_ ? health_answers_->dispatcher_for(client, key) : nullptr;
  if (!shared_listener_ || !broker::Peers::is_for_controllers(purpose))
    return serves_brokers_ ? &node_->dispatcher() : nullptr;
  const std::string& name = endpoints_.controller.front().name;
  if (client.listener == endpoints_.inter_broker_name) client.listener = name;
  if (client.listener != name) return nullptr;
  const dispatch::Dispatcher* const controller = controller_dispatcher_;
  return controller == nullptr && purpose == "start" ? probe_dispatcher_.load() : controller;
}

void Server::serve_probe(const dispatch::Dispatcher& dispatcher) {
  if (probe_dispatcher_.exchange(&dispatcher) != nullptr) return;
  controller_frames_.divert([this, &dispatcher](dispatch::ClientConnection&, std::string_view id, auto) {
    return controller_dispatcher_ == nullptr && broker::purpose_in(id) == "start" ? &dispatcher : nullptr;
  });
  accept(endpoints_.broker.size(), listeners_.size());
  // With ZooKeeper, the founder is known without a probe.
  if (shared_listener_ && zookeeper_security_ == nullptr) accept_early(*shared_listener_);
}

void Server::accept(std::size_t first, std::size_t end) {
  for (std::size_t i = first; i < end; ++i)
    if (accepting_.insert(i).second) listeners_[i]->start();
}

Result<void, std::string> Server::open_listeners() {
  if (faults_ != nullptr) {
    injector_ = std::make_unique<dispatch::FaultInjector>(
        *faults_, *threads_, [](std::string_view id) { return !broker::purpose_in(id).empty(); },
        [this](const Uuid& id) {
          const auto topic = metadata().get()->topic(id);
          return topic ? topic->name : std::string();
        });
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
  return {clock_,
          *threads_,
          [this](security::ScramHash hash, const std::string& user) { return scram_keys(hash, user); },
          [this](security::ScramHash hash, const std::string& id) { return node_->token_keys(hash, id); },
          /*only_checks=*/false,
          certificates_.get()};
}

// As in Kafka, settings of SASL that kafka-configs has stored apply from the next start on.
Result<void, std::string> Server::apply_stored_logins() {
  for (const auto& endpoint : endpoints_.broker) {
    const auto old = broker_frames_.login_of(endpoint.name);
    if (!old || !has_stored_login(*configs_.layers(), endpoint)) continue;
    auto login = read_login(*configs_.layers(), endpoint, login_environment(), old->request_bytes_max);
    if (!login)
      return unexpected(
          concat("The login of listener ", endpoint.name,
                 " fails with the settings that kafka-configs has stored. Restore what they name, or change "
                 "them with kafka-configs through another broker. The error is: ",
                 login.error()));
    broker_frames_.replace_login(endpoint.name, std::move(*login));
  }
  return {};
}

// Clients connect after the broker exists.
std::optional<security::ScramKeys> Server::scram_keys(security::ScramHash hash,
                                                      const std::string& user) const {
  const controller::ScramKey key(user, hash == security::ScramHash::kSha256 ? 1 : 2);
  auto known = zookeeper_security_ != nullptr ? zookeeper_security_->find_user(key) : std::nullopt;
  if (!known) known = node_->scram_credential(key);
  if (!known) return std::nullopt;
  return security::ScramKeys{std::move(known->salt), std::move(known->stored_key),
                             std::move(known->server_key), known->iterations};
}

std::vector<std::string> Server::addresses() const {
  std::vector<std::string> addresses;
  for (const auto& endpoint : endpoints_.broker) addresses.push_back(address_text(endpoint));
  for (const auto& endpoint : endpoints_.controller) addresses.push_back(address_text(endpoint));
  for (const auto& more :
       {http_->admin_addresses(), http_->registry_addresses(), http_->rest_proxy_addresses()})
    addresses.insert(addresses.end(), more.begin(), more.end());
  return addresses;
}

void Server::retire(const std::string& reason) {
  http_->explain_start(std::make_shared<const std::string>(reason));
  for (const auto& listener : listeners_) listener->stop(std::chrono::milliseconds(0));
  node_->stop();
}

void Server::stop_or_halt() {
  const storage::LogManager& logs = node_->parts().logs;
  std::vector<std::string> online = logs.directories();
  if (!contains(online, logs.metadata_directory())) online.push_back(logs.metadata_directory());
  for (const std::string& offline : logs.log_dirs().offline_paths()) std::erase(online, offline);
  const StopGuard guard(*files_, std::move(online), [] {
    halt(concat("The clean shutdown is given up, because a disk has not answered for ", kHungFileCallSeconds,
                " s. Check the disks; the next start recovers as after a crash"));
  });
  stop();
}

void Server::stop() {
  if (std::exchange(stopped_, true)) return;
  seeding_.reset();
  if (http_) http_->stop_others();
  if (node_) node_->leave();
  if (health_) health_->stop();
  if (http_) http_->stop_admin();
  listener_metrics_.reset();
  if (changing_) {
    changing_->stop();
    listeners_ = changing_->all();
  }
  for (const auto& listener : listeners_) listener->stop_accepting();
  for (const auto& listener : listeners_)
    listener->stop(has_test_controls() ? std::chrono::milliseconds(0) : kGraceForRequests);
  if (node_) node_->stop();
  if (http_) http_->stop_workers();
  // No callback runs after the threads have stopped. Only then destroy what callbacks refer to.
  if (threads_) threads_->stop();
  changing_.reset();
  listeners_.clear();
}

}  // namespace barnabas::node
