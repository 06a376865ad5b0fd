#include "node/restore/restore_state.h"

#include <algorithm>

#include "client/admin/acls.h"
#include "client/admin/cleanup_hold.h"
#include "client/admin/cluster.h"
#include "client/admin/configs.h"
#include "client/admin/group_offsets.h"
#include "client/admin/groups.h"
#include "client/admin/users.h"
#include "services/registry/skipped_ids.h"
#include "storage/backup/run_reader.h"

namespace barnabas::node {
namespace {

constexpr std::size_t kSchemaReaders = 16;

using GroupOffsets = std::map<TopicPartition, std::int64_t>;

// The group's offsets that are still to be set, moved into their logs. `fetch` returns those that it has.
client::CommittedOffsets offsets_to_restore(const std::string& group,
                                            const broker::BackedUpCommits::mapped_type& commits,
                                            const std::map<Uuid, const PlannedTopic*>& served,
                                            FunctionRef<GroupOffsets()> fetch, const PrintLine& print) {
  std::optional<GroupOffsets> present;
  client::CommittedOffsets wanted;
  for (const auto& [partition, commit] : commits) {
    const auto topic = served.find(partition.first);
    const auto number = static_cast<std::size_t>(partition.second);
    if (topic == served.end() || number >= topic->second->logs.size()) continue;
    const TopicPartition name{topic->second->stored.name, partition.second};
    const PlannedLog& log = topic->second->logs[number];
    const std::int64_t offset = std::min(std::max(commit.first, log.start), log.end);
    if (!present) present = fetch();
    if (const auto own = present->find(name); own != present->end()) {
      if (own->second != offset)
        print(concat(name, ": group ", group, " keeps its new commit ", own->second, " instead of ", offset));
      continue;
    }
    if (offset != commit.first)
      print(concat(name, ": group ", group, " continues at offset ", offset, " instead of ", commit.first));
    wanted[name] = {offset, -1, commit.second};
  }
  return wanted;
}

GroupOffsets present_commits(RestoreClient& client, const client::Coordinator& group) {
  GroupOffsets found;
  for (const auto& [partition, commit] : client.call(client::fetch_offsets(group)))
    found[partition] = commit.offset;
  return found;
}

GroupOffsets present_share_offsets(RestoreClient& client, const client::Coordinator& group) {
  GroupOffsets found;
  const auto offsets = client.call(client::describe_share_offsets(group, {group.key})).at(group.key);
  if (!offsets && offsets.error().code == protocol::ErrorCode::kGroupIdNotFound) return found;
  for (const client::ShareOffset& one : restored_value(offsets))
    if (one.start_offset) found[one.partition] = *one.start_offset;
  return found;
}

void set_share_offsets(RestoreClient& client, const client::Coordinator& group,
                       const client::CommittedOffsets& wanted) {
  GroupOffsets starts;
  for (const auto& [partition, commit] : wanted) starts[partition] = commit.offset;
  for (const auto& entry : client.call(client::alter_share_offsets(group, starts)))
    restored_value(entry.second);
}

// The leaders have skipped these offsets.
void name_lost_offsets(RestoreClient& client, const PlannedTopic& topic, RestorePlan& plan) {
  for (const client::GroupListing& group :
       client.call(client::list_groups(client.call(client::find_brokers()).nodes)))
    for (const auto& [name, offset] : (group.protocol == "share" ? present_share_offsets : present_commits)(
             client, client::Coordinator{group.id})) {
      const auto number = static_cast<std::size_t>(name.partition);
      if (name.topic == topic.stored.name && number < topic.logs.size() && topic.logs[number].is_planned &&
          offset > topic.logs[number].end)
        plan.problems.push_back(concat(name, " has lost the offsets ", topic.logs[number].end,
                                       " to at least ", offset - 1, ", which group ", group.id,
                                       " had read."));
    }
}

}  // namespace

void restore_commits(RestoreClient& client, RestorePlan& plan, const PrintLine& print) {
  for (const PlannedTopic& topic : plan.topics)
    if (topic.stage == PlannedTopic::Stage::kServed && topic.way == PlannedTopic::Way::kRefill)
      name_lost_offsets(client, topic, plan);
  std::map<Uuid, const PlannedTopic*> served;
  for (const PlannedTopic& topic : plan.topics)
    if (topic.stage == PlannedTopic::Stage::kServed && topic.way != PlannedTopic::Way::kRefill)
      served[topic.stored.id] = &topic;
  for (const bool is_share : {false, true})
    for (const auto& [group, commits] : is_share ? plan.share_offsets : plan.commits) try {
        const client::Coordinator coordinator{group};
        const auto fetch = [&] {
          return (is_share ? present_share_offsets : present_commits)(client, coordinator);
        };
        const client::CommittedOffsets wanted = offsets_to_restore(group, commits, served, fetch, print);
        if (wanted.empty()) continue;
        is_share ? set_share_offsets(client, coordinator, wanted)
                 : client.call(client::commit_offsets(coordinator, wanted));
        print(
            concat("Restored the ", is_share ? "offsets of share group " : "commits of group ", group, '.'));
      } catch (const RestoreFailure& failure) {
        plan.problems.push_back(concat("The commits of group ", group,
                                       " are not restored. If it has members, stop them and repeat this. ",
                                       failure.what()));
      }
}

void print_holds(RestoreClient& client, const RestorePlan& plan, const PrintLine& print) {
  std::vector<std::string> served;
  for (const PlannedTopic& topic : plan.topics)
    if (topic.stage == PlannedTopic::Stage::kServed) served.push_back(topic.wanted.name);
  if (served.empty()) return;
  if (const auto held = client.call(client::find_held_topics(served)); !held.empty())
    print(concat(
        "Retention and compaction are on hold, because they could remove restored records at once. Check the "
        "records and the topics' settings, and then run:\n  ",
        client::release_command(held)));
}

void restore_group_configs(RestoreClient& client, const broker::BackupDefinitions& definitions) {
  for (const auto& [group, configs] : definitions.group_configs) {
    std::vector<client::ConfigChange> changes;
    changes.reserve(configs.size());
    for (const auto& [key, value] : configs) changes.push_back({key, value});
    client.call(client::alter_configs({client::ConfigType::kGroup, group}, changes));
  }
}

void restore_access(RestoreClient& client, const broker::BackupDefinitions& definitions,
                    const PrintLine& print) {
  constexpr std::size_t kAclsAtOnce = 5000;
  if (definitions.users.empty() && definitions.quotas.empty() && definitions.acls.empty()) return;
  const auto present = client.call(client::describe_users());
  for (const auto& [key, user] : definitions.users) {
    const auto own = std::ranges::find(present, key.first, &client::ScramUser::name);
    if (own == present.end() ||
        !own->iterations.contains(key.second == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"))
      client.call(client::restore_credential(key.first, key.second, user.iterations, user.salt,
                                             user.stored_key, user.server_key));
  }
  for (const auto& [entity, values] : definitions.quotas)
    client.call(client::alter_quotas(entity, client::QuotaChanges(values.begin(), values.end())));
  // Last, because they may take rights from this command.
  std::vector<client::AclEntry> acls;
  for (const auto& entry : definitions.acls) {
    acls.push_back(entry.second);
    if (acls.size() == kAclsAtOnce) client.call(client::create_acls(std::exchange(acls, {})));
  }
  if (!acls.empty()) client.call(client::create_acls(acls));
  print("Restored users, quotas and ACLs.");
}

void skip_schema_ids(RestoreClient& client, storage::ObjectStore& store, const BackupState& state,
                     const storage::StoredTopic& schemas) {
  Buffer batches;
  storage::WantedRuns wanted{
      {schemas.id, 0},
      state.log(store, {schemas.id, {schemas.name, 0}}).value_or(storage::BackedUpLog()).runs,
      0,
      [&batches](const storage::UnpackedChunk& chunk) {
        batches.insert(batches.end(), chunk.batches.begin(), chunk.batches.end());
        return storage::StoreResult<void>();
      },
      [](storage::LostOffsets) { return storage::StoreResult<void>(); }};
  storage::read_runs(store, state.root(), {&wanted, 1}, kSchemaReaders);
  restored_value(wanted.outcome);
  restored_value(registry::skip_lost_ids(client.sender(), schemas.name, batches));
}

}  // namespace barnabas::node
