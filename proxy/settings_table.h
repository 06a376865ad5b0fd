// One row for each setting of the proxy. The settings file, the command line and the environment read these
// rows.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "common/strings/text.h"
#include "proxy/settings.h"

namespace barnabas::proxy {

struct Setting {
  std::string_view key;   // in the file; BARNABAS_PROXY_KEY in the environment
  std::string_view flag;  // on the command line
  std::string_view argument;
  std::string_view help;
  bool is_list = false;     // the file may have a list; elsewhere commas separate the items
  bool of_cluster = false;  // belongs to an item of `clusters` in the file
  // Returns an error, which continues "KEY: ", or an empty string. `cluster` is null for settings of the
  // proxy.
  std::string (*set)(ProxySettings& proxy, ClusterSettings* cluster, std::string_view text) = nullptr;
};

// For Setting::set.
template <class Number>
std::string set_number(Number& target, std::string_view text, Number least, Number most) {
  const auto number = parse_number<Number>(text);
  if (!number || *number < least || *number > most)
    return concat("'", text, "' is not a number from ", least, " to ", most);
  target = *number;
  return {};
}

std::span<const Setting> settings();
const Setting* find_setting(std::string_view key, bool of_cluster);
// Resolves references such as ${env:NAME} in the text, and calls Setting::set.
std::string apply_setting(const Setting& setting, ProxySettings& proxy, ClusterSettings* cluster,
                          std::string_view text);
// "BARNABAS_PROXY_LISTEN" for the key "listen".
std::string variable_of(const Setting& setting);

// What is missing or wrong in a whole cluster; empty if nothing is.
std::string check(const ClusterSettings& cluster);
// The same for the prefixes of two clusters, if they have a bootstrap server in common.
std::string check_tenants(const ClusterSettings& left, const ClusterSettings& right);

}  // namespace barnabas::proxy
