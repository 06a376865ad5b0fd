#include "node/zookeeper/founding.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "client/listens.h"
#include "common/encoding/json.h"
#include "common/strings/text.h"

namespace barnabas::node {

using client::zookeeper::Error;
using Kind = Founding::Outcome::Kind;
using Lifetime = client::zookeeper::Nodes::Lifetime;

namespace {

constexpr const char* kMembersPath = "/barnabas/members";
constexpr const char* kRivalPath = "/barnabas/rival";
constexpr std::chrono::milliseconds kTimeToListen{2'000};  // of a founder, after it has published itself
constexpr std::chrono::milliseconds kBetweenFounderProbes{50};

std::string text_in(const json::Value& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

bool is_host(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("-%._:").contains(c);
  });
}

std::int64_t number_in(const json::Value& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_number_integer() ? found->get<std::int64_t>() : -1;
}

json::Value json_of(const client::Address& address) {
  return {{"host", address.host}, {"port", address.port}};
}

// nullopt if `json` has no address with that name.
std::optional<client::Address> address_in(const json::Value& json, const char* key) {
  if (!json.is_object() || !json.contains(key) || !json[key].is_object()) return std::nullopt;
  const std::int64_t port = number_in(json[key], "port");
  std::string host = text_in(json[key], "host");
  if (port < 0 || port > UINT16_MAX || !is_host(host)) return std::nullopt;
  return client::Address{std::move(host), static_cast<std::uint16_t>(port)};
}

std::string json_of(const Founding::Member& member, const std::string& cluster_id) {
  json::Value json{{"version", 1}, {"cluster_id", cluster_id}};
  if (member.controller) json["controller"] = json_of(*member.controller);
  return json::print(json);
}

}  // namespace

std::string json_of(const Founder& founder) {
  const json::Value json{{"version", 1},
                         {"cluster_id", founder.cluster_id},
                         {"node_id", founder.node_id},
                         {"controller", json_of(founder.controller)}};
  return json::print(json);
}

std::optional<Founder> parse_founder(std::string_view text) {
  const auto json = json::parse_or_null(text);
  const auto controller = address_in(json, "controller");
  if (!controller) return std::nullopt;
  const std::int64_t node_id = number_in(json, "node_id");
  if (node_id < 0 || node_id > INT32_MAX) return std::nullopt;
  Founder founder{text_in(json, "cluster_id"), static_cast<std::int32_t>(node_id), *controller};
  if (founder.cluster_id.empty()) return std::nullopt;
  return founder;
}

Result<Founding::Outcome, Error> Founding::decide(const Founder& self, Rights rights) const {
  while (true) {
    const auto node = nodes_.get(kFounderPath, true);
    if (!node) {
      if (node.error().kind != Error::Kind::kNoNode) return unexpected(node.error());
      if (!rights.may_found) return Outcome{.kind = Kind::kOpen};
      if (auto made = put_node(nodes_, "/barnabas", ""); !made) return unexpected(made.error());
      // Of several brokers, only one can create it.
      const auto created = nodes_.create(kFounderPath, json_of(self), Lifetime::kPersistent);
      if (!created && created.error().kind != Error::Kind::kNodeExists) return unexpected(created.error());
      continue;
    }
    auto founder = parse_founder(node->data);
    if (!founder)
      return unexpected(Error{
          Error::Kind::kMalformed,
          concat("ZooKeeper's node ", kFounderPath,
                 " is damaged, or from a newer version of Barnabas. Run that version; or stop all brokers, "
                 "delete /barnabas in ZooKeeper, and start a broker that has the metadata first")});
    if (*founder == self) return Outcome{.kind = Kind::kFounds};
    const bool is_lost = founder->cluster_id != self.cluster_id;
    const bool joins = founder->node_id != self.node_id || (is_lost && !rights.replaces_lost);
    if (joins || is_lost) {
      auto members = others_of(*founder, self.node_id);
      if (!members) return unexpected(std::move(members.error()));
      if (joins) return Outcome{Kind::kJoins, std::move(*founder), std::move(*members)};
      if (!members->empty()) return Outcome{Kind::kOrphans, std::move(*founder), std::move(*members)};
    }
    // It has another address, or no broker has data of its earlier cluster any more.
    const auto changed = nodes_.set(kFounderPath, json_of(self), node->version);
    if (!changed && changed.error().kind != Error::Kind::kBadVersion) return unexpected(changed.error());
  }
}

Result<Founding::Outcome, Error> Founding::probe_and_decide(const Founder& self, Rights rights) const {
  auto outcome = decide(self, {.may_found = rights.may_found, .replaces_lost = false});
  if (!outcome || outcome->kind != Kind::kJoins || outcome->founder.node_id != self.node_id ||
      !rights.replaces_lost)
    return outcome;
  const auto deadline = std::chrono::steady_clock::now() + kTimeToListen;
  while (outcome->founder.controller != self.controller && std::chrono::steady_clock::now() < deadline) {
    if (listens(outcome->founder.controller)) return outcome;
    std::this_thread::sleep_for(kBetweenFounderProbes);
  }
  return decide(self, rights);
}

Result<std::vector<Founding::Member>, Error> Founding::others_of(const Founder& founder,
                                                                 std::int32_t self) const {
  std::vector<Member> others;
  const auto names = nodes_.children(kMembersPath);
  if (!names && names.error().kind == Error::Kind::kNoNode) return others;
  if (!names) return unexpected(names.error());
  for (const std::string& name : *names) {
    const auto id = parse_number<std::int32_t>(name);
    if (!id || *id == founder.node_id || *id == self) continue;
    const auto member = nodes_.get(concat(kMembersPath, "/", name));
    if (!member && member.error().kind != Error::Kind::kNoNode) return unexpected(member.error());
    const auto json = json::parse_or_null(member ? member->data : "");
    if (json.is_object() && text_in(json, "cluster_id") == founder.cluster_id)
      others.push_back({*id, address_in(json, "controller")});
  }
  return others;
}

Result<bool, Error> Founding::has_founder() const {
  return nodes_.exists(kFounderPath);
}

Result<void, Error> Founding::note_member(const Member& member, const std::string& cluster_id) const {
  return put_node(nodes_, concat(kMembersPath, "/", member.node_id), json_of(member, cluster_id));
}

Result<void, Error> Founding::note_rival(const Founder& self) const {
  const auto exists = nodes_.exists(kRivalPath);
  if (!exists) return unexpected(exists.error());
  return *exists ? Result<void, Error>() : nodes_.create(kRivalPath, json_of(self), Lifetime::kEphemeral);
}

Result<void, Error> Founding::give_way(const Founder& self) const {
  const auto node = nodes_.get(kRivalPath);
  if (has_failed(node)) return unexpected(node.error());
  const auto rival = node ? parse_founder(node->data) : std::nullopt;
  if (!rival || *rival == self) return {};
  if (auto changed = nodes_.set(kFounderPath, node->data); !changed) return changed;
  return nodes_.remove(kRivalPath);
}

Result<std::int32_t, Error> Founding::take_id(std::int32_t lowest) const {
  if (auto made = put_node(nodes_, kMembersPath, ""); !made) return unexpected(made.error());
  // The version counts the ids that Kafka has given out. Their brokers may still come with their data.
  const auto given = nodes_.get("/brokers/seqid");
  if (has_failed(given)) return unexpected(given.error());
  if (given) lowest += std::clamp(given->version, 0, INT32_MAX - lowest);
  for (std::int32_t id = lowest;; ++id) {
    // Of several brokers, only one can create it.
    const auto created =
        nodes_.create(concat(kMembersPath, "/", id), json_of(Member{id, {}}, ""), Lifetime::kPersistent);
    if (created) return id;
    if (created.error().kind != Error::Kind::kNodeExists || id == INT32_MAX)
      return unexpected(created.error());
  }
}

}  // namespace barnabas::node
