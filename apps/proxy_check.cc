#include "apps/proxy_check.h"

#include <algorithm>
#include <set>

#include "common/host_port.h"
#include "common/strings/text.h"
#include "network/http/router.h"
#include "network/http/server.h"
#include "proxy/http/endpoint.h"
#include "proxy/proxy.h"

namespace barnabas::apps {
namespace {

struct Listening {
  std::string owner;
  HostPort address;
};

// Whether a listener on `wide` takes the port of one on `host`.
bool covers(const std::string& wide, const std::string& host) {
  return wide.empty() || wide == host || wide == (host.contains(':') ? "::" : "0.0.0.0") ||
         (wide == "localhost" && host == "127.0.0.1");
}

void find_shared_ports(const std::vector<Listening>& all, std::vector<std::string>& errors) {
  for (auto one = all.begin(); one != all.end(); ++one) {
    const HostPort& own = one->address;
    const auto earlier = std::find_if(all.begin(), one, [&own](const Listening& other) {
      return own.port != 0 && own.port == other.address.port &&
             (covers(own.host, other.address.host) || covers(other.address.host, own.host));
    });
    if (earlier != one)
      errors.push_back(concat(one->owner, ": port ", own.port, " belongs to ", earlier->owner, ", too"));
  }
}

}  // namespace

std::vector<std::string> check_proxy(const proxy::ProxySettings& settings) {
  proxy::Proxy proxy(settings);
  std::vector<std::string> errors = proxy.check();
  const auto endpoint = proxy::endpoint_options(proxy, settings);
  if (!endpoint) errors.push_back(endpoint.error());
  std::vector<Listening> all;
  all.reserve(settings.clusters.size() + settings.admin_listeners.size());
  std::set<std::string> named;  // addresses that clusters may share
  for (const proxy::ClusterSettings& cluster : settings.clusters)
    if (cluster.server_name.empty() || named.insert(cluster.listen.to_string()).second)
      all.push_back({concat("cluster ", cluster.name), {cluster.listen.host, cluster.listen.port}});
  const http::Router no_routes;
  for (const std::string& listener : settings.admin_listeners) {
    std::string_view text = listener;
    if (text.ends_with('/')) text.remove_suffix(1);
    const auto address = parse_host_port(text.substr(text.rfind('/') + 1));
    if (address) all.push_back({listener, *address});
    if (!endpoint) continue;
    const std::string tried = address ? concat(text.substr(0, text.rfind(':')), ":0") : listener;
    const auto server = http::Server::start({.listeners = {tried}, .tls = endpoint->tls}, no_routes);
    if (server) continue;
    std::string error = server.error();
    if (const auto at = error.find(tried); at != std::string::npos) error.replace(at, tried.size(), listener);
    errors.push_back(concat(error, ". The address is from admin_listeners"));
  }
  find_shared_ports(all, errors);
  return errors;
}

}  // namespace barnabas::apps
