// Builds the security of listeners and clients from settings with Kafka's names.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/result.h"
#include "common/scheduler.h"
#include "security/client_security.h"
#include "security/listener_login.h"
#include "security/sasl/jaas.h"
#include "security/sasl/scram.h"
#include "security/setting_lookup.h"
#include "security/tls/certificate_watch.h"

namespace barnabas::security {

enum class Protocol : std::uint8_t { kPlaintext, kSsl, kSaslPlaintext, kSaslSsl };

std::optional<Protocol> protocol_by_name(std::string_view name);
constexpr bool uses_tls(Protocol protocol) {
  return protocol == Protocol::kSsl || protocol == Protocol::kSaslSsl;
}
constexpr bool uses_sasl(Protocol protocol) {
  return protocol == Protocol::kSaslPlaintext || protocol == Protocol::kSaslSsl;
}

// What logins need besides settings. The references outlive the listeners.
struct LoginEnvironment {
  const Clock& clock;
  Scheduler& scheduler;
  std::function<std::optional<ScramKeys>(ScramHash hash, const std::string& user)> find_scram_keys;
  std::function<std::optional<TokenKeys>(ScramHash hash, const std::string& id)> find_token_keys = {};
  bool only_checks = false;                  // the login will not be used, so no keys are fetched for it
  CertificateWatch* certificates = nullptr;  // gets those of new listeners; may be null
};

// The contexts of a JAAS file that a listener uses; the first that exists applies.
std::vector<std::string> contexts_of_listener(const std::string& listener);

// The login of a listener with TLS or SASL. `settings` finds the values for this listener; with a mechanism
// before the name ("plain.sasl.jaas.config"), those for the mechanism. The error is for the operator.
Result<std::shared_ptr<const ListenerLogin>, std::string> read_listener_login(const std::string& listener,
                                                                              Protocol protocol,
                                                                              const SettingLookup& settings,
                                                                              const JaasContexts& contexts,
                                                                              LoginEnvironment environment);

// The security of connections to servers; null for PLAINTEXT. `mechanism` is that of SASL. Uses the JAAS
// entry of `settings`, or the first of `contexts` that exists. Keeps `settings` and calls it on any thread,
// to find renewed certificates.
Result<std::shared_ptr<const ClientSecurity>, std::string> read_client_security(
    Protocol protocol, const std::string& mechanism, const SettingLookup& settings,
    const JaasContexts& contexts, const std::vector<std::string>& context_names);

// From security.protocol and sasl.mechanism, as Kafka's clients and tools have them.
Result<std::shared_ptr<const ClientSecurity>, std::string> read_client_security(
    const SettingLookup& settings);

}  // namespace barnabas::security
