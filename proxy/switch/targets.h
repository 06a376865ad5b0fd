// The setting targets: the other clusters to which a virtual cluster can be switched.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "proxy/address.h"
#include "proxy/login/identity_rule.h"

namespace barnabas::proxy {

struct ClusterSettings;

struct SwitchTarget {
  std::string name;
  std::vector<Address> servers = {};
  std::string security = {};                  // as upstream_security
  std::vector<IdentityRule> identities = {};  // as upstream_identities
  bool operator==(const SwitchTarget&) const = default;
};

// The name of the cluster in bootstrap_servers.
constexpr std::string_view kOrigin = "origin";

// Reads "NAME HOST:PORT... [upstream_security=FILE] [PRINCIPAL=FILE]...". The error is a sentence.
Result<SwitchTarget, std::string> parse_target(std::string_view text);
// What is wrong with the targets of a whole cluster; empty if nothing is.
std::string check_targets(const ClusterSettings& cluster);

// The origin, and then the others.
std::vector<SwitchTarget> all_targets(const ClusterSettings& cluster);
bool share_a_server(const std::vector<Address>& left, const std::vector<Address>& right);
// The target that has one of these servers.
std::optional<SwitchTarget> target_at(const ClusterSettings& cluster, const std::vector<Address>& servers);
// The settings with this target as their upstream.
ClusterSettings leading_to(ClusterSettings cluster, const SwitchTarget& target);

}  // namespace barnabas::proxy
