// /readyz of a node whose disk fails.
#include <gtest/gtest.h>

#include <future>

#include "broker/options/all_options.h"
#include "network/io_threads.h"
#include "node/node.h"
#include "node/own_node.h"
#include "node/server_config.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node {
namespace {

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
  const dispatch::OpenConnections connections(clock);
  const auto shown = own_node(node, metrics, connections);
  EXPECT_EQ(shown->trouble(), "");

  files.stop_at(files.operations() + 1);
  EXPECT_FALSE(
      client::Requester(*node.own_client(), std::chrono::seconds(10)).call(client::create_topic({"t"})));
  EXPECT_TRUE(shown->trouble().starts_with("The metadata log could not be written")) << shown->trouble();
  node.stop();
  threads.stop();
}

}  // namespace
}  // namespace barnabas::node
