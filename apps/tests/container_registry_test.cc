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

TEST(ContainerRegistry, NamesMayHaveDotsAndValuesMayBeInFiles) {
  const Properties properties = registry_properties(
      {{"schema.registry.kafkastore.topic", "a"}, {"SCHEMA_REGISTRY_SSL_KEY_PASSWORD_FILE", "/dev/null"}});
  EXPECT_EQ(properties,
            (Properties{
                {"listeners", "http://0.0.0.0:8081"}, {"ssl.key.password", ""}, {"kafkastore.topic", "a"}}));
  EXPECT_ANY_THROW(registry_properties({{"SCHEMA_REGISTRY_SSL_KEY_PASSWORD_FILE", "/nowhere"}}));
}

}  // namespace
}  // namespace barnabas::apps
