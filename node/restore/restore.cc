#include "node/restore/restore.h"

#include <algorithm>

#include "client/admin/cluster.h"
#include "client/admin/configs.h"
#include "client/admin/offsets.h"
#include "client/admin/replicas.h"
#include "common/resources/side_by_side.h"
#include "controller/managers/restore_marks.h"
#include "controller/managers/topic_name.h"
#include "coordinators/internal_topics.h"
#include "node/restore/copy_ids.h"
#include "node/restore/leader_watch.h"
#include "node/restore/restore_guard.h"
#include "node/restore/restore_state.h"
#include "node/restore/tier_takeover.h"
#include "node/restore/verify.h"
#include "storage/remote/ownership.h"

namespace barnabas::node {
namespace {

// Leaders find their objects by the name of the topic, so a proxy must not change it. Only a prefix makes the
// longest valid name invalid.
//
// Call this before the wait for the old cluster. A broker warns about its advertised address if a client has
// asked only for metadata and then stays silent.
void refuse_name_prefix(RestoreClient& client) {
  const client::ConfigResource longest{client::ConfigType::kTopic,
                                       std::string(controller::kMaxTopicNameLength, 'x')};
  for (const auto& [resource, configs] : client.call(client::describe_configs({longest})))
    if (!configs && configs.error().code == protocol::ErrorCode::kInvalidTopicException)
      throw RestoreFailure(
          "A proxy adds a tenant's prefix to the names of topics. Nothing was changed. Give "
          "--bootstrap-server the address of a broker, or of a proxy without a prefix.");
}

// Carries out a plan, and adds to its problems. For one thread; the arguments outlive the object.
class RestoreRun {
 public:
  RestoreRun(const RestoreChoice& choice, RestoreClient& client, storage::ObjectStore& store,
             RestoreGuard& guard, RestorePlan& plan, const PrintLine& print)
      : choice_(choice), client_(client), store_(store), guard_(guard), plan_(plan), print_(print) {}

  void run() {
    refuse_name_prefix(client_);
    if (takes_over() && !plan_.topics.empty() && !choice_.is_dry_run) check_writable();
    for (PlannedTopic& topic : plan_.topics)
      plan_.try_for(topic, [&] { topic.way == Way::kRefill ? refill(topic) : create(topic); });
    if (choice_.is_dry_run) return;
    own_untiered_topics();
    for (PlannedTopic& topic : plan_.topics)
      if (topic.way != Way::kRefill) plan_.try_for(topic, [&] { begin_loading(topic); });
    await_leaders(client_, plan_, print_, [this](PlannedTopic& topic) { finish(topic); });
    // A proxy hides what the brokers report.
    if (!note_losses(client_, plan_)) verify_plan(store_, plan_, print_);
    restore_commits(client_, plan_, print_);
    print_holds(client_, plan_, print_);
    const bool has_begun =
        plan_.topics.empty() || std::ranges::count(plan_.topics, Stage::kServed, &PlannedTopic::stage) > 0;
    if (!plan_.state().exists() || !choice_.topics.empty() || !has_begun) return;
    const Uuid cluster = own_cluster();
    restore_rights(cluster);
    if (choice_.is_drill || cluster.is_zero() || !plan_.is_whole()) return;
    restored_value(
        storage::put_verified(store_, concat(plan_.state().root(), kRestoredInto, cluster), as_bytes("\n")));
  }

 private:
  using Stage = PlannedTopic::Stage;
  using Way = PlannedTopic::Way;

  // Whether the cluster takes the place of the one that has written the backup.
  bool takes_over() const { return !choice_.is_drill && !choice_.new_name && !plan_.backup.is_own; }

  // See storage/remote/ownership.h.
  Uuid own_cluster() {
    const client::Topic topic = client_.topic(broker::SegmentTopic::topic_name());
    return topic.error == protocol::ErrorCode::kNone ? topic.id : Uuid();
  }

  // The same, when the cluster has shown that it uses this store.
  Uuid proven_cluster() {
    Uuid cluster;
    client_.repeat([&] { return guard_.check_user(cluster = own_cluster()); });
    return cluster;
  }

