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
// `wanted_bytes`, or the `divisor`th part of the process's memory limit if that is less.
std::int64_t within_memory_limit(std::int64_t wanted_bytes, std::int64_t divisor);

}  // namespace barnabas
