#include "security/oauth/document.h"

#include <algorithm>

#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "network/http/urls.h"
#include "security/java_properties.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::security {
namespace {

Result<TlsSettings, std::string> provider_tls(const SettingLookup& settings, const JaasEntry& entry) {
  auto tls = read_tls_settings([&entry](std::string_view name) -> std::optional<std::string> {
    const auto found = entry.options.find(name);
    return found == entry.options.end() ? std::nullopt : std::optional(found->second);
  });
  if (!tls) return unexpected(concat("the JAAS entry: ", tls.error()));
  tls->checks_host = true;  // Java's HTTP client always does
  if (entry.options.contains("ssl.truststore.location") ||
      entry.options.contains("ssl.truststore.certificates"))
    return tls;
  if (const auto others = read_tls_settings(settings)) tls->also_trusted = others->trusted;
  return tls;
}

}  // namespace

bool is_allowed_for_oauth(std::string_view kind, const std::string& value) {
  const auto allowed = split(java_property(concat(kAllowedPrefix, kind)).value_or("*"), ',');
  return std::ranges::count(allowed, value) > 0 || std::ranges::count(allowed, "*") > 0;
}

Result<http::ClientRequest, std::string> request_to_provider(const std::string& url,
                                                             const SettingLookup& settings,
                                                             const JaasEntry& entry) {
  if (!is_allowed_for_oauth("urls", url))
    return unexpected(concat("the identity provider's address is not allowed: add it to -D", kAllowedPrefix,
                             "urls in KAFKA_OPTS"));
  http::ClientRequest request{.url = url, .headers = {{"Accept", "application/json"}}};
  if (http::path_of_file_url(url)) return request;
  auto tls = RenewedTls::for_client([read = provider_tls(settings, entry)] { return read; });
  if (!tls) return unexpected(concat("TLS to the identity provider: ", tls.error()));
  request.secure = [tls = std::move(*tls)](int socket, const std::string& host) {
    return tls->connect(socket, host);
  };
  return request;
}

Result<std::string, std::string> read_document(const http::ClientRequest& request) {
  if (const auto path = http::path_of_file_url(request.url)) return read_file_text(*path);
  auto response = http::fetch(request);
  if (!response) return unexpected(std::move(response.error()));
  constexpr int kOk = 200, kCreated = 201;
  if (response->status != kOk && response->status != kCreated)
    return unexpected(concat("the identity provider answers with status ", response->status));
  return std::move(response->body);
}

}  // namespace barnabas::security
