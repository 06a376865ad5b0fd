#include "common/resources/machine_limits.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include "common/strings/text.h"

namespace barnabas {
namespace {

// The first two words of a file as numbers; 0 for a missing one and for "max".
std::pair<std::int64_t, std::int64_t> numbers_in(const std::string& path) {
  std::string first, second;
  std::ifstream(path) >> first >> second;
  return {parse_number<std::int64_t>(first).value_or(0), parse_number<std::int64_t>(second).value_or(0)};
}

void note_limits(const std::string& folder, MachineLimits& limits) {
  auto [quota, period] = numbers_in(folder + "/cpu.max");
  if (period == 0) {
    quota = numbers_in(folder + "/cpu.cfs_quota_us").first;
    period = numbers_in(folder + "/cpu.cfs_period_us").first;
  }
  if (quota > 0 && period > 0) {
    const auto processors = static_cast<std::size_t>((quota - 1) / period + 1);
    limits.processors = std::min(limits.processors.value_or(processors), processors);
  }
  for (const char* const name : {"/memory.max", "/memory.limit_in_bytes"})
    if (const std::int64_t bytes = numbers_in(folder + name).first; bytes > 0)
      limits.memory_bytes = std::min(limits.memory_bytes.value_or(bytes), bytes);
}

const MachineLimits& own_limits() {
  static const MachineLimits limits = read_control_groups("");
  return limits;
}

}  // namespace

MachineLimits read_control_groups(const std::string& root) {
  MachineLimits limits;
  std::ifstream groups(root + "/proc/self/cgroup");
  // A line is NUMBER:CONTROLLERS:PATH; version 2 has no controllers.
  for (std::string line; std::getline(groups, line);) {
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    if (!controllers.empty() && !controllers.contains("cpu") && !controllers.contains("memory")) continue;
    // In a container the path may be that of the host, and the mount is the group itself: the last round.
    for (std::string path = line.substr(second + 1);; path.resize(path.rfind('/'))) {
      note_limits(concat(root, "/sys/fs/cgroup/", controllers, path), limits);
      if (!path.contains('/')) break;
    }
  }
  return limits;
}

std::size_t usable_processors() {
  cpu_set_t allowed;
  const std::size_t present = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                                  ? static_cast<std::size_t>(CPU_COUNT(&allowed))
                                  : std::thread::hardware_concurrency();
  return std::max<std::size_t>(1, std::min(present, own_limits().processors.value_or(present)));
}

std::optional<std::int64_t> memory_limit() {
  return own_limits().memory_bytes;
}

std::int64_t anonymous_memory_bytes() {
  std::int64_t mapped = 0, resident = 0, of_files = 0;
  static std::atomic<int> file = -1;
  if (file < 0) file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  char text[128] = {};
  if (::pread(file, text, sizeof text - 1, 0) > 0) std::istringstream(text) >> mapped >> resident >> of_files;
  return (resident - of_files) * ::sysconf(_SC_PAGESIZE);
}

}  // namespace barnabas
