// What makes a write over HTTP repeatable. The caller keeps it, so any node can take the repetition.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "client/producer/transactions.h"

namespace barnabas::services::cluster {

// The records of one write have a producer of their own, and begin with sequence 0 in each
// partition. So brokers recognize a repetition, as they do for any idempotent producer.
struct WriteId {
  // Within the records for one partition. The two differ by the refused records.
  struct Progress {
    std::int32_t position = 0, sequence = 0;
    bool operator==(const Progress&) const = default;
  };

  client::ProducerId producer = {};     // -1: the cluster gives none, so a repetition can duplicate a batch
  std::int32_t count = 0;               // of the records, with the refused ones
  std::uint64_t digest = 0;             // of the records and their topic
  std::set<std::int32_t> avoided = {};  // partitions that had no leader, and get no records without a key
  // Empty before the first attempt. After a failure, all partitions that are not listed are complete.
  std::map<std::int32_t, Progress> unfinished = {};

  bool operator==(const WriteId&) const = default;
  // Needs no escapes in a URL.
  std::string to_string() const;
  static std::optional<WriteId> parse(std::string_view text);
};

}  // namespace barnabas::services::cluster
