#include "node/zookeeper/arbiter.h"

#include <nlohmann/json.hpp>

#include "client/zookeeper/nodes.h"
#include "common/encoding/json.h"

namespace barnabas::node {
namespace {

using controller::ArbiterState;

std::string arbiter_text(const ArbiterState& state) {
  auto pair = json::Value::array();
  for (const controller::ReplicaKey& voter : state.pair)
    pair.push_back({{"node_id", voter.id}, {"directory_id", voter.directory_id.to_string()}});
  return json::print({{"version", 1},
                      {"epoch", state.epoch},
                      {"pair", pair},
                      {"committed_offset", state.committed.offset},
                      {"committed_epoch", state.committed.epoch},
                      {"survivor", state.survivor}});
}

// Unknown content permits nothing, until a leader replaces it.
ArbiterState parse_arbiter(std::string_view text) {
  try {
    const auto json = json::parse_or_null(text);
    ArbiterState state{
        json.at("epoch"), {}, {json.at("committed_offset"), json.at("committed_epoch")}, json.at("survivor")};
    for (const auto& voter : json.at("pair"))
      state.pair.push_back(
          {voter.at("node_id"), Uuid::parse(voter.at("directory_id").get<std::string>()).value_or(Uuid())});
    return state;
  } catch (const json::Value::exception&) {
    return {};
  }
}

}  // namespace

void ZooKeeperArbiter::use(std::shared_ptr<client::zookeeper::Client> client) {
  const MutexLock lock(finishing_);
  client_ = std::move(client);
}

void ZooKeeperArbiter::finish(Done& done, std::optional<ArbiterState> state) {
  const MutexLock lock(finishing_);
  if (client_.load()) done(std::move(state));
}

void ZooKeeperArbiter::update(const std::string& cluster_id, Rule rule, Done done) {
  const auto session = client_.load();
  if (!session) return done(std::nullopt);
  const std::string path = "/barnabas/arbiter-" + cluster_id;
  session->get(
      path, false,
      [this, session, path, rule = std::move(rule), done = std::move(done)](const auto& node) mutable {
        if (client::zookeeper::has_failed(node)) return finish(done, std::nullopt);
        ArbiterState state = node ? parse_arbiter(node->data) : ArbiterState();
        if (!rule(state)) return finish(done, std::move(state));
        auto stored = [this, state, next = std::move(done)](const auto& outcome) mutable {
          finish(next, outcome ? std::optional(state) : std::nullopt);
        };
        if (node)
          session->set(path, arbiter_text(state), node->version, std::move(stored));
        else
          session->create(path, arbiter_text(state), client::zookeeper::Client::Lifetime::kPersistent,
                          std::move(stored));
      });
}

}  // namespace barnabas::node
