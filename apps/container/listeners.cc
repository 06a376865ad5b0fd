#include "apps/container/listeners.h"

#include <arpa/inet.h>

#include <nlohmann/json.hpp>
#include <vector>

#include "common/joined.h"
#include "common/json.h"
#include "common/text.h"

namespace barnabas::apps {
namespace {

constexpr const char* kListeners = "listeners";
constexpr const char* kAdvertised = "advertised.listeners";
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

// confluentinc/confluent-local knows this listener without being told.
void complete_listener_of_host(broker::ConfigTexts& texts) {
  if (!texts.contains(kListeners) || !texts[kListeners].contains("PLAINTEXT_HOST://")) return;
  texts.try_emplace("listener.security.protocol.map",
                    "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT");
  if (texts.contains(kAdvertised)) return;
  std::vector<std::string> items = items_of(texts[kListeners]);
  std::erase_if(items, [](const std::string& item) { return item.starts_with("CONTROLLER://"); });
  texts[kAdvertised] = with_hosts(joined(items), [](std::string& item, std::size_t at, std::size_t length) {
    if (item.starts_with("PLAINTEXT_HOST://"))
      item.replace(at, length, "localhost");
    else if (item.substr(at, length) == "0.0.0.0")
      item.erase(at, length);
  });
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

void complete_listeners(broker::ConfigTexts& texts, const OldAddress& old, const std::string& host_name) {
  const auto first = [](const std::string& given, std::string_view otherwise) {
    return given.empty() ? std::string(otherwise) : given;
  };
  for (const char* key : {kListeners, kAdvertised}) {
    if (!is_set(texts, key)) texts.erase(key);
  }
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
  if (texts.contains(kListeners)) texts[kListeners] = joined(items_of(texts[kListeners]));
  complete_listener_of_host(texts);
  if (texts.contains(kAdvertised)) {
    texts[kAdvertised] =
        with_hosts(texts[kAdvertised], [&host_name](std::string& item, std::size_t at, std::size_t length) {
          if (length == 0) item.insert(at, host_name);
        });
  }
}

}  // namespace barnabas::apps
