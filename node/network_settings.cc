#include "node/network_settings.h"

#include <algorithm>
#include <map>

#include "common/resources/memory_shares.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/socket_address.h"

namespace barnabas::node {
namespace {

// Kafka's buffer defaults disable the system's automatic tuning, which costs throughput. So they apply only
// if they are set explicitly.
int buffer_bytes(const broker::ConfigLayers& layers, std::string_view key) {
  return layers.is_set(key) ? static_cast<int>(layers.integer(key)) : -1;
}

std::string text_or_empty(const broker::ConfigLayers& layers, std::string_view key) {
  const auto value = layers.find(key);
  return value ? std::get<std::string>(*value) : std::string();
}

// Kafka rejects a dynamic limit of 0: it blocks all connections, including the one that could change it.
// Earlier versions of Barnabas stored it; it counts as no limit.
bool is_stored_zero(const broker::ConfigLayers& layers, std::string_view key, std::int64_t limit) {
  return limit <= 0 && (layers.own().contains(key) || layers.cluster().contains(key));
}

// The addresses of a host name, as in Kafka. A text that does not resolve is used as it is.
std::vector<std::string> addresses_of(const std::string& host) {
  const auto resolved = network::resolve_for_binding(host, 0);
  if (!resolved) return {host};
  std::vector<std::string> addresses;
  for (const network::SocketAddress& address : *resolved) addresses.push_back(address.host());
  return addresses;
}

// The limits of listener.name.NAME.SETTING, by listener name.
std::map<std::string, std::int64_t, std::less<>> limits_of_listeners(const broker::ConfigLayers& layers,
                                                                     std::string_view setting) {
  constexpr std::string_view kPrefix = "listener.name.";
  std::map<std::string, std::int64_t, std::less<>> limits;
  for (const broker::ConfigTexts* texts : {&layers.fixed(), &layers.cluster(), &layers.own()}) {
    for (const auto& [key, value] : *texts) {
      if (!key.starts_with(kPrefix) || without_listener_prefix(key) != setting) continue;
      const std::string name =
          upper_case(key.substr(kPrefix.size(), key.size() - kPrefix.size() - setting.size() - 1));
      const std::int64_t limit = layers.integer(key);
      if (is_stored_zero(layers, key, limit)) continue;
      limits[name] = limit;
    }
  }
  return limits;
}

// A growing frame briefly takes twice its size, and the node itself has about 24 MiB.
std::int64_t largest_in_container() {
  constexpr std::int64_t kHalfOfNode = 12 << 20, kMin = 4 << 20;
  return std::max(shares::kOneRequest.bytes() - kHalfOfNode, kMin);
}

}  // namespace

network::IoThreads::Options io_thread_options(const broker::ConfigLayers& layers) {
  network::IoThreads::Options options;
  // A request stays on its thread, so more threads than processors only add overhead.
  if (layers.is_set("num.network.threads")) {
    options.threads = static_cast<std::size_t>(layers.integer("num.network.threads"));
  }
  options.name = "data-plane";
  return options;
}

network::ConnectionLimits::Limits connection_limits(const broker::ConfigLayers& layers, std::int64_t most) {
  constexpr std::int64_t kMaxGuests = 64;
  network::ConnectionLimits::Limits limits;
  limits.guests = std::clamp<std::int64_t>(most / 16, 1, kMaxGuests);
  limits.descriptors = std::max<std::int64_t>(most - 2 * limits.guests, 1);
  if (const std::int64_t in_all = layers.integer("max.connections");
      !is_stored_zero(layers, "max.connections", in_all))
    limits.in_all = in_all;
  limits.per_address = layers.integer("max.connections.per.ip");
  for (const auto& entry : split(layers.text("max.connections.per.ip.overrides"), ',')) {
    const auto colon = entry.rfind(':');
    if (colon == std::string::npos) continue;
    if (const auto count = parse_number<std::int64_t>(trim(std::string_view(entry).substr(colon + 1)))) {
      for (const std::string& address :
           addresses_of(std::string(trim(std::string_view(entry).substr(0, colon)))))
        limits.per_address_overrides[address] = *count;
    }
  }
  limits.per_listener = limits_of_listeners(layers, "max.connections");
  for (const auto& [listener, rate] : limits_of_listeners(layers, "max.connection.creation.rate"))
    limits.creations_per_listener[listener] = static_cast<double>(rate);
  // Kafka's default means no limit. A token bucket of that size would only add overhead.
  constexpr std::int64_t kNoRate = 2'147'483'647;
  const std::int64_t rate = layers.integer("max.connection.creation.rate");
  if (rate != kNoRate) limits.creations_per_second = static_cast<double>(rate);
  // As in Kafka, the inter-broker listener is spared only if clients have another one.
  if (const auto all = broker::parse_listeners(layers)) {
    for (const broker::ListenerEndpoint& endpoint : all->controller) limits.of_nodes.insert(endpoint.name);
    if (all->broker.size() > 1) limits.of_nodes.insert(all->inter_broker_name);
  }
  return limits;
}

network::ListenerOptions listener_options(const broker::ConfigLayers& layers,
                                          const broker::ListenerEndpoint& endpoint) {
  network::ListenerOptions options;
  options.name = endpoint.name;
  options.host = endpoint.host;
  options.port = endpoint.port;
  options.backlog = static_cast<int>(layers.integer("socket.listen.backlog.size"));
  options.send_buffer_bytes = buffer_bytes(layers, "socket.send.buffer.bytes");
  options.receive_buffer_bytes = buffer_bytes(layers, "socket.receive.buffer.bytes");
  options.congestion_control = layers.text("barnabas.tcp.congestion");
  // A frame larger than twice the request memory (MemoryBudget) would wait forever for memory.
  options.max_frame_bytes =
      static_cast<std::int32_t>(std::min({layers.integer("socket.request.max.bytes"),
                                          2 * request_memory(layers).bytes, largest_in_container()}));
  options.idle_timeout_ms = layers.integer("connections.max.idle.ms");
  options.frame_timeout_ms = layers.integer("barnabas.frame.timeout.ms");
  return options;
}

network::MemoryBudget::Limits request_memory(const broker::ConfigLayers& layers) {
  const std::int64_t kafka = layers.integer("queued.max.request.bytes");
  if (kafka > 0) return {kafka};
  const std::int64_t own = layers.integer("barnabas.request.memory.bytes");
  if (layers.is_set("barnabas.request.memory.bytes")) return {own};
  const MemoryShare share = shares::kRequests.up_to(own);
  return {share.bytes(), share.bytes_if_short()};
}

std::int64_t node_id(const broker::ConfigLayers& layers) {
  const auto node = layers.find("node.id");
  return node ? std::get<std::int64_t>(*node) : layers.integer("broker.id");
}

std::string wanted_cluster_id(const broker::ConfigLayers& layers) {
  return text_or_empty(layers, "barnabas.cluster.id");
}

std::string with_setting(std::string_view error, std::string_view key) {
  return concat(error, ". The address is from ", key,
                ": change it in the properties file or with --override ", key,
                "=... A second broker on a machine needs listeners, admin.listeners and log.dirs of its own");
}

}  // namespace barnabas::node