  // They may be tiered later, and the old cluster may return.
  void own_untiered_topics() {
    constexpr std::size_t kThreads = 32;
    std::vector<PlannedTopic*> topics;
    for (PlannedTopic& topic : plan_.topics)
      if (topic.way == Way::kTakeOver && !topic.is_tiered && topic.stage != Stage::kFailed)
        topics.push_back(&topic);
    if (topics.empty()) return;
    const Uuid cluster = proven_cluster();
    std::vector<storage::StoreResult<void>> outcomes(topics.size());
    for_each_side_by_side(topics.size(), kThreads, [&](std::size_t i) {
      outcomes[i] = storage::set_owner(store_, topics[i]->stored.id, cluster);
    });
    for (std::size_t i = 0; i < topics.size(); ++i)
      if (!outcomes[i])
        plan_.try_for(*topics[i], [&] {
          client_.repeat([&] { return storage::set_owner(store_, topics[i]->stored.id, cluster); });
        });
  }

  // A leader whose log is empty loads the cluster's backup by itself.
  void refill(PlannedTopic& topic) {
    std::map<TopicPartition, std::optional<client::Brokers>> moves;
    std::set<TopicPartition> lost;
    for (const client::Partition& one : client_.topic(topic.stored.name).partitions) {
      if (one.leader >= 0) continue;
      const TopicPartition name{topic.stored.name, one.index};
      for (const std::int32_t replica : one.replicas)
        if (std::ranges::count(brokers_, replica, &client::Node::id) > 0 &&
            one.replicas.size() <= static_cast<std::size_t>(*topic.wanted.replication_factor))
          throw RestoreFailure(
              concat(name, " still has a replica on broker ", replica,
                     ", which may lack records that the backup has. Restore the "
                     "topic beside it with --as, and then let that replica lead with an unclean election."));
      if (!choice_.is_forced)
        throw RestoreFailure(
            concat(name, " has no leader, and broker ", one.replicas.at(0),
                   " may have newer records than the backup. If it is lost for good, add --force, "
                   "or start an empty node with its id."));
      client::Brokers& replicas = moves[name].emplace();
      for (std::size_t i = 0; i < std::min(one.replicas.size(), brokers_.size()); ++i)
        replicas.push_back(brokers_[(static_cast<std::size_t>(one.index) + i) % brokers_.size()].id);
      replicas.resize(std::min(replicas.size(), static_cast<std::size_t>(*topic.wanted.replication_factor)));
      lost.insert(name);
    }
    if (choice_.is_dry_run) return;
    for (const auto& entry : client_.call(client::alter_reassignments(moves))) restored_value(entry.second);
    client_.repeat([&]() -> storage::StoreResult<void> {
      for (const auto& [name, outcome] :
           client_.call(client::elect_leaders(client::Election::kUnclean, lost)))
        if (!outcome && outcome.error().code != protocol::ErrorCode::kElectionNotNeeded)
          return storage::unavailable(concat(name, ": ", outcome.error().to_string()));
      return {};
    });
    // The election does not end the move, and the lost replicas would count as missing.
    for (const auto& entry : client_.call(client::alter_reassignments(moves))) restored_value(entry.second);
    topic.stage = Stage::kEnded;
  }

  void restore_rights(const Uuid& cluster) {
    // A repetition must not bring back rights that were removed since.
    if (storage::owner_of(store_, plan_.state().cluster).value_or(std::nullopt) == cluster) return;
    try {
      restore_group_configs(client_, plan_.definitions());
      restore_access(client_, plan_.definitions(), print_);
      if (!choice_.is_drill && !cluster.is_zero())
        restored_value(storage::set_owner(store_, plan_.state().cluster, cluster));
    } catch (const RestoreFailure& failure) {
      plan_.problems.push_back(
          concat("Not all settings of groups, users, quotas and ACLs are restored. ", failure.what()));
    }
  }

  void check_writable() {
    const std::string key = "barnabas-owners/probe";
    if (const auto done = storage::put_verified(store_, key, as_bytes("\n")); !done)
      throw RestoreFailure(done.error().message + ". With a read-only key, add --drill.");
    (void)store_.remove(key);  // nothing reads it
  }

  void check_unused(const storage::StoredTopic& topic) {
    const Uuid own = own_cluster();
    if (plan_.state().cluster.is_zero() || !topic.partitions.empty())
      return restored_value(guard_.check(topic, own));
    if (is_old_cluster_gone_) return;
    // Heartbeats list their cluster among their topics. An earlier restore's cluster has the same topic ids.
    const auto successor = storage::owner_of(store_, plan_.state().cluster).value_or(std::nullopt);
    for (const Uuid& id : {plan_.state().cluster, successor.value_or(own)})
      if (id != own) restored_value(guard_.check({topic.name, id}, own));
    is_old_cluster_gone_ = true;
  }

