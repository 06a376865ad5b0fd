#include <sys/stat.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <type_traits>

#include "apps/restore_guard.h"
#include "apps/storage_tool.h"
#include "broker/configs/live_configs.h"
#include "broker/configs/tiering_checks.h"
#include "broker/options/all_options.h"
#include "broker/tiering/leader_questions.h"
#include "broker/tiering/segment_topic.h"
#include "client/admin/configs.h"
#include "client/admin/offsets.h"
#include "client/admin/topics.h"
#include "controller/managers/tiered_topics.h"
#include "node/object_stores/open_store.h"
#include "node/server_config.h"
#include "storage/files/posix_file_system.h"
#include "storage/remote/ownership.h"
#include "storage/remote/restoration.h"
#include "tools/admin/client.h"
#include "tools/framework/print.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

using storage::StoredTopic;

// Clients that have outlived the cluster may know epochs that no uploaded record has.
constexpr std::int64_t kEpochMargin = 10'000;
constexpr std::chrono::seconds kRestoreStepTime(60);

tools::Syntax restore_syntax() {
  return tools::connecting(
      "Brings tiered topics back from their object store into a running cluster that uses the same store. "
      "The cluster that has written them must be gone. Can be repeated. Exits with 1 if anything in the "
      "store was not restored.",
      {{"config", "file", "The settings of a broker, which name the object store."},
       {"override", "key=value", "A setting that takes precedence over the file."},
       {"topic", "name", "Restores only this topic. Can be given several times."},
       {"force", {}, "Does not check that the old cluster is gone."},
       {"dry-run", {}, "Only prints what the store has. Needs no cluster."}});
}

tools::Failure restore_failure(std::string message) {
  return {"java.lang.IllegalStateException", std::move(message)};
}

