// The JSON objects in the store: a segment's manifest, as Aiven's plugin has it, and Barnabas's own.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "common/result.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

inline constexpr std::int32_t kMaxStoredPartitions = 1'000'000;  // of a topic

// The parts of the object with a segment's indexes, in their order.
enum class IndexKind : std::uint8_t { kOffsets, kTimes, kProducers, kEpochs, kTransactions };

struct Manifest {
  struct Part {
    std::int64_t position = 0;
    std::int64_t bytes = 0;
    bool operator==(const Part&) const = default;
  };
  // Barnabas puts a CRC-32C after each part. The plugin leaves no room there, and does not read it.
  static constexpr std::int64_t kCrcBytes = 4;
  static constexpr std::int64_t kMaxPartBytes = 256 << 20;

  RemotePartition partition;
  RemoteSegment segment;
  std::int64_t written_ms = 0;
  std::array<Part, 5> parts = {};  // by IndexKind

  bool has_crcs() const { return parts[1].position != parts[0].bytes; }
  std::string to_text() const;
  // The error says what is wrong, and names compression and encryption.
  static Result<Manifest, std::string> parse(std::string_view text);
  bool operator==(const Manifest&) const = default;
};

// What a restore needs besides the segments.
struct LogState {
  std::int32_t partitions = 1;  // of the topic
  std::int32_t replicas = 1;
  std::map<std::string, std::string, std::less<>> configs = {};
  std::int64_t start = 0;
  std::int64_t end = 0;         // the high watermark when the state was written
  std::int64_t copied_end = 0;  // the same for the copies

  // The text has a checksum, because a wrong start would delete records.
  std::string to_text() const;
  static Result<LogState, std::string> parse(std::string_view text);
  bool operator==(const LogState&) const = default;
};

// See ownership.h for these two.
struct TopicOwner {
  Uuid cluster;

  std::string to_text() const;
  static Result<TopicOwner, std::string> parse(std::string_view text);
};

struct Heartbeat {
  static constexpr std::int64_t kMaxIntervalMs = 15'000;
  static constexpr std::size_t kMaxTopics = 10'000;  // a full list stands for all topics

  Uuid cluster;
  std::int32_t broker = 0;
  std::int64_t written_ms = 0;
  std::int64_t interval_ms = 0;
  std::set<Uuid> topics = {};  // the tiered ones with a replica on the broker, and `cluster`
  // See store_claim.h. Earlier versions write none of these.
  Uuid place = {};  // a digest of the broker's directory and addresses; a copy of the files has another one
  Uuid boot = {};   // a digest of the kernel's boot id
  Uuid takeover = {};           // the id of the last one that the broker has seen
  std::set<Uuid> members = {};  // the incarnation ids of the cluster's brokers

  bool may_have(const Uuid& topic_id) const {
    return topics.size() >= kMaxTopics || topics.contains(topic_id);
  }
  std::string to_text() const;
  static Result<Heartbeat, std::string> parse(std::string_view text);
  bool operator==(const Heartbeat&) const = default;
};

// See store_claim.h.
struct Takeover {
  Uuid id;
  std::int64_t until_ms = 0;          // deletions wait until this wall time
  std::set<Uuid> former_places = {};  // whose brokers may take the store back until then
  std::set<Uuid> members = {};        // as in a heartbeat

  std::string to_text() const;
  static Result<Takeover, std::string> parse(std::string_view text);
  bool operator==(const Takeover&) const = default;
};

}  // namespace barnabas::storage
