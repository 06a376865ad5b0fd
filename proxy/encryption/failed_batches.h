// The failed batches of a connection's transactional producer.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "proxy/encryption/batch_search.h"
#include "records/sequences.h"

namespace barnabas::proxy {

// A lasting note of the connection. It knows only the producer's latest epoch.
class FailedBatches {
 public:
  // Returns false if the client must not get this answer. librdkafka takes a success for that of all earlier
  // batches, although an aborted transaction may have filled their sequences.
  bool note_answer(const SoughtBatch& batch, bool is_stored) {
    follow(batch);
    const auto first = sequences_.try_emplace({batch.topic, batch.partition}, batch.sequence).first;
    if (!is_stored) return sequences_.size() <= kMaxPartitions;
    return records::sequence_distance(sequences_.extract(first).mapped(), batch.sequence) <= 0;
  }
  // All later batches of the epoch must fail, too.
  void demand_abort(const SoughtBatch& batch) {
    follow(batch);
    demands_abort_ = true;
  }
  bool demands_abort(const SoughtBatch& batch) const {
    return demands_abort_ && batch.producer == producer_ && batch.epoch == epoch_;
  }

 private:
  static constexpr std::size_t kMaxPartitions = 100'000;

  void follow(const SoughtBatch& batch) {
    if (batch.producer == producer_ && batch.epoch == epoch_) return;
    *this = {};
    producer_ = batch.producer;
    epoch_ = batch.epoch;
  }

  std::int64_t producer_ = -1;
  std::int16_t epoch_ = -1;
  bool demands_abort_ = false;
  std::map<std::tuple<std::string, std::int32_t>, std::int32_t> sequences_;  // of each partition's first one
};

}  // namespace barnabas::proxy
