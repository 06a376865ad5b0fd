#include "common/settings/config_providers.h"

#include <gmock/gmock.h>

#include "broker/configs/config_describer.h"
#include "broker/configs/config_schema.h"
#include "broker/options/all_options.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

// An environment and files in memory.
ProviderSources sources_in_memory() {
  const auto read = [](const std::string& path) -> Result<std::string, std::string> {
    static const std::map<std::string, std::string> files = {
        {"/run/kafka.properties",
         "rack=r1\nport=9094\nmore=${env:RACK}-${env:NONE}\ncolon:a=b\npassword=s3cret\n"},
        {"/run/latin.properties", "rack=caf\xE9\n"},
        {"/run/secrets/rack", "r2\n"},
        {"/run-away/rack", "r3"}};
    const auto found = files.find(path);
    if (found == files.end()) return unexpected(concat("cannot read ", path));
    return found->second;
  };
  ProviderSources sources;
  sources.variable = [](const std::string& name) -> std::optional<std::string> {
    if (name == "RACK") return "r0";
    if (name == "CODEC") return "s3cret";
    if (name == "COUNT") return "12";
    return std::nullopt;
  };
  sources.text = read;
  sources.bytes = read;
  return sources;
}

constexpr std::string_view kPackage = "org.apache.kafka.common.config.provider.";

ConfigTexts provider_settings() {
  return {{"config.providers", "env, f,d,narrow,bare,vault"},
          {"config.providers.env.class", concat(kPackage, "EnvVarConfigProvider")},
          {"config.providers.f.class", concat(kPackage, "FileConfigProvider")},
          {"config.providers.d.class", concat(kPackage, "DirectoryConfigProvider")},
          {"config.providers.d.param.allowed.paths", "/srv,/run/"},
          {"config.providers.narrow.class", concat(kPackage, "EnvVarConfigProvider")},
          {"config.providers.narrow.param.allowlist.pattern", "RA.*"},
          {"config.providers.vault.class", "com.example.VaultConfigProvider"}};
}

// Returns the resolved value or the error message.
std::string resolved(std::string_view text) {
  const ConfigProviders providers(provider_settings(), sources_in_memory());
  const ResolvedConfigs configs = providers.resolve({{"key", std::string(text)}});
  const auto failure = configs.failures.find("key");
  return failure == configs.failures.end() ? configs.texts.at("key") : failure->second;
}

TEST(ConfigProviders, ResolveEveryReferenceInAValue) {
  EXPECT_EQ(resolved("${env:RACK}"), "r0");
  EXPECT_EQ(resolved("a-${env:RACK}-${f:/run/kafka.properties:rack}-${d:/run/secrets:rack}-z"),
            "a-r0-r1-r2\n-z");
  EXPECT_EQ(resolved("${f:/run/kafka.properties:port}"), "9094");
  EXPECT_EQ(resolved("${narrow:RACK}"), "r0");
}

TEST(ConfigProviders, KeepOtherText) {
  EXPECT_EQ(resolved("$1 ${RACK} {env:RACK} ${env:RACK"), "$1 ${RACK} {env:RACK} ${env:RACK");
  const ConfigProviders none(ConfigTexts{{"key", "${env:RACK}"}}, sources_in_memory());
  EXPECT_TRUE(none.empty());
  EXPECT_EQ(none.resolve({{"key", "${env:RACK}"}}).texts.at("key"), "${env:RACK}");
}

// Like Apache Kafka 4.3.1, keeps nested references that cannot be resolved.
TEST(ConfigProviders, ResolveNestedReferences) {
  EXPECT_EQ(resolved("${f:/run/kafka.properties:more}"), "r0-${env:NONE}");
}

TEST(ConfigProviders, ExplainUnresolvedReferences) {
  const auto why = [](std::string_view reference) {
    const std::string sentence = resolved(reference);
    const std::string start = concat("key refers to ", reference, ", but ");
    return sentence.starts_with(start) ? sentence.substr(start.size()) : concat("unexpected: ", sentence);
  };
  EXPECT_EQ(why("${env:NONE}"), "there is no environment variable NONE");
  EXPECT_EQ(why("${env:RACK:-r9}"), "an environment variable has no path");
  EXPECT_EQ(why("${narrow:COUNT}"), "config.providers.narrow.param.allowlist.pattern excludes the variable");
  EXPECT_EQ(why("${f:/run/kafka.properties:none}"), "/run/kafka.properties has no key none");
  EXPECT_EQ(why("${f:/none:rack}"), "cannot read /none");
  EXPECT_EQ(why("${f:/run/latin.properties:rack}"), "/run/latin.properties is not UTF-8");
  EXPECT_EQ(why("${f:rack}"), "the reference has no path");
  EXPECT_EQ(why("${d:/run/secrets:../kafka.properties}"), "'../kafka.properties' is not the name of a file");
  EXPECT_EQ(why("${bare:RACK}"), "config.providers.bare.class is not set");
  EXPECT_EQ(why("${evn:RACK}"), "config.providers has no provider 'evn'");
  EXPECT_THAT(why("${vault:a:b}"),
              HasSubstr("config.providers.vault.class is com.example.VaultConfigProvider"));
  for (const std::string_view path : {"/run-away", "/etc", "/run/../etc", "run"}) {
    EXPECT_EQ(why(concat("${d:", path, ":rack}")),
              "config.providers.d.param.allowed.paths excludes the path");
  }
}

