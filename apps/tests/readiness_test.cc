#include "apps/admin_backend/readiness.h"

#include <gtest/gtest.h>

#include <future>

#include "apps/server_config.h"
#include "broker/broker.h"
#include "broker/options/all_options.h"
#include "network/io_threads.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::apps {
namespace {

admin::Readiness readiness_of(broker::Broker& broker) {
  admin::Readiness readiness;
  check_readiness(broker.trouble(), broker.group_parts(), {}, {}, [&](auto answer) { readiness = *answer; });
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
  broker::Broker broker({files, clock, *random, threads, metrics}, configs, {},
                        broker::parse_listeners(*configs.layers()).value());
  const auto started = broker.start();
  ASSERT_TRUE(started) << started.error();
  EXPECT_TRUE(readiness_of(broker).ready);

  files.stop_at(files.operations() + 1);
  controller::CreateTopicsCommand command;
  command.topics.emplace_back().name = "t";
  std::promise<void> answered;
  broker.cluster_parts().controller.create_topics(command, [&](const auto&) { answered.set_value(); });
  answered.get_future().wait();
  const admin::Readiness after = readiness_of(broker);
  EXPECT_FALSE(after.ready);
  EXPECT_TRUE(after.reason.starts_with("The metadata log could not be written")) << after.reason;
  broker.stop();
  threads.stop();
}

}  // namespace
}  // namespace barnabas::apps
