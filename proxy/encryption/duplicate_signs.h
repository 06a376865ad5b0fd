// What a connection knows for telling a broker's new appends from its duplicates, without reading the log.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>

#include "proxy/encryption/batch_search.h"

namespace barnabas::proxy {

// A lasting note of the connection. `sent_ms` is the proxy's monotonic time at which it has sent the records.
class DuplicateSigns {
 public:
  // With LogAppendTime, a duplicate has a time from before it was sent. The clocks differ, so this compares
  // with the appends that are known to be new.
  bool seems_old(std::int64_t append_time_ms, std::int64_t sent_ms) const {
    return sent_ms - append_time_ms > lag_ms_;
  }
  void note_append(std::int64_t append_time_ms, std::int64_t sent_ms) {
    lag_ms_ = std::max(lag_ms_, sent_ms - append_time_ms);
  }

  // Whether the last batch for this partition has failed, and has left pieces in the log.
  bool has_left_pieces(const SoughtBatch& batch) const {
    return !failed_.empty() && failed_.contains(key_of(batch));
  }
  void set_left_pieces(const SoughtBatch& batch, bool has_left) {
    if (failed_.size() == kMaxFailures) failed_.erase(failed_.begin());
    if (has_left)
      failed_.insert(key_of(batch));
    else if (!failed_.empty())
      failed_.erase(key_of(batch));
  }

 private:
  using Key = std::tuple<std::int64_t, std::int16_t, std::int32_t, std::string>;
  static constexpr std::size_t kMaxFailures = 10'000;
  static Key key_of(const SoughtBatch& batch) {
    return {batch.producer, batch.epoch, batch.partition, batch.topic};
  }

  std::int64_t lag_ms_ = INT64_MIN;
  std::set<Key> failed_;
};

}  // namespace barnabas::proxy
