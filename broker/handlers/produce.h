// Produce (0): appends record batches to the partitions that this broker leads.
#pragma once

#include <memory>

#include "broker/handlers/expected_retries.h"
#include "broker/leader_hints.h"
#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/topic_traffic.h"
#include "broker/partition/transaction_verifier.h"
#include "common/clock.h"
#include "common/metrics.h"
#include "common/scheduler.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::broker {

inline constexpr std::int16_t kFirstProduceWithTopicIds = 13;

// The shared dependencies of all produce requests. The referenced objects must outlive the requests.
struct ProduceService {
  PartitionManager& partitions;
  const Clock& clock;
  TopicTraffic& traffic;
  TransactionVerifier& verifier;
  Scheduler* pool = nullptr;  // runs slow validations of batches; null: the connection's thread runs them
  std::shared_ptr<Gauge> waiting =
      std::make_shared<Gauge>();            // number of produce requests that currently wait for their commit
  const LeaderHints* leaders = nullptr;     // null: there are no other brokers
  const MetadataCache* metadata = nullptr;  // names the topics that clients identify by id, for their ACLs
  std::int64_t first_producer_id = 0;       // lower ones are from before a reset by the test controls
  std::unique_ptr<ExpectedRetries> retries = std::make_unique<ExpectedRetries>();
};

// acks=0 has no response, so a failure closes the connection. With acks=1 the response is sent when this
// broker has the records, with barnabas.flush=group from the thread that synced the log; with acks=-1 (all)
// when all in-sync replicas have them. A request with transactional batches continues after the transaction
// coordinator has verified its partitions, on the thread that reports this. Later produce requests that have
// already arrived on the connection are written together with this one, because the file system writes them
// much faster in one call.
void handle_produce(const dispatch::RequestContext& context, ProduceService& service,
                    protocol::ProduceRequest&& request, dispatch::Reply<protocol::ProduceResponse> reply);

}  // namespace barnabas::broker
