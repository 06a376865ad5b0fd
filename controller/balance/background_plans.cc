#include "controller/balance/background_plans.h"

#include <chrono>

#include "common/strings/joined.h"

namespace barnabas::controller::balance {

namespace {

constexpr std::size_t kPartitionsOfLongPlan = 5'000;
constexpr std::int64_t kKeepPlanMs = 15'000;

std::string key_of_plan(const Situation& now) {
  std::string key = joined(now.usable);
  for (const Intent& intent : now.intents)
    key += concat(intent.is_automatic ? " auto " : " user ", intent.key(), " ", intent.factor);
  return key;
}

}  // namespace

bool BackgroundPlans::poll(std::int64_t now_ms) {
  bool runs = false;
  for (auto& [key, job] : jobs_) {
    if (job.plan.wait_for(std::chrono::seconds(0)) == std::future_status::ready) continue;
    job.running_ms = now_ms;
    runs = true;
  }
  std::erase_if(jobs_, [now_ms](const auto& job) { return now_ms - job.second.running_ms > kKeepPlanMs; });
  return runs;
}

bool BackgroundPlans::prepare(const Situation& now, std::int64_t now_ms) {
  if (now.image->partition_count() < kPartitionsOfLongPlan) return true;
  if (poll(now_ms)) return false;
  const std::string key = key_of_plan(now);
  if (jobs_.contains(key)) return true;
  auto plan = [image = now.image, settings = now.settings, survey = now.survey, node = now.controller,
               intents = now.intents,
               usable = now.usable] { return plan_moves({image, settings, survey, node, intents, usable}); };
  jobs_.emplace(key, Job{std::async(std::launch::async, std::move(plan)), now_ms});
  return false;
}

PlannedMoves BackgroundPlans::take(const Situation& now) {
  const auto job = jobs_.extract(key_of_plan(now));
  return job ? job.mapped().plan.get() : plan_moves(now);
}

}  // namespace barnabas::controller::balance
