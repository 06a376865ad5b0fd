// The files of a host: simulated disks that take virtual time, and can fail.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "node/simulation/system/scheduler.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node::simulation {

struct Disk {
  // `mount` is a directory directly below the root.
  Disk(std::string mount, Time usual_sync_time);
  // Puts an empty disk in its place.
  void replace();

  const std::string path;
  std::shared_ptr<storage::SimulatedFileSystem> files;
  Time sync_time;    // the longest
  int failures = 0;  // While this is above 0, each operation fails with EIO.
  // While these are above 0, syncs wait, changes wait, and each change takes 300 ms.
  int hung_syncs = 0, hung_changes = 0, slow_changes = 0;
  // If above 0, the process freezes before so many more changes, and the threads that wait for the disk wake.
  int changes_until_freeze = 0;
  // If above 0, a single change fails with `error` after so many more.
  int changes_until_error = 0;
  int error = 0;
  int full_one_in = 0;  // If above 0, one in so many changes fails with ENOSPC.
};

// The disks must outlive the result. The first one also holds the paths outside of all mounts.
std::shared_ptr<storage::FileSystem> mount(std::vector<Disk*> disks);

}  // namespace barnabas::node::simulation
