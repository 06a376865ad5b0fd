#include "tools/rpk/http_api.h"

#include "client/registry/registry_client.h"
#include "common/host_port.h"

namespace barnabas::tools::rpk {
namespace {

// By default, on the hosts of the brokers.
std::vector<std::string> api_urls(const Call& call, const std::string& prefix, std::uint16_t port) {
  std::vector<std::string> urls = split(call.option(prefix + "hosts"), ',');
  if (urls.empty())
    for (const std::string& broker : split(*find_property(call.connection(), "bootstrap.servers"), ','))
      urls.push_back(broker.substr(0, broker.rfind(':')));
  for (std::string& url : urls)
    if (!url.contains("://"))
      url = concat(call.tls(prefix).empty() ? "http://" : "https://", url,
                   parse_host_port(url) ? "" : concat(":", port));
  return urls;
}

Result<client::RegistryTransport, std::string> api_transport(const Call& call, bool is_admin) {
  if (call.is_own()) return call.own().patient_registry_transport();
  const std::string prefix = is_admin ? "admin." : "registry.";
  // The registry's transport has all that both need: several servers, TLS and a password.
  Properties settings = call.tls(prefix);
  settings.emplace_back("url", joined(api_urls(call, prefix, is_admin ? 9644 : 8081)));
  if (const std::string user = call.option("user"); !user.empty())
    settings.emplace_back("basic.auth.user.info", concat(user, ":", call.option("pass")));
  for (auto& [key, value] : settings) key.insert(0, "schema.registry.");
  return client::registry_transport(security::SettingLookup([&settings](std::string_view name) {
    const std::string* found = find_property(settings, name);
    return found == nullptr ? std::nullopt : std::optional(*found);
  }));
}

}  // namespace

json::Value ApiAnswer::required() const {
  if (status != 200) refuse(error);
  return body;
}

ApiAnswer ask_api(const Call& call, const std::string& method, const std::string& path,
                  const json::Value& body) {
  const auto send = api_transport(call, path.starts_with("/v1/"));
  if (!send) return {0, {}, send.error()};
  const auto response = (*send)(method, path, body.is_null() ? "" : json::print(body));
  if (!response)
    return {
        0, {}, concat(response.error(), call.is_own() ? ". --schema-registry names another registry." : "")};
  const json::Value parsed = json::parse_or_null(response->body);
  const std::string* message = json::text_member(parsed, "message");
  if (call.is_own() && message != nullptr) return {response->status, parsed, *message};
  return {
      response->status, parsed,
      concat(method, " ", path, " has status ", response->status, ": ", message == nullptr ? "" : *message)};
}

}  // namespace barnabas::tools::rpk
