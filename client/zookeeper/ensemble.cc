#include "client/zookeeper/ensemble.h"

#include "common/host_port.h"
#include "common/strings/text.h"

namespace barnabas::client::zookeeper {
namespace {

constexpr std::uint16_t kUsualPort = 2181;
constexpr std::size_t kMaxServers = 100;

}  // namespace

std::string Ensemble::to_string() const {
  std::string text;
  for (const Address& server : servers) text += concat(text.empty() ? "" : ",", server.to_string());
  return text + root;
}

Result<Ensemble, std::string> parse_ensemble(std::string_view text) {
  Ensemble ensemble;
  text = trim(text);
  const auto slash = text.find('/');
  if (slash != std::string_view::npos) {
    ensemble.root = trim(text.substr(slash));
    while (ensemble.root.ends_with('/')) ensemble.root.pop_back();
    if (ensemble.root.contains("//")) return unexpected(std::string("The path has an empty part"));
    text = text.substr(0, slash);
  }
  for (const std::string& item : split(text, ',')) {
    if (item.empty()) continue;
    const bool has_port = item.contains(':') && !item.ends_with(']');
    const auto server = parse_host_port(has_port ? item : concat(item, ':', kUsualPort));
    if (!server || server->port == 0 || server->host.empty() || server->host.contains(' '))
      return unexpected(concat("'", item, "' is not of the form host:port"));
    ensemble.servers.push_back({server->host, server->port});
  }
  if (ensemble.servers.empty()) return unexpected(std::string("It names no server"));
  if (ensemble.servers.size() > kMaxServers) return unexpected(std::string("It names too many servers"));
  return ensemble;
}

}  // namespace barnabas::client::zookeeper
