// The SCRAM credentials of users in ZooKeeper. Older stacks create them there before their brokers start.
#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "network/http/urls.h"
#include "tools/admin/zookeeper_connection.h"
#include "tools/commands/configs.h"

namespace barnabas::tools {
namespace {

namespace zookeeper = client::zookeeper;

// Keeps the other settings of the user's node.
std::string with_credentials(const std::string& data, const ConfigChanges& changes) {
  const auto old = json::parse_or_null(data);
  auto config = json::Value::object();
  if (old.contains("config"))
    for (const auto& item : old["config"].items())
      if (item.value().is_string()) config[item.key()] = item.value();
  for (const std::string& mechanism : changes.removed) config.erase(mechanism);
  for (const auto& [mechanism, text] : changes.set) config[mechanism] = stored_credential(mechanism, text);
  return json::print({{"config", config}, {"version", 1}});
}

}  // namespace

bool alter_scram_in_zookeeper(const std::string& servers, const Properties& settings, const std::string& user,
                              const ConfigChanges& changes) {
  const auto session = ZooKeeperConnection::open(servers, settings);
  if (!session) return false;
  const std::string path = concat("/config/users/", http::percent_encode(user));
  const auto node = session->nodes().get(path);
  if (!node && node.error().kind != zookeeper::Error::Kind::kNoNode) throw zookeeper_failure(node.error());
  const auto written = put_node(session->nodes(), path, with_credentials(node ? node->data : "", changes));
  if (!written) throw zookeeper_failure(written.error());
  wait_for_zookeeper_readers();
  return true;
}

}  // namespace barnabas::tools
