// A broker among others that know each other only through ZooKeeper.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "broker/configs/config_layers.h"
#include "broker/metadata_cache.h"
#include "client/zookeeper/client.h"
#include "client/zookeeper/nodes.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/result.h"
#include "network/io_threads.h"
#include "node/zookeeper/founding.h"
#include "node/zookeeper/kafka_metadata.h"
#include "node/zookeeper/local_claim.h"
#include "node/zookeeper/publication.h"
#include "node/zookeeper/repeated_read.h"
#include "node/zookeeper/role_settings.h"
#include "node/zookeeper/stack_arbiter.h"
#include "node/zookeeper/stack_security.h"
#include "node/zookeeper/stack_settings.h"

namespace barnabas::node {

// Chooses the role of a broker before it starts, and publishes it while it runs. A broker that may be
// alone needs no ZooKeeper, but waits for one that may be starting. Created and used by one thread.
class ZooKeeperMembership {
 public:
  // `node_id` is a default if the settings have `lowest_id`. `host_name` is for listeners without an
  // advertised host.
  ZooKeeperMembership(StackSettings settings, std::int32_t node_id, std::string host_name);
  ~ZooKeeperMembership() { withdraw(); }
  ZooKeeperMembership(const ZooKeeperMembership&) = delete;

  // Completes the static configuration of the server. Waits for ZooKeeper unless the broker has the metadata
  // or is known to be alone. Imports the directories of a Kafka with ZooKeeper first. The error is a sentence
  // for the operator.
  Result<void, std::string> choose_role(broker::ConfigTexts& texts);
  // Where a member that cannot start has searched its controller; empty for a founder.
  std::string advice() const;
  // For the server. It follows ZooKeeper from choose_role() until withdraw().
  StackSecurity& security() { return security_; }

  controller::Arbiter& arbiter() { return arbiter_; }

  struct Running {
    const broker::MetadataCache& metadata;  // outlives the publication
    std::string cluster_id;
    std::uint16_t controller_port = 0;  // 0: the broker is no controller
    // Another address of the controller, for members. Any thread.
    std::function<void(const client::Address&)> controller_moved;
    // Whether the broker's cluster has data of clients. Any thread.
    std::function<bool()> is_used = [] { return true; };
    // Gets a sentence while ZooKeeper names another cluster, and otherwise an empty one. Any thread.
    std::function<void(const std::string&)> found_other_cluster = [](const std::string&) {};
  };
  // Publishes the broker in the background until withdraw().
  void publish(Running running);
  // Ends the session, which removes the broker from ZooKeeper. Idempotent.
  void withdraw();

 private:
  void connect();
  // Leaves directories with which the broker starts as a founder or as a member.
  Result<void, std::string> import_cluster(const broker::ConfigTexts& texts, const HeldData& held);
  // Repeats `look` until it returns no reason to wait, or until the time is over. Returns the last reason.
  std::string wait_until_empty(const std::function<std::string()>& look) const;
  // These two return why the import has to wait, or nothing.
  std::string read_stopped_cluster(KafkaNodes& found);
  std::string look_for_import(const std::string& mark, bool& founds);
  // For a broker without an id in its settings: sets `node_id_`.
  Result<void, std::string> choose_id(const HeldData& held);
  bool may_be_alone(const HeldData& held) const;
  // For a broker that may be alone: waits for ZooKeeper while there may be others. Returns false without it.
  bool reaches_zookeeper(const HeldData& held);
  // How long a new broker without replication waits before it founds a cluster of its own.
  std::chrono::milliseconds time_before_alone(const HeldData& held) const;
  void warn_of_own_cluster(std::chrono::milliseconds waited);
  // Lets a broker of this machine that has started without ZooKeeper publish its cluster first.
  void let_neighbor_found();
  // Waits for the first attempt to connect.
  bool connects_at_once();
  // Founding::decide for this broker. Replaces a founder with its id only if that has ended.
  Result<Founding::Outcome, client::zookeeper::Error> decide(Founding::Rights rights) const;
  // Claims ZooKeeper for the cluster of a controller that may still wait for its quorum.
  void claim_early();
  // Returns when this broker or another one is the founder, and sets `founder_`.
  Result<void, std::string> wait_for_founder(const HeldData& held);
  // One look at ZooKeeper. Returns why the role is still open; empty: `founds_` and `founder_` are set.
  std::string look_for_founder(const HeldData& held);
  // Otherwise logs the reason from time to time.
  bool is_connected();
  std::string explain_silence() const;
  // With zookeeper.set.acl. Returns false if it has to be called again.
  bool protect_folders();
  void keep_published();
  // Returns false if it has to be called again.
  bool publish_once();

  // An import that finds replicas makes the stack replicated. ZooKeeper and each broker keep a mark of that.
  static constexpr const char* kReplicatedPath = "/barnabas/replicated";
  std::string replicated_file() const { return directories_.front() + "/barnabas.replicated"; }
  Result<void, std::string> become_replicated();

  StackSettings settings_;  // constant after choose_role()
  std::int32_t node_id_;
  const std::string host_name_;
  const SystemClock clock_;
  LocalClaim claim_;
  std::chrono::steady_clock::time_point next_reminder_;  // in the log, of the wait for ZooKeeper
  std::string bound_address_;                            // as from plain_address()
  std::vector<std::string> directories_;                 // log.dirs
  std::string memory_;  // the file with the founder that a member has followed last
  Founder self_;        // as if this broker were the founder
  Founder founder_;
  std::vector<client::Address> controllers_;  // of the cluster that this broker joins
  bool founds_ = true;
  bool is_founder_ = false;  // has been published as such
  bool has_protected_ = false;
  bool has_noted_ = false;  // in ZooKeeper, that this broker has no data

  std::unique_ptr<network::IoThreads> threads_;
  std::shared_ptr<client::zookeeper::Client> client_;
  std::unique_ptr<client::zookeeper::Nodes> nodes_;
  StackSecurity security_;
  StackArbiter arbiter_;
  RepeatedRead early_claim_;
  std::unique_ptr<Publication> publication_;
  std::unique_ptr<Running> running_;
  std::shared_ptr<const controller::MetadataImage> published_;

  mutable Mutex mutex_;
  Condition changed_;
  bool is_connected_ GUARDED_BY(mutex_) = false;
  bool is_second_ GUARDED_BY(mutex_) = false;    // the stand-in for ZooKeeper has another client
  bool has_address_ GUARDED_BY(mutex_) = false;  // the name of a server has been resolved
  bool had_session_ GUARDED_BY(mutex_) = false;
  bool has_new_session_ GUARDED_BY(mutex_) = false;
  bool has_news_ GUARDED_BY(mutex_) = false;  // publish again, whatever the metadata
  bool stops_ GUARDED_BY(mutex_) = false;
  bool told_silence_ GUARDED_BY(mutex_) = false;  // in the log
  std::string failure_ GUARDED_BY(mutex_);        // why there is no connection
  std::thread publisher_;
};

}  // namespace barnabas::node
