// Keeps two clusters from changing the objects of one topic. A cluster is known by the topic id of its
// __remote_log_metadata, because compose files often give all their clusters the same cluster id.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "storage/remote/manifest.h"
#include "storage/remote/object_store.h"
#include "storage/remote/store_claim.h"
#include "storage/remote/store_identity.h"

namespace barnabas::storage {

// The cluster of the topic's last restore. Without a restore, only one cluster knows the topic.
StoreResult<std::optional<Uuid>> owner_of(ObjectStore& store, const Uuid& topic_id);
StoreResult<void> set_owner(ObjectStore& store, const Uuid& topic_id, const Uuid& cluster);
// For each of the topics, whether the cluster owns it. Needs one request unless they were restored.
StoreResult<std::map<Uuid, bool>> ownership_of(ObjectStore& store, const std::set<Uuid>& topics,
                                               const Uuid& cluster);

// Removes the broker's heartbeat if it has no topics.
StoreResult<void> write_heartbeat(ObjectStore& store, const Heartbeat& heartbeat);
// By their keys.
StoreResult<std::map<std::string, StoreResult<Heartbeat>>> read_heartbeats(ObjectStore& store);

// Asks for the store's identity, the claim and the owner before each change of a partition's objects. In a
// wrong store, or without the claim, changes fail. For a topic of another cluster, put() fails, and remove()
// succeeds and keeps the object. Changes of a backup need only the claim.
class FencedStore final : public ObjectStore {
 public:
  // The references outlive the object. Any thread calls `cluster`.
  FencedStore(ObjectStore& store, StoreIdentity& identity, StoreClaim& claim, std::function<Uuid()> cluster)
      : store_(store), identity_(identity), claim_(claim), cluster_(std::move(cluster)) {}

  StoreResult<void> put(const std::string& key, std::int64_t size, ObjectSource source) override;
  StoreResult<void> remove(const std::string& key) override;
  StoreResult<std::size_t> get(const std::string& key, std::int64_t position,
                               std::span<std::uint8_t> into) override {
    return store_.get(key, position, into);
  }
  StoreResult<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) override {
    return store_.list(folder, visit);
  }
  bool verifies_uploads() override { return store_.verifies_uploads(); }
  void cancel() override { store_.cancel(); }

 private:
  StoreResult<bool> is_foreign(const std::string& key);

  ObjectStore& store_;
  StoreIdentity& identity_;
  StoreClaim& claim_;
  const std::function<Uuid()> cluster_;
};

}  // namespace barnabas::storage
