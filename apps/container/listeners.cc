#include "apps/container/listeners.h"

#include <vector>

#include "common/joined.h"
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

}  // namespace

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
  if (texts.contains(kAdvertised)) {
    texts[kAdvertised] =
        with_hosts(texts[kAdvertised], [&host_name](std::string& item, std::size_t at, std::size_t length) {
          if (length == 0) item.insert(at, host_name);
        });
  }
}

}  // namespace barnabas::apps
