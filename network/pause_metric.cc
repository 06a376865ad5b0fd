#include "network/pause_metric.h"

#include "common/monitoring/metrics.h"
#include "common/strings/text.h"
#include "network/event_loop.h"
#include "network/io_threads.h"

namespace barnabas::network {

PauseMetric::PauseMetric(const IoThreads& threads) : threads_(threads) {
  const MutexLock lock(mutex_);
  measure_new_threads();
}

void PauseMetric::measure_new_threads() {
  while (pauses_.size() < threads_.size())
    pauses_.push_back(threads_.shared_loop(pauses_.size())->measure_pauses());
}

void PauseMetric::write(MetricsWriter& writer) {
  const MutexLock lock(mutex_);
  measure_new_threads();
  for (std::size_t index = 0; index < pauses_.size(); ++index)
    writer.average_and_max("barnabas_io_thread_pause_seconds",
                           "Time until a busy I/O thread polls its sockets again.",
                           {{"thread", concat(index)}}, *pauses_[index]);
}

}  // namespace barnabas::network
