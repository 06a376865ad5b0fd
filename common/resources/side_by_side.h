// Lets several threads share one piece of work.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <system_error>
#include <thread>
#include <vector>

namespace barnabas {

// Calls `work` on this thread and on further ones, up to `threads` in all, and waits for them. The system may
// refuse threads, so one call must be able to do all the work.
void run_side_by_side(std::size_t threads, const auto& work) {
  std::vector<std::jthread> helpers;
  try {
    while (helpers.size() + 1 < threads) helpers.emplace_back(work);
  } catch (const std::system_error&) {
    return work();
  }
  work();
}

// Calls `work` once with each index below `count`.
void for_each_side_by_side(std::size_t count, std::size_t threads, const auto& work) {
  std::atomic<std::size_t> next = 0;
  run_side_by_side(std::min(count, threads), [&] {
    for (std::size_t i = next++; i < count; i = next++) work(i);
  });
}

}  // namespace barnabas
