#include "security/oauth/token_source.h"

#include <map>
#include <memory>
#include <utility>

#include "common/clock.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "network/http/urls.h"
#include "security/oauth/document.h"
#include "security/oauth/token.h"
#include "security/oauth/token_request.h"
#include "security/renewed.h"

namespace barnabas::security {
namespace {

const Logger token_logger("security.TokenSource");

std::int64_t now_ms() {
  return SystemClock().wall_ms();
}

BeginLogin logins_with(GetToken get, Extensions extensions) {
  return [get = std::move(get), extensions = std::move(extensions)](const std::string&, LoginBegun done) {
    done(oauthbearer_client(get, extensions));
  };
}

// The options whose names begin with `prefix`, without it.
std::map<std::string, std::string> options_with(const JaasEntry& entry, std::string_view prefix) {
  std::map<std::string, std::string> found;
  for (const auto& [name, value] : entry.options)
    if (name.starts_with(prefix)) found[name.substr(prefix.size())] = value;
  return found;
}

Result<BeginLogin, std::string> from_provider(http::ClientRequest request, Extensions extensions,
                                              const SettingLookup& settings, const JaasEntry& entry) {
  auto provider = token_requests(std::move(request), settings, entry);
  if (!provider) return unexpected(std::move(provider.error()));
  auto first = (*provider)();
  if (!first) return unexpected(std::move(first.error()));
  const auto ask = [provider = std::move(*provider)] {
    auto token = provider();
    if (!token) token_logger.warn(token.error());
    return token;
  };
  const auto tokens = std::make_shared<Renewed<std::string>>(ask, std::move(*first));
  return BeginLogin([tokens, extensions = std::move(extensions)](const std::string&, LoginBegun done) {
    tokens->get([extensions, done = std::move(done)](const Result<std::string, std::string>& token) mutable {
      if (!token) return done(unexpected(token.error()));
      done(oauthbearer_client([token] { return token; }, extensions));
    });
  });
}

Result<BeginLogin, std::string> unsecured(const JaasEntry& entry, Extensions extensions) {
  const auto claims = options_with(entry, "unsecuredLoginStringClaim_");
  if (claims.empty()) return unexpected(std::string(kNoTokenSource));
  const std::int64_t seconds =
      parse_number<std::int64_t>(entry.option("unsecuredLoginLifetimeSeconds")).value_or(3600);
  return logins_with([claims, seconds] { return make_unsecured(claims, now_ms(), seconds * 1000); },
                     std::move(extensions));
}

}  // namespace

Result<BeginLogin, std::string> oauthbearer_logins(const SettingLookup& settings, const JaasEntry& entry) {
  const std::string url = setting_or(settings, "sasl.oauthbearer.token.endpoint.url");
  Extensions extensions = options_with(entry, url.empty() ? "unsecuredLoginExtension_" : "extension_");
  for (const auto& [name, value] : extensions)
    if (name == "auth" || !is_extension(name, value))
      return unexpected(concat("the extension ", name, " in the JAAS entry is invalid"));
  if (url.empty()) return unsecured(entry, std::move(extensions));
  if (std::string error = check_java_class(settings, kRetrieverSetting); !error.empty())
    return unexpected(std::move(error));
  auto request = request_to_provider(url, settings, entry);
  if (!request) return unexpected(std::move(request.error()));
  if (!http::path_of_file_url(url))
    return from_provider(std::move(*request), std::move(extensions), settings, entry);
  const auto read = [file = std::move(*request)]() -> Result<std::string, std::string> {
    const auto text = read_document(file);
    if (!text) return unexpected(text.error());
    return std::string(trim(*text));
  };
  return logins_with(read, std::move(extensions));
}

}  // namespace barnabas::security
