#include "apps/discovery/stack_users.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "admin/http.h"
#include "common/text.h"

namespace barnabas::apps {

void StackUsers::follow(const client::zookeeper::Nodes& nodes, std::chrono::milliseconds patience) {
  reader_ = std::thread([this, &nodes] { run(nodes); });
  ReleasableLock lock(mutex_);
  if (!users_) changed_.wait_for(lock, patience);
}

void StackUsers::stop() {
  {
    const MutexLock lock(mutex_);
    stops_ = true;
    changed_.notify_all();
  }
  if (reader_.joinable()) reader_.join();
}

std::optional<security::ScramKeys> StackUsers::find(security::ScramHash hash, const std::string& user) const {
  const MutexLock lock(mutex_);
  if (!users_) return std::nullopt;
  const auto found = users_->find({hash, user});
  return found == users_->end() ? std::nullopt : std::optional(found->second);
}

// nullopt if ZooKeeper does not answer. Nodes without valid keys, such as those of quotas, are left out.
std::optional<StackUsers::Users> StackUsers::read(const client::zookeeper::Nodes& nodes) {
  const auto has_failed = [](const auto& answer) {
    return !answer && answer.error().kind != client::zookeeper::Error::Kind::kNoNode;
  };
  const auto names = nodes.children("/config/users");
  if (has_failed(names)) return std::nullopt;
  Users users;
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    const auto node = nodes.get(concat("/config/users/", name));
    if (has_failed(node)) return std::nullopt;
    const auto user = admin::percent_decode(name, false);
    if (!node || !user) continue;
    const auto json = nlohmann::json::parse(node->data, nullptr, false);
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

void StackUsers::run(const client::zookeeper::Nodes& nodes) {
  for (;;) {
    auto users = read(nodes);
    ReleasableLock lock(mutex_);
    if (stops_) return;
    if (users) {
      users_ = std::move(users);
      changed_.notify_all();
    }
    // At most 200 requests a second, however many users there are.
    const std::size_t pause_ms = users_ ? std::max<std::size_t>(200, 5 * users_->size()) : 50;
    changed_.wait_for(lock, std::chrono::milliseconds(pause_ms));
  }
}

}  // namespace barnabas::apps
