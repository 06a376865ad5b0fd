#include "proxy/settings_table.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include "common/text.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kById = "+id";

template <class Number>
std::string set_number(Number& target, std::string_view text, Number least, Number most) {
  const auto number = parse_number<Number>(text);
  if (!number || *number < least || *number > most)
    return concat("'", text, "' is not a number from ", least, " to ", most);
  target = *number;
  return {};
}

std::string set_name(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text.empty()) return "a name is needed";
  cluster->name = text;
  return {};
}

std::string read_servers(std::string_view text, std::vector<Address>& servers) {
  servers.clear();
  for (const std::string& part : split(text, ',')) {
    auto address = parse_address(part);
    if (!address) return std::move(address.error());
    if (address->host.empty() || address->port == 0) return concat("'", part, "' needs a host and a port");
    servers.push_back(std::move(*address));
  }
  return servers.empty() ? "at least one HOST:PORT is needed" : std::string();
}

std::string set_bootstrap_servers(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return read_servers(text, cluster->bootstrap_servers);
}

std::string set_compare_with(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return read_servers(text, cluster->compare_with);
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

std::string set_newer_requests(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text != "strict" && text != "transparent")
    return concat("'", text, "' is neither strict nor transparent");
  cluster->newer_requests = text == "strict" ? NewerRequests::kStrict : NewerRequests::kTransparent;
  return {};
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

std::string set_upstream_identities(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->upstream_identities.clear();
  for (const std::string& part : split(text, ',')) {
    auto rule = parse_identity_rule(part);
    if (!rule) return std::move(rule.error());
    cluster->upstream_identities.push_back(std::move(*rule));
  }
  return {};
}

std::string set_faults(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->faults.clear();
  for (const std::string& part : split(text, ',')) {
    auto rule = parse_fault(part);
    if (!rule) return std::move(rule.error());
    cluster->faults.push_back(std::move(*rule));
  }
  return {};
}

std::string set_prefix(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  constexpr std::size_t kPrefixMax = 100;
  const auto is_allowed = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '.' || letter == '_' || letter == '-';
  };
  if (text.size() > kPrefixMax || !std::ranges::all_of(text, is_allowed))
    return concat("'", text, "' may have up to ", kPrefixMax, " letters, digits, '.', '_' and '-'");
  cluster->names.prefix = text;
  return {};
}

std::string set_access(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->names.access.clear();
  for (const std::string& part : split(text, ',')) {
    auto rule = parse_access_rule(part);
    if (!rule) return std::move(rule.error());
    cluster->names.access.push_back(std::move(*rule));
  }
  return {};
}

std::string set_topic_names(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  const RE2 pattern(std::string(text), RE2::Quiet);
  if (!pattern.ok()) return concat("'", text, "' is not a regular expression: ", pattern.error());
  cluster->policies.topic_names = text;
  return {};
}

// "3", or "2-50".
std::string set_range(CountRange& range, std::string_view text) {
  const auto dash = text.find('-');
  const auto least = parse_number<std::int32_t>(trim(text.substr(0, dash)));
  const auto most =
      dash == std::string_view::npos ? least : parse_number<std::int32_t>(trim(text.substr(dash + 1)));
  if (!least || !most || *least < 1 || *most < *least)
    return concat("'", text, "' is neither a number nor a range such as 1-50");
  range = {*least, *most};
  return {};
}

std::string set_topic_partitions(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return set_range(cluster->policies.partitions, text);
}

std::string set_topic_replicas(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  return set_range(cluster->policies.replicas, text);
}

std::string set_producer_acks(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text != "any" && text != "all") return concat("'", text, "' is neither any nor all");
  cluster->policies.needs_all_acks = text == "all";
  return {};
}

std::string set_producer_compression(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  cluster->policies.codecs.clear();
  for (const std::string& part : split(text, ',')) {
    const auto codec = records::codec_by_name(part);
    if (!codec) return concat("'", part, "' is not none, gzip, snappy, lz4 or zstd");
    cluster->policies.codecs.push_back(*codec);
  }
  return {};
}

std::string set_trace(ProxySettings&, ClusterSettings* cluster, std::string_view text) {
  if (text != "true" && text != "false") return concat("'", text, "' is neither true nor false");
  cluster->trace = text == "true";
  return {};
}

std::string set_admin_listeners(ProxySettings& proxy, ClusterSettings*, std::string_view text) {
  proxy.admin_listeners = split(text, ',');
  return {};
}

std::string set_admin_token(ProxySettings& proxy, ClusterSettings*, std::string_view text) {
  proxy.admin_token = text;
  return {};
}

std::string set_state_file(ProxySettings& proxy, ClusterSettings*, std::string_view text) {
  proxy.state_file = text;
  return {};
}

std::string set_threads(ProxySettings& proxy, ClusterSettings*, std::string_view text) {
  return set_number<std::size_t>(proxy.threads, text, 0, 255);
}

std::string set_idle_timeout(ProxySettings& proxy, ClusterSettings*, std::string_view text) {
  return set_number<std::int64_t>(proxy.idle_timeout_ms, text, -1, INT64_MAX / 1'000'000);
}

std::string set_memory(ProxySettings& proxy, ClusterSettings*, std::string_view text) {
  return set_number<std::int64_t>(proxy.memory_bytes, text, 0, INT64_MAX);
}

