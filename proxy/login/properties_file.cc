#include "proxy/login/properties_file.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/hashing/digest.h"
#include "common/logging.h"
#include "common/mutex.h"
#include "common/settings/file_reader.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/client_settings.h"
#include "security/settings.h"
#include "security/tls/tls_settings.h"

namespace barnabas::proxy {
namespace {

const Logger properties_logger("proxy.Security");

constexpr std::string_view kListener = "listener.name.";
constexpr std::string_view kMechanisms[] = {"plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer.",
                                            "gssapi."};
// The beginnings of a listener's settings without which no further client gets in.
constexpr std::string_view kHarmless[] = {"advertised.listeners",
                                          "allow.everyone.if.no.acl.found",
                                          "control.plane.listener.name",
                                          "controller.listener.names",
                                          "early.start.listeners",
                                          "inter.broker.listener.name",
                                          "listener.security.protocol.map",
                                          "sasl.client.",
                                          "sasl.login.",
                                          "sasl.mechanism.",
                                          "ssl.keymanager.algorithm",
                                          "ssl.principal.mapping.rules",
                                          "ssl.protocol",
                                          "ssl.provider",
                                          "ssl.secure.random.implementation",
                                          "super.users",
                                          "zookeeper."};
// The same if clients log in. Among them are the settings of a mechanism that is not enabled.
constexpr std::string_view kHarmlessWithSasl[] = {"connections.max.reauth.ms",
                                                  "sasl.jaas.config",
                                                  "sasl.kerberos.",
                                                  "sasl.mechanism",
                                                  "sasl.oauthbearer.assertion.",
                                                  "sasl.oauthbearer.client.",
                                                  "sasl.oauthbearer.clock.",
                                                  "sasl.oauthbearer.header.",
                                                  "sasl.oauthbearer.jwks.endpoint.refresh.",
                                                  "sasl.oauthbearer.jwks.endpoint.retry.",
                                                  "sasl.oauthbearer.jwt.retriever.",
                                                  "sasl.oauthbearer.scope",
                                                  "sasl.oauthbearer.token.",
                                                  "user."};

std::string_view without_mechanism(std::string_view name) {
  for (const std::string_view mechanism : kMechanisms)
    if (name.starts_with(mechanism)) return name.substr(mechanism.size());
  return name;
}

Result<void, std::string> log_review(const std::string& path, const SettingsReader& settings,
                                     const SettingsReader::Objection& objection) {
  const auto sentences = settings.review(objection);
  if (!sentences) return unexpected(concat(path, ": ", sentences.error()));
  for (const std::string& sentence : *sentences) properties_logger.warn(path, ": ", sentence);
  return {};
}

// What the listener does, for the judgment of its unused settings.
struct ListenerFacts {
  const ListenerFile& file;
  bool has_tls = false;
  std::string mechanisms;  // in lower case; empty without SASL

