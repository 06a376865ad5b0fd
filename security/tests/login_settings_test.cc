// The logins of listeners from settings with Kafka's names.
#include <gmock/gmock.h>

#include <map>

#include "common/clock.h"
#include "common/strings/text.h"
#include "network/io_threads.h"
#include "security/settings.h"

namespace barnabas::security {
namespace {

using ::testing::HasSubstr;

using Settings = std::map<std::string, std::string, std::less<>>;

// The mechanisms of a listener, or the reason why it cannot start.
std::string mechanisms_of(const Settings& settings) {
  ManualClock clock;
  network::IoThreads scheduler({.threads = 1});
  const SettingLookup find = [&](std::string_view name) -> std::optional<std::string> {
    const auto found = settings.find(name);
    return found == settings.end() ? std::nullopt : std::optional(found->second);
  };
  const auto login =
      read_listener_login("CLIENTS", Protocol::kSaslPlaintext, find, {}, {clock, scheduler, {}});
  if (!login) return login.error();
  std::string names;
  for (const OfferedMechanism& mechanism : (*login)->mechanisms) names += concat(mechanism.name, " ");
  return names;
}

TEST(LoginSettings, ListTheMechanisms) {
  EXPECT_EQ(
      mechanisms_of({{"sasl.enabled.mechanisms", "PLAIN, SCRAM-SHA-256"},
                     {"plain.sasl.jaas.config",
                      "org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"b\";"}}),
      "PLAIN SCRAM-SHA-256 ");
}

TEST(LoginSettings, ABrokerThatShallCheckSignaturesNeedsKeys) {
  Settings settings = {{"sasl.enabled.mechanisms", "OAUTHBEARER"},
                       {"oauthbearer.sasl.jaas.config",
                        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"},
                       {"oauthbearer.sasl.server.callback.handler.class",
                        "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"}};
  EXPECT_THAT(mechanisms_of(settings), HasSubstr("needs sasl.oauthbearer.jwks.endpoint.url"));
  settings["oauthbearer.sasl.server.callback.handler.class"] =
      "org.apache.kafka.common.security.oauthbearer.internals.unsecured."
      "OAuthBearerUnsecuredValidatorCallbackHandler";
  EXPECT_EQ(mechanisms_of(settings), "OAUTHBEARER ");
}

TEST(LoginSettings, JavaClassesThatCannotBeLoadedAreNamed) {
  EXPECT_THAT(mechanisms_of({{"principal.builder.class", "com.example.Names"}}),
              HasSubstr("com.example.Names, a Java class"));
  EXPECT_THAT(mechanisms_of({{"sasl.enabled.mechanisms", "PLAIN"},
                             {"plain.sasl.server.callback.handler.class", "com.example.Ldap"}}),
              HasSubstr("com.example.Ldap, a Java class, which cannot be loaded"));
}

}  // namespace
}  // namespace barnabas::security
