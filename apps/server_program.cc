#include "apps/server_program.h"

#include <signal.h>

#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "apps/discovery/stack.h"
#include "apps/open_files.h"
#include "apps/seed/apply.h"
#include "apps/seed/seed.h"
#include "apps/server_config.h"
#include "apps/stop_signals.h"
#include "broker/options/all_options.h"
#include "common/logging.h"
#include "common/text.h"

namespace barnabas::apps {
namespace {

const Logger logger("kafka.server.KafkaRaftServer");
// Programs wait for the lines of these loggers, for example Testcontainers.
const Logger lifecycle_logger("kafka.server.BrokerLifecycleManager");
const Logger server_logger("kafka.server.KafkaServer");

std::string joined(const std::vector<std::string>& parts) {
  std::string text;
  for (const auto& part : parts) text += concat(text.empty() ? "" : ", ", part);
  return text;
}

void log_start(const Server& server, const std::string& node_id, std::int64_t ms) {
  if (server.is_broker())
    lifecycle_logger.info("[BrokerLifecycleManager id=", node_id,
                          "] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.");
  logger.info("Kafka Server started: cluster ", server.cluster_id(), ", ready on ",
              joined(server.addresses()), " after ", ms, " ms");
  server_logger.info("[KafkaServer id=", node_id, "] started");
}

}  // namespace

int run_server(const CommandLine& line, const Server::Prepare& prepare) {
  const SystemClock clock;
  const std::int64_t began_ns = clock.monotonic_ns();
  auto config = read_server_config(line, broker::all_options());
  if (!config) {
    logger.fatal("Exiting Kafka due to fatal exception: ", config.error());
    return EXIT_FAILURE;
  }
  for (const auto& warning : config->warnings) logger.warn(warning);
  logger.info(config->directories);
  signal(SIGPIPE, SIG_IGN);
  StopSignals signals;
  raise_open_files_limit();
  const char* const seed_path = std::getenv("BARNABAS_SEED");
  const auto seed = seed_path == nullptr || *seed_path == '\0' ? Seed() : read_seed(seed_path);
  if (!seed) {
    logger.fatal("Exiting Kafka due to fatal exception: BARNABAS_SEED: ", seed.error());
    return EXIT_FAILURE;
  }
  std::optional<Stack> stack;
  if (config->stack) {
    stack.emplace(std::move(*config->stack),
                  parse_number<std::int32_t>(trim(config->texts.at("node.id"))).value_or(-1), machine_name());
    if (const auto chosen = stack->choose_role(config->texts); !chosen) {
      logger.fatal("Exiting Kafka due to fatal exception: ", chosen.error());
      return EXIT_FAILURE;
    }
  }
  const std::string node_id = config->texts.at("node.id");
  const auto find_user = [&stack](security::ScramHash hash, const std::string& user) {
    return stack ? stack->users().find(hash, user) : std::nullopt;
  };
  Server server(std::move(config->texts), find_user, stack ? &stack->acls() : nullptr);
  const auto done = server.start([&](Server& started) -> Result<void, std::string> {
    // Before the topics of `prepare`, which may need the other brokers
    if (stack)
      stack->publish({started.metadata(), started.cluster_id(), started.controller_port(),
                      [&started](const client::Address& address) { started.add_controller(address); }});
    if (prepare)
      if (auto prepared = prepare(started); !prepared) return prepared;
    return apply_seed(*seed, started.backend(), started.group_parts());
  });
  if (!done) {
    logger.fatal("Exiting Kafka due to fatal exception: ", done.error(), stack ? stack->advice() : "");
    if (stack) stack->withdraw();
    return EXIT_FAILURE;
  }
  signals.started();
  log_start(server, node_id, (clock.monotonic_ns() - began_ns) / 1'000'000);
  signals.wait();
  logger.info("Terminating: clean shutdown begins");
  if (stack) stack->withdraw();
  server.stop();
  logger.info("Kafka Server stopped");
  return EXIT_SUCCESS;
}

}  // namespace barnabas::apps
