#include "storage/remote/ownership.h"

#include <algorithm>
#include <vector>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/remote/store_scan.h"
#include "storage/remote/whole_objects.h"

namespace barnabas::storage {
namespace {

const Logger ownership_logger("kafka.log.remote.RemoteLogManager");

constexpr std::string_view kHeartbeats = kHeartbeatFolder, kOwners = "barnabas-owners/";

std::string owner_key(const Uuid& topic_id) {
  return concat(kOwners, topic_id, ".json");
}

}  // namespace

StoreResult<std::optional<Uuid>> owner_of(ObjectStore& store, const Uuid& topic_id) {
  const auto found = get_document<TopicOwner>(store, owner_key(topic_id));
  if (found) return found->cluster;
  if (found.error().kind == StoreError::Kind::kMissing) return std::nullopt;
  return std::unexpected(found.error());
}

StoreResult<void> set_owner(ObjectStore& store, const Uuid& topic_id, const Uuid& cluster) {
  return put_verified(store, owner_key(topic_id), as_bytes(TopicOwner{cluster}.to_text()));
}

StoreResult<std::map<Uuid, bool>> ownership_of(ObjectStore& store, const std::set<Uuid>& topics,
                                               const Uuid& cluster) {
  std::set<std::string> keys;
  const auto add = [&keys](const std::string& key) { keys.insert(key); };
  // The list only saves requests. It costs more than one, and is slow in a bucket with versions.
  const bool is_listed = topics.size() > 1 && store.list(std::string(kOwners), add);
  std::map<Uuid, bool> owns;
  for (const Uuid& id : topics) {
    const auto owner = !is_listed || keys.contains(owner_key(id)) ? owner_of(store, id) : std::nullopt;
    if (!owner && owner.error().kind == StoreError::Kind::kUnavailable) return std::unexpected(owner.error());
    owns[id] = owner && owner->value_or(cluster) == cluster;
  }
  return owns;
}

StoreResult<void> write_heartbeat(ObjectStore& store, const Heartbeat& heartbeat) {
  const std::string key = concat(kHeartbeats, heartbeat.cluster, '-', heartbeat.broker, ".json");
  return heartbeat.topics.empty() ? store.remove(key)
                                  : put_verified(store, key, as_bytes(heartbeat.to_text()));
}

StoreResult<std::map<std::string, StoreResult<Heartbeat>>> read_heartbeats(ObjectStore& store) {
  std::vector<std::string> keys;
  const auto listed = store.list(std::string(kHeartbeats), [&keys](const std::string& key) {
    if (key.ends_with(".json") && std::ranges::count(key, '/') == 1) keys.push_back(key);
  });
  if (!listed) return std::unexpected(listed.error());
  std::map<std::string, StoreResult<Heartbeat>> heartbeats;
  for (const std::string& key : keys) {
    auto found = get_document<Heartbeat>(store, key);
    if (found || found.error().kind != StoreError::Kind::kMissing) heartbeats[key] = std::move(found);
  }
  return heartbeats;
}

StoreResult<bool> FencedStore::is_foreign(const std::string& key) {
  if (key.starts_with(kBackups))
    if (auto claimed = claim_.check_write(); !claimed) return std::unexpected(claimed.error());
  const auto partition = partition_of_object(key);
  if (!partition) return false;
  const auto owner = owner_of(store_, partition->topic_id);
  if (!owner) return std::unexpected(owner.error());
  if (*owner && **owner != cluster_()) return true;
  if (auto known = identity_.check(); !known) return std::unexpected(known.error());
  if (auto claimed = claim_.check_write(); !claimed) return std::unexpected(claimed.error());
  return false;
}

StoreResult<void> FencedStore::put(const std::string& key, std::int64_t size, ObjectSource source) {
  const auto foreign = is_foreign(key);
  if (!foreign) return std::unexpected(foreign.error());
  if (!*foreign) return store_.put(key, size, source);
  return unavailable(
      "A restore has given the topic's objects to another cluster, or to an earlier __remote_log_metadata. "
      "When that is gone, `barnabas storage restore --topic NAME` takes them back");
}

StoreResult<void> FencedStore::remove(const std::string& key) {
  const auto foreign = is_foreign(key);
  if (!foreign) return std::unexpected(foreign.error());
  if (!*foreign) {
    auto allowed =
        partition_of_object(key) || key.starts_with(kBackups) ? claim_.check_deletion() : StoreResult<void>();
    return allowed ? store_.remove(key) : allowed;
  }
  ownership_logger.debug("Keeping ", key, ", which a restore has given to another cluster");
  return {};
}

}  // namespace barnabas::storage
