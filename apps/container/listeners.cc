#include "apps/container/listeners.h"

#include <arpa/inet.h>

#include <nlohmann/json.hpp>
#include <vector>

#include "common/encoding/json.h"
#include "common/host_port.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

constexpr const char* kListeners = "listeners";
constexpr const char* kAdvertised = "advertised.listeners";
constexpr const char* kControllers = "controller.listener.names";
constexpr const char* kProtocolMap = "listener.security.protocol.map";
constexpr const char* kPlainProtocols = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT";
constexpr std::string_view kDefaultPort = "9092";

// The items of a list that may have blanks, line breaks and commas at its end.
std::vector<std::string> items_of(std::string_view list) {
  std::vector<std::string> items;
  for (std::string& item : split(list, ',')) {
    if (!item.empty()) items.push_back(std::move(item));
  }
  return items;
}

// `change` gets the position of the host and its length.
template <class Change>
std::string with_hosts(std::string_view list, const Change& change) {
  std::vector<std::string> items = items_of(list);
  for (std::string& item : items) {
    const auto slashes = item.find("://");
    const auto colon = item.rfind(':');
    if (slashes != std::string::npos && colon > slashes) change(item, slashes + 3, colon - slashes - 3);
  }
  return joined(items);
}

bool is_set(const broker::ConfigTexts& texts, std::string_view key) {
  const auto found = texts.find(key);
  return found != texts.end() && !trim(found->second).empty();
}

std::string setting_in(const broker::ConfigTexts& texts, const char* key, std::string_view otherwise = {}) {
  return std::string(is_set(texts, key) ? trim(texts.at(key)) : otherwise);
}

// Several images advertise the container by default, so their stacks may listen on 0.0.0.0 and say no more.
// confluentinc/confluent-local also has defaults for PLAINTEXT_HOST.
void complete_advertised(broker::ConfigTexts& texts) {
  std::vector<std::string> items = items_of(setting_in(texts, kListeners));
  for (const std::string& name : items_of(setting_in(texts, kControllers, "CONTROLLER")))
    std::erase_if(items, [&name](const std::string& item) { return item.starts_with(name + "://"); });
  const std::string listeners = joined(items);
  const bool has_host = listeners.contains("PLAINTEXT_HOST://");
  if (has_host) texts.try_emplace(kProtocolMap, kPlainProtocols);
  if (texts.contains(kAdvertised) || !(has_host || listeners.contains("://0.0.0.0:"))) return;
  texts[kAdvertised] = with_hosts(listeners, [](std::string& item, std::size_t at, std::size_t length) {
    if (item.starts_with("PLAINTEXT_HOST://"))
      item.replace(at, length, "localhost");
    else if (item.substr(at, length) == "0.0.0.0")
      item.erase(at, length);
  });
}

// Debezium's image, confluent-local and older ones of Bitnami have a controller listener by default. It has
// no login, so it is never added beside a secured listener.
void add_controller(broker::ConfigTexts& texts, const std::string& host) {
  const std::string name = setting_in(texts, kControllers, "CONTROLLER");
  const std::string listeners = setting_in(texts, kListeners, "PLAINTEXT://:9092");
  const std::string protocols = upper_case(concat(listeners, setting_in(texts, kProtocolMap)));
  if (protocols.contains("SSL") || protocols.contains("SASL") ||
      !setting_in(texts, kProtocolMap, name).contains(name))
    return;
  const std::string own = setting_in(texts, "node.id", setting_in(texts, "broker.id")) + "@";
  for (const std::string& voter : items_of(setting_in(texts, "controller.quorum.voters"))) {
    const auto address = voter.starts_with(own) ? parse_host_port(voter.substr(own.size())) : std::nullopt;
    if (!address) continue;
    const bool is_local = address->host == "localhost" || address->host == "127.0.0.1";
    const std::string listener = concat(name, "://", is_local ? "127.0.0.1" : host, ":", address->port);
    if (setting_in(texts, "process.roles") == "controller")
      texts[kListeners] = listener;
    else if (!listeners.contains(name + "://") &&
             !(listeners + ",").contains(concat(":", address->port, ",")))
      texts[kListeners] = concat(listeners, ",", listener);
  }
}

}  // namespace

std::string forwarding_addresses(std::string_view routes) {
  std::vector<std::string> addresses{"192.168.65.1"};  // Docker Desktop's host
  for (const std::string& line : split(routes, '\n')) {
    const std::vector<std::string> fields = split(line, '\t');  // interface, destination, gateway, ...
    in_addr gateway{};
    if (fields.size() < 3 || fields[1] != "00000000") continue;
    std::from_chars(fields[2].data(), fields[2].data() + fields[2].size(), gateway.s_addr, 16);
    addresses.emplace_back(::inet_ntoa(gateway));
  }
  return joined(addresses);
}

std::string published_port(std::string_view description, const std::string& port) {
  const auto json = json::parse_or_null(description);
  const auto number = parse_number<std::uint16_t>(port.empty() ? kDefaultPort : port);
  const json::Value::json_pointer place(
      concat("/NetworkSettings/Ports/", number.value_or(0), "~1tcp/0/HostPort"));
  return json.contains(place) && json.at(place).is_string() ? json.at(place).get<std::string>()
                                                            : std::string();
}

void complete_listeners(broker::ConfigTexts& texts, const OldAddress& old, const NetworkFacts& facts) {
  const auto first = [](const std::string& given, std::string_view otherwise) {
    return given.empty() ? std::string(otherwise) : given;
  };
  for (const char* key : {kListeners, kAdvertised}) {
    if (!is_set(texts, key)) texts.erase(key);
  }
  const bool has_listeners = texts.contains(kListeners);
  const bool advertises_old_address = !texts.contains(kAdvertised) && !old.advertised_host.empty();
  if (advertises_old_address) {
    texts[kAdvertised] = concat("PLAINTEXT://", old.advertised_host, ":",
                                first(old.advertised_port, first(old.port, kDefaultPort)));
  }
  // The advertised port may be one of the host that leads to the container's own.
  if (!texts.contains(kListeners) && (advertises_old_address || !old.host.empty() || !old.port.empty()))
    texts[kListeners] = concat("PLAINTEXT://", old.host, ":", first(old.port, kDefaultPort));
  // Listens on all addresses, since the advertised ones may belong to the host.
  if (!texts.contains(kListeners) && texts.contains(kAdvertised)) {
    texts[kListeners] = with_hosts(texts[kAdvertised], [](std::string& item, std::size_t at,
                                                          std::size_t length) { item.erase(at, length); });
  }
  if (!texts.contains(kListeners) && !facts.forwarders.empty())
    texts.try_emplace("barnabas.advertise.localhost.to", facts.forwarders);
  if (!has_listeners) add_controller(texts, old.host);
  if (setting_in(texts, "process.roles") == "broker") texts.try_emplace(kControllers, "CONTROLLER");
  if (texts.contains(kListeners)) texts[kListeners] = joined(items_of(texts[kListeners]));
  complete_advertised(texts);
  if (texts.contains(kAdvertised)) {
    texts[kAdvertised] =
        with_hosts(texts[kAdvertised], [&facts](std::string& item, std::size_t at, std::size_t length) {
          if (length == 0) item.insert(at, facts.host_name);
        });
  }
}

}  // namespace barnabas::apps
