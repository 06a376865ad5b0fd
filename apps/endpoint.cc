#include "apps/endpoint.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "common/encoding/base64.h"
#include "common/strings/text.h"
#include "network/http/client.h"
#include "network/http/urls.h"
#include "security/tls/renewed_tls.h"
#include "tools/admin/own_connection.h"

namespace barnabas::apps {
namespace {

constexpr tools::Option kUrl{"url", "URL",
                             "The HTTP endpoint. Default: BARNABAS_URL, or http://127.0.0.1:9080."};

bool is_address(std::string_view text) {
  return text.contains("://") || (text.contains('@') && text.find(':') < text.rfind('@'));
}

}  // namespace

tools::Options endpoint_options(std::string_view purpose, std::vector<tools::Option> options,
                                tools::Arguments arguments) {
  options.insert(options.begin(), kUrl);
  tools::Options given = tools::own_options(purpose, options, arguments);
  if (!given.operands().empty()) given.refuse("This command takes only options. --url names an endpoint.");
  options.push_back(tools::kCommandConfig);
  for (const tools::Option& option : options)
    if (option.value == tools::kCommandConfig.value &&
        std::ranges::any_of(given.values(option.name), is_address))
      given.refuse(concat("--", option.name, " takes a file. --url names an endpoint."));
  return given;
}

Endpoint endpoint_at(std::string_view address, const tools::Options& options) {
  address = trim(address);
  if (address.ends_with('/')) address.remove_suffix(1);
  std::string_view scheme = "http://";
  if (const std::size_t colon = address.find(':');
      colon != std::string_view::npos && address.substr(colon).starts_with("://")) {
    scheme = address.substr(0, colon + 3);
    address.remove_prefix(scheme.size());
  }
  const std::size_t at = address.rfind('@');
  if (at == std::string_view::npos) return {concat(scheme, address)};
  const auto login = http::percent_decode(address.substr(0, at));
  if (!login) options.refuse("In the user and password of an endpoint, write % as %25.");
  return {concat(scheme, address.substr(at + 1)), *login};
}

Endpoint endpoint_of(const tools::Options& options) {
  return endpoint_at(
      options.optional(kUrl.name).value_or(tools::own_variable(kUrl.name).value_or("http://127.0.0.1:9080")),
      options);
}

bool asks_brokers(const tools::Options& options) {
  const bool has_url = options.has(kUrl.name), has_brokers = tools::has_brokers_option(options);
  if (has_url && has_brokers) options.refuse("Give either --url or --bootstrap-server.");
  return has_brokers ||
         (!has_url && !tools::own_variable(kUrl.name) && tools::own_variable(tools::kBrokers.name));
}

Result<http::Response, std::string> ask_endpoint(const Endpoint& endpoint, std::string method,
                                                 const std::string& target, std::string_view hint) {
  const auto& [url, login] = endpoint;
  http::ClientRequest request{.url = url + target,
                              .method = std::move(method),
                              .timeout = std::chrono::seconds(30),
                              .most_body_bytes = 16 << 20};
  const auto token = tools::own_variable("token");
  if (!login.empty())
    request.headers.emplace_back("Authorization",
                                 "Basic " + base64_encode(as_bytes(login), Base64::kStandard));
  else if (token)
    request.headers.emplace_back("Authorization", "Bearer " + *token);
  const auto tls = security::RenewedTls::for_client([] {
    return security::read_tls_settings([](std::string_view) { return std::optional<std::string>(); });
  });
  if (tls)
    request.secure = [&tls](int socket, const std::string& host) { return (*tls)->connect(socket, host); };
  auto response = http::fetch(std::move(request));
  if (!response) return unexpected(concat(response.error(), hint));
  if (response->status != 401) return response;
  if (!login.empty())
    return unexpected(
        "The endpoint has refused the user and password of its address. It knows users only with "
        "admin.authentication=basic, or in a proxy with admin_authentication: basic.");
  return unexpected(
      concat("The endpoint needs its token in the environment variable BARNABAS_TOKEN.",
             token ? " It has refused this one; by default, each node has its own file admin.token." : ""));
}

}  // namespace barnabas::apps
