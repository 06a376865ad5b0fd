#include "client/consumer/fetched_records.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "common/strings/text.h"
#include "records/legacy/message.h"
#include "records/legacy/wrapper.h"

namespace barnabas::client {
namespace {

using records::wrapping_add;

// One call of read_fetched(). The methods return false if the reader has stopped.
class FetchedWalk {
 public:
  FetchedWalk(const TopicPartition& partition, ReadOptions options, Position& position, SeeRecord see)
      : partition_(partition), options_(std::move(options)), position_(position), see_(see) {
    // Servers list the transactions in the order of their ends.
    std::ranges::sort(options_.aborted, std::greater(), &AbortedTransactions::value_type::first_offset);
  }

  Result<bool, Error> read(ByteView batches) {
    using records::SplitOutcome;
    records::BatchSplitter splitter(batches);
    while (position_.offset < options_.end) {
      const std::size_t start = splitter.position();
      records::BatchView batch;
      const SplitOutcome outcome = splitter.next(batch);
      if (outcome == SplitOutcome::kEnd || (outcome == SplitOutcome::kTruncated && start > 0)) break;
      if (outcome != SplitOutcome::kBatch && outcome != SplitOutcome::kLegacy)
        return damaged(position_.offset, "Its length or its format is damaged");
      auto more = outcome == SplitOutcome::kBatch
                      ? read_batch(batch)
                      : read_message(batches.subspan(start, splitter.position() - start));
      if (!more || !*more) return more;
    }
    return true;
  }

 private:
  // Begins with the text of Kafka's consumer.
  std::unexpected<Error> damaged(std::int64_t offset, std::string_view cause) const {
    return unexpected(Error{Error::Kind::kMalformedResponse,
                            concat("Record batch for partition ", partition_, " at offset ", offset,
                                   " is invalid, cause: ", cause, ". Seek past it to continue.")});
  }

  // Call it for each batch in the order of offsets.
  bool is_aborted(const records::BatchView& batch) {
    auto& waiting = options_.aborted;
    for (; !waiting.empty() && waiting.back().first_offset <= batch.last_offset(); waiting.pop_back())
      aborting_.insert(waiting.back().producer_id);
    if (batch.is_control()) aborting_.erase(batch.producer_id());  // a marker ends the transaction
    return batch.is_transactional() && aborting_.contains(batch.producer_id());
  }

  void move_to(std::int64_t offset, std::int32_t epoch) {
    if (offset > position_.offset) position_ = {std::min(offset, options_.end), epoch};
  }

  bool show(const ReceivedRecord& received) {
    // A fetch returns whole batches.
    const bool is_wanted = received.offset >= position_.offset && received.offset < options_.end;
    move_to(wrapping_add(received.offset, 1), received.leader_epoch);
    return !is_wanted || see_(received);
  }

  Result<bool, Error> read_batch(const records::BatchView& batch) {
    // The checksum covers the flags and the last offset, so also a batch that is skipped needs it.
    if (options_.checks_crcs && batch.base_offset() < options_.end && !batch.crc_is_valid())
      return damaged(batch.base_offset(), concat("Record is corrupt (stored crc = ", batch.crc(),
                                                 ", computed crc = ", batch.computed_crc(), ")"));
    const bool aborted = is_aborted(batch);
    if (batch.next_offset() <= position_.offset) return true;
    if (!batch.is_control() && (!aborted || options_.shows_aborted) && batch.base_offset() < options_.end) {
      records::BatchRecords records(batch);
      while (const records::RecordView* record = records.next()) {
        if (!show({partition_.topic, partition_.partition, records.offset(), records.timestamp(),
                   batch.timestamp_type(), record, std::nullopt, batch.leader_epoch(), aborted}))
          return false;
      }
      if (records.fault() != records::RecordFault::kNone)
        return damaged(batch.base_offset(), records::record_fault_name(records.fault()));
    }
    move_to(batch.next_offset(), batch.leader_epoch());
    if (options_.after_batch) options_.after_batch(batch);
    return true;
  }

  std::optional<records::Message> parse(ByteView bytes) const {
    if (options_.checks_crcs && !records::message_crc_is_valid(bytes)) return std::nullopt;
    return records::parse_message(bytes);
  }

  // `outer` is the wrapper of the message, or the message itself.
  bool show_message(const records::Message& message, const records::Message& outer, std::int64_t offset,
                    std::size_t bytes) {
    using enum records::TimestampType;
    records::RecordView record;
    record.key = message.key;
    record.value = message.value;
    record.size_in_bytes = bytes;
    const bool is_appended = outer.has_log_append_time();
    return show({partition_.topic, partition_.partition, offset,
                 is_appended ? outer.timestamp : message.timestamp,
                 is_appended ? kLogAppendTime : kCreateTime, &record});
  }

  // An entry of magic 0 or 1.
  Result<bool, Error> read_message(ByteView bytes) {
    constexpr int kLastOldCodec = 3;
    const auto outer = parse(bytes);
    const auto corrupt = [&] { return damaged(load_be<std::int64_t>(bytes.data()), "Record is corrupt"); };
    if (!outer) return corrupt();
    if (outer->codec_number() == 0) return show_message(*outer, *outer, outer->offset, bytes.size());
    if (!outer->value || outer->codec_number() > kLastOldCodec) return corrupt();
    // In magic 1, offsets count back from the last message, so the first pass finds that one.
    std::int64_t last = 0;
    for (const bool shows : {false, true}) {
      records::InnerMessages inner(*outer, records::RecordLimits().max_batch_bytes);
      for (auto next = inner.next(); !next || !next->empty(); next = inner.next()) {
        const auto message = next ? parse(*next) : std::nullopt;
        if (!message || message->offset < 0) return corrupt();
        if (!shows) last = message->offset;
        const std::int64_t offset =
            outer->magic == 0 ? message->offset : wrapping_add(outer->offset, message->offset - last);
        if (shows && !show_message(*message, *outer, offset, next->size())) return false;
      }
    }
    move_to(wrapping_add(outer->offset, 1), -1);
    return true;
  }

  const TopicPartition& partition_;
  ReadOptions options_;                        // the next aborted transaction is the last one
  std::unordered_set<std::int64_t> aborting_;  // producers whose open transaction is aborted
  Position& position_;
  const SeeRecord see_;
};

}  // namespace

Result<bool, Error> read_fetched(const TopicPartition& partition, ByteView batches, ReadOptions options,
                                 Position& position, SeeRecord see) {
  return FetchedWalk(partition, std::move(options), position, see).read(batches);
}

}  // namespace barnabas::client
