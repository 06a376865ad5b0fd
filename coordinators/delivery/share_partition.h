// The state of one share group in one partition (KIP-932): which records are available, acquired,
// acknowledged or archived.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "coordinators/delivery/in_flight.h"
#include "coordinators/share/persister.h"
#include "protocol/error_code.h"
#include "storage/log/log.h"

namespace barnabas::share {

// The current limits of the share group, passed to each call.
struct ShareLimits {
  std::int32_t max_in_flight = 2'000;      // share.partition.max.record.locks
  std::int32_t delivery_count_limit = 5;   // share.delivery.count.limit
  std::int64_t lock_duration_ms = 30'000;  // share.record.lock.duration.ms
  bool renew_acknowledge = true;           // share.renew.acknowledge.enable
  bool has_dead_letters = false;           // records are archiving before they are archived
};

// The header fields of a batch in the log.
struct LogBatch {
  std::int64_t base_offset = 0;
  std::int64_t last_offset = 0;
  std::int64_t producer_id = -1;
  bool is_transactional = false;
  bool is_control = false;
  std::size_t position = 0;  // position of its first byte in the data that was read
  std::size_t bytes = 0;
};

// Records that a member acquired. The delivery count includes this delivery.
struct AcquiredRange {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 1;
  bool operator==(const AcquiredRange&) const = default;
};

// Archiving records with the same history.
struct DeadLetters {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 1;
  bool is_rejected = false;  // false: they have reached the delivery count limit
  bool operator==(const DeadLetters&) const = default;
};

enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };

// Has one type for all offsets or one type for each. The caller must validate the number of types and their
// values.
struct AcknowledgeBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::vector<std::int8_t> types;
};

// A state machine without I/O or clock. Not thread-safe: the owning HostedPartition calls it with its mutex
// held. A change requested by a member is applied and marked as pending; after the host has persisted it,
// finish() confirms or reverts it. Expired locks are released immediately and persisted afterwards.
class SharePartition {
 public:
  // Restores the persisted state. Records between persisted batches were in flight at the last write; they
  // become available again, as do records with an unknown state. `start_offset`: the persisted start offset,
  // or the group's initial offset. Ignores states of offsets from `log_end_offset` on, because those records
  // do not exist.
  SharePartition(std::int64_t start_offset, std::span<const StateBatch> batches,
                 std::int64_t log_end_offset = INT64_MAX);

  // All records below this offset are acknowledged or archived.
  std::int64_t start_offset() const { return start_offset_; }
  // The first offset that was never acquired.
  std::int64_t next_new_offset() const { return next_new_offset_; }
  // Number of records from start_offset() on that are acknowledged or archived.
  std::int32_t delivery_complete_count() const {
    return static_cast<std::int32_t>(std::min<std::int64_t>(complete_count_, INT32_MAX));
  }
  std::int64_t in_flight_count() const { return next_new_offset_ - start_offset_; }
  const InFlight& in_flight() const { return in_flight_; }

  // The offset from which to read the next records to acquire. Released records come first.
  std::int64_t next_fetch_offset();
  bool can_acquire(const ShareLimits& limits);

  struct Acquire {
    Holder member;
    bool record_limit =
        false;  // strict limit of max_records (KIP-1206); if false, whole batches are preferred
    std::int32_t batch_size = 1;
    std::int32_t max_records = 0;
    std::int64_t fetch_offset = 0;      // from next_fetch_offset()
    std::span<const LogBatch> batches;  // the batches read from fetch_offset
    // If not null, records of these aborted transactions are archived instead of acquired
    // (share.isolation.level).
    const std::vector<storage::AbortedTransaction>* aborted = nullptr;
    std::int64_t now_ms = 0;
  };
  // Returns the acquired ranges in offset order.
  std::vector<AcquiredRange> acquire(const Acquire& request, const ShareLimits& limits);

  // The changes of a call. The caller must persist them and then call finish(). On an error nothing has
  // changed.
  struct Change {
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
    std::string_view message = {};
    std::vector<StateBatch> batches = {};
  };
  // Errors: INVALID_RECORD_STATE for records that the member has not acquired, INVALID_REQUEST for offsets
  // that were never acquired. Renewals take effect immediately and are not persisted.
  Change acknowledge(const std::string& member, std::span<const AcknowledgeBatch> batches,
                     const ShareLimits& limits, std::int64_t now_ms);
  // Releases all records that the member has acquired.
  Change release(const std::string& member, const ShareLimits& limits);
  // Confirms the changes if `persisted` is true, else reverts them.
  void finish(std::span<const StateBatch> changed, bool persisted, const ShareLimits& limits,
              std::int64_t now_ms);

