// Ends a clean stop that waits for a hung disk.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/resources/repeated_task.h"
#include "node/health/timed_file_system.h"

namespace barnabas::node {

// Lives on the stopping thread for as long as the stop takes. A slow disk may take any time, while each of
// its calls ends. The sync of a whole file system is not timed, so the guard probes the disks meanwhile.
class StopGuard {
 public:
  // `files` outlives the object. `on_hang` is called on another thread, and should end the process.
  StopGuard(TimedFileSystem& files, std::vector<std::string> directories, std::function<void()> on_hang);
  ~StopGuard();

 private:
  void probe();
  void check();

  TimedFileSystem& files_;
  const std::vector<std::string> directories_;
  const std::function<void()> on_hang_;
  RepeatedTask probes_{work::kDiskProbes, [this] { probe(); }};
  RepeatedTask checks_{work::kHealthChecks, [this] { check(); }};
};

}  // namespace barnabas::node
