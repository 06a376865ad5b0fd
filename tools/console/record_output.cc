#include "tools/console/record_output.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>

#include "tools/framework/stop_signal.h"

namespace barnabas::tools {

RecordOutput::RecordOutput() {
  std::signal(SIGPIPE, SIG_IGN);
}

bool RecordOutput::flush() {
  constexpr int kWaitMs = 100;
  std::string_view rest = text_;
  auto progressed = std::chrono::steady_clock::now();
  while (!rest.empty() && !stop_is_overdue(progressed)) {
    pollfd output{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&output, 1, kWaitMs) <= 0) continue;
    // A larger write can block, and no second signal may come to interrupt it.
    const std::size_t size = stop_signal() == 0 ? rest.size() : std::min<std::size_t>(rest.size(), PIPE_BUF);
    const ssize_t written = ::write(STDOUT_FILENO, rest.data(), size);
    if (written < 0 && errno != EINTR && errno != EAGAIN) break;
    if (written <= 0) continue;
    rest.remove_prefix(static_cast<std::size_t>(written));
    progressed = std::chrono::steady_clock::now();
  }
  const bool is_complete = rest.empty();
  text_.clear();
  return is_complete;
}

}  // namespace barnabas::tools
