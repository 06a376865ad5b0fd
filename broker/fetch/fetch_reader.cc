#include "broker/fetch/fetch_reader.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "broker/error_mapping.h"
#include "broker/fetch/old_format.h"
#include "common/strings/text.h"
#include "storage/log/remote_tier.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

constexpr std::int64_t kUnknownOffset = -1;

void fail(FetchedPartition& fetched, ErrorCode error) {
  fetched.error = error;
  fetched.read = {};
  fetched.read.log_start_offset = kUnknownOffset;
  fetched.read.high_watermark = kUnknownOffset;
  fetched.read.last_stable_offset = kUnknownOffset;
}

// As in Kafka, in-sync replicas are never held back, although their bytes count.
bool is_held_back(const FetchedPartition& fetched, const FetchLimits& limits) {
  return fetched.is_out_of_sync && limits.quota != nullptr && fetched.partition->is_throttled_leader() &&
         limits.quota->is_exceeded();
}

// Fillers, and what compaction leaves of a batch.
bool has_only_empty_batches(const Payload& records) {
  constexpr std::size_t kHeader = records::kBatchHeaderBytes;
  if (records.empty() || records.size() % kHeader != 0) return false;
  std::array<std::uint8_t, 16 * kHeader> buffer{};
  for (const Payload::Piece& piece : records.pieces()) {
    if (piece.size() % kHeader != 0) return false;
    for (std::size_t at = 0; at < piece.size(); at += buffer.size()) {
      const std::size_t size = std::min(buffer.size(), piece.size() - at);
      if (piece.is_file() && ::pread(piece.fd, buffer.data(), size,
                                     piece.position + static_cast<off_t>(at)) != static_cast<ssize_t>(size))
        return false;
      const ByteView bytes = piece.is_file() ? ByteView(buffer) : piece.bytes.view.subspan(at);
      for (std::size_t header = 0; header < size; header += kHeader)
        if (const auto peek = records::peek_batch(bytes.subspan(header, kHeader));
            peek.outcome != records::SplitOutcome::kBatch || peek.size != kHeader)
          return false;
    }
  }
  return true;
}

// Some clients, such as KafkaJS, ask for the same offset again after a response without a record.
storage::StorageResult<storage::ReadResult> read_records(const storage::Log& log, std::int64_t offset,
                                                         std::int64_t max_bytes, bool min_one_batch,
                                                         storage::ReadBound bound) {
  auto read = log.read(offset, max_bytes, min_one_batch, bound, storage::Waiting::kRefused);
  while (read && bound != storage::ReadBound::kLogEnd && has_only_empty_batches(read->records)) {
    auto next = log.read(read->next_offset, max_bytes, min_one_batch, bound, storage::Waiting::kRefused);
    if (!next || next->records.empty()) break;
    next->first_offset = offset;
    read = std::move(next);
  }
  return read;
}

// Without `max_bytes`, it reads only the offsets and opens no file.
void read_one(FetchedPartition& fetched, const FetchPartition& wanted, const FetchLimits& limits,
              std::optional<std::int64_t> max_bytes, bool min_one_batch) {
  Partition& partition = *fetched.partition;
  ErrorCode error = limits.from_followers ? partition.check_replica(wanted.current_leader_epoch)
                                          : partition.check_leader(wanted.current_leader_epoch);
  if (error == ErrorCode::kNone && limits.follower >= 0) {
    const Watermark::Standing standing = partition.watermark().standing_of(limits.follower);
    fetched.is_out_of_sync = standing != Watermark::Standing::kInSync;
    // This broker does not know yet that the other has a replica.
    if (standing == Watermark::Standing::kNoFollower) error = ErrorCode::kUnknownLeaderEpoch;
  }
  const auto& log = partition.log();
  if (error == ErrorCode::kNone) fetched.diverging = find_divergence(log, wanted, error);
  if (error != ErrorCode::kNone) return fail(fetched, error);
  if (limits.selector != nullptr && !fetched.diverging && partition.is_leader())
    fetched.preferred_replica = limits.selector->choose(partition, limits.rack, wanted.fetch_offset);
  fetched.read.next_offset = wanted.fetch_offset;
  fetched.read.log_start_offset = log.log_start_offset();
  fetched.read.high_watermark = log.high_watermark();
  fetched.read.last_stable_offset = log.last_stable_offset();
  const std::int64_t end = log.log_end_offset();
  // Half of all reads only find that the reader has everything.
  const bool is_skipped = max_bytes
                              ? wanted.fetch_offset == end && !log.is_offline()
                              : wanted.fetch_offset >= log.log_start_offset() && wanted.fetch_offset <= end;
  if (is_skipped || fetched.diverging || fetched.preferred_replica || is_held_back(fetched, limits)) return;
  const std::int64_t most = max_bytes.value_or(0);
  auto read = read_records(log, wanted.fetch_offset, most, min_one_batch, limits.bound);
  if (!read) {
    fetched.message = std::move(read.error().message);
    return fail(fetched, error_code_of(read.error().code));
  }
  if (limits.old_magic) {
    auto converted = to_old_format(log, std::move(*read), {*limits.old_magic, most, limits.bound});
    if (!converted) return fail(fetched, converted.error());
    fetched.read = std::move(*converted);
    return;
  }
  fetched.read = std::move(*read);
}

// The end of what this fetch can read.
std::int64_t end_of(const FetchedPartition& fetched, storage::ReadBound bound) {
  switch (bound) {
    case storage::ReadBound::kLogEnd:
      return fetched.partition->log().log_end_offset();
    case storage::ReadBound::kHighWatermark:
      return fetched.read.high_watermark;
    case storage::ReadBound::kLastStable:
      return fetched.read.last_stable_offset;
  }
  return fetched.read.high_watermark;
}

