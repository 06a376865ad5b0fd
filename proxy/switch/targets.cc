#include "proxy/switch/targets.h"

#include <algorithm>
#include <utility>

#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"
#include "proxy/settings.h"

namespace barnabas::proxy {

Result<SwitchTarget, std::string> parse_target(std::string_view text) {
  const auto words = rule_words(text);
  if (!words) return unexpected(words.error());
  SwitchTarget target{words->empty() ? "" : words->front().text};
  for (std::size_t index = 1; index < words->size(); ++index) {
    const RuleWord& word = (*words)[index];
    if (!word.text.contains('=')) {
      std::vector<Address> one;
      if (std::string error = read_servers(word.text, one); !error.empty())
        return unexpected(std::move(error));
      target.servers.insert(target.servers.end(), one.begin(), one.end());
    } else if (word.key() == "upstream_security" && !word.value().empty()) {
      target.security = word.value();
    } else if (auto identity = parse_identity_rule(word.text)) {
      target.identities.push_back(std::move(*identity));
    } else {
      return unexpected(concat("'", word.text, "' is not upstream_security=FILE, and ", identity.error()));
    }
  }
  if (target.servers.empty() || target.name.empty() || !std::ranges::all_of(target.name, is_topic_letter))
    return unexpected(
        concat("'", text, "' is not a name and its servers, such as 'new kafka-1:9092 kafka-2:9092'"));
  return target;
}

std::string check_targets(const ClusterSettings& cluster) {
  constexpr std::size_t kMaxTargets = 16;
  if (cluster.targets.empty())
    return cluster.unmirrored_topics.empty() ? "" : "unmirrored_topics has no effect without targets";
  if (cluster.targets.size() > kMaxTargets) return concat("there may be up to ", kMaxTargets, " targets");
  const std::vector<SwitchTarget> all = all_targets(cluster);
  for (auto one = all.begin() + 1; one != all.end(); ++one) {
    for (auto earlier = all.begin(); earlier != one; ++earlier) {
      if (earlier->name == one->name) return concat("targets: the name ", one->name, " is taken");
      if (share_a_server(earlier->servers, one->servers))
        return concat("targets: ", earlier->name, " and ", one->name, " have a server in common");
    }
    // A forgotten word must not send passwords without TLS, or give all clients the proxy's own rights.
    if (one->security.empty() && !cluster.upstream_security.empty())
      return concat("targets: ", one->name, " needs its own upstream_security=FILE");
    if (one->identities.empty() && !cluster.upstream_identities.empty())
      return concat("targets: ", one->name, " needs its own PRINCIPAL=FILE for upstream_identities");
  }
  return {};
}

std::vector<SwitchTarget> all_targets(const ClusterSettings& cluster) {
  std::vector<SwitchTarget> all{{std::string(kOrigin), cluster.bootstrap_servers, cluster.upstream_security,
                                 cluster.upstream_identities}};
  all.insert(all.end(), cluster.targets.begin(), cluster.targets.end());
  return all;
}

bool share_a_server(const std::vector<Address>& left, const std::vector<Address>& right) {
  return std::ranges::find_first_of(left, right) != left.end();
}

std::optional<SwitchTarget> target_at(const ClusterSettings& cluster, const std::vector<Address>& servers) {
  for (const SwitchTarget& target : all_targets(cluster))
    if (share_a_server(target.servers, servers)) return target;
  return std::nullopt;
}

ClusterSettings leading_to(ClusterSettings cluster, const SwitchTarget& target) {
  cluster.bootstrap_servers = target.servers;
  cluster.upstream_security = target.security;
  cluster.upstream_identities = target.identities;
  return cluster;
}

}  // namespace barnabas::proxy
