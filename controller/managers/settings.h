// Settings that the managers use.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace barnabas::controller {

struct TokenSettings {
  std::string secret;                          // delegation.token.secret.key; empty: there are no tokens
  std::int64_t max_lifetime_ms = 604'800'000;  // delegation.token.max.lifetime.ms
  std::int64_t renewal_ms = 86'400'000;        // delegation.token.expiry.time.ms
  std::int64_t check_after_ms = 3'600'000;     // delegation.token.expiry.check.interval.ms
};

struct BalancerSettings {
  bool is_automatic = false;         // barnabas.balance
  std::int64_t dead_ms = 900'000;    // barnabas.balance.dead.ms
  std::int64_t throttle = 50 << 20;  // barnabas.balance.throttle
  // The replication factors that this node's settings give them.
  std::map<std::string, std::int16_t> internal_topics;
};

// Kafka's defaults.
struct ControllerSettings {
  std::int32_t default_partitions = 1;          // num.partitions
  std::int16_t default_replication_factor = 1;  // default.replication.factor
  std::int32_t default_min_isr = 1;             // min.insync.replicas
  bool unclean_leader_election = false;         // unclean.leader.election.enable
  bool delete_topic_enable = true;              // delete.topic.enable
  std::int32_t min_leader_epoch = 0;            // barnabas.leader.epoch.min
  bool sets_sick_aside = true;                  // barnabas.sick.nodes.enable
  std::int64_t sick_backoff_ms = 600'000;       // barnabas.sick.nodes.backoff.max.ms
  std::int32_t max_records_per_batch = 10'000;  // larger requests are rejected
  std::int64_t session_timeout_ms = 9'000;      // broker.session.timeout.ms
  // leader.imbalance.check.interval.seconds; 0 without auto.leader.rebalance.enable
  std::int64_t balance_after_ms = 300'000;
  TokenSettings tokens;
  BalancerSettings balancer;
};

}  // namespace barnabas::controller