// For records whose file must not stay open. Returns false if the room for copies cut them short.
bool copy_records(FetchedPartition& fetched, const FetchPartition& wanted, const FetchLimits& limits,
                  ResponseRoom& room, bool min_one_batch) {
  const bool fits = std::cmp_less_equal(fetched.read.records.size(), room.copy_bytes_left());
  if (!fits) {
    fetched.read = {};
    read_one(fetched, wanted, limits, std::min<std::int64_t>(wanted.max_bytes, room.copy_bytes_left()),
             min_one_batch);
  }
  if (!room.copy(fetched.read.records)) {
    fetched.message = concat("cannot read a segment of ", fetched.partition->name().to_string());
    fail(fetched, ErrorCode::kKafkaStorageError);
  }
  return fits;
}

// Begins with the partition at `start` and wraps around. The result has the order of `wanted`.
FetchPass read_from(std::size_t start, const PartitionManager& manager,
                    const std::vector<FetchPartition>& wanted, const FetchLimits& limits) {
  FetchPass pass;
  pass.partitions.reserve(wanted.size());
  bool min_one_batch = true;
  std::int64_t left = limits.max_bytes;
  ResponseRoom room(limits.files, limits.follower >= 0);
  for (std::size_t at = start; at < start + wanted.size(); ++at) {
    const FetchPartition& want = wanted[at < wanted.size() ? at : at - wanted.size()];
    auto& fetched = pass.partitions.emplace_back();
    fetched.key = want.key;
    fetched.fetch_offset = want.fetch_offset;
    if (want.refusal != ErrorCode::kNone) {
      fail(fetched, want.refusal);
      pass.has_news = true;
      continue;
    }
    auto found = is_current(want.replica) ? want.replica
                 : limits.by_topic_id     ? manager.find(want.key.topic.id(), want.key.partition)
                                          : manager.find(want.key.topic.name(), want.key.partition);
    if (!found) {
      fail(fetched, found.error());
      pass.has_news = true;
      continue;
    }
    fetched.partition = std::move(*found);
    const std::int64_t max_bytes = std::min<std::int64_t>(want.max_bytes, left);
    const bool is_full = limits.follower >= 0 && want.max_bytes == kBytesOfFullFollower;
    const auto read_at = [&](const FetchPartition& position) {
      read_one(fetched, position, limits,
               pass.lacks_files || is_full ? std::nullopt : std::optional(max_bytes), min_one_batch);
      if (!room.hold(fetched.read.records) && !copy_records(fetched, position, limits, room, min_one_batch))
        pass.lacks_files = true;
    };
    if (limits.follower < 0 && manager.is_emptied(*fetched.partition, want.fetch_offset))
      read_at(
          {want.key, fetched.partition->log().log_start_offset(), want.max_bytes, want.current_leader_epoch});
    else
      read_at(want);
    const bool is_read =
        fetched.error == ErrorCode::kNone && !fetched.diverging && !fetched.preferred_replica;
    pass.has_news |= !is_read;
    const storage::ReadResult& read = fetched.read;
    const bool has_more = is_read && read.next_offset < end_of(fetched, limits.bound);
    pass.has_more |= has_more;
    if (read.is_pending && pass.remote_wait_ms == 0)
      pass.remote_wait_ms =
          static_cast<std::int32_t>(fetched.partition->log().remote_tier()->fetch_wait().count());
    fetched.is_idle = is_read && !has_more && read.records.empty();
    const auto bytes = static_cast<std::int64_t>(read.records.size());
    if (bytes > 0) min_one_batch = limits.batch_of_each;
    left = std::max<std::int64_t>(0, left - bytes);
    // A consumer waits for a record after the empty batches at the end of a log.
    if (has_more || limits.bound == storage::ReadBound::kLogEnd || !has_only_empty_batches(read.records))
      pass.bytes += bytes;
  }
  std::ranges::rotate(pass.partitions, pass.partitions.end() - static_cast<std::ptrdiff_t>(start));
  return pass;
}

}  // namespace

bool is_current(const std::shared_ptr<Partition>& replica) {
  return replica && !replica->is_retired();
}

PartitionManager::PartitionResult find_partition(const PartitionManager& manager, const FetchKey& key) {
  return key.topic.id().is_zero() ? manager.find(key.topic.name(), key.partition)
                                  : manager.find(key.topic.id(), key.partition);
}

std::optional<storage::EpochEndOffset> find_divergence(const storage::Log& log, const FetchPartition& wanted,
                                                       ErrorCode& error) {
  if (wanted.last_fetched_epoch < 0) return std::nullopt;
  const auto end = log.end_of_epoch(wanted.last_fetched_epoch);
  if (end.epoch < 0 || wanted.fetch_offset < log.log_start_offset()) {
    error = ErrorCode::kOffsetOutOfRange;
    return std::nullopt;
  }
  if (end.epoch < wanted.last_fetched_epoch || end.end_offset < wanted.fetch_offset) return end;
  return std::nullopt;
}

FetchPass read_partitions(const PartitionManager& manager, const std::vector<FetchPartition>& wanted,
                          const FetchLimits& limits) {
  FetchPass pass = read_from(0, manager, wanted, limits);
  if (!pass.lacks_files || !limits.has_fixed_order) return pass;
  pass = {};  // releases its files
  return read_from(limits.files->next_start(wanted.size()), manager, wanted, limits);
}

}  // namespace barnabas::broker
