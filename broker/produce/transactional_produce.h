// Verification of the transactional batches of a Produce request (KIP-98, KIP-890).
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "broker/partition/partition_manager.h"
#include "broker/partition/transaction_verifier.h"
#include "common/result.h"
#include "protocol/messages/produce_request.h"

namespace barnabas::broker {

// Reads only the header of each partition's first batch.
bool has_transactional_batches(const protocol::ProduceRequest& request);

// The transactional partitions of a request and the coordinator's verdict on each.
struct TransactionalWrites {
  struct Place {
    std::size_t topic = 0;
    std::size_t partition = 0;
    auto operator<=>(const Place&) const = default;
  };
  TransactionVerifier::Question question;
  std::vector<TransactionVerifier::Write> writes;
  std::vector<std::size_t> asked;  // indexes into `places`, one for each of `writes`
  std::vector<Place> places;       // in ascending order
  // One for each place. A partition that is not on this broker gets its error before the coordinator is
  // asked: if the partition appears in the meantime, its write is still rejected, because it was not
  // verified.
  std::vector<TransactionVerifier::Verdict> verdicts;

  void take(std::vector<TransactionVerifier::Verdict>&& answered);  // verdicts on `writes`
  // Returns the coordinator's verdict on the partition, or null if no verification was needed.
  const TransactionVerifier::Verdict* verdict_at(Place place) const;
};

// Why the client may not write to a topic of the request; NONE if it may.
using TopicRefusal = std::function<protocol::ErrorCode(const protocol::ProduceRequest::TopicProduceData&)>;

// An error applies to the whole request: TRANSACTIONAL_ID_AUTHORIZATION_FAILED without a transactional id,
// INVALID_PRODUCER_ID_MAPPING for batches of more than one producer. The coordinator is not asked about
// topics with a refusal.
Result<TransactionalWrites, protocol::ErrorCode> transactional_writes(const protocol::ProduceRequest& request,
                                                                      std::int16_t api_version,
                                                                      const PartitionManager& partitions,
                                                                      const TopicRefusal& refusal_of);

// Converts a verdict to an error that the producer can handle: some errors are replaced by retriable ones.
AppendRefusal refusal_of(protocol::ErrorCode verdict, TransactionSupport support);

}  // namespace barnabas::broker
