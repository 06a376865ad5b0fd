#include "broker/options/all_options.h"

#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

constexpr OptionScope kScopes[] = {OptionScope::kBroker, OptionScope::kTopic, OptionScope::kGroup,
                                   OptionScope::kClientMetrics};

std::size_t count(const OptionRegistry& options, OptionScope scope) {
  return static_cast<std::size_t>(std::ranges::count_if(options.all(scope), [](const Option* option) {
    return !option->name.starts_with("barnabas.") && !option->name.starts_with("admin.");
  }));
}

// The number that Kafka 4.4.0 defines: 379 static ones of the broker and 3 that are dynamic only.
TEST(AllOptions, HoldsEveryOptionOfKafka) {
  const OptionRegistry options = all_options();
  EXPECT_EQ(count(options, OptionScope::kBroker), 386u);  // with four of the remote metadata manager
  EXPECT_EQ(count(options, OptionScope::kTopic), 38u);
  EXPECT_EQ(count(options, OptionScope::kGroup), 27u);
  EXPECT_EQ(count(options, OptionScope::kClientMetrics), 3u);
  // Kafka has 110; here, advertised.listeners, two options for Redpanda and three of the balancer are added.
  EXPECT_EQ(
      std::ranges::count_if(options.all(OptionScope::kBroker),
                            [](const Option* option) { return option->update != OptionUpdate::kReadOnly; }),
      116);
}

TEST(AllOptions, HaveDefaultsThatPassTheirOwnChecks) {
  const OptionRegistry options = all_options();
  for (const OptionScope scope : kScopes) {
    for (const Option* option : options.all(scope)) {
      if (!option->default_value) continue;
      const auto value = parse_option(*option, *option->default_value);
      ASSERT_TRUE(value) << value.error();
      EXPECT_EQ(option_text(*value), *option->default_value) << option->name;
    }
  }
}

TEST(AllOptions, HaveOneSentenceOfDocumentation) {
  const OptionRegistry options = all_options();
  for (const OptionScope scope : kScopes) {
    for (const Option* option : options.all(scope)) {
      EXPECT_TRUE(option->documentation.ends_with('.')) << option->name;
      EXPECT_LE(option->documentation.size(), 120u) << option->name;
      EXPECT_EQ(option->documentation.find(". "), std::string_view::npos) << option->name;
    }
  }
}

TEST(AllOptions, HaveValidSynonyms) {
  const OptionRegistry options = all_options();
  for (const OptionScope scope : kScopes) {
    for (const Option* option : options.all(scope)) {
      for (const OptionSynonym& synonym : option->synonyms) {
        if (synonym.key.empty()) break;
        const Option* broker_option = options.find(OptionScope::kBroker, synonym.key);
        ASSERT_NE(broker_option, nullptr) << synonym.key;
        EXPECT_EQ(option->use, broker_option->use) << option->name << " and " << synonym.key;
      }
    }
  }
}

TEST(AllOptions, AppliesCustomChecks) {
  const OptionRegistry options = all_options();
  const auto error = [&](OptionScope scope, std::string_view key, std::string_view value) {
    const auto parsed = parse_option(*options.find(scope, key), value);
    return parsed ? "none" : parsed.error();
  };
  EXPECT_EQ(error(OptionScope::kTopic, "compression.gzip.level", "10"),
            "Invalid value 10 for configuration compression.gzip.level: Use a level from 1 to 9, or -1 for "
            "the default");
  EXPECT_EQ(error(OptionScope::kBroker, "compression.gzip.level", "-1"), "none");
  const std::string_view throttled = "leader.replication.throttled.replicas";
  for (const char* good : {"*", "0:1,1:2", ""})
    EXPECT_EQ(error(OptionScope::kTopic, throttled, good), "none");
  EXPECT_EQ(error(OptionScope::kTopic, throttled, "x"),
            "Invalid value [x] for configuration leader.replication.throttled.replicas: "
            "leader.replication.throttled.replicas takes * or a list of PARTITION:BROKER, such as 0:1,1:2");
  for (const char* good : {"earliest", "latest", "by_duration:PT1H", "by_duration:P1DT2H3M4.5S"}) {
    EXPECT_EQ(error(OptionScope::kGroup, "share.auto.offset.reset", good), "none") << good;
  }
  for (const char* bad : {"EARLIEST", "by_duration:", "by_duration:P", "by_duration:PT", "by_duration:P1H",
                          "by_duration:PT1D", "by_duration:PT1M1H", "by_duration:-PT1H", "by_duration:PT1"}) {
    EXPECT_NE(error(OptionScope::kGroup, "share.auto.offset.reset", bad), "none") << bad;
  }
  EXPECT_EQ(error(OptionScope::kBroker, "controller.quorum.voters", "1@a:1,2@b:2"), "none");
  EXPECT_EQ(error(OptionScope::kBroker, "controller.quorum.voters", "x@a:1"),
            "A voter's id is not a number: x");
  EXPECT_EQ(error(OptionScope::kBroker, "controller.quorum.voters", "1@a"),
            "The host or port is invalid in the entry 1@a for the configuration controller.quorum.voters. "
            "Write each voter as "
            "ID@HOST:PORT.");
  EXPECT_EQ(error(OptionScope::kBroker, "controller.quorum.bootstrap.servers", "a:x"),
            "The host or port is invalid in a:x for the configuration controller.quorum.bootstrap.servers. "
            "Write each server "
            "as HOST:PORT.");
}

}  // namespace
}  // namespace barnabas::broker
