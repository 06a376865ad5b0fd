// Reads records from partitions, as Kafka's consumer does.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/error.h"
#include "common/function_ref.h"
#include "common/topic_partition.h"
#include "protocol/messages/fetch_response.h"
#include "tools/admin/client.h"
#include "tools/admin/offsets.h"
#include "tools/clients/answer_queue.h"
#include "tools/clients/fetched_records.h"
#include "tools/clients/measurements.h"

namespace barnabas::tools {

// In place of an offset: the first record that is not older than ConsumerSettings::reset_age.
inline constexpr std::int64_t kByAge = -100;

// Names in comments are those of Kafka's consumer, with its defaults.
struct ConsumerSettings {
  AdminSettings connection;
  std::optional<std::int64_t> reset = kLatest;  // auto.offset.reset: kEarliest, kLatest, kByAge or none
  std::chrono::milliseconds reset_age{0};       // auto.offset.reset=by_duration:...
  bool committed_only = false;                  // isolation.level=read_committed
  std::chrono::milliseconds fetch_wait{500};    // fetch.max.wait.ms
  std::int32_t least_fetch_bytes = 1;           // fetch.min.bytes
  std::int32_t fetch_bytes = 52'428'800;        // fetch.max.bytes
  std::int32_t partition_bytes = 1'048'576;     // max.partition.fetch.bytes
  bool creates_topics = true;                   // allow.auto.create.topics
  bool excludes_internal = true;                // exclude.internal.topics
};

// Single-threaded. The next offset of each partition.
using Positions = std::map<TopicPartition, std::int64_t>;

class Consumer {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // False to stop after this record.
  using See = FunctionRef<bool(const ReceivedRecord&)>;

  explicit Consumer(ConsumerSettings settings);

  const ConsumerSettings& settings() const { return settings_; }
  const Measurements& measurements() const { return measured_; }

  // Replaces the partitions. Offsets may be kEarliest, kLatest and kByAge.
  void assign(Positions positions) { positions_ = std::move(positions); }
  const Positions& positions() const { return positions_; }

  // Passes on records that have arrived, or that arrive until `deadline`. Returns their number. Throws
  // Failure for errors that do not pass.
  std::size_t poll(Time deadline, See see);

 private:
  struct Answer {
    std::int32_t node = -1;
    Positions asked;
    Time sent;
    Result<protocol::FetchResponse, client::Error> response;
  };

  void resolve_positions();
  void find_leaders();
  void fetch();
  void fetch_from(std::int32_t node, Positions positions);
  std::size_t take(const Answer& answer, See see);
  std::size_t read(const TopicPartition& partition, const protocol::FetchResponse::PartitionData& data,
                   See see, bool& goes_on);
  void take_error(const TopicPartition& partition, std::int16_t code);

  const ConsumerSettings settings_;
  AdminClient admin_;  // for metadata and offsets
  Positions positions_;
  std::map<TopicPartition, std::int32_t> leaders_;  // without those that are unknown
  Time next_search_{};                              // for leaders
  std::set<std::int32_t> busy_;                     // nodes with a fetch under way

  Measurements measured_;
  AnswerQueue<Answer> answers_;

  // Has connections of its own, because a server answers later requests on a connection only after the fetch.
  // The last member, so that its callbacks end before the members they use are destroyed.
  AdminClient fetching_;
};

}  // namespace barnabas::tools