  void create(PlannedTopic& topic) {
    const std::string& name = topic.wanted.name;
    if (takes_over() && !choice_.is_forced) check_unused(topic.stored);
    if (const auto brokers = static_cast<std::int32_t>(brokers_.size());
        topic.wanted.replication_factor > brokers) {
      const std::string lack = concat("The cluster has brokers for only ", brokers, " of its ",
                                      *topic.wanted.replication_factor, " replicas.");
      if (!choice_.is_drill && !choice_.allows_fewer_replicas)
        throw RestoreFailure(lack + " Start the other brokers, or add --fewer-replicas.");
      print_(concat(name, ": ", lack));
      topic.wanted.replication_factor = brokers;
    }
    client_.repeat([&]() -> storage::StoreResult<void> {
      if (const client::Topic existing = client_.topic(name); existing.error == protocol::ErrorCode::kNone) {
        if (topic.way == Way::kCopy && is_copy_of(existing.id, topic.stored.id) &&
            point_of_copy(existing.id) == plan_.state().point_ms())
          topic.setting.id = existing.id;
        if (existing.id == topic.setting.id) return {};
        // A registry creates its topic at the start, and again after this deletion.
        const std::int64_t end = name == plan_.definitions().schemas_topic && existing.partitions.size() == 1
                                     ? served_offset(client_, existing, 0, client::kLatest)
                                     : 1;
        if (end < 0)
          return storage::unavailable("The cluster has another topic with this name, without a leader.");
        if (end > 0)
          throw RestoreFailure(concat("The cluster has another topic with the name ", name,
                                      ". Delete it first, or restore beside it with --as."));
        if (!choice_.is_dry_run) client_.call(client::delete_topics({name}));
      }
      if (choice_.is_dry_run) return {};
      const auto created = client_.attempt(client::create_topic(topic.wanted));
      if (!created && created.error().code == protocol::ErrorCode::kTopicAlreadyExists)
        return storage::unavailable(created.error().to_string());
      restored_value(created);
      return {};
    });
  }

  // The leaders wait until the topic's setting has lost kSourceWaits, or is gone.
  void begin_loading(PlannedTopic& topic) {
    if (topic.way == Way::kTakeOver && topic.is_tiered) {
      const Uuid cluster = proven_cluster();
      if (const auto owner = storage::owner_of(store_, topic.stored.id);
          !owner || owner->value_or(cluster) != cluster)
        prepare_return(client_, store_, segments_, topic.stored, print_);
      client_.repeat([&] { return storage::set_owner(store_, topic.stored.id, cluster); });
      if (const std::string unused = publish_segments(client_, segments_, topic.stored); !unused.empty())
        plan_.problems.push_back(unused +
                                 "Do not delete the topic, which would delete its objects. Restore a "
                                 "complete copy of the old store into a new cluster.");
    }
    client_.repeat([&]() -> storage::StoreResult<void> {
      // An interrupted run may have planned other numbers, and the setting cannot be replaced.
      const client::ConfigResource resource{client::ConfigType::kTopic, topic.wanted.name};
      const auto configs = client_.call(client::describe_configs({resource})).at(resource);
      if (!configs) return storage::unavailable(configs.error().to_string());
      for (const client::ConfigEntry& one : *configs) {
        std::string text = one.value.value_or("");
        if (text.ends_with(controller::kSourceWaits)) text.resize(text.rfind(':'));
        topic.setting = controller::RestoredTopic::in({{one.name, text}}).value_or(topic.setting);
      }
      const auto value = topic.setting.source ? std::optional(topic.setting.to_text()) : std::nullopt;
      const auto done = client_.attempt(change_of(topic, value));
      if (!done && done.error().code != protocol::ErrorCode::kInvalidConfig)
        return storage::unavailable(done.error().to_string());
      topic.stage = done ? Stage::kLoading : Stage::kEnded;
      return {};
    });
  }

  static client::AdminCall<void> change_of(const PlannedTopic& topic, std::optional<std::string> value) {
    return client::alter_configs({client::ConfigType::kTopic, topic.wanted.name},
                                 {{std::string(controller::kRestoredTopic), std::move(value)}});
  }

