// The processors and the memory that this process may use, also in a container.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace barnabas {

struct MachineLimits {
  std::optional<std::size_t> processors;  // a quota of CPU time, rounded up
  std::optional<std::int64_t> memory_bytes;
};

// The lowest limits of the process's control groups (version 1 or 2) and their parents. `root` is put before
// /proc and /sys.
MachineLimits read_control_groups(const std::string& root);

// At least 1: the processors that the process may run on, or its quota if that is lower.
std::size_t usable_processors();
// Parts of the program take their limits from common/resources/memory_shares.h.
std::optional<std::int64_t> memory_limit();
// The memory of the process that no file backs, so that the kernel cannot reclaim it; 0 if it is unknown.
std::int64_t anonymous_memory_bytes();

}  // namespace barnabas
