// What the clients of a round have written and learned.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "node/simulation/ledger.h"
#include "node/simulation/report.h"
#include "node/simulation/system/scheduler.h"

namespace barnabas::node::simulation {

// These are the topics. The operator deletes and creates kRenewed. kIdle gets only a few records.
inline constexpr const char *kPlain = "plain", *kKeyed = "keyed", *kQueue = "queue", *kExpiring = "expiring",
                            *kRenewed = "renewed", *kIdle = "idle", *kOutput = "output";
// This one has unclean elections, so the ledgers do not judge it.
inline constexpr const char* kUnclean = "unclean";

// A re-created topic has other partitions, because its id differs.
struct Partition {
  std::string topic;
  std::int32_t number = 0;
  Uuid topic_id;

  std::string to_string() const { return concat(topic, "-", number); }
  auto operator<=>(const Partition&) const = default;
};

// A group's offset, or a part of the metadata. A write without an answer may take effect at any time.
struct Register {
  template <class Write>
  void write(const std::string& value, Write send) {
    const auto doubt = doubtful.insert(value);
    send();
    doubtful.erase(doubt);
    acknowledged = value;
  }

  std::optional<std::string> acknowledged;
  std::multiset<std::string> doubtful;
};

// A producer's oldest batch was refused as out of order, in a partition whose files were damaged.
struct Refusal {
  Partition partition;
  const Sent* record = nullptr;  // the first of the batch
  std::string text;
};

struct History {
  Ledger& ledger(const Partition& partition);
  // Checks what `node` shows for a register after the last write.
  void check(const std::string& name, const std::string& value, int node) const;

  std::map<Partition, Ledger> ledgers;
  std::map<std::string, std::set<int>> damaged;  // the nodes for each partition's name
  std::vector<Refusal> refusals;
  std::deque<Transaction> transactions;
  std::map<std::string, Register> registers;
  std::set<std::int64_t> producer_ids;
  Time tombstone_time{};
  std::optional<Time> producer_time;
  std::int64_t first_point_ms = INT64_MAX;  // of the backup, as far as the checks have seen
  std::int64_t last_number = 0;             // of a record or a group
  // The cluster was whole at that time, and since then faults have hit only the troubled nodes.
  Time calm_since = kNever;
  std::set<int> troubled;
};

}  // namespace barnabas::node::simulation