  // Releases records with expired locks. The caller persists the result without calling finish().
  std::vector<StateBatch> expire(const ShareLimits& limits, std::int64_t now_ms);
  // The time of the next expire() call: never later than the first expiry, but possibly earlier. INT64_MAX if
  // there are no locks.
  std::int64_t next_deadline_ms() const { return next_deadline_ms_; }

  // The archiving records in offset order, except those whose change is pending. They stay in flight until
  // archive() is called. The persisted state has no cause, so the delivery count decides after a load.
  std::vector<DeadLetters> dead_letters(const ShareLimits& limits);
  // False if dead_letters() would certainly return nothing.
  bool may_have_dead_letters() const { return has_archiving_; }
  // Archives records of dead_letters(). The caller persists the result without calling finish().
  std::vector<StateBatch> archive(std::span<const DeadLetters> done);

  // Called after the log has deleted the records below the offset. The start does not pass an archiving
  // record, which would lose its dead letter.
  void move_log_start(std::int64_t log_start_offset);

 private:
  struct Taking;
  struct Acknowledging;

  void change_state(DeliveryState& state, std::int64_t first, std::int64_t last, RecordState to);
  // Changes the state of acquired records and appends the change to `changed`. Archives records that reached
  // the delivery count limit.
  void begin_change(DeliveryState& state, std::int64_t first, std::int64_t last, RecordState to,
                    const ShareLimits& limits, std::vector<StateBatch>& changed);
  void finish_change(DeliveryState& state, std::int64_t first, std::int64_t last, bool persisted,
                     const ShareLimits& limits, std::int64_t now_ms);
  void expire_one(DeliveryState& state, std::int64_t first, std::int64_t last, const ShareLimits& limits,
                  std::int64_t now_ms, std::vector<StateBatch>& changed);
  void hand_out(DeliveryState& state, const Taking& taking);
  // Calls see(state, first, last) for each whole batch or single record in a range.
  template <class See>
  void for_each(std::int64_t first, std::int64_t last, See&& see);
  // Returns the batch that contains the offset, or the next one.
  InFlight::iterator batch_at(std::int64_t offset);
  // Divides an unsplit batch in two at `offset`, with the same state in both. Compaction can leave batches of
  // many millions of offsets, too many for one state per record.
  void cut(std::int64_t offset);

  bool take_in_flight(Taking& taking, std::int64_t first, std::int64_t last);
  InFlight::iterator cut_to_fit(const Taking& taking, InFlight::iterator free, std::int64_t first,
                                std::int64_t last);
  std::int32_t take_records(Taking& taking, std::int64_t batch_first, InFlightBatch& batch,
                            std::int64_t first, std::int64_t last, std::int32_t most);
  void take_new(Taking& taking, std::int64_t first, std::int64_t last);
  void add_new(const Taking& taking, std::int64_t first, std::int64_t last, std::int64_t last_taken);
  bool is_throttled(const Taking& taking, std::int64_t batch_first, const InFlightBatch& batch,
                    std::int64_t first, std::int64_t last) const;
  void give_up_stale(std::int64_t fetch_offset, std::int64_t first_read);
  void give_up_aborted(Taking& taking);
  void give_up(std::int64_t first, std::int64_t last, RecordState from);

  void acknowledge_batch(Acknowledging& work, const AcknowledgeBatch& batch);
  void acknowledge_whole(Acknowledging& work, const AcknowledgeBatch& batch, std::int64_t first,
                         InFlightBatch& found);
  void acknowledge_each(Acknowledging& work, const AcknowledgeBatch& batch, std::int64_t first,
                        InFlightBatch& found);
  void answer_for(Acknowledging& work, DeliveryState& state, std::int64_t first, std::int64_t last,
                  std::int8_t type);

  // Advances the start offset over acknowledged and archived records.
  void advance();
  void count_complete();

  InFlight in_flight_;
  std::int64_t start_offset_;
  std::int64_t next_new_offset_;
  std::int64_t complete_count_ = 0;
  bool has_free_ = false;       // false: no record in in_flight_ is available; true: there may be one
  bool has_archiving_ = false;  // the same for archiving records
  std::int64_t next_deadline_ms_ = INT64_MAX;
};

// Appends `batch` to `batches`, or merges it with the last one if they are adjacent and have the same state.
void append_joined(std::vector<StateBatch>& batches, const StateBatch& batch);

}  // namespace barnabas::share
