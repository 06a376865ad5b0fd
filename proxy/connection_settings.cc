#include "proxy/connection_settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/text.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kById = "+id";

std::string set_name(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text.empty()) return "a name is needed";
  cluster->name = text;
  return {};
}

std::string set_bootstrap_servers(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return read_servers(text, cluster->bootstrap_servers);
}

std::string set_listen(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  auto address = parse_address(text);
  if (!address) return std::move(address.error());
  cluster->listen = std::move(*address);
  return {};
}

// "19093-19099", or "19100+id" for the port 19100 + broker id.
std::string set_broker_ports(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text.ends_with(kById)) {
    const auto first = parse_number<std::uint16_t>(trim(text.substr(0, text.size() - kById.size())));
    if (!first || *first == 0) return concat("'", text, "' is not PORT+id");
    cluster->broker_ports = {*first, UINT16_MAX, true};
    return {};
  }
  const auto dash = text.find('-');
  const auto first = parse_number<std::uint16_t>(trim(text.substr(0, dash)));
  const auto last =
      dash == std::string_view::npos ? first : parse_number<std::uint16_t>(trim(text.substr(dash + 1)));
  if (!first || !last || *first == 0 || *last < *first)
    return concat("'", text, "' is neither a range such as 19093-19099 nor PORT+id");
  cluster->broker_ports = {*first, *last, false};
  return {};
}

std::string set_advertised_host(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text.contains(':') && parse_address(text)) return "a host without a port; see advertised_port_offset";
  cluster->advertised_host = text;
  return {};
}

std::string set_advertised(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  auto names = parse_broker_names(text);
  if (!names) return std::move(names.error());
  cluster->advertised = std::move(*names);
  return {};
}

std::string set_port_offset(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return set_number(cluster->advertised_port_offset, text, -UINT16_MAX, +UINT16_MAX);
}

std::string set_accept_header(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text != "true" && text != "false") return concat("'", text, "' is neither true nor false");
  cluster->accepts_proxy_header = text == "true";
  return {};
}

std::string set_send_header(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text != "none" && text != "v1" && text != "v2") return concat("'", text, "' is not none, v1 or v2");
  cluster->sends_proxy_header = text == "none" ? ProxyHeaderVersion::kNone
                                : text == "v1" ? ProxyHeaderVersion::kText
                                               : ProxyHeaderVersion::kBinary;
  return {};
}

std::string set_client_security(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->client_security = text;
  return {};
}

std::string set_upstream_security(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->upstream_security = text;
  return {};
}

constexpr std::array kConnectionSettings{
    Setting{"name", "--name", "NAME", "Name of the cluster in logs and metrics.", false, true, set_name},
    Setting{"bootstrap_servers", "--bootstrap-server", "HOST:PORT,...",
            "Brokers of the cluster behind the proxy; tried in turn.", true, true, set_bootstrap_servers},
    Setting{"listen", "--listen", "HOST:PORT",
            "Address for clients to bootstrap from. No host: all addresses.", false, true, set_listen},
    Setting{"broker_ports", "--broker-ports", "FIRST-LAST | PORT+id",
            "Ports for the brokers. Default: 100 ports from that of `listen` on.", false, true,
            set_broker_ports},
    Setting{"advertised_host", "--advertised-host", "HOST",
            "Host that clients connect to; {id} is the broker's id. Default: the host of `listen`.", false,
            true, set_advertised_host},
    Setting{"advertised", "--advertised", "HOST:PORT",
            "One port for all brokers, with TLS: a host with {id}, such as broker-{id}.kafka.example:9093.",
            false, true, set_advertised},
    Setting{"advertised_port_offset", "--advertised-port-offset", "N",
            "Added to a port to get the one that clients connect to, behind a port mapping.", false, true,
            set_port_offset},
    Setting{"accept_proxy_header", "--accept-proxy-header", "true | false",
            "Clients come through a load balancer that sends PROXY headers. Default: false.", false, true,
            set_accept_header},
    Setting{"send_proxy_header", "--send-proxy-header", "none | v1 | v2",
            "PROXY header for another proxy behind this one. Default: none.", false, true, set_send_header},
    Setting{"client_security", "--client-security", "FILE",
            "TLS and logins for clients: a file with the settings of a broker's listener. Default: none.",
            false, true, set_client_security},
    Setting{
        "upstream_security", "--upstream-security", "FILE",
        "TLS and login to the brokers: a file with a client's settings, as for Kafka's tools. Default: none.",
        false, true, set_upstream_security},
};

// The ports that the listeners of a cluster may use, as ranges.
std::array<std::pair<std::uint16_t, std::uint16_t>, 2> ranges(const ClusterSettings& cluster) {
  return {
      {{cluster.listen.port, cluster.listen.port}, {cluster.broker_ports.first, cluster.broker_ports.last}}};
}

}  // namespace

std::span<const Setting> connection_settings() {
  return kConnectionSettings;
}

std::string check_connections(const ClusterSettings& cluster) {
  if (cluster.bootstrap_servers.empty()) return "bootstrap_servers is missing";
  if (cluster.listen == Address()) return "listen is missing";
  if (cluster.advertised && (cluster.broker_ports != BrokerPorts() || !cluster.advertised_host.empty()))
    return "advertised cannot be combined with broker_ports or advertised_host";
  if (cluster.advertised && cluster.client_security.empty())
    return "advertised needs TLS for clients; see client_security";
  if (cluster.accepts_proxy_header && !cluster.client_security.empty())
    return "accept_proxy_header cannot be combined with client_security";
  if (cluster.sends_proxy_header != ProxyHeaderVersion::kNone &&
      (!cluster.upstream_security.empty() || !cluster.upstream_identities.empty()))
    return "send_proxy_header cannot be combined with upstream_security or upstream_identities";
  return {};
}

std::uint16_t shared_port(const ClusterSettings& left, const ClusterSettings& right) {
  if (!left.listen.host.empty() && !right.listen.host.empty() && left.listen.host != right.listen.host)
    return 0;
  for (const auto& [left_first, left_last] : ranges(left)) {
    for (const auto& [right_first, right_last] : ranges(right)) {
      const std::uint16_t first = std::max(left_first, right_first);
      if (first != 0 && first <= std::min(left_last, right_last)) return first;
    }
  }
  return 0;
}

}  // namespace barnabas::proxy
