// The clock and the file system that a server is given.
#pragma once

#include <memory>

#include "common/clock.h"
#include "storage/files/posix_file_system.h"

namespace barnabas::node {

// By default those of the operating system. docs/architecture.md lists what a server does without them.
struct Machine {
  std::shared_ptr<const Clock> clock = std::make_shared<SystemClock>();
  std::shared_ptr<storage::FileSystem> files = storage::posix_file_system();
};

}  // namespace barnabas::node
