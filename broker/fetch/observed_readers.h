// Who fetches from the partitions in which a group does not commit. This lets the doctor tell a consumer that
// is stuck from one that commits rarely.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// A fetch from any other partition only reads Partition::is_observed(). Thread-safe. Times are those of
// Clock::monotonic_ms().
class ObservedReaders {
 public:
  static constexpr std::size_t kMaxPartitions = 1000, kMaxReaders = 16;

  // One connection.
  struct Reader {
    std::string client_id, host;
    std::uint16_t port = 0;
    std::int64_t fetched_ms = 0;
    std::int64_t position = -1;                    // behind the last record that it has got
    std::optional<std::int64_t> advanced_ms = {};  // when it last got new records
    // It has gone back to this offset so many times in a row.
    std::int64_t repeated_offset = -1, repeats = 0;
    std::optional<std::int64_t> repeated_ms = {};
  };
  struct Observed {
    std::int64_t since_ms = 0;  // all readers since then are in the list
    std::int64_t until_ms = 0;
    std::vector<Reader> readers = {};
  };

  // `clock` outlives the object.
  explicit ObservedReaders(const Clock& clock) : clock_(clock) {}

  // Begins or prolongs the observation, and returns its result so far. None at the limit of partitions.
  std::optional<Observed> observe(Partition& partition, std::int64_t duration_ms);
  // A client has fetched from an observed partition. `next_offset` equals `fetch_offset` without records.
  void note(Partition& partition, const dispatch::ClientConnection& client, std::int64_t fetch_offset,
            std::int64_t next_offset);

 private:
  std::optional<Observed> prolong(Partition& partition, std::int64_t duration_ms);

  const Clock& clock_;
  Mutex mutex_;
  std::map<TopicPartition, Observed> observed_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
