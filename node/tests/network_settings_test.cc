#include "node/network_settings.h"

#include "broker/options/all_options.h"
#include "node/admin_listeners.h"

namespace barnabas::node {
namespace {

struct Layers {
  explicit Layers(broker::ConfigTexts texts)
      : layers(registry, std::make_shared<const broker::ConfigTexts>(std::move(texts)), nullptr, nullptr) {}
  const OptionRegistry registry = broker::all_options();
  const broker::ConfigLayers layers;
};

TEST(ListenerOptions, FollowTheConfiguration) {
  const Layers test({{"socket.send.buffer.bytes", "1000"},
                     {"socket.request.max.bytes", "2000"},
                     {"barnabas.tcp.congestion", "reno"},
                     {"connections.max.idle.ms", "3000"}});
  const auto options = listener_options(test.layers, {"EXT", "PLAINTEXT", "::1", 9094});
  EXPECT_EQ(options.name, "EXT");
  EXPECT_EQ(options.host, "::1");
  EXPECT_EQ(options.port, 9094);
  EXPECT_EQ(options.send_buffer_bytes, 1000);
  EXPECT_EQ(options.receive_buffer_bytes, -1);
  EXPECT_EQ(options.max_frame_bytes, 2000);
  EXPECT_EQ(options.congestion_control, "reno");
  EXPECT_EQ(options.idle_timeout_ms, 3000);
}

TEST(ListenerOptions, LimitFramesToTwiceTheRequestMemory) {
  const Layers test(broker::ConfigTexts{{"barnabas.request.memory.bytes", "1048576"}});
  EXPECT_EQ(listener_options(test.layers, {"EXT", "PLAINTEXT", "::1", 9094}).max_frame_bytes, 2'097'152);
}

TEST(ConnectionLimits, IncludeLimitsPerAddress) {
  const Layers test({{"max.connections", "10"},
                     {"max.connections.per.ip", "5"},
                     {"max.connections.per.ip.overrides", "127.0.0.1:200, ::1:7"}});
  const auto limits = connection_limits(test.layers);
  EXPECT_EQ(limits.in_all, 10);
  const auto few = connection_limits(test.layers, 320);
  EXPECT_EQ(few.guests, 20);
  EXPECT_EQ(few.descriptors, 280) << "guests and closing connections need descriptors, too";
  EXPECT_EQ(limits.per_address, 5);
  EXPECT_THAT(limits.per_address_overrides,
              testing::UnorderedElementsAre(testing::Pair("127.0.0.1", 200), testing::Pair("::1", 7)));
}

TEST(ConnectionLimits, IncludeLimitsPerListener) {
  const Layers test({{"listener.name.external.max.connections", "3"},
                     {"listener.name.external.max.connections.per.ip", "2"}});
  EXPECT_THAT(connection_limits(test.layers).per_listener,
              testing::ElementsAre(testing::Pair("EXTERNAL", 3)));
}

TEST(ConnectionLimits, StoredLimitOfZeroMeansNoLimit) {
  const OptionRegistry registry = broker::all_options();
  const auto stored = std::make_shared<const broker::ConfigTexts>(
      broker::ConfigTexts{{"max.connections", "0"}, {"listener.name.external.max.connections", "0"}});
  const broker::ConfigLayers layers(registry, nullptr, stored, nullptr);
  const auto limits = connection_limits(layers, 500);
  EXPECT_GT(limits.in_all, 500);
  EXPECT_THAT(limits.per_listener, testing::IsEmpty());
}

TEST(ConnectionLimits, ResolveHostNames) {
  const Layers test({{"max.connections.per.ip", "0"}, {"max.connections.per.ip.overrides", "localhost:9"}});
  EXPECT_THAT(connection_limits(test.layers).per_address_overrides,
              testing::Contains(testing::Pair("127.0.0.1", 9)));
}

TEST(ConnectionLimits, HaveNoRateUnlessOneIsSet) {
  EXPECT_EQ(connection_limits(Layers({}).layers).creations_per_second, 0);
  EXPECT_EQ(connection_limits(Layers(broker::ConfigTexts{{"max.connection.creation.rate", "9"}}).layers)
                .creations_per_second,
            9);
}

TEST(RequestMemory, PrefersKafkasKey) {
  EXPECT_EQ(request_memory(Layers({}).layers).bytes, 536'870'912);
  EXPECT_EQ(
      request_memory(Layers(broker::ConfigTexts{{"queued.max.request.bytes", "200000000"}}).layers).bytes,
      200'000'000);
}

TEST(NodeId, FallsBackOnBrokerId) {
  EXPECT_EQ(node_id(Layers(broker::ConfigTexts{{"broker.id", "4"}}).layers), 4);
  EXPECT_EQ(node_id(Layers(broker::ConfigTexts{{"node.id", "5"}}).layers), 5);
}

http::ServerOptions http_of(broker::ConfigTexts texts, const std::string& host = "127.0.0.2",
                            const std::string& protocol = "PLAINTEXT") {
  broker::ListenerSettings listeners;
  listeners.broker = {{"CLIENTS", protocol, host, 9092}};
  listeners.advertised = {{"CLIENTS", protocol, "kafka.example.com", 9092}};
  const Layers given(std::move(texts));
  http::ServerOptions options = admin_options(given.layers, listeners);
  options.access = Protection::of(given.layers, listeners).added_to(options.access);
  return options;
}

TEST(AdminOptions, TakeListsAndToken) {
  const auto options =
      http_of({{"admin.listeners", ""}, {"admin.token", "secret"}, {"admin.allowed.hosts", "a,b"}});
  EXPECT_TRUE(options.listeners.empty());
  EXPECT_EQ(options.access.token, "secret");
  EXPECT_THAT(options.access.allowed_hosts, testing::IsSupersetOf({"a", "b", "<local>"}));
}

TEST(AdminOptions, AutoFollowsTheListeners) {
  const auto options = http_of({{"admin.listeners", "auto"}});
  EXPECT_THAT(options.listeners, testing::ElementsAre("http://127.0.0.1:9080", "http://127.0.0.2:9080"));
  EXPECT_THAT(options.access.allowed_hosts, testing::IsSupersetOf({"<local>", "kafka.example.com"}));
  EXPECT_EQ(options.access.readers, http::Readers::kEverybody);
  EXPECT_FALSE(options.access.hides_names);
  EXPECT_THAT(http_of({{"admin.listeners", "auto:81"}}, "0.0.0.0").listeners,
              testing::ElementsAre("http://0.0.0.0:81"));
}

TEST(AdminOptions, AreNeverMoreOpenThanTheListeners) {
  for (const auto& options : {http_of({}, "", "SASL_PLAINTEXT"), http_of({{"authorizer.class.name", "A"}}),
                              http_of({{"max.connections.per.ip", "0"}})}) {
    EXPECT_NE(options.access.readers, http::Readers::kEverybody);
    EXPECT_TRUE(options.access.hides_names);
  }
}

}  // namespace
}  // namespace barnabas::node
