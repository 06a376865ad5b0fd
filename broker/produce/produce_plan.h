// Decides which batches of produce requests go to which partition.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "broker/produce/produce_answer.h"
#include "broker/produce/produce_service.h"
#include "broker/produce/transactional_produce.h"

namespace barnabas::broker {

// The data of a request for one partition. The pointers lead into the answers of the plan.
struct PlannedWrite {
  std::shared_ptr<Partition> partition;
  ByteView payload;
  std::optional<storage::VerificationGuard> guard;
  ProduceAnswer* answer = nullptr;
  ProducedPartition* result = nullptr;
  const protocol::ProduceRequest::TopicProduceData* topic = nullptr;
  bool is_new = false;  // has added records to the log
};

// Has a write for each permitted batch, and an answer for each request, with the refusals of the other
// batches. Used by one thread at a time. `service` and `from` must outlive it.
class ProducePlan {
 public:
  // All calls must be from one connection, in request order, with the same version and acks. `transactional`
  // contains the verdicts for the only call if it has transactional batches; otherwise it is null.
  ProducePlan(const ProduceService& service, const ProduceSource& from, std::vector<ProduceCall>&& calls,
              const TransactionalWrites* transactional);
  ProducePlan(const ProducePlan&) = delete;

  // The writes of several requests to one partition are adjacent, in request order.
  std::span<PlannedWrite> writes() { return writes_; }
  std::span<ProduceAnswer> answers() { return answers_; }

 private:
  void plan_request(ProduceAnswer& answer, const TransactionalWrites* transactional);
  std::optional<AppendRefusal> plan_write(PlannedWrite& write, const TransactionalWrites* transactional,
                                          TransactionalWrites::Place place) const;

  const ProduceService& service_;
  const ProduceSource& from_;
  std::vector<PlannedWrite> writes_;
  std::vector<ProduceAnswer> answers_;
};

// Why the client may not write to the topic; NONE if it may.
protocol::ErrorCode write_refusal(const ProduceService& service, const Access& access,
                                  const protocol::ProduceRequest::TopicProduceData& topic,
                                  Audit audit = Audit::kAll);

// Validates the payload. As in Kafka, this happens before the checks of acks and of the log.
std::optional<AppendRefusal> payload_fault(const Partition& partition, ByteView payload,
                                           std::int16_t version);

}  // namespace barnabas::broker
