// /readyz of a node whose disk fails.
#include <gtest/gtest.h>

#include <future>

#include "broker/options/all_options.h"
#include "network/io_threads.h"
#include "node/backend.h"
#include "node/node.h"
#include "node/server_config.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node {
namespace {

admin::Readiness readiness_of(admin::BrokerBackend& backend) {
  admin::Readiness readiness;
  backend.readiness({}, {}, [&](auto answer) { readiness = *answer; });
  return readiness;
}

TEST(ReadinessTest, IsNotReadyAfterMetadataLogWriteFails) {
  storage::SimulatedFileSystem files;
  const SystemClock clock;
  const auto random = seeded_random(1);
  MetricsRegistry metrics(clock);
  const OptionRegistry options = broker::all_options();
  broker::ConfigTexts texts = embedded_defaults();
  texts["log.dirs"] = "/data";
  broker::LiveConfigs configs(options, texts);
  network::IoThreads threads({.threads = 1});
  Node node({files, clock, *random, threads, metrics}, configs, {},
            broker::parse_listeners(*configs.layers()).value());
  const auto started = node.start();
  ASSERT_TRUE(started) << started.error();
  network::BlockingPool waiting(1, "admin");
  const dispatch::OpenConnections connections(clock);
  const auto backend = make_node_backend(node, metrics, connections, waiting);
  EXPECT_TRUE(readiness_of(*backend).ready);

  files.stop_at(files.operations() + 1);
  std::promise<void> answered;
  backend->create_topic({.name = "t"}, [&](const auto&) { answered.set_value(); });
  answered.get_future().wait();
  const admin::Readiness after = readiness_of(*backend);
  EXPECT_FALSE(after.ready);
  EXPECT_TRUE(after.reason.starts_with("The metadata log could not be written")) << after.reason;
  node.stop();
  waiting.stop();
  threads.stop();
}

}  // namespace
}  // namespace barnabas::node
