#include "apps/server_program.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "apps/command_line.h"
#include "apps/local_run.h"
#include "apps/stop_signals.h"
#include "broker/options/all_options.h"
#include "common/logging.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "controller/node_notes.h"
#include "node/address_report.h"
#include "node/first_use.h"
#include "node/log_directories.h"
#include "node/open_files.h"
#include "node/seed/seed.h"
#include "node/server_config.h"
#include "node/zookeeper/membership.h"

namespace barnabas::apps {
namespace {

const Logger raft_server_logger("kafka.server.KafkaRaftServer");
// Programs wait for the lines of these loggers, for example Testcontainers.
const Logger lifecycle_logger("kafka.server.BrokerLifecycleManager");
const Logger server_logger("kafka.server.KafkaServer");

void log_start(const node::Server& server, const std::string& node_id, std::int64_t ms) {
  if (server.is_broker())
    lifecycle_logger.info("[BrokerLifecycleManager id=", node_id,
                          "] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.");
  if (!server.http().console_url().empty())
    raft_server_logger.info("The console is at ", server.http().console_url());
  raft_server_logger.info("Kafka Server started: cluster ", server.cluster_id(), ", ready on ",
                          joined(server.addresses(), ", "), " after ", ms, " ms");
  server_logger.info("[KafkaServer id=", node_id, "] started");
}

// Whether the setting chooses the addresses, or joins a cluster. Kafka's default listener then applies.
bool needs_other_machines(const std::pair<std::string, std::string>& setting) {
  const auto& [key, value] = setting;
  return key == "listeners" || key == "advertised.listeners" || key == "zookeeper.connect" ||
         (key == "process.roles" && !value.contains("controller"));
}

constexpr const char* kRejoinSetting = "barnabas.removed.rejoin";

enum class End : std::uint8_t { kSignal, kLeftCluster, kRemoved, kEmptied };

bool rejoins(const node::ServerConfig& config) {
  const auto found = config.texts.find(kRejoinSetting);
  return found != config.texts.end() && lower_case(trim(found->second)) == "true";
}

// kLeftCluster means that the node has met another cluster, and must serve no further client.
End await_end_of_node(const node::Server& server, StopSignals& signals,
                      const std::atomic<bool>& is_misplaced) {
  while (!signals.wait()) {
    if (server.node().is_removed()) {
      raft_server_logger.warn(controller::removed_node_text(server.node().node_id()));
      return End::kRemoved;
    }
    if (is_misplaced) return End::kLeftCluster;
  }
  return End::kSignal;
}

// A removal ends only after other nodes have all replicas.
Result<End, std::string> empty_after_removal(node::Server& server, const node::ServerConfig& config,
                                             storage::FileSystem& files) {
  server.stop();
  raft_server_logger.warn("This node was removed from the cluster. Because of ", kRejoinSetting,
                          ", it erases its data and joins as a new node");
  if (auto erased = node::erase_cluster(files, node::log_directory_paths(config.texts)); !erased)
    return unexpected(erased.error());
  return End::kEmptied;
}

// An exit would only make a restart policy start the node again.
End idle_after_removal(node::Server& server, const std::string& reason, StopSignals& signals) {
  server.retire(reason);
  signals.started();
  raft_server_logger.warn(reason, ". Until it is stopped, this process serves nothing");
  for (bool is_signal = false; !is_signal;) is_signal = signals.wait();
  return End::kSignal;
}

std::size_t count_items(const node::ServerConfig& config, const char* key) {
  const auto found = config.texts.find(key);
  return found == config.texts.end() ? 0 : split(found->second, ',').size();
}

// Keeps a restart policy from serving clients again until the other cluster calls.
std::string conflict_file(const node::ServerConfig& config) {
  return storage::join_path(node::log_directory_paths(config.texts).back(), "barnabas.conflict");
}

std::string conflict_cure(const node::ServerConfig& config) {
  return concat(
      ". To join that cluster, list all controllers in controller.quorum.bootstrap.servers or --seeds, and "
      "rename this node's log directories, so that it starts without its topics. To keep this node's "
      "cluster, stop the other nodes and delete ",
      conflict_file(config));
}

// Another directory may have living replicas. A controller that knows no other would found a cluster again.
bool may_erase(const node::Server& server, const node::ServerConfig& config) {
  const auto roles = config.texts.find("process.roles");
  const bool is_broker = roles != config.texts.end() && !roles->second.contains("controller");
  const bool is_safe = server.node().is_removed(node::Node::Directories::kAll) &&
                       (is_broker || count_items(config, "controller.quorum.bootstrap.servers") > 1);
  if (!is_safe)
    raft_server_logger.warn("Despite ", kRejoinSetting,
                            ", nothing is erased. That needs all log directories to be of the removed node, "
                            "and a controller needs several controller.quorum.bootstrap.servers");
  return is_safe;
}

// Runs until a signal or its removal, or until the node meets another cluster.
Result<End, std::string> run_node(node::ServerConfig config, const node::Server::Prepare& prepare,
                                  const std::function<void()>& on_wait, StopSignals& signals,
                                  std::int64_t began_ns) {
  std::optional<node::ZooKeeperMembership> stack;
  if (config.stack) {
    stack.emplace(std::move(*config.stack),
                  parse_number<std::int32_t>(trim(config.texts.at("node.id"))).value_or(-1),
                  node::machine_name());
    if (const auto chosen = stack->choose_role(config.texts); !chosen) return unexpected(chosen.error());
  }
  node::ZooKeeperSecurity of_copy;
  const auto withdraw = [&] {
    if (stack) stack->withdraw();
    of_copy.stop();
  };
  const node::AddressReport report(config.texts);
  std::optional<node::FirstUse> use;
  std::atomic<bool> is_misplaced = false;
  const node::Machine machine;
  if (storage::exists(*machine.files, conflict_file(config)))
    return unexpected("This node has met an older cluster that counts it as a voter" + conflict_cure(config));
  node::Server server(config.texts, machine);
  if (stack)
    server.use_security(stack->security());
  else if (of_copy.follow(config.texts, nullptr, {}))
    server.use_security(of_copy);
  const auto found_other = [&](const std::string& reason) {
    is_misplaced = true;
    if (server.set_trouble(reason)) signals.interrupt();
  };
  // ZooKeeper must first name the older cluster, or a restarted node would found one again.
  if (!stack) server.on_other_cluster(found_other);
  server.on_wait(on_wait);
  server.on_removal([&signals] { signals.interrupt(); });
  if (stack) server.use_arbiter(stack->arbiter());
  const auto done = server.start([&](node::Server& started) {
    use.emplace(started.node());
    // Before the topics of `prepare`, which may need the other brokers
    if (stack)
      stack->publish({started.metadata(), started.cluster_id(), started.controller_port(),
                      [&started](const client::Address& address) { started.add_controller(address); },
                      [&use] { return use->has_happened(); }, found_other});
    auto prepared = prepare(started);
    use->prepared();
    return prepared;
  });
  if (!done) {
    withdraw();
    if (server.is_removed() && rejoins(config) && may_erase(server, config))
      return empty_after_removal(server, config, *machine.files);
    if (server.is_removed()) return idle_after_removal(server, done.error(), signals);
    const bool lacks_controller =
        stack && (done.error().contains("No controller") || done.error().contains("cannot register"));
    return unexpected(done.error() + (lacks_controller ? stack->advice() : ""));
  }
  signals.started();
  log_start(server, config.texts.at("node.id"), (SystemClock().monotonic_ns() - began_ns) / 1'000'000);
  if (auto published = report.publish({&server}); !published) {
    withdraw();
    return unexpected(published.error());
  }
  const End end = await_end_of_node(server, signals, is_misplaced);
  const std::string conflict = server.trouble();
  if (end != End::kLeftCluster) raft_server_logger.info("Terminating: clean shutdown begins");
  withdraw();
  server.stop_or_halt();
  if (end != End::kLeftCluster) return end;
  // A node that knows no other controller would found a cluster again.
  if (!use->has_happened() && (stack || count_items(config, "controller.quorum.bootstrap.servers") > 1)) {
    raft_server_logger.warn(conflict, ". This node holds no data, and starts again to join that cluster");
    if (auto erased = node::erase_cluster(*machine.files, node::log_directory_paths(config.texts)); !erased)
      return unexpected(erased.error());
  } else if (stack) {
    raft_server_logger.warn(conflict, ". This node holds data, and serves no clients until that is settled");
  } else {
    (void)storage::replace_file(*machine.files, conflict_file(config), {});
    return unexpected(conflict + conflict_cure(config));
  }
  return End::kLeftCluster;
}

// A reset must erase the whole cluster, so this node must be all of it.
Result<End, std::string> run_with_controls(const node::ServerConfig& config, node::Seed seed,
                                           const node::Server::Prepare& prepare, StopSignals& signals,
                                           std::int64_t began_ns) {
  if (config.stack || count_items(config, "process.roles") < 2 ||
      count_items(config, "controller.quorum.voters") > 1 ||
      count_items(config, "controller.quorum.bootstrap.servers") > 1)
    return unexpected(
        std::string("barnabas.test.controls needs one node that is broker and controller, "
                    "without ZooKeeper. For several nodes, use barnabas cluster"));
  node::LocalCluster cluster(config.texts, std::move(seed), [&prepare](node::Server& server) {
    if (server.node().has_other_controllers())
      return Result<void, std::string>(unexpected("barnabas.test.controls: this node has other controllers"));
    return prepare ? prepare(server) : Result<void, std::string>();
  });
  const auto ran = run_until_signal(cluster, signals, [&] {
    log_start(cluster.node(1), config.texts.at("node.id"),
              (SystemClock().monotonic_ns() - began_ns) / 1'000'000);
  });
  if (!ran) return unexpected(ran.error());
  return End::kSignal;
}

}  // namespace

Result<node::ConfigSources, std::string> read_server_arguments(tools::Arguments arguments) {
  const auto options = tools::Options::strict({kOverride}, arguments);
  if (!options) return unexpected(options.error().message);
  auto overrides = overrides_of(*options);
  if (!overrides) return unexpected(std::move(overrides.error()));
  const std::vector<std::string>& files = options->operands();
  if (files.size() > 1) return unexpected(concat("a second properties file '", files[1], "'"));
  return node::ConfigSources{files.empty() ? std::nullopt : std::optional(files[0]), std::move(*overrides)};
}

int run_server_command(tools::Arguments arguments) {
  if (asks_for_help(arguments)) return print_text(usage());
  auto sources = read_server_arguments(arguments);
  if (!sources) return refuse_usage("barnabas", sources.error(), usage());
  if (!sources->properties_file && std::ranges::none_of(sources->overrides, needs_other_machines))
    sources->overrides.emplace_back("listeners", "PLAINTEXT://localhost:9092,CONTROLLER://127.0.0.1:9093");
  return run_server(*sources);
}

int run_server(const node::ConfigSources& sources, const node::Server::Prepare& prepare,
               const std::function<void()>& on_wait, const std::vector<services::NewTopic>& missing_topics) {
  const SystemClock clock;
  const std::int64_t began_ns = clock.monotonic_ns();
  auto config = node::read_server_config(sources, broker::all_options());
  if (!config) {
    raft_server_logger.fatal("Exiting Kafka due to fatal exception: ", config.error());
    return EXIT_FAILURE;
  }
  for (const auto& warning : config->warnings) raft_server_logger.warn(warning);
  raft_server_logger.info(config->directories);
  StopSignals signals;
  node::raise_open_files_limit();
  auto seed = node::seed_of_environment();
  if (!seed) {
    raft_server_logger.fatal("Exiting Kafka due to fatal exception: ", seed.error());
    return EXIT_FAILURE;
  }
  seed->missing_topics = missing_topics;
  const auto fill = [&](node::Server& started) -> Result<void, std::string> {
    if (prepare)
      if (auto prepared = prepare(started); !prepared) return prepared;
    if (seed->empty() || !started.is_broker()) return {};
    started.serve_brokers();
    return started.apply(*seed, config->stack || started.node().has_other_controllers());
  };
  auto end = wants_test_controls(config->texts)
                 ? run_with_controls(*config, *seed, prepare, signals, began_ns)
                 : run_node(*config, fill, on_wait, signals, began_ns);
  while (end == End::kLeftCluster || end == End::kEmptied || (end == End::kRemoved && rejoins(*config))) {
    signals.starts_again();
    // After an exit, a restart policy would undo the removal at once. So this process idles instead.
    if (end == End::kRemoved) config->texts.erase(kRejoinSetting);
    if (end == End::kLeftCluster && config->stack) config->stack->has_met_other_cluster = true;
    end = run_node(*config, fill, on_wait, signals, clock.monotonic_ns());
  }
  if (!end) {
    raft_server_logger.fatal("Exiting Kafka due to fatal exception: ", end.error());
    return EXIT_FAILURE;
  }
  raft_server_logger.info("Kafka Server stopped");
  return EXIT_SUCCESS;
}

}  // namespace barnabas::apps
