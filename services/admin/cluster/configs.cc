#include "services/admin/cluster/configs.h"

#include <algorithm>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/cluster/cluster.h"

namespace barnabas::services::cluster {
namespace {

using protocol::ErrorCode;

std::unexpected<ClusterError> missing_broker(Requester& requester, const ConfigResource& resource) {
  if (const auto all = requester.call(client::describe_cluster({.with_fenced = true})))
    for (const auto& broker : all->brokers)
      if (broker.broker_id == resource.broker())
        return std::unexpected(ClusterError(
            ClusterError::Kind::kRetriable,
            concat("Broker ", resource.name, " is down, and only a running broker tells its settings.")));
  return not_found(concat("Broker ", resource.name, " cannot be found."));
}

Outcome<void> check_brokers(Requester& requester, const std::vector<ConfigResource>& resources) {
  Outcome<std::set<std::int32_t>> ids;
  for (const ConfigResource& resource : resources) {
    if (resource.type != ConfigType::kBroker || resource.name.empty()) continue;
    if (ids->empty()) ids = broker_ids(requester);
    if (!ids) return unexpected(ids.error());
    if (!ids->contains(resource.broker().value_or(-1))) return missing_broker(requester, resource);
  }
  return {};
}

// Brokers show values in a normal form: booleans in lower case, lists without blanks.
bool is_same_value(std::string one, std::string other) {
  std::erase(one, ' ');
  std::erase(other, ' ');
  return lower_case(one) == lower_case(other);
}

}  // namespace

bool shows(const ConfigResource& resource, const std::vector<ConfigEntry>& entries,
           const ConfigChange& change) {
  using enum client::ConfigSource;
  const auto own = resource.type == ConfigType::kTopic ? kTopic
                   : resource.name.empty()             ? kDefaultBroker
                                                       : kBroker;
  const auto entry = std::ranges::find(entries, change.name, &ConfigEntry::name);
  if (entry == entries.end() || client::source_of(*entry) != own) return !change.value;
  return change.value && (!entry->value || is_same_value(*entry->value, *change.value));
}

Outcome<Configs> describe_configs(Requester& requester, const std::vector<ConfigResource>& resources,
                                  MissingTopics missing) {
  if (auto known = check_brokers(requester, resources); !known) return unexpected(std::move(known.error()));
  Configs all;
  std::map<std::int32_t, std::vector<ConfigResource>> by_broker;  // -1: any
  for (const ConfigResource& resource : resources) {
    all[resource];
    by_broker[resource.broker().value_or(-1)].push_back(resource);
  }
  const auto describe = [](const auto& own) {
    return client::describe_configs(own.second, {.with_synonyms = true});
  };
  for (auto& [broker, found] : requester.call_each(by_broker, describe)) {
    if (!found) return unexpected(found.error());
    for (auto& [resource, entries] : *found) {
      const ErrorCode code = entries ? ErrorCode::kNone : entries.error().code;
      // No topic has an invalid name.
      const bool is_missing =
          code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kInvalidTopicException;
      if (is_missing && missing == MissingTopics::kHaveNoConfigs) continue;
      if (is_missing) return refuse(ErrorCode::kUnknownTopicOrPartition, entries.error().message);
      if (!entries) return unexpected(entries.error());
      all[resource] = std::move(*entries);
    }
  }
  return all;
}

Outcome<std::vector<ConfigEntry>> configs_of(Requester& requester, const ConfigResource& resource) {
  auto found = describe_configs(requester, {resource}, MissingTopics::kFail);
  if (!found) return unexpected(std::move(found.error()));
  return std::move(found->at(resource));
}

Outcome<void> alter_configs(Requester& requester, const ConfigResource& resource,
                            const std::vector<ConfigChange>& changes, bool validate_only) {
  Outcome<void> done = check_brokers(requester, {resource});
  if (done) done = requester.call(client::alter_configs(resource, changes, validate_only));
  if (!done || validate_only) return done;
  await_change(requester, std::chrono::seconds(1), [&](Requester& at) -> Outcome<bool> {
    const auto found = configs_of(at, resource);
    if (!found) return unexpected(found.error());
    return std::ranges::all_of(changes, [&](const auto& change) { return shows(resource, *found, change); });
  });
  return {};
}

}  // namespace barnabas::services::cluster
