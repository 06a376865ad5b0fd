#include "security/oauth/token_source.h"

#include <chrono>
#include <map>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "common/base64.h"
#include "common/logging.h"
#include "common/mutex.h"
#include "common/text.h"
#include "http/urls.h"
#include "security/oauth/document.h"
#include "security/oauth/json.h"
#include "security/oauth/token.h"

namespace barnabas::security {
namespace {

const Logger logger("security.TokenSource");

using Moment = std::chrono::steady_clock::time_point;

constexpr std::int64_t kDefaultSeconds = 300;  // if the provider does not say how long a token lasts

struct IssuedToken {
  std::string text;
  Moment renew_at;
  Moment ends_at;
};

Result<IssuedToken, std::string> ask_for_token(const http::Request& request) {
  const auto document = read_document(request);
  if (!document) return unexpected(concat("cannot get a token: ", document.error()));
  const Json json = Json::parse(*document, nullptr, false);
  IssuedToken token;
  if (json.is_object()) token.text = json_text(json, "access_token");
  if (token.text.empty())
    return unexpected(std::string("the identity provider's answer has no access_token"));
  const auto lasts = json.find("expires_in");
  const std::chrono::seconds seconds(lasts != json.end() && lasts->is_number_unsigned()
                                         ? static_cast<std::int64_t>(lasts->get<std::uint32_t>())
                                         : kDefaultSeconds);
  token.ends_at = std::chrono::steady_clock::now() + seconds;
  token.renew_at = token.ends_at - seconds / 5;
  return token;
}

NewLogin login_with(const std::string& token, const Extensions& extensions) {
  return oauthbearer_client([token] { return token; }, extensions);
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

// Asks for tokens on a thread of its own. Logins wait for it only if the last token has ended. Any thread.
class Provider : public std::enable_shared_from_this<Provider> {
 public:
  Provider(http::Request request, Extensions extensions, IssuedToken first)
      : request_(std::move(request)), extensions_(std::move(extensions)), token_(std::move(first)) {}

  void begin(LoginBegun done) {
    const Moment now = std::chrono::steady_clock::now();
    std::string text;
    {
      const MutexLock lock(mutex_);
      if (now >= token_.renew_at && !std::exchange(asking_, true))
        std::thread([self = shared_from_this()] { self->renew(); }).detach();
      if (now >= token_.ends_at) return waiting_.push_back(std::move(done));
      text = token_.text;
    }
    done(login_with(text, extensions_));
  }

 private:
  void renew() {
    const auto token = ask_for_token(request_);
    if (!token) logger.warn(token.error());
    std::vector<LoginBegun> waiting;
    {
      const MutexLock lock(mutex_);
      asking_ = false;
      if (token) token_ = *token;
      waiting.swap(waiting_);
    }
    for (LoginBegun& done : waiting)
      done(token ? login_with(token->text, extensions_) : NewLogin(unexpected(token.error())));
  }

  const http::Request request_;
  const Extensions extensions_;
  Mutex mutex_;
  IssuedToken token_ GUARDED_BY(mutex_);
  bool asking_ GUARDED_BY(mutex_) = false;
  std::vector<LoginBegun> waiting_ GUARDED_BY(mutex_);
};

Result<BeginLogin, std::string> from_provider(http::Request request, Extensions extensions,
                                              const SettingLookup& settings, const JaasEntry& entry) {
  const auto setting = [&](std::string_view name, std::string_view option) {
    const std::string value = setting_or(settings, name);
    return value.empty() ? entry.option(option) : value;
  };
  const std::string id = setting("sasl.oauthbearer.client.credentials.client.id", "clientId");
  const std::string secret = setting("sasl.oauthbearer.client.credentials.client.secret", "clientSecret");
  const std::string scope = setting("sasl.oauthbearer.scope", "scope");
  if (id.empty()) return unexpected(std::string("sasl.oauthbearer.client.credentials.client.id is not set"));
  request.method = "POST";
  request.body = "grant_type=client_credentials";
  if (!scope.empty()) request.body += concat("&scope=", http::form_encoded(scope));
  request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  request.headers.emplace_back(
      "Authorization", concat("Basic ", base64_encode(as_bytes(concat(id, ":", secret)), Base64::kStandard)));
  auto first = ask_for_token(request);
  if (!first) return unexpected(std::move(first.error()));
  const auto provider =
      std::make_shared<Provider>(std::move(request), std::move(extensions), std::move(*first));
  return BeginLogin([provider](const std::string&, LoginBegun done) { provider->begin(std::move(done)); });
}

std::int64_t now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

Result<BeginLogin, std::string> unsecured(const JaasEntry& entry, Extensions extensions) {
  constexpr std::string_view kClaim = "unsecuredLoginStringClaim_";
  const auto claims = options_with(entry, kClaim);
  if (claims.empty())
    return unexpected(concat("a login with OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, or ",
                             kClaim, "sub=\"USER\" in the JAAS entry"));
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
