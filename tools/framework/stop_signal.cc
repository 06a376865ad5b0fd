#include "tools/framework/stop_signal.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>

namespace barnabas::tools {
namespace {

// Lock-free, so that the handler may write them.
std::atomic<int> received = 0;
std::atomic<std::chrono::steady_clock::time_point> received_at;
static_assert(decltype(received_at)::is_always_lock_free);

constexpr int kSignalBase = 128;
constexpr std::chrono::seconds kStopTime{2};

void handle_stop_signals(void (*handler)(int)) {
  struct sigaction action = {};  // without SA_RESTART, read() returns
  action.sa_handler = handler;
  for (const int signal : {SIGINT, SIGTERM}) ::sigaction(signal, &action, nullptr);
}

}  // namespace

void end_at_stop_signals() {
  if (::getpid() == 1) handle_stop_signals([](int signal) { ::_exit(kSignalBase + signal); });
}

void catch_stop_signals() {
  handle_stop_signals([](int signal) {
    if (received != 0) ::_exit(kSignalBase + signal);
    received_at = std::chrono::steady_clock::now();
    received = signal;
  });
}

int stop_signal() {
  return received;
}

int stop_code() {
  return received == 0 ? 0 : kSignalBase + received;
}

bool stop_is_overdue(std::chrono::steady_clock::time_point since) {
  return received != 0 && std::chrono::steady_clock::now() - std::max(since, received_at.load()) > kStopTime;
}

}  // namespace barnabas::tools