TEST(ConfigProviders, HideResolvedValuesInMessages) {
  const ConfigProviders providers(provider_settings(), sources_in_memory());
  const ResolvedConfigs configs =
      providers.resolve({{"key", "x${f:/run/kafka.properties:password}"}, {"count", "${env:COUNT}"}});
  EXPECT_EQ(configs.texts.at("key"), "xs3cret");
  EXPECT_EQ(configs.hide("Invalid value xs3cret for key, not s3cret: at least 120"),
            "Invalid value x${f:/run/kafka.properties:password} for key, not "
            "${f:/run/kafka.properties:password}: at least 120");
}

class DynamicReferences : public ::testing::Test {
 protected:
  static std::shared_ptr<const ConfigTexts> texts(ConfigTexts map) {
    return std::make_shared<const ConfigTexts>(std::move(map));
  }
  // What a change that sets all of `settings` is answered with.
  static std::string refusal(const LiveConfigs& configs, const ConfigTexts& settings) {
    controller::ConfigNames named;
    for (const auto& [key, value] : settings) named.insert(key);
    return check_on_node(configs, {controller::ConfigResourceType::kBroker, "1"}, settings, named).message;
  }
  std::string refusal(const ConfigTexts& settings) const { return refusal(configs_, settings); }
  DescribedConfig described(std::string_view key) const {
    for (DescribedConfig& config : describe_broker(*configs_.layers())) {
      if (config.name == key) return std::move(config);
    }
    return {};
  }

  const OptionRegistry registry_ = all_options();
  LiveConfigs configs_{registry_, provider_settings(),
                       ConfigProviders(provider_settings(), sources_in_memory())};
};

TEST_F(DynamicReferences, AreResolvedAndDescribedAsKafkaDoes) {
  EXPECT_EQ(refusal({{"num.io.threads", "${env:COUNT}"}}), "");
  configs_.set_dynamic(nullptr, texts({{"num.io.threads", "${env:COUNT}"}}));
  EXPECT_EQ(configs_.layers()->integer("num.io.threads"), 12);
  const DescribedConfig config = described("num.io.threads");
  EXPECT_EQ(config.value, "12");
  EXPECT_EQ(config.synonyms.front().value, "${env:COUNT}");
}

TEST_F(DynamicReferences, AreRejectedWithoutAValue) {
  EXPECT_EQ(refusal({{"num.io.threads", "${env:NONE}"}}),
            "num.io.threads refers to ${env:NONE}, but there is no environment variable NONE");
  EXPECT_THAT(refusal({{"compression.type", "${env:CODEC}"}}),
              HasSubstr("Invalid value ${env:CODEC} for configuration compression.type"));
}

TEST_F(DynamicReferences, NeedAStaticProvider) {
  const LiveConfigs without(registry_, {});
  const ConfigTexts settings = {{"config.providers", "env"},
                                {"config.providers.env.class", concat(kPackage, "EnvVarConfigProvider")},
                                {"listener.name.plaintext.ssl.keystore.password", "${env:RACK}"}};
  EXPECT_THAT(refusal(without, settings),
              HasSubstr("has a reference, but only providers that the broker's properties file names"));
  EXPECT_EQ(refusal(settings), "");
}

TEST_F(DynamicReferences, NeedNoValueOnTheController) {
  const LiveConfigs of_controller(registry_, {});
  EXPECT_TRUE(BrokerConfigSchema(of_controller)
                  .validate({controller::ConfigResourceType::kBroker, "1"},
                            {{"num.io.threads", "${env:COUNT}"}}, {"num.io.threads"})
                  .ok());
}

TEST_F(DynamicReferences, DoNotBlockChangesOfOtherSettings) {
  const ConfigTexts settings = {{"num.io.threads", "${env:NONE}"}, {"compression.type", "lz4"}};
  EXPECT_EQ(
      check_on_node(configs_, {controller::ConfigResourceType::kBroker, "1"}, settings, {"compression.type"})
          .message,
      "");
}

TEST_F(DynamicReferences, AreIgnoredWhenTheirValueDisappears) {
  configs_.set_dynamic(texts({{"num.io.threads", "9"}}), texts({{"num.io.threads", "${env:NONE}"}}));
  EXPECT_EQ(configs_.layers()->integer("num.io.threads"), 9);
}

// Otherwise, everyone who may alter configurations could read every file that a provider can read.
TEST_F(DynamicReferences, HideValuesOfTextOptions) {
  const std::string reference = "${f:/run/kafka.properties:password}";
  configs_.set_dynamic(nullptr, texts({{"listener.name.plaintext.ssl.keystore.location", reference}}));
  EXPECT_EQ(configs_.layers()->text("listener.name.plaintext.ssl.keystore.location"), "s3cret");
  EXPECT_EQ(described("listener.name.plaintext.ssl.keystore.location").value, reference);
}

}  // namespace
}  // namespace barnabas::broker
