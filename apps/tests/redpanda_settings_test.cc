#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "apps/container/redpanda.h"
#include "common/text.h"

namespace barnabas::apps {
namespace {

using ::testing::HasSubstr;
using Files = std::map<std::string, std::string>;

Result<ContainerSettings, std::string> start(std::string_view flags, const Files& files = {}) {
  return redpanda_settings(split(flags, ' '), {},
                           {.host_name = "f00d",
                            .data_directory = "/data",
                            .read = [&files](const std::string& path) { return files.at(path); },
                            .exists = [&files](const std::string& path) { return files.contains(path); }});
}

TEST(RedpandaSettings, AddressesComeFromFlags) {
  const auto found = start(
      "--smp 1 --kafka-addr in://0.0.0.0:9092 --kafka-addr=out://0.0.0.0:19092 --overprovisioned "
      "--advertise-kafka-addr in://panda:9092 --set redpanda.auto_create_topics_enabled=false");
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->texts.at("listeners"), "IN://0.0.0.0:9092,OUT://0.0.0.0:19092");
  EXPECT_EQ(found->texts.at("advertised.listeners"), "IN://panda:9092,OUT://127.0.0.1:19092");
  EXPECT_EQ(found->texts.at("auto.create.topics.enable"), "false");
  EXPECT_THAT(found->notes, testing::ElementsAre("Without effect here: --smp, --overprovisioned"));
}

TEST(RedpandaSettings, FlagsGoBeforeTheFile) {
  const auto found = start("--advertise-kafka-addr flag:1", {{"/etc/redpanda/redpanda.yaml", R"(
redpanda:
  kafka_api: [{address: 0.0.0.0, port: 29092}]
  advertised_kafka_api: [{address: file, port: 2}]
  kafka_api_tls: [{enabled: false}])"}});
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->texts.at("listeners"), "PLAINTEXT://0.0.0.0:29092");
  EXPECT_EQ(found->texts.at("advertised.listeners"), "PLAINTEXT://flag:1");
}

TEST(RedpandaSettings, RegistryRunsUnlessTheFileLacksIt) {
  const std::string key = "barnabas.registry.listeners", file = "/etc/redpanda/redpanda.yaml";
  EXPECT_EQ(start("--smp 1")->texts.at(key), "http://0.0.0.0:8081");
  EXPECT_FALSE(start("", {{file, "redpanda: {}"}})->texts.contains(key));
  EXPECT_EQ(start("--schema-registry-addr in://0.0.0.0:8081,out://0.0.0.0:18081")->texts.at(key),
            "http://0.0.0.0:8081,http://0.0.0.0:18081");
  EXPECT_EQ(start("", {{file, "schema_registry: {}"}})->texts.at(key), "http://0.0.0.0:8081");
  EXPECT_FALSE(start("", {{file, "schema_registry: {schema_registry_api_tls: [{enabled: true}]}"}}));
  EXPECT_FALSE(start("", {{file,
                           "schema_registry: {schema_registry_api: "
                           "[{address: a, port: 1, authentication_method: http_basic}]}"}}));
}

TEST(RedpandaSettings, RestProxyRunsUnlessTheFileLacksIt) {
  const std::string key = "barnabas.rest.listeners", file = "/etc/redpanda/redpanda.yaml";
  EXPECT_EQ(start("--smp 1")->texts.at(key), "http://0.0.0.0:8082");
  EXPECT_FALSE(start("", {{file, "redpanda: {}"}})->texts.contains(key));
  EXPECT_EQ(start("", {{file, "pandaproxy: {}"}})->texts.at(key), "http://0.0.0.0:8082");
  EXPECT_FALSE(start("", {{file, "pandaproxy: {pandaproxy_api_tls: [{enabled: true}]}"}}));
  EXPECT_FALSE(
      start("", {{file, "pandaproxy: {pandaproxy_api: [{address: a, authentication_method: http_basic}]}"}}));
}

TEST(RedpandaSettings, TheFirstSeedFoundsTheCluster) {
  const auto of = [](const char* host) {
    return start(concat("--seeds panda-1,panda-2:33145 --advertise-rpc-addr ", host))->texts;
  };
  EXPECT_FALSE(of("panda-1").contains("controller.quorum.bootstrap.servers"));
  EXPECT_EQ(of("panda-2").at("controller.quorum.bootstrap.servers"), "panda-1:33145");
  EXPECT_EQ(of("panda-1").at("node.id"), "0");
  EXPECT_EQ(of("panda-2").at("node.id"), "2");
}

TEST(RedpandaSettings, GuardsAndDataAreNotIgnored) {
  const std::string file = "/etc/redpanda/redpanda.yaml";
  EXPECT_THAT(start("--set redpanda.enable_sasl=true").error(), HasSubstr("enable_sasl restricts"));
  EXPECT_THAT(start("--set redpanda.kafka_api[0].authentication_method=sasl").error(),
              HasSubstr("restricts"));
  EXPECT_THAT(start("", {{"/etc/redpanda/.bootstrap.yaml", "kafka_enable_authorization: yes"}}).error(),
              HasSubstr("restricts"));
  for (const char* setting : {"kafka_api_tls: [{name: a}, {enabled: true}]",
                              "kafka_api: [{address: a, port: 1, authentication_method: sasl}]"})
    for (const char* flags : {"", "--kafka-addr b:2"})
      EXPECT_THAT(start(flags, {{file, concat("redpanda: {", setting, "}")}}).error(),
                  HasSubstr("restricts"));
  EXPECT_THAT(start("", {{"/data/redpanda/controller", ""}}).error(), HasSubstr("data of Redpanda"));
  EXPECT_THAT(start("", {{file, "redpanda: ["}}).error(), HasSubstr(file));
}

}  // namespace
}  // namespace barnabas::apps
