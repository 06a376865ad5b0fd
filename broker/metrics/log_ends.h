// Finds the high watermarks or the start offsets of partitions, whichever broker leads them.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "client/sender.h"
#include "common/mutex.h"
#include "common/topic_partition.h"

namespace barnabas::broker {

// Sends requests only during ask(), which one thread at a time may call. Shared with the callbacks.
class LogEnds : public std::enable_shared_from_this<LogEnds> {
 public:
  using ByLeader = std::map<std::int32_t, std::set<TopicPartition>>;
  using Ends = std::map<TopicPartition, std::int64_t>;
  enum class Side : std::int8_t { kEnd = -1, kStart = -2 };  // the timestamps of ListOffsets

  explicit LogEnds(std::shared_ptr<client::Sender> brokers) : brokers_(std::move(brokers)) {}

  // Sends one ListOffsets to each leader, and blocks for up to `timeout`. Returns the ends that are known by
  // then. Skips a leader that has not answered an earlier call yet, so that it delays only one.
  Ends ask(const ByLeader& wanted, std::chrono::milliseconds timeout, Side side = Side::kEnd);

 private:
  void ask(std::int32_t leader, const std::set<TopicPartition>& partitions, Side side);

  const std::shared_ptr<client::Sender> brokers_;
  Mutex mutex_;
  Condition answered_;
  std::set<std::int32_t> awaited_ GUARDED_BY(mutex_);  // by the current call
  std::set<std::int32_t> late_ GUARDED_BY(mutex_);
  Ends ends_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
