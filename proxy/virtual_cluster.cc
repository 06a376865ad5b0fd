#include "proxy/virtual_cluster.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/versions.h"

namespace barnabas::proxy {
namespace {

constexpr std::chrono::milliseconds kVersionsTimeout(10'000);  // includes connecting

}  // namespace

VirtualCluster::VirtualCluster(ClusterSettings settings, ClusterSecurity security,
                               const network::NetworkResources& resources,
                               const network::ListenerOptions& options, BrokerDirectory::Changed changed)
    : settings_(std::move(settings)),
      security_(std::move(security)),
      login_(login_context()),
      resources_(resources),
      options_(options),
      traces_(settings_.trace),
      filters_(std::make_shared<FilterChain>(
          settings_.name, std::exchange(settings_.filters, {}), faults_, traces_, *resources.clock,
          [this] {
            const MutexLock lock(mutex_);
            return started_ ? upstream_.get() : nullptr;
          },
          nullptr, settings_.switch_state)),
      brokers_(
          settings_, *resources.clock, [this](std::uint16_t port) { return open_broker(port); },
          std::move(changed)),
      upstreams_(settings_, brokers_, *resources.threads),
      comparison_(make_comparison()),
      context_{
          .cluster = settings_.name,
          .bootstrap_servers = settings_.bootstrap_servers,
          .rules = {.addresses = brokers_, .newer = settings_.newer_requests, .ends_sasl = login_.ends_sasl},
          .frame_bytes_max = static_cast<std::size_t>(options.max_frame_bytes),
          .accepts_proxy_header = settings_.accepts_proxy_header,
          .sends_proxy_header = settings_.sends_proxy_header,
          .clock = *resources.clock,
          .metrics = metrics_,
          .connections = connections_,
          .filters = filters_,
          .comparison = comparison_.get(),
          .broker_of = settings_.advertised ? [this](std::string_view name) { return broker_of(name); }
                                            : std::function<std::int32_t(std::string_view)>(),
          .login = login_.rules ? &login_ : nullptr,
          .upstream_security = security_.upstream,
          .follows_logins = !login_.ends_sasl && filters()->settings().uses_principals(),
          .connection_max_age_ms = settings_.connection_max_age_ms,
          .conversions = std::make_unique<RecordWork>(kQuickConversionBytes)} {
  follow_clients(settings_.timeline);
  faults_.set(settings_.faults);
}

LoginContext VirtualCluster::login_context() {
  LoginContext context = security_.login;
  context.ask_versions = [this](std::int32_t broker, client::Callback<protocol::ApiVersionsResponse> done) {
    const client::RequestOptions options{.timeout = kVersionsTimeout};
    if (broker < 0) {
      upstream_->send_to_any(client::versions_request(), options, std::move(done));
    } else {
      upstream_->send_to_node(broker, client::versions_request(), options, std::move(done));
    }
  };
  return context;
}

bool VirtualCluster::restricts_strangers() const {
  const auto chain = filters_.get();
  const FilterSettings& filters = chain->settings();
  const auto tells_apart = [](const AccessRule& rule) {
    const std::string principal = rule.principal.value_or("*");
    return matches(principal, kHttpPrincipal) == rule.allows && matches(principal, kAnonymous) != rule.allows;
  };
  const auto favors_http = [](const DecryptRule& rule) { return rule.principal == kHttpPrincipal; };
  const auto prefix = prefix_of(filters.tenants, filters.prefix, kAnonymous);
  const bool shows_other_subjects = prefix != "" && !filters.schema_registry.empty();  // they have no prefix
  return !settings_.client_security.empty() || login_.ends_sasl || security_.upstream->begin_login ||
         std::ranges::any_of(filters.access, tells_apart) || shows_other_subjects ||
         std::ranges::any_of(filters.encryption.readers, favors_http) ||
         prefix != prefix_of(filters.tenants, filters.prefix, kHttpPrincipal);
}

bool VirtualCluster::can_take(const FilterSettings& wanted) const {
  const auto chain = filters();
  const FilterSettings& now = chain->settings();
  // Otherwise the proxy may not have learned the principals of the open connections.
  const bool knows_clients =
      login_.ends_sasl || (now.uses_principals() == wanted.uses_principals() &&
                           now.rule_for_logins().empty() == wanted.rule_for_logins().empty());
  return knows_clients && now.prefix == wanted.prefix && now.tenants == wanted.tenants &&
         now.audit == wanted.audit && now.encryption.rules == wanted.encryption.rules;
}

void VirtualCluster::take(FilterSettings wanted) {
  const Clock& clock = *resources_.clock;
  auto chain = std::make_shared<FilterChain>(settings_.name, std::move(wanted), faults_, traces_, clock,
                                             OwnClient(), filters().get(), settings_.switch_state);
  chain->try_keys();
  resources_.threads->run_blocking(work::kMaintenance,
                                   [unused = filters_.replace(std::move(chain), clock.monotonic_ns())] {});
}

bool VirtualCluster::is_stopped() const {
  const MutexLock lock(mutex_);
  return stopped_;
}

std::unique_ptr<compare::Comparison> VirtualCluster::make_comparison() const {
  if (settings_.compare_with.empty()) return nullptr;
  const auto broker_at = [this](std::string_view address) {
    return brokers_.broker_at(parse_address(address).value_or(Address()));
  };
  return std::make_unique<compare::Comparison>(
      compare::ComparisonOptions{.cluster = settings_.name,
                                 .servers = settings_.compare_with,
                                 .broker_at = broker_at,
                                 .clients_use_tls = security_.clients != nullptr,
                                 .upstream_uses_tls = security_.upstream->make_transport != nullptr},
      *resources_.clock);
}

VirtualCluster::~VirtualCluster() {
  stop(std::chrono::milliseconds(0));
}

Result<std::unique_ptr<VirtualCluster>, std::string> VirtualCluster::open(
    ClusterSettings settings, const network::NetworkResources& resources,
    const network::ListenerOptions& options, BrokerDirectory::Changed changed,
    std::shared_ptr<NamedPort> named_port) {
  auto security = read_security(settings, *resources.clock, *resources.threads);
  if (!security) return unexpected(std::move(security.error()));
  std::unique_ptr<VirtualCluster> cluster(
      new VirtualCluster(std::move(settings), std::move(*security), resources, options, std::move(changed)));
  auto door = cluster->open_door(cluster->settings_.listen.port, std::move(named_port));
  if (!door) return unexpected(std::move(door.error()));
  cluster->bootstrap_ = std::move(*door);
  cluster->settings_.listen.port = cluster->bootstrap_->route.port;
  complete(cluster->settings_);
  return cluster;
}

Result<std::unique_ptr<VirtualCluster::Door>, std::string> VirtualCluster::open_door(
    std::uint16_t port, std::shared_ptr<NamedPort> named_port) {
  std::unique_ptr<Door> door(new Door{{context_, upstreams_}, nullptr});
  network::ListenerOptions options = options_;
  options.name = settings_.name;
  options.host = settings_.listen.host;
  options.port = port;
  options.make_transport = security_.clients;
  const network::MemberFactory relay =
      [&route = door->route](std::shared_ptr<network::ConnectionGroup> group, network::UniqueSocket socket,
                             network::ConnectionInfo info, network::Admission admission) {
        return std::make_shared<RelayedConnection>(std::move(group), std::move(socket), std::move(info),
                                                   std::move(admission), route);
      };
  if (named_port) {
    door->route.port = named_port->port();
    share_ = std::make_unique<PortShare>(std::move(named_port), settings_, options, resources_, relay);
    return door;
  }
  auto listener = network::Listener::open(std::move(options), resources_, relay);
  if (!listener) return unexpected(std::move(listener.error()));
  door->listener = std::move(*listener);
  door->route.port = door->listener->port();
  return door;
}

// Clients may name a broker that is new to the proxy: any other one tells them where to go.
std::int32_t VirtualCluster::broker_of(std::string_view server_name) const {
  const auto broker = settings_.advertised.find(server_name);
  return broker && brokers_.upstream_of(*broker) ? *broker : -1;
}

std::string VirtualCluster::open_broker(std::uint16_t port) {
  {
    const MutexLock lock(mutex_);
    if (stopped_) return "the proxy is stopping";
  }
  auto door = open_door(port);
  if (!door) return std::move(door.error());
  const MutexLock lock(mutex_);
  // A listener cannot be closed on an I/O thread, so one that comes too late is kept without being started.
  if (started_ && !stopped_) (*door)->listener->start();
  doors_.push_back(std::move(*door));
  return {};
}

void VirtualCluster::share_switches(SharedSwitch::Learned learned) {
  if (settings_.targets.size() > 1 && !settings_.is_single_instance) {  // one is the origin
    const std::string key = settings_.name + " " + filters()->settings().prefix;
    shared_switch_ = std::make_unique<SharedSwitch>(settings_, key, *resources_.threads, std::move(learned));
  } else if (const auto& gate = settings_.switch_state.gate) {
    gate->lease_until(WriteGate::Time::max());
    if (!gate->is_closed()) gate->pauses_reads = false;
  }
}

void VirtualCluster::start() {
  filters()->try_keys();
  follow_brokers();
  const MutexLock lock(mutex_);
  started_ = true;
  if (share_) return share_->start();
  bootstrap_->listener->start();
  for (const auto& door : doors_) door->listener->start();
}

// Opens the brokers' ports before the first client asks for them, since clients may know them from earlier.
void VirtualCluster::follow_brokers() {
  upstream_ = std::make_unique<client::Cluster>(
      *resources_.threads, resources_.threads->shared_loop(0),
      client::ClusterOptions{.bootstrap_servers = settings_.bootstrap_servers,
                             .client_id = "barnabas-proxy",
                             .security = security_.upstream,
                             .on_nodes_changed = [this](const client::ClusterNodes& cluster) {
                               std::vector<std::int32_t> ids;
                               for (const client::Node& node : cluster.nodes) ids.push_back(node.id);
                               brokers_.list(ids);
                               for (const client::Node& node : cluster.nodes)
                                 brokers_.advertise(node.id, node.address);
                             }});
}

void VirtualCluster::drain() {
  brokers_.close();
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
  }
  if (shared_switch_) shared_switch_->stop();
  if (upstream_) upstream_->stop();
  if (share_) share_->drain();
  for (network::Listener* listener : listeners()) listener->drain();
}

void VirtualCluster::stop(std::chrono::milliseconds grace) {
  drain();
  if (share_) return share_->stop(grace);
  const auto deadline = std::chrono::steady_clock::now() + grace;
  for (network::Listener* listener : listeners()) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    listener->stop(std::max(left, std::chrono::milliseconds(0)));
  }
}

// Listeners exist until the cluster is destroyed.
std::vector<network::Listener*> VirtualCluster::listeners() const {
  const MutexLock lock(mutex_);
  std::vector<network::Listener*> all;
  if (bootstrap_ && !share_) all.push_back(bootstrap_->listener.get());
  for (const auto& door : doors_) all.push_back(door->listener.get());
  return all;
}

network::ListenerCounters VirtualCluster::counters() const {
  if (share_) return share_->counters();
  network::ListenerCounters sum;
  for (const network::Listener* listener : listeners()) sum += listener->counters();
  return sum;
}

}  // namespace barnabas::proxy
