// The metric of the pauses of I/O threads.
#pragma once

#include <memory>
#include <vector>

#include "common/mutex.h"

namespace barnabas {
class MetricsWriter;
class Summary;
}  // namespace barnabas

namespace barnabas::network {

class IoThreads;

// Measures from its construction on, and later threads from the next write() on. Thread-safe.
class PauseMetric {
 public:
  explicit PauseMetric(const IoThreads& threads);  // which must outlive it

  void write(MetricsWriter& writer);

 private:
  void measure_new_threads() REQUIRES(mutex_);

  const IoThreads& threads_;
  Mutex mutex_;
  std::vector<std::shared_ptr<const Summary>> pauses_ GUARDED_BY(mutex_);  // by thread
};

}  // namespace barnabas::network
