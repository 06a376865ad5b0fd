#include "node/discovery/stack_users.h"

#include <nlohmann/json.hpp>
#include <vector>

#include "common/json.h"
#include "common/logging.h"
#include "common/text.h"
#include "network/http/urls.h"

namespace barnabas::node {
namespace {

const Logger users_logger("apps.StackUsers");

}  // namespace

void StackUsers::follow(const client::zookeeper::Nodes& nodes, std::chrono::milliseconds patience) {
  const auto update = [this, &nodes]() -> std::optional<std::chrono::milliseconds> {
    auto users = read(nodes);
    if (!users) return std::nullopt;
    const MutexLock lock(mutex_);
    users_ = std::move(*users);
    return RepeatedRead::pause_after(users_.size());
  };
  reader_.start(update, patience);
}

std::optional<security::ScramKeys> StackUsers::find(security::ScramHash hash, const std::string& user) const {
  const MutexLock lock(mutex_);
  const auto found = users_.find({hash, user});
  return found == users_.end() ? std::nullopt : std::optional(found->second);
}

// nullopt if ZooKeeper does not answer. Nodes without valid keys, such as those of quotas, are left out.
std::optional<StackUsers::Users> StackUsers::read(const client::zookeeper::Nodes& nodes) {
  const auto has_failed = [this](const auto& answer) {
    const bool is_refused = !answer && answer.error().kind == client::zookeeper::Error::Kind::kRefused;
    if (is_refused && !std::exchange(has_warned_, true))
      users_logger.warn("The users in ZooKeeper cannot be read: ", answer.error().message,
                        ". Give this broker the login or the certificate with which they were written");
    return client::zookeeper::has_failed(answer);
  };
  const auto names = nodes.children("/config/users");
  if (has_failed(names)) return std::nullopt;
  Users users;
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    const auto node = nodes.get(concat("/config/users/", name));
    if (has_failed(node)) return std::nullopt;
    const auto user = http::percent_decode(name);
    if (!node || !user) continue;
    const auto json = json::parse_or_null(node->data);
    if (!json.contains("config")) continue;
    for (const security::ScramHash hash : security::kScramHashes) {
      const auto text = json["config"].find(security::mechanism_of(hash));
      if (text == json["config"].end() || !text->is_string()) continue;
      if (auto keys = security::parse_scram_keys(hash, text->get<std::string>()))
        users[{hash, *user}] = std::move(*keys);
    }
  }
  return users;
}

}  // namespace barnabas::node
