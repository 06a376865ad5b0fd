#include "proxy/filters/access_rules.h"

#include <algorithm>

#include "common/bytes.h"
#include "common/letter_case.h"
#include "common/name_hint.h"
#include "common/text.h"
#include "protocol/api_list.h"
#include "proxy/filters/text_pattern.h"

namespace barnabas::proxy {
namespace {

using api::Operation;
using api::Resource;

constexpr Operation kOperations[] = {
    Operation::kRead,  Operation::kWrite,    Operation::kCreate,          Operation::kDelete,
    Operation::kAlter, Operation::kDescribe, Operation::kDescribeConfigs, Operation::kAlterConfigs};

std::string unknown_word(std::string_view word) {
  std::vector<std::string_view> known{"topic",  "group",   "transactional_id", "cluster",
                                      "client", "address", "principal",        "api"};
  for (const Operation operation : kOperations) known.push_back(api::operation_name(operation));
  const std::string hint = name_hint(word.substr(0, word.find('=')), known, "words");
  return concat("unknown word '", word, "'. ", hint);
}

std::string set_resource(AccessRule& rule, Resource resource, std::string_view name) {
  if (rule.resource) return "a rule can have one resource";
  if (resource != Resource::kCluster && name.empty()) return "a name is missing after =";
  rule.resource = resource;
  rule.name = name;
  return {};
}

// Reads one word after "allow" or "deny". Returns an error or an empty string.
std::string read_word(AccessRule& rule, std::string_view word) {
  const auto equals = word.find('=');
  const std::string_view key = word.substr(0, equals);
  const std::string_view value = equals == std::string_view::npos ? "" : word.substr(equals + 1);
  if (word == "cluster") return set_resource(rule, Resource::kCluster, "");
  if (equals == std::string_view::npos) {
    const std::string name = lower_case(word);
    const auto found = std::ranges::find(
        kOperations, name, [](Operation each) { return lower_case(api::operation_name(each)); });
    if (found != std::end(kOperations)) {
      rule.operations.push_back(*found);
    } else if (name == "all") {
      rule.operations.assign(std::begin(kOperations), std::end(kOperations));
    } else {
      return unknown_word(word);
    }
  } else if (key == "topic") {
    return set_resource(rule, Resource::kTopic, value);
  } else if (key == "group") {
    return set_resource(rule, Resource::kGroup, value);
  } else if (key == "transactional_id" || key == "transactional-id") {
    return set_resource(rule, Resource::kTransactionalId, value);
  } else if (key == "client") {
    rule.client_id = value;
  } else if (key == "principal") {
    if (value != "*" && !value.starts_with("User:"))
      return concat("'", value, "' is not a principal such as User:alice");
    rule.principal = value;
  } else if (key == "address" || key == "host") {
    rule.address = parse_address_range(value);
    if (!rule.address) return concat("'", value, "' is not an address such as 10.0.0.7 or 10.0.0.0/8");
  } else if (key == "api") {
    const auto found = std::ranges::find(protocol::kApis, value, &protocol::ApiInfo::name);
    if (found == protocol::kApis.end()) return concat("'", value, "' is not an API such as CreateTopics");
    rule.api = found->key;
  } else {
    return unknown_word(word);
  }
  return {};
}

// As in Kafka, who may read, write, delete or alter may also describe.
bool includes(const AccessRule& rule, Operation wanted) {
  const auto has = [&rule](Operation operation) {
    return std::ranges::find(rule.operations, operation) != rule.operations.end();
  };
  if (rule.operations.empty() || has(wanted)) return true;
  if (!rule.allows) return false;
  if (wanted == Operation::kDescribe)
    return has(Operation::kRead) || has(Operation::kWrite) || has(Operation::kDelete) ||
           has(Operation::kAlter);
  return wanted == Operation::kDescribeConfigs && has(Operation::kAlterConfigs);
}

bool applies(const AccessRule& rule, const Requester& who, const Access& access) {
  if (rule.api && *rule.api != access.api) return false;
  if (rule.resource && (*rule.resource != access.resource || !matches(rule.name, access.name))) return false;
  if (rule.principal && !matches(*rule.principal, who.principal)) return false;
  if (rule.client_id && !matches(*rule.client_id, who.client_id)) return false;
  if (rule.address) {
    const auto address = parse_address_range(who.address);
    if (!address || !rule.address->contains(address->bytes)) return false;
  }
  return includes(rule, access.operation);
}

}  // namespace

Result<AccessRule, std::string> parse_access_rule(std::string_view text) {
  AccessRule rule{.text = std::string(text)};
  bool first = true;
  for (const std::string& word : split(text, ' ')) {
    if (word.empty()) continue;
    std::string error;
    if (!first) {
      error = read_word(rule, word);
    } else if (word == "allow" || word == "deny") {
      rule.allows = word == "allow";
    } else {
      error = "a rule begins with allow or deny";
    }
    first = false;
    if (!error.empty()) return unexpected(concat("'", text, "': ", error));
  }
  if (first) return unexpected(std::string("an empty rule"));
  return rule;
}

Resource resource_of(protocol::Entity entity) {
  switch (entity) {
    case protocol::Entity::kTopic:
      return Resource::kTopic;
    case protocol::Entity::kGroup:
      return Resource::kGroup;
    case protocol::Entity::kTransactionalId:
      return Resource::kTransactionalId;
    default:
      return Resource::kCluster;
  }
}

bool is_allowed(const std::vector<AccessRule>& rules, const Requester& who, const Access& access) {
  const auto rule = std::ranges::find_if(rules, [&](const auto& each) { return applies(each, who, access); });
  return rule == rules.end() || rule->allows;
}

}  // namespace barnabas::proxy