constexpr std::array kSettings{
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
    Setting{"newer_requests", "--newer-requests", "strict | transparent",
            "Requests newer than this proxy: not offered, or passed on unread.", false, true,
            set_newer_requests},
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
    Setting{"upstream_identities", "--upstream-identities", "PRINCIPAL=FILE,...",
            "Other files instead of --upstream-security for clients such as User:alice; * is any client.",
            true, true, set_upstream_identities},
    Setting{"faults", "--faults", "RULE,...",
            "Faults to inject, such as 'Produce error=NOT_LEADER_OR_FOLLOWER rate=0.1'.", true, true,
            set_faults},
    Setting{"name_prefix", "--name-prefix", "TEXT",
            "Before all names of topics, groups and transactions in the cluster; clients do not see it.",
            false, true, set_prefix},
    Setting{"access", "--access", "RULE,...",
            "What clients may do, such as 'deny client=guest* topic=payroll'.", true, true, set_access},
    Setting{"topic_names", "--topic-names", "REGEX", "Allowed names of new topics. Default: any.", false,
            true, set_topic_names},
    Setting{"topic_partitions", "--topic-partitions", "N | FIRST-LAST",
            "Allowed numbers of partitions of a topic. Default: any.", false, true, set_topic_partitions},
    Setting{"topic_replicas", "--topic-replicas", "N | FIRST-LAST",
            "Allowed replication factors of new topics. Default: any.", false, true, set_topic_replicas},
    Setting{"producer_acks", "--producer-acks", "any | all", "Acknowledgements that producers must ask for.",
            false, true, set_producer_acks},
    Setting{"producer_compression", "--producer-compression", "TYPE,...",
            "Allowed compression of records, with none for uncompressed ones. Default: any.", true, true,
            set_producer_compression},
    Setting{"trace", "--trace", "true | false", "Logs a line of JSON for each request. Default: false.",
            false, true, set_trace},
    Setting{"compare_with", "--compare-with", "HOST:PORT,...",
            "A second cluster that gets the same requests, to compare its responses. Default: none.", true,
            true, set_compare_with},
    Setting{"admin_listeners", "--admin-listeners", "http://HOST:PORT,...", "HTTP endpoint. Default: none.",
            true, false, set_admin_listeners},
    Setting{"admin_token", "--admin-token", "TEXT",
            "Needed for changes over HTTP. Default: none are possible.", false, false, set_admin_token},
    Setting{"state_file", "--state-file", "FILE",
            "Remembers the brokers' ports across restarts. Default: none.", false, false, set_state_file},
    Setting{"threads", "--threads", "N", "I/O threads. Default: one for each processor.", false, false,
            set_threads},
    Setting{"idle_timeout_ms", "--idle-timeout-ms", "MS",
            "Closes connections without traffic; -1: never. Default: 660000.", false, false,
            set_idle_timeout},
    Setting{"memory_bytes", "--memory-bytes", "N",
            "Limit of memory for data that waits for slow peers or conversion; 0: none. Default: 1 GiB.",
            false, false, set_memory},
};

// The ports that the listeners of a cluster may use, as ranges.
std::array<std::pair<std::uint16_t, std::uint16_t>, 2> ranges(const ClusterSettings& cluster) {
  return {
      {{cluster.listen.port, cluster.listen.port}, {cluster.broker_ports.first, cluster.broker_ports.last}}};
}

}  // namespace

std::span<const Setting> settings() {
  return kSettings;
}

const Setting* find_setting(std::string_view key, bool of_cluster) {
  const auto found = std::ranges::find_if(
      kSettings, [&](const Setting& row) { return row.key == key && row.of_cluster == of_cluster; });
  return found == kSettings.end() ? nullptr : &*found;
}

std::string variable_of(const Setting& setting) {
  std::string name = concat("BARNABAS_PROXY_", setting.key);
  std::ranges::transform(name, name.begin(), [](char letter) {
    return letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 32) : letter;
  });
  return name;
}

std::string check(const ClusterSettings& cluster) {
  if (cluster.bootstrap_servers.empty()) return "bootstrap_servers is missing";
  if (cluster.listen == Address()) return "listen is missing";
  if (cluster.advertised && (cluster.broker_ports != BrokerPorts() || !cluster.advertised_host.empty()))
    return "advertised cannot be combined with broker_ports or advertised_host";
  if (cluster.advertised && cluster.client_security.empty())
    return "advertised needs TLS for clients; see client_security";
  if (cluster.newer_requests == NewerRequests::kTransparent &&
      (cluster.names.active() || cluster.policies != Policies()))
    return "newer_requests: transparent would pass on requests that name_prefix, access and policies cannot "
           "check";
  if (cluster.accepts_proxy_header && !cluster.client_security.empty())
    return "accept_proxy_header cannot be combined with client_security";
  if (cluster.sends_proxy_header != ProxyHeaderVersion::kNone &&
      (!cluster.upstream_security.empty() || !cluster.upstream_identities.empty()))
    return "send_proxy_header cannot be combined with upstream_security or upstream_identities";
  for (const Address& server : cluster.compare_with) {
    if (std::ranges::find(cluster.bootstrap_servers, server) != cluster.bootstrap_servers.end())
      return concat("compare_with and bootstrap_servers both name ", server,
                    "; it would get each request twice");
  }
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
