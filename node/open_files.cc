#include "node/open_files.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <limits>

namespace barnabas::node {
namespace {

constexpr std::int64_t kMaxLogs = 8000;
constexpr std::int64_t kResponsesEnough = 512;  // from here on, their share grows more slowly
constexpr std::int64_t kHttpEnough = 2500;
constexpr std::int64_t kPlenty = 24'000;  // from here on, the connections can spare the share of HTTP
constexpr std::int64_t kMaxRest = 1000;
constexpr rlim_t kTableSize = 16'384;

}  // namespace

void raise_open_files_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &files);
  // When a process with several threads doubles its table of descriptors, the kernel makes the caller wait
  // for tens of milliseconds. With one thread it costs nothing.
  const int any = ::open("/", O_PATH | O_CLOEXEC);
  if (any < 0) return;
  const int high = ::fcntl(any, F_DUPFD_CLOEXEC, static_cast<int>(std::min(files.rlim_cur, kTableSize) - 1));
  if (high >= 0) ::close(high);
  ::close(any);
}

OpenFilesShares share_open_files(std::int64_t limit) {
  if (limit <= 0) limit = std::numeric_limits<std::int64_t>::max();
  const std::int64_t responses = std::max(limit / 32, std::min(limit / 8, kResponsesEnough));
  const std::int64_t http = std::min(limit / 8, kHttpEnough);
  // A log opens its files again when it needs them, but a refused client fails.
  const std::int64_t logs = std::max<std::int64_t>(
      1, std::min(limit / 2 - responses, kMaxLogs) - std::clamp<std::int64_t>(kPlenty - limit, 0, http));
  const std::int64_t rest = std::min(limit / 8, kMaxRest);
  return {.logs = static_cast<std::size_t>(logs),
          .responses = static_cast<std::size_t>(responses),
          .http = static_cast<std::size_t>(http),
          .connections = std::max<std::int64_t>(1, limit - logs - responses - http - rest)};
}

}  // namespace barnabas::node
