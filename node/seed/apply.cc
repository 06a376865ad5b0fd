#include "node/seed/apply.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>

#include "common/logging.h"
#include "common/strings/text.h"
#include "node/seed/steps.h"
#include "services/admin/cluster/configs.h"
#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::node {
namespace {

using protocol::ErrorCode;
using services::ClusterError;
using services::Outcome;
using services::Requester;
using services::cluster::is;
using services::cluster::refuse;
using Step = Outcome<void>;

const Logger seed_logger("apps.Seed");

constexpr std::chrono::seconds kMaxWait{30};

Step create_or_extend(Requester& requester, const services::NewTopic& topic) {
  const auto found = services::cluster::find_topics(requester, {topic.name});
  if (!found) return unexpected(found.error());
  if (found->empty()) {
    const auto created = services::cluster::create_topic(requester, topic);
    return created ? Step() : unexpected(created.error());
  }
  if (topic.partitions_count.value_or(0) > std::ssize(found->front().partitions))
    if (Step added = services::cluster::create_partitions(requester, topic.name, *topic.partitions_count);
        !added)
      return added;
  // Unchanged settings need no controller.
  const services::ConfigResource resource{services::ConfigType::kTopic, topic.name};
  const auto configs = services::cluster::configs_of(requester, resource);
  if (!configs) return unexpected(configs.error());
  std::vector<services::ConfigChange> changes;
  for (const auto& [name, value] : topic.configs)
    if (services::ConfigChange change{name, value}; !services::cluster::shows(resource, *configs, change))
      changes.push_back(std::move(change));
  return changes.empty() ? Step() : services::cluster::alter_configs(requester, resource, changes, false);
}

// Adds the offsets of one topic, except where the group has some.
Step add_offsets(Requester& requester, const std::string& topic, const std::vector<SeedOffset>& starts,
                 const std::vector<services::GroupOffset>& known, client::CommittedOffsets& offsets) {
  const auto found = services::cluster::find_topics(requester, {topic});
  if (!found) return unexpected(found.error());
  if (found->empty()) return refuse(ErrorCode::kUnknownTopicOrPartition);
  const auto last = static_cast<std::int32_t>(found->front().partitions.size()) - 1;
  for (const SeedOffset& start : starts) {
    if (start.partition > last) return refuse(ErrorCode::kUnknownTopicOrPartition);
    for (std::int32_t number = start.partition.value_or(0); number <= start.partition.value_or(last);
         ++number) {
      const TopicPartition name{topic, number};
      if (std::ranges::binary_search(known, name, {}, &services::GroupOffset::partition)) continue;
      const auto range = services::cluster::offset_range(requester, name);
      if (!range) return unexpected(range.error());
      offsets[name].offset = start.offset == SeedOffset::kEarliest ? range->earliest_offset
                             : start.offset == SeedOffset::kLatest ? range->latest_offset
                                                                   : start.offset;
    }
  }
  return {};
}

Step commit_offsets(Requester& requester, const SeedGroup& group) {
  const auto coordinator = services::cluster::find_coordinator(requester, group.id);
  if (!coordinator) return unexpected(coordinator.error());
  const auto known = services::cluster::committed(requester, group.id);
  if (!known) return unexpected(known.error());
  client::CommittedOffsets offsets;
  for (const auto& [name, starts] : group.topics) {
    if (Step added = add_offsets(requester, name, starts, *known, offsets); !added) {
      added.error().message = concat(name, ": ", added.error().message);
      return added;
    }
  }
  if (offsets.empty()) return {};
  const Step done =
      requester.call(client::commit_offsets(client::Coordinator::at(*coordinator, group.id), offsets));
  if (done || is(done.error(), ErrorCode::kUnknownMemberId))
    return {};  // the offsets of a group with members are theirs
  // The coordinator has not learned of the topic yet.
  return is(done.error(), ErrorCode::kUnknownTopicOrPartition) ? refuse(ErrorCode::kCoordinatorLoadInProgress)
                                                               : done;
}

// The first partition without a leader among those that records and offsets need.
std::optional<TopicPartition> offline_partition(client::Sender& cluster, const Seed& seed) {
  std::vector<std::string> names;
  for (const SeedTopic& topic : seed.topics)
    if (!topic.records.empty()) names.push_back(topic.topic.name);
  for (const SeedGroup& group : seed.groups)
    for (const auto& [name, starts] : group.topics) names.push_back(name);
  if (!seed.groups.empty()) names.emplace_back(services::cluster::kGroupsTopic);
  Requester requester(cluster, kMaxWait);
  const auto found = services::cluster::find_topics(requester, names);
  return found ? services::cluster::first_offline(*found) : std::nullopt;
}

}  // namespace

Result<void, std::string> apply_seed(const Seed& seed, client::Sender& cluster, bool expects_brokers,
                                     client::RegistryClient* registry) {
  if (!seed.schemas.empty() && registry == nullptr)
    return unexpected("seed: schemas need barnabas.registry.listeners or admin.schema.registry.url");
  // Another node may have been faster, or may still be starting.
  const auto may_pass = [expects_brokers](const ClusterError& error) {
    return error.kind == ClusterError::Kind::kRetriable || is(error, ErrorCode::kTopicAlreadyExists) ||
           is(error, ErrorCode::kInvalidPartitions) ||
           (expects_brokers && is(error, ErrorCode::kInvalidReplicationFactor));
  };
  const auto repeat = [&](const std::function<Step(Requester&)>& attempt) {
    for (std::optional<Requester> since_failure;;) {
      Requester requester(cluster, kMaxWait);
      Step done = attempt(requester);
      if (done || !may_pass(done.error())) return done;
      if (!since_failure) since_failure.emplace(cluster, kMaxWait);
      if (!since_failure->pause()) return done;
    }
  };
  for (const SeedTopic& topic : seed.topics)
    if (const Step done = repeat([&](Requester& at) { return create_or_extend(at, topic.topic); }); !done)
      return unexpected(concat("seed: topic ", topic.topic.name, ": ", done.error().message));
  // New partitions have leaders. So this cluster is older, and the node must start to help it recover.
  if (const auto offline = offline_partition(cluster, seed)) {
    seed_logger.warn("The seed's records and offsets are not applied at this start: partition ", *offline,
                     " has no leader");
    return {};
  }
  client::FromRegistry<std::vector<SeedTopic>> encoded;
  for (Requester retries(cluster, kMaxWait); !seed.schemas.empty();) {
    encoded = apply_seed_schemas(seed, *registry);
    if (encoded) break;
    if (!encoded.error().may_pass()) return unexpected("seed: " + encoded.error().message);
    if (retries.pause()) continue;
    seed_logger.warn("The seed's schemas, records and offsets are not applied at this start: ",
                     encoded.error().message);
    return {};
  }
  std::size_t records = 0;
  for (const SeedTopic& topic : seed.schemas.empty() ? seed.topics : *encoded) {
    if (topic.records.empty()) continue;
    if (const Step done = repeat([&](Requester&) { return write_seed_records(cluster, topic); }); !done)
      return unexpected(concat("seed: records of topic ", topic.topic.name, ": ", done.error().message));
    records += topic.records.size();
  }
  for (const SeedGroup& group : seed.groups)
    if (const Step done = repeat([&](Requester& at) { return commit_offsets(at, group); }); !done)
      return unexpected(concat("seed: offsets of group ", group.id, ": ", done.error().message));
  seed_logger.info("Seed applied: ", seed.topics.size(), " topics, ", records, " records, ",
                   seed.groups.size(), " groups");
  return {};
}

}  // namespace barnabas::node
