// Carries the users and ACLs in ZooKeeper, and their later changes, over to the cluster's metadata.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "common/mutex.h"
#include "common/resources/repeated_task.h"
#include "common/result.h"
#include "node/zookeeper/security_changes.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::node {

class Node;

// The active controller writes the changes. Nodes may need them before there is one, to admit each other, and
// a controller of an earlier version writes none. So each node also applies what its metadata lacks, from its
// start until nothing is lacking. One thread calls the methods in their order, except find_user().
class ZooKeeperSecurity {
 public:
  ~ZooKeeperSecurity() { stop(); }

  // Begins to read ZooKeeper, and the copy of its ACLs that earlier versions have kept. `nodes` is null
  // without zookeeper.connect, and otherwise exists until stop(). Returns false if there is nothing to read.
  bool follow(const broker::ConfigTexts& texts, const client::zookeeper::Nodes* nodes,
              std::chrono::milliseconds start_timeout);
  // Call before the node starts. It must exist until stop().
  void attach(Node& node);
  // Call before the controller serves requests. While settle() would wait, it serves only super users.
  void guard_controller();
  // Call when the node has started, before it serves clients. Waits for unknown ACLs if resources would be
  // open without them. The error is a sentence for the operator.
  Result<void, std::string> settle();
  void stop() { reader_.stop(); }
  // The image's stand-in for ZooKeeper has answered. Like an empty ZooKeeper, it has no ACLs. Any thread.
  void note_stand_in() { has_stand_in_ = true; }

  // A credential that takes precedence over the metadata. Any thread, after attach().
  std::optional<controller::ScramCredential> find_user(const controller::ScramKey& key) const;

 private:
  using Roots = std::shared_ptr<const SecurityRoots>;

  void load_copy();
  void retire_copy(const controller::MetadataImage& image);
  bool is_copy_outdated(const client::zookeeper::Node& root, std::int64_t created_ms) const;
  std::optional<std::chrono::milliseconds> update();
  void apply_first_users();
  // Sets `pause` if ZooKeeper has answered.
  SecurityRoots read(std::optional<std::chrono::milliseconds>& pause);
  // True if another cluster has founded itself in ZooKeeper, or if ZooKeeper does not answer.
  bool may_be_foreign();
  void keep_lost_entries(const controller::MetadataImage& image, SecurityRoots& roots) const;
  void apply(Roots roots) REQUIRES(mutex_);
  // `epoch` is that of the controller's image before `roots` were read. Both return whether they have
  // written ACLs back.
  bool carry(std::int32_t epoch, SecurityRoots& roots);
  bool write_back(const std::vector<security::AclRule>& lost);
  void mark_restored(const SecurityRoots& roots);
  bool remove_from_zookeeper(const security::AclRule& rule);
  std::shared_ptr<const controller::MetadataImage> metadata() const;
  bool requires_acls() const;
  void read_again();
  bool knows_acls() const;
  void warn(const std::string& text);

  const client::zookeeper::Nodes* nodes_ = nullptr;
  std::optional<security::AclSettings> acl_settings_;
  std::chrono::milliseconds start_timeout_{};
  std::string copy_;       // the path of the file; empty if there was none
  std::string copy_mark_;  // begins the data of a root to which an earlier version has written it back
  std::int64_t copied_ms_ = 0;
  std::optional<std::vector<std::string>> copied_notes_;  // of its ACLs; nullopt if it is damaged
  std::atomic<Node*> node_ = nullptr;
  std::atomic<bool> has_started_ = false;
  std::atomic<bool> has_stand_in_ = false;
  security::OtherAcls pending_acls_;

  mutable Mutex mutex_;
  Roots applied_ GUARDED_BY(mutex_) = std::make_shared<const SecurityRoots>();  // null: nothing is lacking
  bool guards_ GUARDED_BY(mutex_) = false;
  // The reader's thread uses these.
  const std::unique_ptr<Random> random_ = system_random();
  std::set<std::string> warnings_;
  std::set<std::string> unmarked_;                 // roots that were restored
  std::map<std::string, std::int64_t> marked_ms_;  // by ZooKeeper's clock
  std::chrono::milliseconds pause_{50};            // before the next read
  std::optional<std::promise<void>> first_answer_{
      std::in_place};  // Its destruction ends the wait of follow().
  RepeatedTask reader_{work::kZooKeeperReads, [this] { read_again(); }};
};

}  // namespace barnabas::node
