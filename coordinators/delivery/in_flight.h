// The delivery state of the records in flight of a share partition (KIP-932).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace barnabas::share {

// The values are those of the persisted state. An archiving record waits for its dead letter (KIP-1191).
enum class RecordState : std::int8_t {
  kAvailable = 0,
  kAcquired = 1,
  kAcknowledged = 2,
  kArchiving = 3,
  kArchived = 4
};

inline bool is_final(RecordState state) {
  return state == RecordState::kAcknowledged || state == RecordState::kArchived;
}

// The id of a member, shared by all records that the member has acquired.
using Holder = std::shared_ptr<const std::string>;

// The delivery state of one record or of a whole batch.
struct DeliveryState {
  RecordState state = RecordState::kAvailable;
  RecordState before = RecordState::kAvailable;  // restored if the current change is not persisted
  bool is_changing = false;                      // true until the persister has responded
  bool is_rejected = false;                      // by the member that holds it or held it last
  std::int16_t delivery_count = 0;
  std::int64_t deadline_ms = 0;  // monotonic time at which the member's lock expires
  Holder holder;                 // set while acquired, and until the end of the acquisition is persisted

  bool is_free() const { return state == RecordState::kAvailable && !is_changing; }
  bool is_held() const { return state == RecordState::kAcquired; }
  bool is_held_by(const std::string& member) const { return is_held() && *holder == member; }
  bool is_settled() const { return is_final(state) && !is_changing; }
};

// Consecutive offsets that are delivered and usually acknowledged together. The records get separate states
// when their states begin to differ.
struct InFlightBatch {
  std::int64_t last = 0;
  DeliveryState whole;              // valid if not split
  std::vector<DeliveryState> each;  // indexed by offset minus the first offset of the batch

  bool is_split() const { return !each.empty(); }
  void split(std::int64_t first) {
    if (!is_split()) each.assign(static_cast<std::size_t>(last - first + 1), whole);
  }
};

// By first offset, without gaps between them.
using InFlight = std::map<std::int64_t, InFlightBatch>;

}  // namespace barnabas::share
