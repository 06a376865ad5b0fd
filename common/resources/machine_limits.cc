#include "common/resources/machine_limits.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>
#include <vector>

#include "common/strings/text.h"

namespace barnabas {
namespace {

// The first two words of a file as numbers; 0 for a missing one and for "max".
std::pair<std::int64_t, std::int64_t> numbers_in(const std::string& path) {
  std::string first, second;
  std::ifstream(path) >> first >> second;
  return {parse_number<std::int64_t>(first).value_or(0), parse_number<std::int64_t>(second).value_or(0)};
}

void note_memory(std::int64_t bytes, MachineLimits& limits) {
  // Version 1 shows "no limit" as the largest number of whole pages.
  constexpr std::int64_t kUnlimitedBytes = std::int64_t{1} << 62;
  if (bytes > 0 && bytes < kUnlimitedBytes)
    limits.memory_bytes = std::min(limits.memory_bytes.value_or(bytes), bytes);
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
  // Above memory.high the kernel kills nothing, but it stalls a process whose memory it cannot reclaim.
  for (const char* const name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
    note_memory(numbers_in(folder + name).first, limits);
  // Only version 1 tells the limit of the parents that a container does not see.
  std::ifstream statistics(folder + "/memory.stat");
  for (std::string name, value; statistics >> name >> value;)
    if (name == "hierarchical_memory_limit")
      note_memory(parse_number<std::int64_t>(value).value_or(0), limits);
}

// The kernel writes spaces and backslashes in the paths of mounts as a backslash and three octal digits.
std::string unescaped_path(std::string path) {
  for (std::size_t at = path.find('\\'); at != std::string::npos; at = path.find('\\', at + 1))
    path.replace(at, 4, 1, static_cast<char>(std::strtol(path.substr(at + 1, 3).c_str(), nullptr, 8)));
  return path;
}

struct GroupMount {
  std::string group;  // the one that appears at `folder`
  std::string folder;
  std::vector<std::string> controllers;  // among other options; only "" for version 2
};

std::vector<GroupMount> group_mounts(const std::string& root) {
  std::vector<GroupMount> mounts;
  std::ifstream file(root + "/proc/self/mountinfo");
  // A line is ID PARENT DEVICE ROOT FOLDER OPTIONS [TAG...] - TYPE SOURCE OPTIONS.
  for (std::string line; std::getline(file, line);) {
    const std::vector<std::string> words = split(line, ' ');
    if (words.size() < 10) continue;
    const std::string& type = words[words.size() - 3];
    if (type != "cgroup" && type != "cgroup2") continue;
    mounts.push_back(
        {.group = unescaped_path(words[3]),
         .folder = root + unescaped_path(words[4]),
         .controllers = type == "cgroup" ? split(words.back(), ',') : std::vector<std::string>(1)});
  }
  return mounts;
}

// The way from the mounted group down to `group`, such as "/a/b"; nothing if `group` is not below it. Both
// start at the root of the process's namespace, so they begin with "/.." if they are outside of that.
std::optional<std::string> way_down(const std::string& mounted, const std::string& group) {
  const std::string top = mounted == "/" ? "" : mounted;
  if ((group + "/").starts_with(top + "/")) {
    std::string way = group.substr(top.size());
    return (way + "/").starts_with("/../") ? std::nullopt : std::optional(std::move(way));
  }
  // The mount shows a parent of the namespace. Its limits apply, but the names in between are unknown.
  return top.ends_with("/..") ? std::optional(std::string()) : std::nullopt;
}

const MachineLimits& own_limits() {
  static const MachineLimits limits = read_control_groups("");
  return limits;
}

}  // namespace

MachineLimits read_control_groups(const std::string& root) {
  MachineLimits limits;
  const std::vector<GroupMount> mounts = group_mounts(root);
  std::ifstream groups(root + "/proc/self/cgroup");
  // A line is NUMBER:CONTROLLERS:PATH; version 2 has no controllers.
  for (std::string line; std::getline(groups, line);) {
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    // A controller belongs to one hierarchy, so the first one identifies the mounts.
    const std::string controller = line.substr(first + 1, line.find_first_of(",:", first + 1) - first - 1);
    for (const GroupMount& mount : mounts) {
      auto way = way_down(mount.group, line.substr(second + 1));
      if (!way || std::ranges::count(mount.controllers, controller) == 0) continue;
      for (;; way->resize(way->rfind('/'))) {
        note_limits(mount.folder + *way, limits);
        if (way->empty()) break;
      }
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
