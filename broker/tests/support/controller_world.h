// Test fixture: a controller on simulated files, and handlers that get encoded requests.
#pragma once

#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <string>
#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/configs/config_schema.h"
#include "broker/handlers/admin_service.h"
#include "broker/options/all_options.h"
#include "common/clock.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/format.h"
#include "dispatch/tests/support/call.h"
#include "storage/files/file_cache.h"
#include "storage/log/log_environment.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::broker::testing {

// The test adds APIs to `apis` and calls them with `caller`.
class ControllerWorld {
 public:
  explicit ControllerWorld(std::int32_t node_id = 1, const std::string& listener = "CONTROLLER",
                           ConfigTexts texts = {})
      : configs(registry, std::move(texts)) {
    controller::ControllerConfig config;
    config.metadata_directory = "/data";
    config.cluster_id = "cluster";
    config.node_id = node_id;
    config.directory_id = Uuid::reserved(200);
    config.controller_endpoints = {controller::Endpoint(listener, "localhost", 9093, 0)};
    config.settings.tokens = controller_config(*configs.layers()).settings.tokens;
    controller::FormatRequest format;
    format.directories = {"/data"};
    format.metadata_directory = "/data";
    controller::Voter voter;
    voter.key = {node_id, config.directory_id};
    format.voters = controller::VoterSet({voter});
    EXPECT_TRUE(controller::format_directories(files, format));
    active = std::make_unique<controller::Controller>(environment, clock, *random, schema, config);
    EXPECT_TRUE(active->start([this](auto image, const auto&) { metadata.set(std::move(image)); }));
    service = std::make_unique<AdminService>(AdminService{*active, metadata, configs, addresses});
  }
  ~ControllerWorld() { active->stop(); }
  ControllerWorld(const ControllerWorld&) = delete;

  // Registers a broker and makes it active.
  void join(std::int32_t id) const {
    controller::BrokerDescription broker;
    broker.id = id;
    broker.endpoints = {controller::Endpoint("PLAINTEXT", concat("broker-", id), 9092, 0)};
    broker.rack = "r";
    broker.features = controller::supported_features();
    broker.directories = {Uuid::reserved(static_cast<std::uint8_t>(199 + id))};
    std::promise<std::int64_t> registered;
    active->register_broker(broker, [&](auto reply) { registered.set_value(reply.value_or(-1)); });
    const std::int64_t epoch = registered.get_future().get();
    EXPECT_GE(epoch, 0) << "broker " << id << " was refused";
    active->unfence_broker(id, epoch, [](const auto&) {});
    settle();
  }

  // Waits for the responses to all earlier requests. Responses are sent in order.
  void settle() const {
    std::promise<void> done;
    controller::ElectLeadersCommand nothing;
    nothing.topics.emplace();
    active->elect_leaders(std::move(nothing), [&](const auto&) { done.set_value(); });
    done.get_future().wait();
  }

  storage::SimulatedFileSystem files;
  ManualClock clock;
  std::unique_ptr<Random> random = seeded_random(5);
  storage::FileCache descriptors{files, 100};
  storage::PendingDeletions deletions;
  storage::LogEnvironment environment{files, descriptors, deletions, clock, 86'400'000, {}};
  const OptionRegistry registry = all_options();
  LiveConfigs configs;
  BrokerConfigSchema schema{configs};
  MetadataCache metadata;
  AdvertisedAddresses addresses;
  std::unique_ptr<controller::Controller> active;
  std::unique_ptr<AdminService> service;
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

}  // namespace barnabas::broker::testing
