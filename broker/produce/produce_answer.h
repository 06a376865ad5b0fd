// The response to a produce request, and its wait for commits.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/produce/produce_service.h"
#include "dispatch/requests_behind.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::broker {

using ProduceCall = dispatch::Call<protocol::ProduceRequest, protocol::ProduceResponse>;
using ProducedPartition = protocol::ProduceResponse::PartitionProduceResponse;

// Collects the results of a request's partitions. Used by one thread at a time, until send().
class ProduceAnswer {
 public:
  explicit ProduceAnswer(ProduceCall&& call) : call_(std::move(call)) {
    response_.responses.reserve(call_.request.topic_data.size());
  }

  const protocol::ProduceRequest& request() const { return call_.request; }
  // Returns an empty list with room for all partitions of the topic, so its entries keep their addresses.
  std::vector<ProducedPartition>& add_topic(const protocol::ProduceRequest::TopicProduceData& topic);
  void refuse(std::string_view topic, ProducedPartition& result, AppendRefusal&& refusal);
  // Delays the response until the records below `offset` are as safe as the request's acks demand.
  void wait_for(const std::shared_ptr<Partition>& partition, std::int64_t offset, ProducedPartition& result) {
    uncommitted_.push_back({partition, offset, &result});
  }
  // True only for the first call, because the doctor gets one report for a request.
  bool claim_report() { return !std::exchange(is_reported_, true); }
  // Responds now, or from the callback of the last commit. That callback does not need this object.
  void send(ProduceService& service, const ProduceSource& from);

 private:
  // A partition whose append is written but not yet committed.
  struct Uncommitted {
    std::shared_ptr<Partition> partition;
    std::int64_t offset = 0;  // exclusive
    ProducedPartition* result = nullptr;
  };

  void send_when_committed(ProduceService& service);
  void add_leaders(const ProduceService& service, const ProduceSource& from);

  ProduceCall call_;
  protocol::ProduceResponse response_;
  std::vector<Uncommitted> uncommitted_;
  std::string first_failure_;  // for acks=0
  bool is_reported_ = false;
};

inline AppendRefusal refusal_with(protocol::ErrorCode error, std::string message = {}) {
  return {error, std::move(message), {}};
}

// A response with the same error for every partition of the request.
protocol::ProduceResponse refuse_produce(const protocol::ProduceRequest& request, protocol::ErrorCode error);

}  // namespace barnabas::broker