  std::string objection(std::string_view key, std::string_view value) const {
    if (key.starts_with(file.prefix)) {
      key.remove_prefix(file.prefix.size());
    } else if (file.settings.resolved().texts.contains(concat(file.prefix, key))) {
      return {};  // the listener's own value counts
    }
    if (key == "security.protocol" || key == "listeners") {
      const std::string text = upper_case(value);
      if (text.contains("SASL") && mechanisms.empty())
        return "names SASL, which needs sasl.enabled.mechanisms";
      return text.contains("SSL") && !has_tls ? "names TLS, which needs ssl.keystore.location" : "";
    }
    const std::string_view name = without_mechanism(key);
    const auto begins = [name](std::string_view start) { return name.starts_with(start); };
    if (!is_about_access(key) || std::ranges::any_of(kHarmless, begins)) return {};
    if (mechanisms.empty()) {
      if (name.starts_with("sasl.") || name != key || name == "connections.max.reauth.ms")
        return "has no effect without sasl.enabled.mechanisms, so clients would need no login";
    } else {
      const std::string_view own = begins("sasl.oauthbearer.") ? "oauthbearer" : key.substr(0, key.find('.'));
      const bool is_of_other = (name != key || own == "oauthbearer") && !mechanisms.contains(own);
      if (is_of_other || std::ranges::any_of(kHarmlessWithSasl, begins)) return {};
    }
    return "concerns access, but has no effect in the proxy. Correct or remove it";
  }
};

}  // namespace

Result<std::shared_ptr<const security::ClientSecurity>, std::string> read_upstream_file(
    const std::string& path) {
  struct Followed {
    Followed(std::string first_stamp, SettingsReader first)
        : stamp(std::move(first_stamp)), settings(std::move(first)) {}
    Mutex mutex;
    std::string stamp GUARDED_BY(mutex);
    SettingsReader settings GUARDED_BY(mutex);
  };
  std::string first_stamp = file_stamp(path);
  const auto first = SettingsReader::read(path);
  if (!first) return unexpected(first.error());
  const auto followed = std::make_shared<Followed>(std::move(first_stamp), *first);
  auto security = security::read_client_security([path, followed](std::string_view name) {
    const std::string stamp = file_stamp(path);
    const MutexLock held(followed->mutex);
    if (std::exchange(followed->stamp, stamp) != stamp)
      if (auto now = SettingsReader::read(path); now && !now->resolved().texts.empty())
        followed->settings = std::move(*now);
    return followed->settings(name);
  });
  if (!security) return unexpected(first->resolved().hide(concat(path, ": ", security.error())));
  const bool has_protocol = first->find("security.protocol") != nullptr;
  auto reviewed = log_review(path, *first, [has_protocol](std::string_view key, std::string_view) {
    return has_protocol ? std::string() : security::objection_without_protocol(key);
  });
  if (!reviewed) return unexpected(std::move(reviewed.error()));
  return security;
}

Result<ListenerFile, std::string> ListenerFile::read(const std::string& path) {
  const auto settings = SettingsReader::read(path);
  if (!settings) return unexpected(settings.error());
  std::set<std::string> found;
  for (const auto& [key, value] : settings->resolved().texts) {
    const auto end = key.starts_with(kListener) ? key.find('.', kListener.size()) : std::string::npos;
    if (end != std::string::npos) found.insert(key.substr(0, end + 1));
  }
  std::vector<std::string> prefixes(found.begin(), found.end());
  if (prefixes.size() > 1)
    return unexpected(concat(path, " has settings that begin with ", joined(prefixes, " and "),
                             ", but it must describe one listener"));
  prefixes.emplace_back();
  return ListenerFile{path, prefixes.front(), settings->below(prefixes)};
}

security::SettingLookup ListenerFile::lookup() const {
  return [find = settings](std::string_view name) {
    auto value = name.starts_with("sasl.oauthbearer.") ? find(concat("oauthbearer.", name)) : std::nullopt;
    if (!value) value = find(name);
    // A JAAS entry without a mechanism is not meant for Kerberos, which may use the JAAS file.
    if (!value && (!name.starts_with("gssapi.") || name.ends_with(".ms")))
      value = find(without_mechanism(name));
    return value;
  };
}

Result<void, std::string> ListenerFile::review() const {
  const auto tls = security::read_tls_settings(lookup());
  if (!tls) return unexpected(concat(path, ": ", tls.error()));
  if (tls->client_auth == security::ClientAuth::kRequired && !tls->own.is_set())
    return unexpected(concat(path, ": ssl.client.auth has no effect without ssl.keystore.location"));
  for (const auto& [key, value] : settings.all())
    if (key.ends_with("connections.max.reauth.ms") &&
        parse_number<std::int64_t>(trim(value)).value_or(-1) < 0)
      return unexpected(concat(path, ": ", key, " must be a number of milliseconds"));
  const ListenerFacts facts{*this, tls->own.is_set(),
                            lower_case(security::setting_or(lookup(), "sasl.enabled.mechanisms"))};
  return log_review(path, settings, std::bind_front(&ListenerFacts::objection, &facts));
}

std::string digest_of_settings(const std::string& path) {
  if (!read_file_bytes(path, FileKind::kRegular)) return {};  // a pipe can be read only once
  const auto settings = SettingsReader::read(path);
  if (!settings) return settings.error();
  std::string texts;
  for (const auto& [key, value] : settings->resolved().texts) texts += concat(key, '\0', value, '\0');
  return std::string(as_text(sha256(as_bytes(texts))));
}

}  // namespace barnabas::proxy
