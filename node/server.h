// A running Barnabas server: owns threads, listeners, node and HTTP endpoint.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/result.h"
#include "common/settings/options.h"
#include "dispatch/kafka_frames.h"
#include "network/io_threads.h"
#include "network/listener.h"
#include "node/changing_listeners.h"
#include "node/http_services.h"
#include "node/listener_metrics.h"
#include "node/machine.h"
#include "node/machine_name.h"
#include "node/node.h"
#include "node/open_files.h"
#include "security/settings.h"

namespace barnabas::dispatch {
class Faults;
}

namespace barnabas::node {

class Seeding;
struct Seed;

class EmptiedLogs;
class HealthAnswers;
class HealthWatch;
class TimedFileSystem;
class ZooKeeperSecurity;

// Created, started and stopped by one thread.
class Server {
 public:
  // `fixed` is the validated static configuration: server.properties, overrides and the program's own
  // defaults.
  Server(broker::ConfigTexts fixed, Machine machine);
  ~Server();
  Server(const Server&) = delete;

  // Call these two before start(). See NodeHooks.
  void use_arbiter(controller::Arbiter& arbiter) { arbiter_ = &arbiter; }
  void on_other_cluster(std::function<void(const std::string&)> found) {
    found_other_cluster_ = std::move(found);
  }
  // For a container: `waits` is called if the node has to wait for the other controllers, and the server then
  // gives HealthAnswers. Call before start().
  void on_wait(std::function<void()> waits) { on_wait_ = std::move(waits); }
  // As Node::on_removal.
  void on_removal(std::function<void()> removed) { on_removal_ = std::move(removed); }
  // Call before start(). It outlives the server, and must be stopped before the server ends.
  void use_security(ZooKeeperSecurity& security) { zookeeper_security_ = &security; }
  // Call before start(). Both outlive the server, which then stops without a grace period.
  void use_test_controls(KeptEndpoint& endpoint, dispatch::Faults& faults, const EmptiedLogs& emptied);
  bool has_test_controls() const { return kept_endpoint_ != nullptr; }
  // As Node::trouble and Node::set_trouble.
  std::string trouble() const { return node_->trouble(); }
  bool set_trouble(std::string reason) { return node_->set_trouble(std::move(reason)); }

  // Changes a broker that has started, before it accepts clients. The error ends the start.
  using Prepare = std::function<Result<void, std::string>(Server&)>;
  // Returns when the server accepts clients. The error is a sentence for the operator.
  Result<void, std::string> start(const Prepare& prepare = {});
  // The two steps of start(). After the first, the node is in its cluster; clients and HTTP services wait.
  Result<void, std::string> join();
  Result<void, std::string> open(const Prepare& prepare = {});
  // For a `prepare` that needs replication: answers other brokers from now on, while clients still wait.
  void serve_brokers();
  // For a `prepare`: see Seeding. What has to wait continues until stop().
  Result<void, std::string> apply(const Seed& seed, bool expects_brokers);
  // Shuts down cleanly. Idempotent.
  void stop();
  // The same for a server that has started. Ends the process like a crash if a disk hangs meanwhile.
  void stop_or_halt();
  // As Node::is_removed, also after start() has failed.
  bool is_removed() const { return node_ && node_->is_removed(); }
  // After start() has failed for that reason: stops all but the HTTP endpoint, which gives the reason.
  void retire(const std::string& reason);

  // The listener addresses with the actual ports: "PLAINTEXT://0.0.0.0:9092", "http://...".
  std::vector<std::string> addresses() const;
  // The next ones are for a server that has started, or for `prepare`.
  const HttpServices& http() const { return *http_; }
  const Node& node() const { return *node_; }
  Node& node() { return *node_; }
  const std::string& cluster_id() const { return node_->cluster_id(); }
  bool is_broker() const { return node_->is_broker(); }
  const broker::MetadataCache& metadata() const { return node_->metadata(); }
  // The advertised port of the first controller listener; 0: there is none.
  std::uint16_t controller_port() const {
    return endpoints_.controller.empty() ? 0 : endpoints_.advertised_controller.front().port;
  }
  // As Node::add_controller.
  void add_controller(client::Address address) { node_->add_controller(std::move(address)); }

 private:
  Result<void, std::string> open_listeners();
  void sever_clients();
  void serve_controllers(const dispatch::Dispatcher& dispatcher);
  const dispatch::Dispatcher* divert(dispatch::ClientConnection& client, std::string_view client_id,
                                     protocol::ApiKey key) const;
  void serve_probe(const dispatch::Dispatcher& dispatcher);
  void wait_for_cluster(const std::string& reason);
  // Before the broker serves clients, whose requests wait.
  void accept_early(std::size_t broker_listener);
  // Has the listeners from `first` to before `end` accept connections, unless they do.
  void accept(std::size_t first, std::size_t end);
  Result<void, std::string> open_listener(broker::ListenerEndpoint& endpoint,
                                          std::vector<broker::ListenerEndpoint>& advertised,
                                          dispatch::KafkaFrames& frames);

  security::LoginEnvironment login_environment();
  Result<void, std::string> apply_stored_logins();
  std::optional<security::ScramKeys> scram_keys(security::ScramHash hash, const std::string& user) const;

  const Machine machine_;
  const Clock& clock_ = *machine_.clock;
  const std::unique_ptr<TimedFileSystem> files_;  // of the log directories
  std::unique_ptr<Random> random_;
  OptionRegistry options_;
  MetricsRegistry metrics_;
  const std::shared_ptr<security::CertificateWatch> certificates_ =
      std::make_shared<security::CertificateWatch>();
  broker::LiveConfigs configs_;
  const OpenFilesShares open_files_;
  std::unique_ptr<network::IoThreads> threads_;
  network::NetworkResources resources_;
  broker::ListenerSettings endpoints_;
  dispatch::OpenConnections connections_{clock_};
  dispatch::KafkaFrames broker_frames_;
  dispatch::KafkaFrames controller_frames_;
  ChangingListeners::Listeners listeners_;  // of the static configuration
  std::unique_ptr<ChangingListeners> changing_;
  std::unique_ptr<ListenerMetrics> listener_metrics_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<HealthWatch> health_;  // null if it is turned off
  std::unique_ptr<HttpServices> http_;
  std::unique_ptr<Seeding> seeding_;
  std::atomic<const dispatch::Dispatcher*> controller_dispatcher_ = nullptr;  // null until it is served
  std::atomic<const dispatch::Dispatcher*> probe_dispatcher_ = nullptr;
  std::unique_ptr<HealthAnswers> health_answers_;
  std::atomic<bool> answers_health_checks_ = false;
  std::atomic<bool> serves_brokers_ = false;
  bool diverts_ = false;
  std::set<std::size_t> accepting_;
  // The inter-broker listener, if the controller is advertised at its address.
  std::optional<std::size_t> shared_listener_;
  controller::Arbiter* arbiter_ = nullptr;
  ZooKeeperSecurity* zookeeper_security_ = nullptr;
  std::function<void(const std::string&)> found_other_cluster_;
  std::function<void()> on_removal_;
  std::function<void()> on_wait_;
  KeptEndpoint* kept_endpoint_ = nullptr;
  dispatch::Faults* faults_ = nullptr;
  const EmptiedLogs* emptied_ = nullptr;
  std::unique_ptr<dispatch::FaultInjector> injector_;
  bool stopped_ = false;
};

}  // namespace barnabas::node
