// The shared dependencies of all fetches.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/fetch/fetch_session.h"
#include "broker/fetch/follower_fetch.h"
#include "broker/fetch/follower_hurry.h"
#include "broker/fetch/replica_selector.h"
#include "broker/leader_hints.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/response_files.h"
#include "broker/partition/topic_traffic.h"
#include "broker/replication_quota.h"
#include "common/monitoring/metrics.h"
#include "common/scheduler.h"

namespace barnabas::broker {

// All referenced objects must outlive the requests.
struct FetchService {
  PartitionManager& partitions;
  FetchSessionCache& sessions;
  Scheduler& scheduler;
  TopicTraffic& traffic;
  std::int32_t max_bytes = 57'671'680;                         // fetch.max.bytes of the broker
  std::shared_ptr<Gauge> waiting = std::make_shared<Gauge>();  // number of fetches that currently wait
  std::shared_ptr<ResponseFiles> files = {};                   // null: no limit

  // --- with other brokers in the cluster ---
  const LeaderHints* leaders = nullptr;
  const RackSelector* selector = nullptr;
  ProposeReplicas propose = {};
  ReplicationQuota* quota = nullptr;        // leader.replication.throttled.rate
  const MetadataCache* metadata = nullptr;  // names the topics that clients identify by id, for their ACLs
  FollowerHurry* hurry = nullptr;
};

}  // namespace barnabas::broker
