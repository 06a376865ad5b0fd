// The kinds of work that may block, and how many threads each may take.
#pragma once

#include <cstddef>
#include <string_view>

namespace barnabas {

struct Work {
  std::string_view name;  // Its threads have this name, which Linux limits to 15 bytes.
  std::size_t threads;    // at most, for one WorkQueue

  constexpr Work with_threads(std::size_t count) const { return {name, count}; }
};

namespace work {

// These are the queues of Scheduler::run_blocking().
inline constexpr Work kSyncs{"syncs", 4};              // for which producers wait
inline constexpr Work kJournals{"journals", 4};        // their syncs, which do not wait behind those of logs
inline constexpr Work kAppends{"appends", 16};         // that must sync, or wait for a thread that does
inline constexpr Work kDiskReads{"disk-reads", 4};     // that miss the page cache
inline constexpr Work kReplication{"replication", 4};  // a follower's writes; the metadata
inline constexpr Work kCoordinators{"coordinators", 4};  // the loads of their partitions
inline constexpr Work kMaintenance{"maintenance", 4};    // retention, checkpoints, moves, repairs
inline constexpr Work kComputing{"computing", 4};        // large compressed batches, patterns of groups
inline constexpr Work kLookups{"lookups", 4};            // host names; probes of other nodes
inline constexpr Work kLogins{"logins", 4};              // passwords, keys of tokens, certificates
inline constexpr Work kScheduled[] = {kSyncs,        kJournals,    kAppends,   kDiskReads, kReplication,
                                      kCoordinators, kMaintenance, kComputing, kLookups,   kLogins};

// Kafka's settings for tiered storage replace these numbers.
inline constexpr Work kRemoteCopies{"remote-copy", 10};
inline constexpr Work kRemoteReads{"remote-read", 48};
inline constexpr Work kRemoteReadAhead{"remote-ahead", 48};
inline constexpr Work kRemoteSearches{"remote-search", 32};
inline constexpr Work kRemoteStarts{"remote-start", 2};

// Eight routes run at a time. The further threads wait, and a small container has fewer of them.
inline constexpr Work kRoutes{"routes", 256};
// Changes, and queries while the cluster is away, may wait for long, so they have their own queues. Costly
// requests wait in theirs, where they hold neither a thread nor a lock.
inline constexpr Work kRegistryQueries{"registry", 32};
inline constexpr Work kRegistryChanges{"registry-wait", 8};
inline constexpr Work kCostlyRegistryQueries{"registry-costly", 2};
inline constexpr Work kCostlyRegistryChanges{"registry-large", 1};

// Each filter of the proxy has these. A small machine has fewer threads for records.
inline constexpr Work kProxyRecords{"records", 8};
inline constexpr Work kProxySchemas{"schemas", 4};

// The tasks of these queues rely on running one after the other.
inline constexpr Work kRemoteRounds{"remote-rounds", 1};
inline constexpr Work kRemoteHeartbeats{"remote-beats", 1};
inline constexpr Work kRemoteCache{"remote-cache", 1};
inline constexpr Work kRestConsumers{"rest-consumers", 1};
inline constexpr Work kScrapes{"metrics", 1};
inline constexpr Work kListenerChanges{"listeners", 1};
inline constexpr Work kHealthChecks{"health", 1};
inline constexpr Work kDiskProbes{"disk-probe", 1};
inline constexpr Work kTestControls{"controls", 1};
inline constexpr Work kZooKeeperReads{"zookeeper-reads", 1};
inline constexpr Work kProxyKeys{"keys", 1};
inline constexpr Work kProxySwitch{"proxy-switch", 1};

}  // namespace work
}  // namespace barnabas
