#include "client/consumer/fetched_records.h"

#include <algorithm>
#include <utility>

#include "common/text.h"

namespace barnabas::client {

// Servers list the transactions in the order of their ends.
HiddenBatches::HiddenBatches(AbortedTransactions aborted) : waiting_(std::move(aborted)) {
  std::ranges::sort(waiting_, std::greater(), &AbortedTransactions::value_type::first_offset);
}

bool HiddenBatches::contains(const records::BatchView& batch) {
  for (; !waiting_.empty() && waiting_.back().first_offset <= batch.last_offset(); waiting_.pop_back())
    open_.insert(waiting_.back().producer_id);
  if (!batch.is_control()) return batch.is_transactional() && open_.contains(batch.producer_id());
  open_.erase(batch.producer_id());  // a marker ends the transaction
  return true;
}

Result<bool, Error> read_fetched(const TopicPartition& partition, ByteView batches, HiddenBatches hidden,
                                 std::int64_t& position, SeeRecord see) {
  records::BatchSplitter splitter(batches);
  for (records::BatchView batch;; position = std::max(position, batch.next_offset())) {
    const records::SplitOutcome outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kEnd || outcome == records::SplitOutcome::kTruncated) return true;
    if (outcome != records::SplitOutcome::kBatch) {
      return unexpected(Error{Error::Kind::kMalformedResponse,
                              concat("The records of ", partition, " at offset ", position,
                                     " have a format from before Kafka 0.11, or are damaged")});
    }
    if (hidden.contains(batch)) continue;
    records::BatchRecords records(batch);
    while (const records::RecordView* record = records.next()) {
      if (records.offset() < position) continue;  // a fetch returns whole batches
      position = records.offset() + 1;
      if (!see({partition.topic, partition.partition, records.offset(), records.timestamp(),
                batch.timestamp_type(), record}))
        return false;
    }
    if (records.fault() != records::RecordFault::kNone) {
      return unexpected(Error{Error::Kind::kMalformedResponse,
                              concat("Received exception when fetching the next record from ", partition,
                                     ". If needed, please seek past the record to continue consumption: ",
                                     records::record_fault_name(records.fault()))});
    }
  }
}

}  // namespace barnabas::client
