// What one producer writes to one partition in one epoch.
#pragma once

#include <deque>
#include <vector>

#include "node/simulation/clients/client.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::node::simulation {

class Stream {
 public:
  struct Batch {
    Buffer bytes;
    std::vector<Sent*> records;
    Time sent_at{};
  };

  Stream(History& history, Partition partition, std::int64_t producer_id, std::int16_t epoch);

  const Partition& partition() const { return partition_; }
  Batch next_batch(Transaction* transaction = nullptr);
  protocol::ProduceRequest request_for(Batch& batch) const;
  // Throws unless the response acknowledges the batch. `is_oldest`: all earlier ones are acknowledged.
  void settle(const Batch& batch, const protocol::ProduceResponse& response, int node, bool is_oldest);

 private:
  History& history_;
  const Partition partition_;
  Ledger& ledger_;
  const std::int64_t producer_id_;
  const std::int16_t epoch_;
  std::int32_t sequence_ = 0;
  Time known_at_ = scheduler().now();  // the time in the last acknowledged batch
};

bool is_about_sequence(ErrorCode code);

}  // namespace barnabas::node::simulation
