// What a test can do to its brokers.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/resources/work_queue.h"
#include "common/topic_partition.h"
#include "dispatch/faults/faults.h"
#include "network/http/router.h"
#include "node/local_cluster.h"
#include "node/test_controls/emptied_logs.h"
#include "node/test_controls/kept_endpoint.h"
#include "node/test_controls/log_files.h"
#include "node/test_controls/node_pause.h"
#include "node/test_controls/skipping_clock.h"

namespace barnabas::node {

// Create it before the cluster starts. From open() on, its thread is the one that uses the cluster. The
// destructor stops the cluster.
class TestControls {
 public:
  using Outcome = Result<void, http::Response>;
  enum class NodeState : std::uint8_t { kRunning, kPaused, kStopped };

  explicit TestControls(LocalCluster& cluster);
  ~TestControls();
  TestControls(const TestControls&) = delete;

  // Call it when the cluster has started. Until then, actions wait.
  void open() {
    opened_.set_value();
    is_open_ = true;
  }
  // Queues an action, which may call the methods below. Any thread.
  void run(Task action);

  Outcome reset();
  // Deletes the records of all topics, except those in `kept` and those whose name begins with '_'.
  Outcome empty(const std::vector<std::string>& kept);
  Outcome advance_clock(std::int64_t ms);
  Outcome take_snapshot(const std::string& name);
  Outcome restore(const std::string& name);
  Outcome delete_snapshot(const std::string& name);
  Outcome change_node(std::int32_t id, NodeState wanted);
  Outcome move_leader(const TopicPartition& partition, std::int32_t id);
  Outcome move_coordinator(const client::Coordinator& coordinator, std::int32_t id);

  dispatch::Faults& faults() { return faults_; }
  const SkippingClock& clock() const { return *clock_; }
  std::map<std::int32_t, NodeState> nodes() const;
  const std::map<std::string, std::vector<LogFiles>>& snapshots() const { return snapshots_; }

 private:
  struct Member {
    explicit Member(const http::Router& controls) : endpoint(controls) {}
    KeptEndpoint endpoint;
    std::unique_ptr<NodePause> pause;
  };

  // A place counts the nodes from 1, as LocalCluster does.
  Result<std::size_t, http::Response> place_of(std::int32_t id) const;
  NodeState state_of(std::size_t place) const;
  Directories directories_of(std::size_t place) const;
  void resume(std::size_t place);
  Outcome require_running(std::size_t place) const;
  void note_leader_epochs();
  Outcome stop_all();
  Outcome start_all(bool fills);
  Outcome go_back(const std::vector<LogFiles>* snapshot);
  void await_replicas(bool elects);
  // Null if there is none. All nodes must run.
  std::shared_ptr<broker::Partition> leader_of(const TopicPartition& name);
  Outcome expire();

  LocalCluster& cluster_;
  dispatch::Faults faults_;
  EmptiedLogs emptied_;
  const std::shared_ptr<SkippingClock> clock_ = std::make_shared<SkippingClock>(cluster_.machine().clock);
  const http::Router routes_;
  std::vector<std::unique_ptr<Member>> members_;
  std::map<std::string, std::vector<LogFiles>> snapshots_;  // the files of each node
  std::int64_t returns_ = 0;                                // to an earlier state
  std::int32_t highest_epoch_ = 0;                          // of the leaders that clients have seen
  std::promise<void> opened_;
  const std::shared_future<void> opening_ = opened_.get_future().share();
  bool is_open_ = false;
  std::atomic<bool> is_closing_ = false;
  WorkQueue thread_{work::kTestControls};
};

// Below /barnabas/v1/test.
http::Router test_routes(TestControls& controls);

}  // namespace barnabas::node
