#include "proxy/connection_settings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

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

// "19093-19099", "19100+id" for the port 19100 + broker id, or "19100+id%16" for the id's remainder.
std::string set_broker_ports(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (const auto at = text.find(kById); at != std::string_view::npos) {
    const auto first = parse_number<std::uint16_t>(trim(text.substr(0, at))).value_or(0);
    const std::string_view rest = trim(text.substr(at + kById.size()));
    const int count =
        rest.starts_with('%') ? parse_number<std::uint16_t>(trim(rest.substr(1))).value_or(0) : 0;
    if (first == 0 || (!rest.empty() && (count == 0 || first + count > UINT16_MAX)))
      return concat("'", text, "' is not PORT+id or PORT+id%COUNT, with ports below 65535");
    cluster->broker_ports = {first, static_cast<std::uint16_t>(rest.empty() ? UINT16_MAX : first + count - 1),
                             true};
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

std::string set_server_name(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->server_name = lower_case(text);
  return is_host_name(text) ? "" : concat("'", text, "' is not a host name such as orders.kafka.example");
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

std::string set_max_age(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return set_number<std::int64_t>(cluster->connection_max_age_ms, text, text == "-1" ? -1 : 1000,
                                  INT64_MAX / 1'000'000);
}

std::string set_client_security(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->client_security = text;
  return {};
}

std::string set_upstream_security(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->upstream_security = text;
  return {};
}

// Replaces each %XX; nullopt if one is incomplete.
std::optional<std::string> without_escapes(std::string_view text) {
  std::string plain;
  for (auto at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    const std::string_view digits = text.substr(at + 1, 2);
    std::uint8_t byte = 0;
    const char* end = std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr;
    if (end - digits.data() != 2) return std::nullopt;
    plain += concat(text.substr(0, at), static_cast<char>(byte));
    text.remove_prefix(at + 3);
  }
  return concat(plain, text);
}

// "socks5://USER:PASSWORD@HOST:PORT". The errors do not quote it, because of the password.
std::string set_upstream_proxy(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  constexpr std::size_t kMaxLoginBytes = 255;
  network::Tunnel& tunnel = cluster->dialing.tunnel;
  tunnel = {};
  if (text.empty()) return {};
  const std::string_view scheme = text.substr(0, text.find("://"));
  if (scheme == text || (scheme != "socks5" && scheme != "socks5h" && scheme != "http"))
    return "the address must begin with socks5:// or http://";
  tunnel.kind = scheme == "http" ? network::Tunnel::Kind::kHttpConnect : network::Tunnel::Kind::kSocks5;
  text.remove_prefix(scheme.size() + 3);
  if (text.ends_with('/')) text.remove_suffix(1);
  if (const auto at = text.rfind('@'); at != std::string_view::npos) {
    const auto colon = std::min(text.find(':'), at);
    const auto user = without_escapes(text.substr(0, colon));
    const auto password = without_escapes(colon == at ? "" : text.substr(colon + 1, at - colon - 1));
    if (!user || !password) return "write % in the user and the password as %25";
    if (user->empty() || user->size() > kMaxLoginBytes || password->size() > kMaxLoginBytes)
      return concat("the user needs 1 to ", kMaxLoginBytes, " bytes, and the password may have as many");
    tunnel.user = *user;
    tunnel.password = *password;
    text.remove_prefix(at + 1);
  }
  const auto address = parse_address(text);
  if (!address || address->host.empty() || address->port == 0) return "the address must end with HOST:PORT";
  tunnel.host = address->host;
  tunnel.port = address->port;
  return {};
}

// "HOST:PORT", or "HOST" with the port 0.
std::optional<Address> host_or_address(std::string_view text) {
  const bool has_port = text.contains(':') && !text.ends_with(']');
  const auto address = parse_address(has_port ? std::string(text) : concat(text, ":0"));
  if (!address || address->host.empty() || address->host.find_first_of("*= /") != std::string::npos ||
      (has_port && address->port == 0))
    return std::nullopt;
  return *address;
}

std::string set_upstream_addresses(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  constexpr std::size_t kMaxItems = 1000;
  std::vector<network::Redirect>& redirects = cluster->dialing.redirects;
  redirects.clear();
  for (const std::string& part : split(text, ',')) {
    const auto equals = part.find('=');
    const auto from = host_or_address(trim(std::string_view(part).substr(0, equals)));
    const auto to = host_or_address(trim(std::string_view(part).substr(equals + 1)));
    if (equals == std::string::npos || !from || !to)
      return concat("'", part, "' is neither HOST:PORT=HOST:PORT nor HOST=HOST");
    if (redirects.size() == kMaxItems) return concat("there may be up to ", kMaxItems, " items");
    redirects.push_back({from->host, from->port, to->host, to->port});
  }
  return {};
}

constexpr std::array kConnectionSettings{
    Setting{"name", "--name", "NAME", "Name of the cluster in logs and metrics.", false, true, set_name},
    Setting{"bootstrap_servers", "--bootstrap-server", "HOST:PORT,...",
            "Brokers of the cluster behind the proxy; tried in turn.", true, true, set_bootstrap_servers},
    Setting{"listen", "--listen", "HOST:PORT",
            "Address for clients to bootstrap from. No host: all addresses.", false, true, set_listen},
    Setting{"broker_ports", "--broker-ports", "FIRST-LAST | PORT+id[%COUNT]",
            "Ports for the brokers. Default: 100 ports from that of `listen` on.", false, true,
            set_broker_ports},
    Setting{"advertised_host", "--advertised-host", "HOST",
            "Host that clients connect to; {id} is the broker's id. Default: the host of `listen`.", false,
            true, set_advertised_host},
    Setting{"advertised", "--advertised", "HOST:PORT",
            "One port for all brokers, with TLS: a host with {id}, such as broker-{id}.kafka.example:9093.",
            false, true, set_advertised},
    Setting{"server_name", "--server-name", "HOST",
            "The bootstrap name in TLS, for a port with several clusters. Default: any name.", false, true,
            set_server_name},
    Setting{"advertised_port_offset", "--advertised-port-offset", "N",
            "Added to a port to get the one that clients connect to, behind a port mapping.", false, true,
            set_port_offset},
    Setting{"accept_proxy_header", "--accept-proxy-header", "true | false",
            "Clients come through a load balancer that sends PROXY headers. Default: false.", false, true,
            set_accept_header},
    Setting{"send_proxy_header", "--send-proxy-header", "none | v1 | v2",
            "PROXY header for another proxy behind this one. Default: none.", false, true, set_send_header},
    Setting{"connection_max_age_ms", "--connection-max-age-ms", "MS",
            "Closes older connections, so that a load balancer spreads them again. Default: -1, never.",
            false, true, set_max_age},
    Setting{"client_security", "--client-security", "FILE",
            "TLS and logins for clients: a file with the settings of a broker's listener. Default: none.",
            false, true, set_client_security},
    Setting{
        "upstream_security", "--upstream-security", "FILE",
        "TLS and login to the brokers: a file with a client's settings, as for Kafka's tools. Default: none.",
        false, true, set_upstream_security},
    Setting{"upstream_proxy", "--upstream-proxy", "URL",
            "Reaches the brokers through socks5://HOST:PORT or http://HOST:PORT. Default: directly.", false,
            true, set_upstream_proxy},
    Setting{"upstream_addresses", "--upstream-addresses", "ADVERTISED=DIALED,...",
            "Addresses to dial instead of those of the brokers, such as localhost:9092=kafka:9092.", true,
            true, set_upstream_addresses},
};

// The ports that the listeners of a cluster may use, as ranges. Those of PORT+id depend on the brokers.
std::array<std::pair<std::uint16_t, std::uint16_t>, 2> ranges(const ClusterSettings& cluster) {
  const BrokerPorts& ports = cluster.broker_ports;
  const bool is_open = ports.by_id && ports.last == UINT16_MAX;
  return {{{cluster.listen.port, cluster.listen.port}, {ports.first, is_open ? ports.first : ports.last}}};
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
  if (!cluster.server_name.empty() && !cluster.advertised) return "server_name needs advertised";
  const std::uint16_t lowest =
      cluster.broker_ports.first != 0 ? cluster.broker_ports.first : cluster.listen.port;
  if (const int port = lowest + cluster.advertised_port_offset;
      lowest != 0 && (port < 1 || port > UINT16_MAX))
    return concat("advertised_port_offset turns the port ", lowest, " into ", port);
  return {};
}

std::uint16_t shared_port(const ClusterSettings& left, const ClusterSettings& right) {
  const auto has_own_names = [](const ClusterSettings& one, const ClusterSettings& other) {
    return !one.server_name.empty() && one.advertised && !has_server_name(other, one.server_name) &&
           !has_server_name(other, one.advertised.name_of(1));
  };
  if (left.listen == right.listen && has_own_names(left, right) && has_own_names(right, left)) return 0;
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
