#include "node/simulation/report.h"

#include <unistd.h>

#include <cinttypes>
#include <cstdio>
#include <map>
#include <vector>

#include "node/simulation/system/scheduler.h"

namespace barnabas::node::simulation {
namespace {

struct {
  std::string plan;
  bool shows_log = false;
  std::vector<std::pair<Time, std::string>> steps;
  std::map<std::string, int> reached;
  std::function<void(const std::string&)> show;
} report;

double as_seconds(Time time) {
  return std::chrono::duration<double>(time).count();
}

[[noreturn]] void end_program(int code) {
  std::printf("end %.3f s, %" PRId64 " turns, hash %016" PRIx64 "\n", as_seconds(scheduler().now()),
              scheduler().turns(), scheduler().hash());
  std::fflush(stdout);
  ::_exit(code);
}

}  // namespace

void begin_report(std::string plan, bool shows_log) {
  report.plan = std::move(plan);
  report.shows_log = shows_log;
}

bool shows_log() {
  return report.shows_log;
}

void before_violation(std::function<void(const std::string&)> show) {
  report.show = std::move(show);
}

void note_detail(std::string_view text) {
  if (!report.shows_log) return;
  std::printf("%9.4f [%d] %.*s\n", as_seconds(scheduler().now()), scheduler().process().host,
              static_cast<int>(text.size()), text.data());
}

void note_step(const std::string& text) {
  note_detail("STEP " + text);
  report.steps.emplace_back(scheduler().now(), text);
}

void reach(const std::string& counter) {
  ++report.reached[counter];
}

int times_reached(const std::string& counter) {
  return report.reached[counter];
}

void pass() {
  for (const auto& [counter, count] : report.reached) std::printf("reached %s %d\n", counter.c_str(), count);
  end_program(0);
}

void violate(std::string_view invariant, const std::string& text) {
  if (report.shows_log && report.show) std::exchange(report.show, nullptr)(text);
  std::printf("violated %s\n%s\n", concat(invariant, ": ", text).c_str(), report.plan.c_str());
  for (const auto& [time, step] : report.steps) std::printf("%9.3f s  %s\n", as_seconds(time), step.c_str());
  end_program(1);
}

}  // namespace barnabas::node::simulation
