#include "node/health/health_watch.h"

#include <algorithm>
#include <utility>

#include "broker/configs/component_settings.h"
#include "common/contains.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "node/node.h"

namespace barnabas::node {
namespace {

const Logger health_watch_logger("node.Health");

constexpr std::chrono::seconds kBetweenHealthSamples(1);
constexpr std::chrono::seconds kBetweenLooksForPeers(10);
// They outlast the election of another controller, which then has measurements at once.
constexpr int kProbesAfterSuspicion = 10;

}  // namespace

HealthWatch::HealthWatch(Node& node, TimedFileSystem& files, std::function<void()> sever_clients)
    : node_(node),
      files_(files),
      sever_clients_(std::move(sever_clients)),
      is_aside_(node.parts().environment.metrics.gauge(
          "barnabas_node_set_aside", "1 while the controller has set this broker aside as sick.")) {}

void HealthWatch::start() {
  const auto image = node_.metadata().get();
  const auto is_other = [this](const auto& one) { return one.first != node_.node_id(); };
  if (std::ranges::any_of(image->brokers(), is_other) || std::ranges::any_of(image->controllers(), is_other))
    return checks_.within({});
  // The nodes of a new cluster register one after the other.
  const bool is_new =
      looks_++ < kBetweenLooksForPeers / kBetweenHealthSamples && node_.has_other_controllers();
  node_.parts().environment.scheduler.after(is_new ? kBetweenHealthSamples : kBetweenLooksForPeers,
                                            [this] { start(); });
}

void HealthWatch::stop() {
  probes_.stop();  // While this hangs, the checks must still send the clients away.
  checks_.stop();
}

std::string HealthWatch::trouble() const {
  const MutexLock lock(mutex_);
  if (trouble_) return *trouble_;
  return files_.hangs() ? "The node cannot work, because its disk hangs." : "";
}

int HealthWatch::check_threads() {
  network::IoThreads& threads = node_.parts().environment.scheduler;
  int longest = 0;
  for (std::size_t i = 0; i < threads.size(); ++i) {
    if (i == thread_waits_.size()) thread_waits_.emplace_back(0);
    const int waits = thread_waits_[i]++;
    if (waits == 0) threads.post(i, [&own = thread_waits_[i]] { own = 0; });
    longest = std::max(longest, waits);
  }
  return longest;
}

// Does what a producer waits for.
void HealthWatch::probe() {
  const bool is_broker = node_.metadata().get()->broker(node_.node_id()) != nullptr;
  const bool syncs = !is_broker || broker::flushes_in_groups(*node_.parts().configs.layers());
  std::int64_t longest_ms = 0;
  const std::vector<std::string> offline = node_.parts().logs.log_dirs().offline_paths();
  const auto& logs = node_.parts().logs;
  for (const std::string& directory :
       is_broker ? logs.directories() : std::vector{logs.metadata_directory()}) {
    if (contains(offline, directory)) continue;  // It may hang, but no client waits for it.
    longest_ms = std::max<std::int64_t>(longest_ms, files_.probe(directory, syncs).count());
  }
  probe_ms_ = static_cast<std::int32_t>(std::min<std::int64_t>(longest_ms, INT32_MAX));
  probe_waits_ = 0;
}

Symptoms::Sample HealthWatch::take_sample() {
  const auto oldest = files_.oldest_call();
  call_waits_ = oldest && oldest == oldest_call_ ? call_waits_ + 1 : 0;
  oldest_call_ = oldest;
  Symptoms::Sample sample{
      .call_waits = call_waits_, .thread_waits = check_threads(), .verdict_waits = verdict_waits_};
  if (files_.take_slow_call()) {
    // The controller must know of the suspicion before this node drops its followers.
    if (probes_left_ == 0 && oldest) probe_ms_ = controller::kSuspectDelayMs;
    probes_left_ = kProbesAfterSuspicion;
  }
  if (probes_left_ == 0) {
    probe_ms_ = -1;
    return sample;
  }
  --probes_left_;
  sample.probe_waits = probe_waits_++;
  sample.probe_ms = probe_ms_;
  if (sample.probe_waits == 0) probes_.run([this] { probe(); });
  return sample;
}

void HealthWatch::check() {
  symptoms_.add(take_sample());
  // The vitals would not do: a heartbeat may need the stuck thread.
  node_.controller().set_stuck_thread(symptoms_.has_stuck_thread());
  controller::HealthVerdict verdict = node_.exchange_vitals({symptoms_.delay_ms(), symptoms_.ailment()});
  verdict_waits_ = verdict.should_probe ? 0 : verdict_waits_ + 1;
  if (!verdict.should_probe && symptoms_.outlives_verdict()) verdict.set_aside_for.clear();
  if (verdict.should_probe) probes_left_ = kProbesAfterSuspicion;
  const auto image = node_.metadata().get();
  const auto can_take_over = [this](const auto& one) {
    return one.first != node_.node_id() && one.second->active();
  };
  if (symptoms_.strands_clients(!verdict.set_aside_for.empty() || !image->broker_active(node_.node_id())) &&
      std::ranges::any_of(image->brokers(), can_take_over))
    sever_clients_();
  show(verdict.set_aside_for);
  checks_.within(kBetweenHealthSamples);
}

void HealthWatch::show(const std::string& set_aside_for) {
  is_aside_->set(set_aside_for.empty() ? 0 : 1);
  std::string now;
  if (!set_aside_for.empty())
    now = concat("The node is set aside, because ", set_aside_for, ".");
  else if (symptoms_.is_grave())
    now = concat("The node cannot work, because ", symptoms_.ailment(), ".");
  {
    const MutexLock lock(mutex_);
    if (std::exchange(trouble_, now).value_or("") == now) return;
  }
  if (now.empty())
    health_watch_logger.info("The node has recovered");
  else
    health_watch_logger.warn(now, " It returns by itself when that has ended");
}

}  // namespace barnabas::node
