#include "node/seed/apply.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "client/admin/cluster.h"
#include "client/registry/record_frame.h"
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

// Retention counts from the timestamps, so it would delete records with a fixed one right after the start.
services::NewTopic with_retention(const SeedTopic& seeded) {
  services::NewTopic topic = seeded.topic;
  if (std::ranges::any_of(seeded.records, [](const auto& one) { return one.timestamp_ms.has_value(); }) &&
      std::ranges::none_of(topic.configs, [](const auto& one) { return one.first == "retention.ms"; }))
    topic.configs.emplace_back("retention.ms", "-1");
  return topic;
}

Step create_or_extend(Requester& requester, const SeedTopic& seeded) {
  const services::NewTopic& topic = seeded.topic;
  const auto found = services::cluster::find_topics(requester, {topic.name});
  if (!found) return unexpected(found.error());
  if (found->empty()) {
    const auto created = services::cluster::create_topic(requester, with_retention(seeded));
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
  auto known = services::cluster::committed(requester, group.id);
  if (!known && known.error().kind == ClusterError::Kind::kNotFound) known.emplace();  // behind a proxy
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

std::vector<std::string> topics_of_group(const SeedGroup& group) {
  std::vector<std::string> names{std::string(services::cluster::kGroupsTopic)};
  for (const auto& [name, starts] : group.topics) names.push_back(name);
  return names;
}

bool needs_schema(const Seed& seed, const SeedTopic& topic) {
  return std::ranges::any_of(seed.schemas, [&topic](const auto& schema) {
    return client::topic_of(schema.first) == topic.topic.name;
  });
}

}  // namespace

Seeding::Seeding(Seed seed, std::shared_ptr<client::Sender> cluster, bool expects_brokers,
                 client::RegistryClient* registry)
    : rest_(std::move(seed)),
      cluster_(std::move(cluster)),
      expects_brokers_(expects_brokers),
      registry_(registry) {
  std::size_t records = 0;
  for (const SeedTopic& topic : rest_.topics) records += topic.records.size();
  summary_ = concat(rest_.topics.size() + rest_.missing_topics.size(), " topics, ", records, " records, ",
                    rest_.groups.size(), " groups");
}

Result<void, std::string> Seeding::start() {
  if (!rest_.schemas.empty() && registry_ == nullptr)
    return unexpected("seed: schemas need barnabas.registry.listeners or admin.schema.registry.url");
  std::vector<std::string> names;
  for (const SeedTopic& topic : rest_.topics) {
    if (const Step done = repeat([&](Requester& at) { return create_or_extend(at, topic); }); !done)
      return unexpected(concat("seed: topic ", topic.topic.name, ": ", done.error().message));
    names.push_back(topic.topic.name);
  }
  std::erase_if(rest_.topics, [](const SeedTopic& topic) { return topic.records.empty(); });
  // A registry needs a moment to start. A cluster with offline partitions must not wait for that.
  for (Requester retries(*cluster_, kMaxWait); !rest_.schemas.empty();) {
    if (auto done = apply_schemas(); !done) return done;
    if (rest_.schemas.empty() || offline_partition(names) || !retries.pause()) break;
  }
  if (auto done = apply_rest(); !done || rest_.empty()) return done;
  seed_logger.warn("A part of the seed waits, and is applied as soon as possible: ", obstacle_);
  has_started_ = true;
  waiter_ = std::jthread([this](const std::stop_token& stop) { await_rest(stop); });
  return {};
}

// Another node may have been faster, or may still be starting.
bool Seeding::may_pass(const ClusterError& error) const {
  return error.kind == ClusterError::Kind::kRetriable || is(error, ErrorCode::kTopicAlreadyExists) ||
         is(error, ErrorCode::kInvalidPartitions) ||
         (expects_brokers_ && is(error, ErrorCode::kInvalidReplicationFactor));
}

Step Seeding::repeat(const Attempt& attempt) {
  for (std::optional<Requester> since_failure;;) {
    Requester requester(*cluster_, kMaxWait);
    Step done = attempt(requester);
    if (done || !may_pass(done.error()) || has_started_) return done;
    if (!since_failure) since_failure.emplace(*cluster_, kMaxWait);
    if (!since_failure->pause()) return done;
  }
}

std::optional<TopicPartition> Seeding::offline_partition(const std::vector<std::string>& topics) {
  Requester requester(*cluster_, kMaxWait);
  const auto found = services::cluster::find_topics(requester, topics);
  return found ? services::cluster::first_offline(*found) : std::nullopt;
}

// False if the step must wait. `topics` are those that it may need.
Outcome<bool> Seeding::apply_or_wait(const std::vector<std::string>& topics, const Attempt& attempt) {
  const auto offline = offline_partition(topics);
  Requester requester(*cluster_, kMaxWait);
  const Step done = offline ? attempt(requester) : repeat(attempt);
  if (done) return true;
  if (!may_pass(done.error()) || (!offline && !has_started_)) return unexpected(done.error());
  obstacle_ = offline ? concat("partition ", *offline, " has no leader") : done.error().message;
  return false;
}

Result<void, std::string> Seeding::apply_schemas() {
  auto encoded = apply_seed_schemas(rest_, *registry_);
  if (!encoded && !encoded.error().may_pass()) return unexpected("seed: " + encoded.error().message);
  if (encoded) rest_ = {std::move(*encoded), std::move(rest_.groups), {}, std::move(rest_.missing_topics)};
  if (!encoded) obstacle_ = encoded.error().message;
  return {};
}

Result<void, std::string> Seeding::create_missing_topics() {
  for (services::NewTopic& topic : std::exchange(rest_.missing_topics, {})) {
    Requester requester(*cluster_, std::chrono::seconds(10));
    const auto found = services::cluster::find_topics(requester, {topic.name});
    if (found && !found->empty()) {
      if (has_started_)
        seed_logger.warn("Topic ", topic.name, " was created by someone else. Check its settings");
      continue;
    }
    if (!expects_brokers_ && topic.replication_factor > 1) {
      seed_logger.info("Topic ", topic.name, " gets one replica, because this node is alone");
      topic.replication_factor = 1;
    }
    // Each refusal would be a line in the controller's log.
    const auto cluster = requester.call(client::describe_cluster({}));
    if (has_started_ && cluster && std::ssize(cluster->brokers) < topic.replication_factor) {
      rest_.missing_topics.push_back(std::move(topic));
      continue;
    }
    const auto created = services::cluster::create_topic(requester, topic);
    if (created) continue;
    obstacle_ = concat("topic ", topic.name, " cannot be created: ", created.error().message);
    if (!may_pass(created.error())) return unexpected(obstacle_);
    if (!is(created.error(), ErrorCode::kTopicAlreadyExists))
      rest_.missing_topics.push_back(std::move(topic));
  }
  return {};
}

// Records wait for their schemas, and offsets for their records.
Result<void, std::string> Seeding::apply_rest() {
  if (auto created = create_missing_topics(); !created) return created;
  std::set<std::string> waiting;
  for (SeedTopic& topic : std::exchange(rest_.topics, {})) {
    const std::string& name = topic.topic.name;
    const auto write = [&](Requester&) { return write_seed_records(*cluster_, topic); };
    const auto done = needs_schema(rest_, topic) ? Outcome<bool>(false) : apply_or_wait({name}, write);
    if (!done) return unexpected(concat("seed: records of topic ", name, ": ", done.error().message));
    if (*done) continue;
    waiting.insert(name);
    rest_.topics.push_back(std::move(topic));
  }
  for (SeedGroup& group : std::exchange(rest_.groups, {})) {
    const std::vector<std::string> names = topics_of_group(group);
    const auto commit = [&](Requester& at) { return commit_offsets(at, group); };
    const bool waits = std::ranges::any_of(names, [&](const auto& name) { return waiting.contains(name); });
    const auto done = waits ? Outcome<bool>(false) : apply_or_wait(names, commit);
    if (!done) return unexpected(concat("seed: offsets of group ", group.id, ": ", done.error().message));
    if (!*done) rest_.groups.push_back(std::move(group));
  }
  if (rest_.empty()) seed_logger.info("Seed applied: ", summary_);
  return {};
}

void Seeding::await_rest(const std::stop_token& stop) {
  while (!rest_.empty() && !stop.stop_requested()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    auto done = rest_.schemas.empty() ? Result<void, std::string>() : apply_schemas();
    if (done) done = apply_rest();
    if (!done) return seed_logger.error(done.error(), ". Correct that, and restart this node");
  }
}

}  // namespace barnabas::node
