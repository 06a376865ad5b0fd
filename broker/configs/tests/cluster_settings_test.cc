#include "broker/configs/cluster_settings.h"

#include <gtest/gtest.h>

namespace barnabas::broker {
namespace {

ListenerEndpoint endpoint(const std::string& host, std::uint16_t port) {
  ListenerEndpoint made;
  made.host = host;
  made.port = port;
  return made;
}

TEST(ClusterSettings, KnowsItsOwnAddressInTheBootstrapServers) {
  ListenerSettings listeners;
  listeners.controller = {endpoint("", 9093)};
  listeners.advertised_controller = {endpoint("", 9093)};
  listeners.advertised = {endpoint("broker", 29092)};
  // Except the first one, none of these names can be resolved.
  for (const char* host : {"localhost", "kafka-0", "kafka-0.kafka-headless", "broker"})
    EXPECT_TRUE(is_own_listener({host, 9093}, listeners, "kafka-0")) << host;
  EXPECT_TRUE(is_own_listener({"127.0.0.1", 9093}, listeners, "kafka-0"));
  EXPECT_FALSE(is_own_listener({"localhost", 9094}, listeners, "kafka-0")) << "another node of this machine";
  EXPECT_FALSE(is_own_listener({"kafka-1.invalid", 9093}, listeners, "kafka-0"));
  ListenerSettings bound = listeners;
  bound.controller.front().host = "127.0.0.2";
  EXPECT_TRUE(is_own_listener({"127.0.0.2", 9093}, bound, "kafka-0"));
  EXPECT_FALSE(is_own_listener({"127.0.0.3", 9093}, bound, "kafka-0"));
  EXPECT_TRUE(is_own_listener({"127.0.0.1", 9093}, bound, "kafka-0", true)) << "a sole node";
}

}  // namespace
}  // namespace barnabas::broker
