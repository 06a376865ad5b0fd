// The follower's side of an incremental fetch session (KIP-227).
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/uuid.h"
#include "protocol/error_code.h"
#include "protocol/messages/fetch_request.h"

namespace barnabas::broker {

struct ReplicaKey {
  Uuid topic_id;
  std::int32_t partition = 0;
  bool operator==(const ReplicaKey&) const = default;
  // The order of the members, without comparing the id byte by byte.
  std::strong_ordering operator<=>(const ReplicaKey& other) const {
    for (const std::size_t at : {0U, 8U})
      if (const auto order = load_be<std::uint64_t>(&topic_id.bytes[at]) <=>
                             load_be<std::uint64_t>(&other.topic_id.bytes[at]);
          order != 0)
        return order;
    return partition <=> other.partition;
  }
};

// What a follower asks for in one partition.
struct WantedRecords {
  std::int32_t leader_epoch = -1;
  std::int64_t offset = 0;
  std::int32_t last_epoch = -1;
  std::int64_t log_start_offset = 0;
  std::int32_t bytes_max = 0;
  bool operator==(const WantedRecords&) const = default;
};

// Remembers what the leader knows, so that a request contains only the partitions that have changed. Not
// thread-safe.
class LeaderSession {
 public:
  using Wanted = std::map<ReplicaKey, WantedRecords>;

  // Changes what the next request asks for; nullopt leaves the partition out.
  void want(const ReplicaKey& key, const std::optional<WantedRecords>& records);
  const Wanted& wanted() const { return wanted_; }

  // Fills in the session and the partitions. The response must be passed to answered(), or its failure to
  // reset(), before the next request.
  void prepare(protocol::FetchRequest& request);
  // False if the leader has refused the session: the next request opens a new one.
  bool answered(protocol::ErrorCode error, std::int32_t session_id);
  void reset();

 private:
  void add(protocol::FetchRequest& request, const ReplicaKey& key, const WantedRecords& records) const;

  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;  // 0 opens a session
  Wanted wanted_;
  std::vector<ReplicaKey> changed_;  // since the last request, perhaps repeatedly
};

}  // namespace barnabas::broker
