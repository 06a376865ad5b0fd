#include "broker/configs/static_checks.h"

#include "broker/options/all_options.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

TEST(ForeignClasses, CoversEverySettingOfAClassAndAcceptsItsDefault) {
  const OptionRegistry options = all_options();
  for (const Option* option : options.all(OptionScope::kBroker)) {
    EXPECT_EQ(foreign_classes(option->name, option->default_value.value_or("")), std::nullopt);
    if (option->type != OptionType::kClass && !option->documentation.starts_with("Java ")) continue;
    EXPECT_EQ(foreign_classes(option->name, "com.example.Own"),
              concat(option->name, " names com.example.Own, but Barnabas loads no Java classes"));
  }
}

TEST(ForeignClasses, NamesOnlyThoseWithoutEffect) {
  EXPECT_FALSE(
      foreign_classes("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"));
  EXPECT_TRUE(foreign_classes("replica.selector.class", "org.apache.kafka.common.replica.Other"));
  EXPECT_TRUE(foreign_classes("listener.name.x.plain.sasl.login.class", "Own"));
  EXPECT_EQ(foreign_classes("group.consumer.assignors", "a.B, range, c.D"),
            "group.consumer.assignors names a.B, c.D, but Barnabas loads no Java classes");
}

}  // namespace
}  // namespace barnabas::broker
