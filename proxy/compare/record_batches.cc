#include "proxy/compare/record_batches.h"

#include <span>

#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "records/batch.h"

namespace barnabas::proxy::compare {

std::map<std::int64_t, std::string> describe_batches(ByteView records) {
  std::map<std::int64_t, std::string> found;
  records::BatchSplitter splitter(records);
  for (;;) {
    records::BatchView batch;
    const records::SplitOutcome outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kLegacy) continue;
    if (outcome != records::SplitOutcome::kBatch) return found;
    if (batch.is_control()) continue;
    // Timestamps of records are relative to that of the batch. The broker's own time differs between
    // clusters.
    const ByteView begin = batch.bytes().subspan(records::position::kBaseTimestamp, sizeof(std::int64_t));
    const bool is_time_of_broker = batch.timestamp_type() == records::TimestampType::kLogAppendTime;
    const std::uint32_t checksum = crc32c(batch.records(), is_time_of_broker ? 0 : crc32c(begin));
    found[batch.base_offset()] =
        concat(batch.count(), " records, ", batch.records().size(), " bytes, checksum ", checksum);
  }
}

Buffer replace_producers(ByteView records, FunctionRef<Producer(Producer)> replace) {
  Buffer copy;
  records::BatchSplitter splitter(records);
  records::BatchView batch;
  for (std::size_t at = 0; splitter.next(batch) == records::SplitOutcome::kBatch; at = splitter.position()) {
    if (!batch.has_producer_id()) continue;
    const Producer producer = replace({batch.producer_id(), batch.producer_epoch()});
    if (producer.id == batch.producer_id() && producer.epoch == batch.producer_epoch()) continue;
    if (copy.empty()) copy.assign(records.begin(), records.end());
    const std::span<std::uint8_t> changed(copy.data() + at, batch.size_in_bytes());
    store_be(changed.data() + records::position::kProducerId, producer.id);
    store_be(changed.data() + records::position::kProducerEpoch, producer.epoch);
    records::seal_batch(changed);
  }
  return copy;
}

}  // namespace barnabas::proxy::compare
