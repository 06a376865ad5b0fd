// The HTTP transport of RegistryClient.
#include <atomic>
#include <boost/url/parse.hpp>

#include "client/registry/registry_client.h"
#include "common/encoding/base64.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::client {
namespace {

constexpr std::size_t kMaxAnswerBytes = std::size_t{32} << 20;
constexpr std::chrono::seconds kRequestTime(10);

// The request without its method, target and body.
Result<http::ClientRequest, std::string> request_to(std::string url,
                                                    const security::SettingLookup& settings) {
  if (!url.contains("://")) url.insert(0, "http://");
  while (url.ends_with('/')) url.pop_back();
  const auto parts = boost::urls::parse_uri(url);
  if (!parts || parts->encoded_host().empty() || !(url.starts_with("http://") || url.starts_with("https://")))
    return unexpected("An address of the schema registry is not like http://HOST:PORT or https://HOST:PORT");
  http::ClientRequest request{.url = url,
                              .headers = {{"Content-Type", "application/vnd.schemaregistry.v1+json"}},
                              .timeout = kRequestTime,
                              .most_body_bytes = kMaxAnswerBytes};
  const std::string user = security::setting_or(
      settings, "basic.auth.user.info",
      security::setting_or(settings, "schema.registry.basic.auth.user.info", parts->userinfo()));
  if (const auto token = settings("bearer.auth.token"))
    request.headers.emplace_back("Authorization", "Bearer " + *token);
  else if (!user.empty())
    request.headers.emplace_back("Authorization",
                                 "Basic " + base64_encode(as_bytes(user), Base64::kStandard));
  if (!url.starts_with("https://")) return request;
  auto tls = security::RenewedTls::for_client(
      [read = security::read_tls_settings([&settings](std::string_view name) {
         return settings(concat("schema.registry.", name));
       })] { return read; });
  if (!tls) return unexpected("TLS to the schema registry: " + tls.error());
  request.secure = [tls = std::move(*tls)](int socket, const std::string& host) {
    return tls->connect(socket, host);
  };
  return request;
}

}  // namespace

Result<RegistryTransport, std::string> registry_transport(const security::SettingLookup& settings) {
  std::vector<http::ClientRequest> servers;
  for (const std::string& url : split(security::setting_or(settings, "schema.registry.url"), ',')) {
    auto request = request_to(url, settings);
    if (!request) return unexpected(std::move(request.error()));
    servers.push_back(std::move(*request));
  }
  if (servers.empty()) return unexpected("The address of the schema registry is missing");
  return [servers = std::move(servers), first = std::make_shared<std::atomic<std::size_t>>()](
             const std::string& method, const std::string& target, const std::string& body) {
    for (std::size_t tried = 1, at = *first;; ++tried) {
      http::ClientRequest request = servers[at];
      request.url += target;
      request.method = method;
      request.body = body;
      auto response = http::fetch(std::move(request));
      if ((response && response->status < 500) || tried == servers.size()) return response;
      *first = at = (at + 1) % servers.size();
    }
  };
}

Result<RegistryTransport, std::string> registry_transport(const std::string& urls) {
  return registry_transport(security::SettingLookup([&urls](std::string_view name) {
    return name == "schema.registry.url" ? std::optional(urls) : std::nullopt;
  }));
}

}  // namespace barnabas::client
