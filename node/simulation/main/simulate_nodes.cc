// simulate_nodes SEED [--log]: runs one round. dev.d/simulate_nodes.py runs many.
#include <sched.h>
#include <signal.h>
#include <sys/resource.h>

#include <cstdio>
#include <cstring>

#include "node/simulation/report.h"
#include "node/simulation/round.h"
#include "node/simulation/system/scheduler.h"

namespace barnabas::node::simulation {
namespace {

void set_limit(int resource, rlim_t most) {
  rlimit limit{};
  ::getrlimit(resource, &limit);
  limit.rlim_cur = most;
  ::setrlimit(resource, &limit);
}

// The nodes size their pools and caches by the machine.
void level_machine(const Plan& plan) {
  cpu_set_t own{};
  CPU_SET(::sched_getcpu(), &own);
  ::sched_setaffinity(0, sizeof own, &own);
  set_limit(RLIMIT_NOFILE, static_cast<rlim_t>(plan.open_files));
}

void report_signals() {
  set_limit(RLIMIT_CPU, 60);
  for (const int fatal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGXCPU})
    ::signal(fatal, [](int number) {
      violate("nodes_keep_running", concat("host ", scheduler().process().host, ": ", ::strsignal(number)));
    });
}

}  // namespace
}  // namespace barnabas::node::simulation

int main(int count, char** arguments) {
  using namespace barnabas::node::simulation;
  const auto seed = barnabas::parse_number<std::uint64_t>(count > 1 ? arguments[1] : "");
  const bool shows_log = count == 3 && std::string_view(arguments[2]) == "--log";
  if (!seed || (count > 2 && !shows_log)) {
    std::fputs("usage: simulate_nodes SEED [--log]\n", stderr);
    return 2;
  }
  const Plan plan(*seed);
  level_machine(plan);
  Scheduler turns(*seed, plan.interruption_odds, plan.longest_rest);
  begin_report(plan.to_string(), shows_log);
  report_signals();
  run_round(plan);
}
