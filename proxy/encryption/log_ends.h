// The sequences at which a connection's producer is known to end in each log.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <tuple>

#include "proxy/encryption/batch_search.h"

namespace barnabas::proxy {

// A lasting note of the connection. Records that continue an append cannot be duplicates, and need no check.
class LogEnds {
 public:
  // Whether the records continue the last append. Forgets that append, since they may fail. `is_stamped` says
  // that the answer has an append time.
  bool take(const SoughtBatch& records, bool is_stamped) {
    const auto found = ends_.extract({records.topic, records.partition});
    if (!found) return false;
    const End& end = found.mapped();
    return end.producer == records.producer && end.epoch == records.epoch &&
           end.sequence == records.sequence && end.is_stamped == is_stamped &&
           std::chrono::steady_clock::now() < end.noted + kLife;
  }
  void note_append(const SoughtBatch& records, bool is_stamped) {
    if (ends_.size() == kMaxPartitions) ends_.clear();
    ends_[{records.topic, records.partition}] = {records.producer, records.epoch,
                                                 sequence_after(records.sequence, records.count), is_stamped,
                                                 std::chrono::steady_clock::now()};
  }

 private:
  struct End {
    std::int64_t producer = -1;
    std::int16_t epoch = -1;
    std::int32_t sequence = -1;  // the next one
    bool is_stamped = false;
    std::chrono::steady_clock::time_point noted;
  };
  static constexpr std::size_t kMaxPartitions = 100'000;
  // During a longer pause, the producer may have written to another leader.
  static constexpr std::chrono::seconds kLife{2};

  std::map<std::tuple<std::string, std::int32_t>, End> ends_;
};

}  // namespace barnabas::proxy
