// The dependencies and the origin of produce requests.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/access.h"
#include "broker/leader_hints.h"
#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/topic_traffic.h"
#include "broker/partition/transaction_verifier.h"
#include "broker/produce/expected_retries.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/scheduler.h"
#include "dispatch/request_context.h"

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

// Where requests come from.
struct ProduceSource {
  std::int16_t version = 0;
  std::shared_ptr<const dispatch::ClientConnection> client;
  Access access;
};

}  // namespace barnabas::broker
