#include <gtest/gtest.h>

#include "apps/container/registry.h"

namespace barnabas::apps {
namespace {

TEST(ContainerRegistry, VariablesBecomeProperties) {
  const Properties properties = registry_properties({{"SCHEMA_REGISTRY_A_B__C___D", "1"},
                                                     {"SCHEMA_REGISTRY_EMPTY", ""},
                                                     {"SCHEMA_REGISTRY_PORT", "9"},
                                                     {"X", "2"}});
  EXPECT_EQ(properties, (Properties{{"listeners", "http://0.0.0.0:9"}, {"a.b_c-d", "1"}, {"port", "9"}}));
}

TEST(ContainerRegistry, VariablesOfABrokerWin) {
  Variables variables = {{"SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS", "k:1"}, {"KAFKA_OPTS", "-Da=b"}};
  EXPECT_TRUE(describes_registry(variables));
  variables["KAFKA_ADVERTISED_LISTENERS"] = "PLAINTEXT://k:1";
  EXPECT_FALSE(describes_registry(variables));
  EXPECT_FALSE(describes_registry({{"SCHEMA_REGISTRY_URL", "http://r:8081"}}));
}

}  // namespace
}  // namespace barnabas::apps
