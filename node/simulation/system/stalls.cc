#include "node/simulation/system/stalls.h"

#include <map>
#include <set>

#include "node/simulation/report.h"
#include "node/simulation/system/scheduler.h"

namespace barnabas::node::simulation {
namespace {

// By the numbers of the threads.
struct ThreadStates {
  std::set<int> serving, syncing;
  std::map<int, std::pair<const int*, const Process*>> waiting;
};

ThreadStates& thread_states() {
  static ThreadStates states;
  return states;
}

void check_waits() {
  const auto& [serving, syncing, waiting] = thread_states();
  for (const auto& [waiter, awaited] : waiting) {
    if (!serving.contains(waiter) || awaited.second != &scheduler().process()) continue;
    int holder = *awaited.first;
    for (std::size_t step = 0; step < waiting.size() && waiting.contains(holder); ++step)
      holder = *waiting.at(holder).first;
    if (syncing.contains(holder))
      violate("sockets_wait_for_no_sync", concat("I/O thread ", waiter, " of node ", awaited.second->host,
                                                 " waits for the sync of thread ", holder));
  }
}

}  // namespace

void note_serving_sockets() {
  if (scheduler().process().host != kClientHost) thread_states().serving.insert(scheduler().thread_number());
}

void note_syncing(bool is_syncing) {
  const int self = scheduler().thread_number();
  if (!is_syncing) return void(thread_states().syncing.erase(self));
  if (thread_states().serving.contains(self))
    violate("sockets_wait_for_no_sync",
            concat("I/O thread ", self, " of node ", scheduler().process().host, " syncs"));
  thread_states().syncing.insert(self);
  check_waits();
}

void note_awaited_lock(const int* holder) {
  const int self = scheduler().thread_number();
  if (holder == nullptr) return void(thread_states().waiting.erase(self));
  thread_states().waiting[self] = {holder, &scheduler().process()};
  check_waits();
}

}  // namespace barnabas::node::simulation
