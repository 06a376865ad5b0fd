// Watches a node's disks and I/O threads from a thread that needs neither.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "common/resources/repeated_task.h"
#include "node/health/symptoms.h"
#include "node/health/timed_file_system.h"

namespace barnabas::node {

class Node;

// Takes a sample each second while the cluster has other nodes. It writes to the disks only after a slow file
// call, or if the controller asks. The server's thread starts and stops it. It must outlive the I/O threads.
class HealthWatch {
 public:
  // The references outlive stop(). `sever_clients` must not need an I/O thread.
  HealthWatch(Node& node, TimedFileSystem& files, std::function<void()> sever_clients);

  // Call when the node has started.
  void start();
  // Waits for a running probe. Idempotent.
  void stop();
  // As Node::trouble. Any thread.
  std::string trouble() const;

 private:
  void check();
  int check_threads();
  Symptoms::Sample take_sample();
  void probe();
  void show(const std::string& set_aside_for);

  Node& node_;
  TimedFileSystem& files_;
  const std::function<void()> sever_clients_;
  const std::shared_ptr<Gauge> is_aside_;
  std::int64_t looks_ = 0;  // of start(), for other nodes

  // These belong to check().
  Symptoms symptoms_;
  int probes_left_ = 0;
  std::optional<TimedFileSystem::Time> oldest_call_;
  int verdict_waits_ = 0;
  int call_waits_ = 0;
  // Each sample raises these, and the awaited task sets its own to 0.
  std::deque<std::atomic<int>> thread_waits_;
  std::atomic<int> probe_waits_ = 0;

  std::atomic<std::int32_t> probe_ms_ = -1;
  mutable Mutex mutex_;
  std::optional<std::string> trouble_ GUARDED_BY(mutex_);  // nullopt before the first sample
  WorkQueue probes_{work::kDiskProbes};
  RepeatedTask checks_{work::kHealthChecks, [this] { check(); }};
};

}  // namespace barnabas::node
