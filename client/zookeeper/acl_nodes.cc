#include "client/zookeeper/acl_nodes.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "common/encoding/json.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "protocol/acl_names.h"

namespace barnabas::client::zookeeper {
namespace {

using security::AclRule;

constexpr std::string_view kLiteralRoot = "/kafka-acl";
constexpr std::string_view kPrefixedRoot = "/kafka-acl-extended/prefixed";
constexpr std::size_t kFirstCode = 2;  // after UNKNOWN and ANY
constexpr int kAttempts = 20;

// ZooKeeper's spelling of a name: ClusterAction for CLUSTER_ACTION.
std::string stored_name(std::string_view name) {
  std::string stored;
  for (const std::string& word : split(name, '_'))
    stored += concat(word.substr(0, 1), lower_case(word.substr(1)));
  return stored;
}

std::optional<std::size_t> code_in(std::span<const std::string_view> names, std::string_view stored) {
  const std::string wanted = lower_case(stored);
  for (std::size_t code = kFirstCode; code < names.size(); ++code)
    if (lower_case(stored_name(names[code])) == wanted) return code;
  return std::nullopt;
}

std::string path_of(const AclRule& resource) {
  return concat(resource.is_prefix ? kPrefixedRoot : kLiteralRoot, "/",
                stored_name(protocol::kAclResourceTypes[static_cast<std::size_t>(resource.type)]), "/",
                resource.name);
}

// A name with slashes makes nodes below others. nullopt for the nodes above those of resources.
std::optional<AclRule> resource_at(std::string_view path) {
  AclRule resource;
  resource.is_prefix = path.starts_with(kPrefixedRoot);
  const std::size_t type_at = (resource.is_prefix ? kPrefixedRoot : kLiteralRoot).size() + 1;
  const std::size_t slash = path.find('/', type_at);
  if (slash == std::string_view::npos) return std::nullopt;
  const auto type = code_in(protocol::kAclResourceTypes, path.substr(type_at, slash - type_at));
  if (!type) return std::nullopt;
  resource.type = static_cast<security::ResourceType>(*type);
  resource.name = path.substr(slash + 1);
  return resource;
}

std::optional<AclRule> rule_in(const json::Value& entry, AclRule rule) {
  const auto text = [&entry](const char* key) {
    const auto found = entry.find(key);
    return found != entry.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  rule.principal = text("principal");
  rule.host = text("host");
  const std::string permission = lower_case(text("permissionType"));
  const auto operation = code_in(protocol::kAclOperations, text("operation"));
  rule.allows = permission == "allow";
  if (!operation || !rule.principal.contains(':') || rule.host.empty() ||
      (!rule.allows && permission != "deny"))
    return std::nullopt;
  rule.operation = static_cast<security::Operation>(*operation);
  return rule;
}

// Appends the rules of a node. Returns false if it is damaged.
bool add_rules(std::string_view data, AclRule resource, std::vector<AclRule>& rules) {
  if (data.empty()) return true;
  const auto json = json::parse_or_null(data);
  const std::size_t before = rules.size();
  const auto add = [&](const json::Value& entry) {
    auto rule = rule_in(entry, resource);
    if (rule) rules.push_back(std::move(*rule));
    return rule.has_value();
  };
  if (json.contains("acls") && json["acls"].is_array() && std::ranges::all_of(json["acls"], add)) return true;
  rules.resize(before);
  resource.principal = "User:*";
  resource.host = "*";
  resource.operation = security::Operation::kAll;
  resource.allows = false;
  rules.push_back(std::move(resource));
  return false;
}

std::string data_of(const std::vector<AclRule>& rules) {
  if (rules.empty()) return {};
  auto entries = json::Value::array();
  for (const AclRule& rule : rules) {
    entries.push_back(
        {{"host", rule.host},
         {"operation", stored_name(protocol::kAclOperations[static_cast<std::size_t>(rule.operation)])},
         {"permissionType", rule.allows ? "Allow" : "Deny"},
         {"principal", rule.principal}});
  }
  return json::print({{"acls", entries}, {"version", 1}});
}

Result<void, Error> change_once(const Nodes& nodes, const AclRule& resource, const AclChange& change) {
  const std::string path = path_of(resource);
  const auto node = nodes.get(path);
  if (!node && node.error().kind != Error::Kind::kNoNode) return unexpected(node.error());
  std::vector<AclRule> rules;
  if (node) add_rules(node->data, resource, rules);
  change(rules);
  const std::string data = data_of(rules);
  if (!node) {
    if (data.empty()) return {};
    if (auto made = put_node(nodes, path.substr(0, path.rfind('/')), ""); !made) return made;
    return nodes.create(path, data, Nodes::Lifetime::kPersistent);
  }
  if (data.empty()) {
    auto removed = nodes.remove(path, node->version);
    if (removed || removed.error().kind != Error::Kind::kNotEmpty) return removed;
  }
  return nodes.set(path, data, node->version);
}

}  // namespace

std::vector<std::string> acl_roots() {
  return {std::string(kLiteralRoot), std::string(kPrefixedRoot)};
}

std::vector<std::string> acl_folders() {
  std::vector<std::string> paths;
  for (const std::string& root : acl_roots())
    for (const std::string_view type : std::span(protocol::kAclResourceTypes).subspan(kFirstCode))
      paths.push_back(concat(root, "/", stored_name(type)));
  return paths;
}

Result<AclNodes, Error> read_acl_nodes(const Nodes& nodes) {
  AclNodes found;
  std::vector<std::string> open = acl_roots();
  std::size_t count = 0, bytes = 0;
  while (!open.empty()) {
    const std::string path = std::move(open.back());
    open.pop_back();
    const auto names = nodes.children(path);
    if (has_failed(names)) return unexpected(names.error());
    if (!names) continue;
    if (resource_at(path)) {
      auto node = nodes.get(path);
      if (has_failed(node)) return unexpected(node.error());
      if (node && !node->data.empty()) bytes += (found[path] = std::move(node->data)).size();
    }
    count += names->size();
    for (const std::string& name : *names) bytes += path.size() + name.size();
    if (count > kMaxAclNodes || bytes > kMaxAclBytes)
      return unexpected(Error{Error::Kind::kMalformed, concat("the ACLs have more than ", kMaxAclNodes,
                                                              " nodes or ", kMaxAclBytes, " bytes")});
    for (const std::string& name : *names) open.push_back(concat(path, "/", name));
  }
  return found;
}

StoredAcls acls_of(const AclNodes& nodes) {
  StoredAcls acls;
  for (const auto& [path, data] : nodes)
    if (auto resource = resource_at(path); resource && !add_rules(data, std::move(*resource), acls.rules))
      acls.damaged.push_back(path);
  return acls;
}

Result<void, Error> change_acls(const Nodes& nodes, const AclRule& resource, const AclChange& change) {
  for (int attempt = 1;; ++attempt) {
    auto done = change_once(nodes, resource, change);
    const auto is = [&done](Error::Kind kind) { return !done && done.error().kind == kind; };
    const bool was_overtaken =
        is(Error::Kind::kBadVersion) || is(Error::Kind::kNodeExists) || is(Error::Kind::kNoNode);
    if (!was_overtaken || attempt == kAttempts) return done;
  }
}

}  // namespace barnabas::client::zookeeper
