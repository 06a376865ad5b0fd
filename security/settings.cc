#include "security/settings.h"

#include <algorithm>
#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/aws/msk_login.h"
#include "security/oauth/token_source.h"
#include "security/sasl/gssapi_logins.h"
#include "security/sasl/plain.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::security {
namespace {

Result<JaasEntry, std::string> client_entry(const SettingLookup& settings, const std::string& mechanism,
                                            const JaasContexts& contexts,
                                            const std::vector<std::string>& names) {
  const auto text = settings("sasl.jaas.config");
  const auto entries = text ? parse_jaas(*text) : find_context(contexts, names);
  if (!entries) return unexpected(entries.error());
  // In Java, PLAIN and SCRAM take the name and the password of any module.
  const JaasEntry* own = find_entry(*entries, mechanism);
  const auto named =
      std::ranges::find_if(*entries, [](const JaasEntry& one) { return one.options.contains("username"); });
  const bool has_password = mechanism == "PLAIN" || mechanism.starts_with("SCRAM");
  if (has_password && named != entries->end() && (own == nullptr || !own->options.contains("username")))
    return *named;
  if (!entries->empty()) return own != nullptr ? *own : entries->front();
  return unexpected(concat("Could not find a '", names.empty() ? "KafkaClient" : names.back(),
                           "' section in the JAAS settings for ", mechanism, ": set sasl.jaas.config"));
}

// For mechanisms that need nothing from another server.
BeginLogin at_once(std::function<std::unique_ptr<SaslClient>()> begin) {
  return [begin = std::move(begin)](const std::string&, LoginBegun done) { done(begin()); };
}

Result<BeginLogin, std::string> begin_with(const std::string& mechanism, const JaasEntry& entry,
                                           const SettingLookup& settings) {
  if (mechanism == "GSSAPI") return gssapi_logins(entry, setting_or(settings, "sasl.kerberos.service.name"));
  if (aws::is_msk_login(mechanism, settings))
    return aws::msk_logins(mechanism, entry, aws::real_surroundings());
  const std::string user = entry.option("username"), password = entry.option("password");
  const auto hash = mechanism == "SCRAM-SHA-256" ? ScramHash::kSha256 : ScramHash::kSha512;
  if (mechanism == "OAUTHBEARER") return oauthbearer_logins(settings, entry);
  if (user.empty()) return unexpected(concat("the JAAS entry for ", mechanism, " has no username"));
  if (mechanism == "PLAIN") return at_once([=] { return plain_client(user, password); });
  const bool has_token = lower_case(entry.option("tokenauth")) == "true";
  if (mechanism == mechanism_of(hash))
    return at_once([=] { return scram_client(hash, user, password, has_token); });
  return unexpected(concat("the SASL mechanism ", mechanism,
                           " is not supported; known are GSSAPI, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, "
                           "OAUTHBEARER and AWS_MSK_IAM"));
}

}  // namespace

std::optional<Protocol> protocol_by_name(std::string_view name) {
  if (name == "PLAINTEXT") return Protocol::kPlaintext;
  if (name == "SSL") return Protocol::kSsl;
  if (name == "SASL_PLAINTEXT") return Protocol::kSaslPlaintext;
  return name == "SASL_SSL" ? std::optional(Protocol::kSaslSsl) : std::nullopt;
}

Result<std::shared_ptr<const ClientSecurity>, std::string> read_client_security(
    Protocol protocol, const std::string& mechanism, const SettingLookup& settings,
    const JaasContexts& contexts, const std::vector<std::string>& context_names) {
  if (protocol == Protocol::kPlaintext) return nullptr;
  ClientSecurity security;
  if (uses_tls(protocol)) {
    auto tls = RenewedTls::for_client([settings] { return read_tls_settings(settings); });
    if (!tls) return unexpected(std::move(tls.error()));
    security.tls = *tls;
    security.make_transport = [tls = std::move(*tls)](int socket, const std::string& host) {
      return tls->connect(socket, host);
    };
  }
  if (uses_sasl(protocol)) {
    const auto entry = client_entry(settings, mechanism, contexts, context_names);
    if (!entry) return unexpected(entry.error());
    auto begin = begin_with(mechanism, *entry, settings);
    if (!begin) return unexpected(std::move(begin.error()));
    security.mechanism = mechanism;
    security.user = entry->option("username");
    security.begin_login = std::move(*begin);
  }
  return std::make_shared<const ClientSecurity>(std::move(security));
}

Result<std::shared_ptr<const ClientSecurity>, std::string> read_client_security(
    const SettingLookup& settings) {
  const std::string name = setting_or(settings, "security.protocol", "PLAINTEXT");
  const auto protocol = protocol_by_name(trim(name));
  if (!protocol) return unexpected(concat("Invalid value ", name, " for configuration security.protocol"));
  const auto contexts = uses_sasl(*protocol) ? jaas_contexts_of_environment() : JaasContexts();
  if (!contexts) return unexpected(contexts.error());
  return read_client_security(*protocol, std::string(trim(setting_or(settings, "sasl.mechanism", "GSSAPI"))),
                              settings, *contexts, {"KafkaClient"});
}

}  // namespace barnabas::security