template <class T>
T restored_value(storage::StoreResult<T> outcome) {
  if (!outcome) throw restore_failure(std::move(outcome.error().message));
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

// A new topic needs some time to get its leaders.
void repeat_step(tools::AdminClient& client, FunctionRef<storage::StoreResult<void>()> step) {
  client::Requester time(client.sender(), kRestoreStepTime);
  for (auto done = step(); !done; done = step())
    if (!time.pause()) throw restore_failure(std::move(done.error().message));
}

std::unique_ptr<storage::ObjectStore> store_of(const tools::Options& options, storage::FileSystem& files) {
  node::ConfigSources sources{.properties_file = options.optional("config")};
  for (const std::string& setting : options.values("override")) {
    const std::size_t equals = setting.find('=');
    if (equals == std::string::npos) options.refuse("--override needs KEY=VALUE.");
    sources.overrides.emplace_back(setting.substr(0, equals), setting.substr(equals + 1));
  }
  const OptionRegistry registry = broker::all_options();
  auto config = node::read_server_config(sources, registry);
  if (!config) throw restore_failure(std::move(config.error()));
  const broker::LiveConfigs configs(registry, std::move(config->texts));
  auto store = node::open_object_store(broker::object_store_settings(*configs.layers()), files);
  if (!store) throw restore_failure(std::move(store.error()));
  return std::move(*store);
}

// Prints the offsets that the store has, and returns the log's end. Clears `is_whole` if some are missing.
std::int64_t describe_stored(storage::ObjectStore& store, const StoredTopic& topic, std::int32_t number,
                             bool& is_whole) {
  const TopicPartition name{topic.name, number};
  const auto stored = topic.partitions.find(number);
  if (stored != topic.partitions.end())
    for (const std::string& problem : stored->second.problems) {
      tools::print_error_line(problem);
      is_whole = false;
    }
  if (stored == topic.partitions.end() || (stored->second.segments.empty() && !stored->second.state)) {
    tools::print_line(name, ": no records in the store; the log begins again at offset 0");
    return 0;
  }
  storage::RemoteLog remote({topic.id, name});
  for (const auto& event : missing_events(stored->second, remote)) remote.apply(event);
  const storage::RemotePrefix past =
      restored_value(storage::newest_prefix(store, remote)).value_or(storage::RemotePrefix());
  const std::int64_t end = std::max(past.start, past.end);
  if (const std::size_t count = stored->second.before_start; count > 0)
    tools::print_line(name, ": ", count, " segments lie before offset ", past.start,
                      ", where the log starts by its ", storage::kStateName,
                      "; they stay unused in the store");
  const std::int64_t reached = stored->second.state ? stored->second.state->end : 0;
  tools::print_line(name, ": ",
                    past.start < end ? concat("offsets ", past.start, " to ", end - 1) : "no records",
                    "; records from offset ", end, " on were never uploaded",
                    reached > end ? concat(" (at least up to ", reached - 1, ")") : "");
  for (std::int64_t offset = remote.covered_until(past.start); offset < end;
       offset = remote.covered_until(offset)) {
    const auto next = remote.at_or_after(offset);
    const std::int64_t first = std::exchange(offset, next ? next->start : end);
    tools::print_line(name, ": the store lacks the offsets ", first, " to ", offset - 1,
                      "; put them back and repeat this, or let consumers seek past them");
    is_whole = false;
  }
  return end;
}

client::NewTopic topic_to_restore(const StoredTopic& topic) {
  if (topic.partitions.empty()) return {topic.name, 0};  // see add_emptied()
  client::NewTopic wanted{topic.name, topic.partitions.rbegin()->first + 1};
  // Without the settings, a default retention could delete the records at once.
  controller::ConfigMap configs{
      {"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  std::int64_t epoch = 0;
  for (const auto& [number, partition] : topic.partitions) {
    for (const auto& segment : partition.segments)
      epoch = std::max<std::int64_t>(epoch, segment.epochs.back().epoch);
    if (!partition.state) continue;
    wanted.partitions_count = std::max(*wanted.partitions_count, partition.state->partitions);
    wanted.replication_factor = partition.state->replicas;
    configs = partition.state->configs;
  }
  if (!wanted.replication_factor)
    tools::print_line(
        topic.name,
        ": the store has no settings; retention is unlimited, and later partitions may be missing");
  configs["remote.storage.enable"] = "true";
  configs[std::string(controller::kRestoredTopic)] = concat(topic.id, ':', epoch + kEpochMargin);
  wanted.configs.assign(configs.begin(), configs.end());
  return wanted;
}

client::Topic current_topic(tools::AdminClient& client, const std::string& name) {
  return client.call(client::find_topics(std::vector{name})).at(0);
}

// See storage/remote/ownership.h.
Uuid cluster_of(tools::AdminClient& client) {
  const client::Topic topic = current_topic(client, broker::SegmentTopic::topic_name());
  return topic.error == protocol::ErrorCode::kNone ? topic.id : Uuid();
}

void create_restored(tools::AdminClient& client, const StoredTopic& topic, client::NewTopic wanted) {
  if (const client::Topic existing = current_topic(client, topic.name);
      existing.error == protocol::ErrorCode::kNone) {
    if (existing.id != topic.id)
      throw restore_failure("The cluster has another topic with this name. Delete it first.");
    return;
  }
  if (const auto brokers = static_cast<std::int32_t>(client.nodes().nodes.size());
      wanted.replication_factor > brokers) {
    tools::print_line(topic.name, ": the cluster has brokers for only ", brokers, " of its ",
                      *wanted.replication_factor, " replicas");
    wanted.replication_factor = brokers;
  }
  client.call(client::create_topic(wanted));
}

// -1 unless a leader serves the partition.
std::int64_t served_offset(tools::AdminClient& client, const client::Topic& topic, std::int32_t number,
                           std::int64_t timestamp) {
  if (number >= std::ssize(topic.partitions)) return -1;
  const client::Leader leader{topic.partitions[static_cast<std::size_t>(number)].leader};
  return broker::position_at(client.sender(), {{topic.name, number}, leader, {}}, timestamp)
      .value_or(client::Position{-1})
      .offset;
}

storage::StoreResult<void> check_served(tools::AdminClient& client, const std::string& name,
                                        const std::vector<std::int64_t>& ends) {
  const client::Topic topic = current_topic(client, name);
  for (std::size_t i = 0; i < ends.size(); ++i) {
    const TopicPartition partition{name, static_cast<std::int32_t>(i)};
    if (served_offset(client, topic, partition.partition, client::kLatest) < ends[i])
      return storage::unavailable(concat("The leader of ", partition,
                                         " does not serve the records. Read its log, and check that it uses "
                                         "the same store."));
  }
  return {};
}

// A leader that already serves the log would only delete the segments that are no part of it. Returns their
// number, and removes them from `stored`.
std::size_t leave_out_unusable(tools::AdminClient& client, const client::Topic& topic,
                               const storage::RemoteLog& known, storage::StoredPartition& stored) {
  const TopicPartition& name = known.partition().name;
  const std::int64_t start = served_offset(client, topic, name.partition, client::kEarliest);
  if (start < 0) return 0;
  const client::AskedPartition asked{
      name, {topic.partitions[static_cast<std::size_t>(name.partition)].leader}, {}};
  return std::erase_if(stored.segments, [&](const storage::RemoteSegment& segment) {
    return known.state_of(segment.id) == storage::SegmentState::kDeleted &&
           (segment.end <= start || !tools::value_of(broker::leader_has(client.sender(), asked, segment)));
  });
}

// Lets the cluster forget the copies that another owner has deleted, so that it keeps their local segments.
void drop_deleted(storage::ObjectStore& store, broker::SegmentTopic& segments,
                  const storage::RemotePartition& name, const storage::StoredPartition& stored) {
  constexpr std::size_t kDroppedAtOnce = 500;
  std::set<Uuid> present;
  for (const storage::RemoteSegment& segment : stored.segments) present.insert(segment.id);
  for (;;) {
    const auto known = segments.log_of(name);
    known->align(0, INT64_MAX, {});
    std::vector<storage::RemoteSegment> gone;
    for (auto one = known->at_or_after(0); one && gone.size() < kDroppedAtOnce;
         one = known->at_or_after(one->end)) {
      if (present.contains(one->id)) continue;
      const auto records = storage::PartitionObjects(store, name).records(*one, 0, 1);
      if (!records && records.error().kind == storage::StoreError::Kind::kMissing) {
        gone.emplace_back(*one).state = storage::SegmentState::kDeleting;
      } else {
        restored_value(records);
        present.insert(one->id);
      }
    }
    if (gone.empty()) return;
    tools::print_line(name.name, ": the other cluster has deleted the copies of the offsets ",
                      gone.front().start, " to ", gone.back().end - 1);
    restored_value(segments.publish(name, gone));
  }
}

// For a topic that the cluster had before another one restored it.
void prepare_return(tools::AdminClient& client, storage::ObjectStore& store, broker::SegmentTopic& segments,
                    StoredTopic topic) {
  const client::Topic current = current_topic(client, topic.name);
  for (const client::Partition& one : current.partitions) {
    const storage::RemotePartition name{topic.id, {topic.name, one.index}};
    repeat_step(client, [&] { return segments.catch_up(name); });
    const auto known = segments.log_of(name);
    const auto newest = known->newest();
    for (const storage::RemoteSegment& segment : topic.partitions[one.index].segments)
      if (known->state_of(segment.id) == storage::SegmentState::kDeleted &&
          (segment.epochs.back().epoch > one.leader_epoch || (newest && segment.end > newest->end)))
        throw restore_failure(concat(
            "The other cluster has uploaded records of its own, from ",
            storage::PartitionObjects(store, name).key(segment),
            " on. To keep them, restore into a new cluster. To give them up, remove these objects and the ",
            storage::kStateName, " beside them."));
  }
  for (const client::Partition& one : current.partitions)
    drop_deleted(store, segments, {topic.id, {topic.name, one.index}}, topic.partitions[one.index]);
}

// Makes the cluster the owner of the topic's objects.
void take_over(tools::AdminClient& client, storage::ObjectStore& store, broker::SegmentTopic& segments,
               RestoreGuard& guard, const StoredTopic& topic) {
  Uuid cluster;
  repeat_step(client, [&] { return guard.check_user(cluster = cluster_of(client)); });
  const auto owner = storage::owner_of(store, topic.id);
  if (!owner || owner->value_or(cluster) != cluster) prepare_return(client, store, segments, topic);
  repeat_step(client, [&] { return storage::set_owner(store, topic.id, cluster); });
}

// The leaders wait while the topic has the setting kRestoredTopic, and then continue after the segments.
void restore_topic(tools::AdminClient& client, broker::SegmentTopic& segments, const StoredTopic& topic) {
  const client::Topic current = current_topic(client, topic.name);
  std::string unused;
  for (auto entry : topic.partitions) {
    const storage::RemotePartition name{topic.id, {topic.name, entry.first}};
    repeat_step(client, [&] { return segments.catch_up(name); });
    if (const std::size_t count = leave_out_unusable(client, current, *segments.log_of(name), entry.second))
      unused += concat(count, " segments of ", name.name, " are outside the log that is now served. ");
    repeat_step(client, [&] { return segments.add_missing(name, entry.second); });
  }
  client.call(client::alter_configs({client::ConfigType::kTopic, topic.name},
                                    {{std::string(controller::kRestoredTopic)}}));
  if (!unused.empty())
    throw restore_failure(unused +
                          "Do not delete the topic, which would delete its objects. Restore a complete copy "
                          "of the old store into a new cluster.");
}

// Adds the named topics of the cluster whose objects were all deleted after a restore.
void add_emptied(tools::AdminClient& client, storage::ObjectStore& store, const std::set<std::string>& names,
                 std::vector<StoredTopic>& topics) {
  for (const std::string& name : names) {
    if (std::ranges::count(topics, name, &StoredTopic::name) > 0) continue;
    const client::Topic current = current_topic(client, name);
    if (current.error == protocol::ErrorCode::kNone && restored_value(storage::owner_of(store, current.id)))
      topics.push_back({name, current.id});
  }
}

int restore_topics(tools::Arguments arguments) {
  const tools::Options options = tools::options_or_help(restore_syntax(), arguments);
  const auto files = storage::posix_file_system();
  const auto store = store_of(options, *files);
  SystemClock clock;
  RestoreGuard guard(*store, clock);
  std::optional<tools::AdminClient> client;
  std::optional<broker::SegmentTopic> segments;
  if (!options.has("dry-run"))
    segments.emplace(client.emplace(tools::admin_settings(options)).sender(), clock, storage::kOfLostCluster);
  const auto& asked = options.values("topic");
  std::set<std::string> missing(asked.begin(), asked.end()), seen;
  std::vector<std::string> problems;
  (void)guard.look();  // the later looks report a failure
  auto topics = restored_value(storage::scan_store(*store, missing));
  if (client) add_emptied(*client, *store, missing, topics);
  bool is_whole = true;
  for (const StoredTopic& topic : topics) try {
      missing.erase(topic.name);
      if (!seen.insert(topic.name).second)
        throw restore_failure("The store has a later topic with this name.");
      client::NewTopic wanted = topic_to_restore(topic);
      std::vector<std::int64_t> ends(static_cast<std::size_t>(*wanted.partitions_count));
      for (std::int32_t number = 0; std::int64_t& end : ends)
        end = describe_stored(*store, topic, number++, is_whole);
      if (!client) continue;
      if (!options.has("force")) restored_value(guard.check(topic, cluster_of(*client)));
      create_restored(*client, topic, std::move(wanted));
      take_over(*client, *store, *segments, guard, topic);
      restore_topic(*client, *segments, topic);
      repeat_step(*client, [&] { return check_served(*client, topic.name, ends); });
      tools::print_line("Restored topic ", topic.name,
                        ". Its objects now belong to this cluster, which deletes them with it.");
    } catch (const tools::Failure& failure) {
      problems.push_back(
          concat("Topic ", topic.name, " with the id ", topic.id, " is not restored. ", failure.message()));
    }
  for (const std::string& name : missing)
    problems.push_back(concat("The store has no segment of topic ", name, '.'));
  if (topics.empty() && problems.empty())
    problems.emplace_back("The store has no segments. Check its URL and prefix.");
  for (const std::string& problem : problems) tools::print_error_line(problem);
  return problems.empty() && is_whole ? EXIT_SUCCESS : EXIT_FAILURE;
}

}  // namespace

int run_storage_restore(std::span<const std::string> words, const broker::ConfigTexts& overrides) {
  std::signal(SIGPIPE, SIG_IGN);  // the store may close a TLS connection
  ::umask(S_IWGRP | S_IWOTH);     // brokers of another user must be able to read the owner in a folder
  const tools::Tool tool{"storage restore", {}, {}, restore_topics};
  std::vector<std::string> arguments;
  for (const auto& [key, value] : overrides) arguments.push_back(concat("--override=", key, '=', value));
  arguments.insert(arguments.end(), words.begin(), words.end());
  return tools::run({&tool, std::move(arguments)});
}

}  // namespace barnabas::apps