  void finish(PlannedTopic& topic) {
    if (topic.stage == Stage::kEnded && choice_.new_name && !choice_.at_ms)
      throw RestoreFailure(concat("Topic ", topic.wanted.name,
                                  " is already a complete copy of that point. For the "
                                  "newest one, delete it, or choose another name."));
    if (topic.stage == Stage::kLoading && topic.setting.source) {
      if (topic.wanted.name == plan_.definitions().schemas_topic && !choice_.new_name)
        skip_schema_ids(client_, store_, plan_.state(), topic.stored);
      client_.call(change_of(topic, std::nullopt));
    }
    topic.stage = Stage::kServed;
    print_(concat("Restored topic ", topic.stored.name, choice_.new_name ? " as " + *choice_.new_name : "",
                  '.',
                  topic.is_tiered && topic.way == Way::kTakeOver
                      ? " Its objects now belong to this cluster, which deletes them with it."
                      : ""));
  }

  const RestoreChoice& choice_;
  RestoreClient& client_;
  storage::ObjectStore& store_;
  RestoreGuard& guard_;
  RestorePlan& plan_;
  const PrintLine& print_;
  const std::vector<client::Node> brokers_ = client_.call(client::find_brokers()).nodes;
  bool is_old_cluster_gone_ = false;
  SystemClock clock_;
  broker::SegmentTopic segments_{client_.sender(), clock_, storage::kOfLostCluster};
};

std::string absence_in_words(const RestoreChoice& choice, const std::string& name,
                             const std::vector<client::Topic>& present) {
  if (!choice.at_ms && !choice.new_name && std::ranges::count(present, name, &client::Topic::name) > 0)
    return concat("The cluster has a topic ", name,
                  ", and no other cluster's backup has it. To restore it beside "
                  "the living one, add --as and a new name.");
  return concat("The store has no segment of topic ", name, ", and no point with it",
                choice.at_ms ? " at that time" : "", ". See barnabas storage points.");
}

}  // namespace

std::vector<std::string> restore(storage::ObjectStore& store, client::Sender* cluster,
                                 const RestoreChoice& choice, const PrintLine& print) {
  if (choice.new_name && choice.topics.size() != 1) return {"A new name needs exactly one topic."};
  if (choice.new_name && (is_internal_topic(*choice.new_name) || choice.new_name == kRemoteLogMetadataTopic))
    return {concat("The cluster needs the name ", *choice.new_name, " for itself.")};
  const SystemClock clock;
  RestoreGuard guard(store, clock, print);
  (void)guard.look();  // the later looks report a failure
  RestorePlan plan;
  std::vector<client::Topic> present;
  try {
    std::optional<RestoreClient> client;
    if (cluster != nullptr) present = client.emplace(*cluster).call(client::find_topics(std::nullopt));
    plan = plan_restore(store, choice, present, print);
    if (const std::string& schemas = plan.definitions().schemas_topic;
        !choice.topics.empty() && !plan.backup.is_own && !choice.topics.contains(schemas) &&
        plan.definitions().topics.contains(schemas) && cluster != nullptr)
      print(concat("The schemas are not restored. If these records use them, add --topic ", schemas, '.'));
    if (client) RestoreRun(choice, *client, store, guard, plan, print).run();
  } catch (const RestoreFailure& failure) {
    plan.problems.push_back(concat(plan.topics.empty() ? "" : "The restore has stopped. ", failure.what()));
  }
  if (plan.has_gaps) plan.problems.emplace_back("The store lacks the records that are named above.");
  // Each deleted topic has a last point of its own.
  for (const std::string& name : plan.absent) {
    RestoreChoice one = choice;
    one.topics = {name};
    const auto problems = choice.topics.size() == 1 ? std::vector{absence_in_words(choice, name, present)}
                                                    : restore(store, cluster, one, print);
    plan.problems.insert(plan.problems.end(), problems.begin(), problems.end());
  }
  RestoreChoice rest = choice;
  std::erase_if(rest.topics, [&plan](const std::string& name) { return plan.absent.contains(name); });
  if (!plan.backup.own_topics.empty() && !rest.topics.empty())
    std::ranges::copy(restore(store, cluster, rest, print), std::back_inserter(plan.problems));
  return plan.problems;
}

}  // namespace barnabas::node
