#include "proxy/settings.h"

#include <limits.h>
#include <unistd.h>

#include <algorithm>

#include "common/strings/letter_case.h"

namespace barnabas::proxy {
namespace {

// More than any cluster that shares one address has; few enough to be published by a container.
constexpr int kDefaultPorts = 100;

bool is_wildcard(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

std::string host_name() {
  char name[HOST_NAME_MAX + 1] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

}  // namespace

bool has_server_name(const ClusterSettings& cluster, std::string_view name) {
  return cluster.server_name == lower_case(name) || cluster.advertised.find(name);
}

void complete(ClusterSettings& cluster) {
  if (cluster.advertised) {
    cluster.broker_ports = {cluster.listen.port, cluster.listen.port, false};
    cluster.advertised_host = cluster.advertised.pattern;
    if (cluster.advertised.port != 0)
      cluster.advertised_port_offset = cluster.advertised.port - cluster.listen.port;
    return;
  }
  if (cluster.broker_ports.first == 0) {
    const int last = std::min<int>(cluster.listen.port + kDefaultPorts - 1, UINT16_MAX);
    cluster.broker_ports = {cluster.listen.port, static_cast<std::uint16_t>(last), false};
  }
  if (cluster.advertised_host.empty())
    cluster.advertised_host = is_wildcard(cluster.listen.host) ? host_name() : cluster.listen.host;
}

}  // namespace barnabas::proxy
