// Appends the writes of a plan, and enters the results into their answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/produce/produce_plan.h"

namespace barnabas::broker {

// Serves one plan, on one thread at a time. `service` and `from` must outlive it.
class ProduceAppender {
 public:
  ProduceAppender(ProduceService& service, const ProduceSource& from, std::int16_t acks)
      : service_(service),
        from_(from),
        how_{.produce_version = from.version, .required_acks = acks, .now_ms = service.clock.wall_ms()} {}

  // `thread` is the kind of the calling thread; null for an I/O thread. Returns null when all is done.
  // Otherwise call it again with the same writes, on a thread of the returned kind.
  const Work* append(std::span<PlannedWrite> writes, const Work* thread);

 private:
  const Work* append_to_one(std::span<PlannedWrite> writes, TrafficSum& traffic);
  void note(PlannedWrite& write, Partition::Appended&& appended, TrafficSum& traffic);
  void note_refusal(const PlannedWrite& write, AppendRefusal&& refused);

  ProduceService& service_;
  const ProduceSource& from_;
  Partition::ClientAppend how_;
  std::size_t done_ = 0;            // number of completed writes
  std::vector<ByteView> payloads_;  // payloads of the writes to the current partition
};

// Wakes the fetches of the partitions that have new records.
void wake_fetches_after(std::span<const PlannedWrite> writes);

}  // namespace barnabas::broker
