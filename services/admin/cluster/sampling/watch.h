// Samples a cluster at intervals, and keeps its history.
#pragma once

#include <chrono>
#include <memory>

#include "common/mutex.h"
#include "services/admin/cluster/sampling/history.h"
#include "services/admin/service.h"

namespace barnabas::services::cluster {

// Samples from each look at the history until 360 intervals later. Waits on a timer of the sender, and
// samples on a thread that may block. Any thread. A service owns it.
class Watch : public std::enable_shared_from_this<Watch> {
 public:
  explicit Watch(ServiceParts parts) : parts_(std::move(parts)) {}

  // Also samples without a look, in a node only while that finds its cluster small.
  void begin();

  // These three are looks. See History.
  std::vector<HistoryPoint> points(const std::optional<std::string>& topic,
                                   const std::optional<std::string>& group);
  std::vector<HistoryPoint> lag_points(std::string_view group, const TopicPartition& partition);
  Trends trends();

  std::chrono::milliseconds interval() const { return parts_.history_interval; }

 private:
  void look();
  void wait(std::chrono::milliseconds delay, std::uint64_t round);
  void run(std::uint64_t round, Requester& requester);
  void take_sample(Requester& requester);

  const ServiceParts parts_;
  Mutex mutex_;
  History history_ GUARDED_BY(mutex_);
  Time wanted_until_ GUARDED_BY(mutex_);
  bool is_standing_ GUARDED_BY(mutex_) = false;  // see begin()
  bool is_sampling_ GUARDED_BY(mutex_) = false;
  std::uint64_t round_ GUARDED_BY(mutex_) = 0;  // the timers of earlier rounds do nothing
};

}  // namespace barnabas::services::cluster
