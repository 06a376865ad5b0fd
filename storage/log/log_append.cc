#include "storage/log/log_append.h"

#include <array>
#include <cerrno>
#include <limits>

#include "common/assert.h"
#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "storage/log/log_parts.h"
#include "storage/log/producer_retries.h"
#include "storage/log/removed_segments.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

using records::BatchView;

// The CRC does not cover base offset, length and leader epoch. It covers the attributes and the timestamps.
constexpr std::size_t kPatchedHead = 16;
// Batches per pwritev, each in two pieces: the patched head and the rest.
constexpr std::size_t kBatchesPerWrite = 32;

using Head = std::array<std::uint8_t, records::kBatchHeaderBytes>;

// Writes the head of `batch` into `head`, as the log will hold it, and returns how many of its bytes are
// used.
std::size_t patch_head(const BatchView& batch, std::int64_t base_offset, std::int32_t leader_epoch,
                       std::int64_t log_append_time_ms, Head& head) {
  std::copy_n(batch.bytes().data(), head.size(), head.data());
  records::set_base_offset(head, base_offset);
  records::set_leader_epoch(head, leader_epoch);
  if (log_append_time_ms < 0) return kPatchedHead;
  namespace at = records::position;
  head[at::kAttributes + 1] |= 0x08;
  store_be(head.data() + at::kMaxTimestamp, log_append_time_ms);
  const std::uint32_t crc = crc32c(ByteView(head).subspan(at::kAttributes));
  store_be(head.data() + at::kCrc, crc32c(batch.records(), crc));
  return head.size();
}

// Returns a number in [0, bound) that differs between segments but not between runs.
std::int64_t spread(const TopicPartition& partition, std::int64_t base_offset, std::int64_t bound) {
  if (bound <= 0) return 0;
  std::uint64_t mixed = std::hash<TopicPartition>()(partition) ^
                        (static_cast<std::uint64_t>(base_offset) * 0x9e3779b97f4a7c15ull);
  mixed ^= mixed >> 32;
  return static_cast<std::int64_t>(mixed % static_cast<std::uint64_t>(bound));
}

std::int64_t bytes_of(std::span<const BatchView> batches) {
  std::size_t bytes = 0;
  for (const BatchView& batch : batches) bytes += batch.size_in_bytes();
  return static_cast<std::int64_t>(bytes);
}

std::unexpected<StorageError> would_wait(const TopicPartition& partition) {
  return fail(StorageErrorCode::kWouldWait, concat(partition, " is waiting for its disk"));
}

// One append. It lives on the stack of its caller, and holds the writer mutex from the checks to the end.
class Append {
 public:
  Append(Log& log, std::span<const BatchView> batches, std::optional<std::int32_t> leader_epoch,
         const AppendOptions& options)
      : log_(log), parts_(log.parts()), batches_(batches), leader_epoch_(leader_epoch), options_(options) {}

  StorageResult<AppendInfo> write();

 private:
  AppendInfo describe() const;
  StorageResult<void> check_given_offsets() const;
  std::optional<AppendInfo> find_duplicate() const REQUIRES(log_state);
  // Sets `duplicate` instead if a client repeats a batch.
  StorageResult<void> check_producers(std::optional<AppendInfo>& duplicate) REQUIRES(log_writer);
  bool overflows(const Segment& active) const;
  IoResult<bool> must_roll(const Segment& active, const LogConfig& config) const;
  StorageResult<void> make_room(const LogConfig& config) REQUIRES(log_writer);
  StorageResult<void> write_batches() REQUIRES(log_writer);
  StorageResult<void> publish() REQUIRES(log_writer);
  template <class Take>
  void for_each_written(const Take& take) const;
  void keep_recent(std::int64_t position) REQUIRES(log_state);
  void add_to_journal(std::int64_t from) REQUIRES(log_state);
  IoResult<void> note_transactions(Segment& active) REQUIRES(log_writer);

  Log& log_;
  LogParts& parts_;
  const std::span<const BatchView> batches_;
  const std::optional<std::int32_t> leader_epoch_;
  const AppendOptions& options_;
  const std::int64_t bytes_ = bytes_of(batches_);
  AppendInfo info_;
  // One buffer for all logs of a thread stays in the processor's cache.
  static inline thread_local ProducerChanges changes_;
};

// Positions and offsets within a segment have 31 bits.
bool Append::overflows(const Segment& active) const {
  return std::max(active.size() + bytes_, info_.last_offset - active.base_offset()) > INT32_MAX;
}

// Passes each batch to `take` as the log holds it: its offsets, its patched head and the rest. Without an
// epoch, the batches are unchanged.
template <class Take>
void Append::for_each_written(const Take& take) const {
  std::int64_t next = info_.first_offset;
  for (const BatchView& batch : batches_) {
    const std::int64_t base = leader_epoch_ ? next : batch.base_offset();
    next = base + batch.last_offset_delta() + 1;
    Head head;
    const std::size_t patched =
        leader_epoch_ ? patch_head(batch, base, *leader_epoch_, info_.log_append_time_ms, head) : 0;
    take(base, next, ByteView(head.data(), patched), batch.bytes().subspan(patched));
  }
}

StorageResult<AppendInfo> Append::write() {
  if (!parts_.locks.writer().try_lock_for(lock_time_of(options_.waiting)))
    return would_wait(log_.partition());
  const MutexLock writer(parts_.locks.writer(), std::adopt_lock);
  if (auto done = parts_.folder.check_open(); !done) return std::unexpected(done.error());
  info_ = describe();
  if (batches_.empty()) return info_;
  if (!leader_epoch_)
    if (auto done = check_given_offsets(); !done) return std::unexpected(done.error());
  if (parts_.has_new_config.load(std::memory_order_relaxed) && parts_.has_new_config.exchange(false))
    parts_.writer_config = log_.config();
  const LogConfig& config = *parts_.writer_config;
  if (!log_.is_damaged()) parts_.producers.set_missed_batches(false);
  std::optional<AppendInfo> duplicate;
  auto checked = check_producers(duplicate);
  const bool is_out_of_order = !checked && checked.error().code == StorageErrorCode::kOutOfOrderSequence;
  if (options_.origin == AppendOrigin::kClient && (is_out_of_order || duplicate || log_.is_damaged())) {
    checked = prepare_for_retries(log_, batches_, is_out_of_order);
    if (checked) checked = check_producers(duplicate);
  }
  if (!checked) return std::unexpected(checked.error());
  if (duplicate) return *duplicate;
  // A follower takes what its leader has, also after segment.bytes was lowered.
  if (const auto limit = config.segment_bytes; leader_epoch_ && bytes_ > limit)
    return fail(StorageErrorCode::kBatchTooLarge,
                concat("an append of ", bytes_, " bytes exceeds the segment size of ", limit));
  if (auto done = make_room(config); !done) return std::unexpected(done.error());
  if (auto ready = parts_.segments.for_writer().back()->prepare(!changes_.completed.empty()); !ready)
    return parts_.folder.io_failure(ready.error());
  if (auto done = write_batches(); !done) return std::unexpected(done.error());
  if (auto done = publish(); !done) return std::unexpected(done.error());
  return info_;
}

AppendInfo Append::describe() const {
  AppendInfo info;
  info.log_start_offset = log_.log_start_offset();
  info.log_append_time_ms = options_.log_append_time_ms;
  if (batches_.empty()) return info;
  info.first_offset = leader_epoch_ ? log_.log_end_offset() : batches_.front().base_offset();
  std::int64_t next = info.first_offset;
  for (const BatchView& batch : batches_) {
    ASSERT(batch.is_whole());
    info.max_timestamp =
        std::max(info.max_timestamp,
                 options_.log_append_time_ms >= 0 ? options_.log_append_time_ms : batch.max_timestamp());
    next = leader_epoch_ ? next + batch.last_offset_delta() + 1 : batch.next_offset();
  }
  info.last_offset = next - 1;
  return info;
}

StorageResult<void> Append::check_given_offsets() const {
  std::int64_t next = log_.log_end_offset();
  std::int32_t epoch = parts_.epochs.latest();
  for (const BatchView& batch : batches_) {
    if (batch.base_offset() < next || batch.last_offset_delta() < 0)
      return fail(StorageErrorCode::kUnexpectedOffset,
                  concat("a batch at offset ", batch.base_offset(), " does not follow offset ", next - 1,
                         " of ", log_.partition()));
    if (batch.leader_epoch() >= 0 && batch.leader_epoch() < epoch)
      return fail(StorageErrorCode::kInvalidEpoch, concat("a batch of leader epoch ", batch.leader_epoch(),
                                                          " after epoch ", epoch, " in ", log_.partition()));
    next = batch.next_offset();
    epoch = std::max(epoch, batch.leader_epoch());
  }
  return {};
}

std::optional<AppendInfo> Append::find_duplicate() const {
  for (const BatchView& batch : batches_)
    if (const ProducerBatch* known = parts_.producers.state().find_duplicate(batch))
      return AppendInfo{.first_offset = known->first_offset(),
                        .last_offset = known->last_offset,
                        .max_timestamp = known->timestamp,
                        .log_append_time_ms = known->timestamp,
                        .log_start_offset = log_.log_start_offset(),
                        .duplicate = true};
  return std::nullopt;
}

StorageResult<void> Append::check_producers(std::optional<AppendInfo>& duplicate) {
  changes_.clear();
  if (options_.origin == AppendOrigin::kRaftLeader ||
      std::ranges::none_of(batches_, &BatchView::has_producer_id))
    return {};
  const ProducerCheck how{options_.origin, options_.guard, options_.transaction_version};
  const MutexLock state(parts_.locks.state());
  if (options_.origin == AppendOrigin::kClient && (duplicate = find_duplicate())) return {};
  std::int64_t next = log_.log_end_offset();
  for (const BatchView& batch : batches_) {
    const std::int64_t base_offset = leader_epoch_ ? next : batch.base_offset();
    if (auto done = parts_.producers.state().check(batch, base_offset, how, changes_); !done) return done;
    next = base_offset + batch.last_offset_delta() + 1;
  }
  if (options_.log_append_time_ms >= 0)
    for (auto& update : changes_.updates) update.updated.last_timestamp = options_.log_append_time_ms;
  return {};
}

IoResult<bool> Append::must_roll(const Segment& active, const LogConfig& config) const {
  const std::int64_t size = active.size();
  if (size + bytes_ > config.segment_bytes && size > 0) return true;
  if (overflows(active)) return true;
  const Segment::Fill fill = active.fill(config.segment_index_bytes);
  if (size > 0) {
    const auto first = fill.first_timestamp ? *fill.first_timestamp : active.first_batch_timestamp();
    // A damaged first batch must not prevent the start of the next segment.
    if (!first && first.error().code == EBADMSG) return true;
    if (!first) return std::unexpected(first.error());
    const std::int64_t waited = *first >= 0 && info_.max_timestamp >= 0
                                    ? info_.max_timestamp - *first
                                    : log_.clock().wall_ms() - active.opened_ms();
    const std::int64_t jitter = spread(log_.partition(), active.base_offset(),
                                       std::min(config.segment_jitter_ms, config.longest_segment_ms()));
    if (waited > config.longest_segment_ms() - jitter) return true;
  }
  return fill.is_index_full;
}

StorageResult<void> Append::make_room(const LogConfig& config) {
  const auto& segments = parts_.segments.for_writer();
  if (segments.empty()) return add_segment(log_, log_.log_end_offset());
  const auto roll = must_roll(*segments.back(), config);
  if (!roll) return parts_.folder.io_failure(roll.error());
  if (!*roll) return {};
  // These are the cases in which roll_to() syncs.
  if (options_.waiting != Waiting::kAllowed &&
      (segments.size() == 1 || parts_.inventory.may_hide_gap_at(log_.log_end_offset()) ||
       parts_.journal.may_have_records() || lacks_appends(log_.files(), *segments.back()))) {
    if (options_.waiting == Waiting::kRefused) return would_wait(log_.partition());
    parts_.flusher.postpone_roll();
    return overflows(*segments.back()) ? would_wait(log_.partition()) : StorageResult<void>();
  }
  // If the batches follow a gap, the new segment begins with it. Between segments, it would need a sync.
  const bool fits = info_.last_offset - log_.log_end_offset() <= std::numeric_limits<std::int32_t>::max();
  return roll_to(log_, fits ? log_.log_end_offset() : info_.first_offset,
                 options_.waiting == Waiting::kAllowed ? RollSyncs::kAll : RollSyncs::kNone);
}

StorageResult<void> Append::write_batches() {
  Segment& active = *parts_.segments.for_writer().back();
  auto file = active.file();
  if (!file) return parts_.folder.io_failure(file.error());
  std::array<Head, kBatchesPerWrite> heads;
  std::array<ByteView, 2 * kBatchesPerWrite> pieces;
  std::int64_t position = active.size();
  std::int64_t next = log_.log_end_offset();
  for (auto rest = batches_; !rest.empty();) {
    const auto now = rest.first(std::min(rest.size(), kBatchesPerWrite));
    rest = rest.subspan(now.size());
    std::size_t count = 0;
    std::int64_t bytes = 0;
    for (std::size_t i = 0; i < now.size(); ++i) {
      const ByteView whole = now[i].bytes();
      bytes += static_cast<std::int64_t>(whole.size());
      if (!leader_epoch_) {
        const bool adjoins = count > 0 && pieces[count - 1].data() + pieces[count - 1].size() == whole.data();
        if (adjoins)
          pieces[count - 1] = ByteView(pieces[count - 1].data(), pieces[count - 1].size() + whole.size());
        else
          pieces[count++] = whole;
        continue;
      }
      const std::size_t head =
          patch_head(now[i], next, *leader_epoch_, options_.log_append_time_ms, heads[i]);
      pieces[count++] = ByteView(heads[i]).first(head);
      pieces[count++] = whole.subspan(head);
      next += now[i].last_offset_delta() + 1;
    }
    if (auto done = (*file)->write_at(position, std::span<const ByteView>(pieces).first(count)); !done) {
      // The written bytes are beyond the published end; after a full disk the log is thus unchanged.
      if (auto undone = (*file)->truncate(active.size()); !undone)
        return parts_.folder.io_failure(undone.error());
      return parts_.folder.io_failure(done.error());
    }
    position += bytes;
  }
  return {};
}

void Append::keep_recent(std::int64_t position) {
  // Large appends bypass the cache of recent batches, where they would displace those of other logs.
  if (bytes_ > std::int64_t{RecentBatches::kMaxBatchBytes}) {
    parts_.segments.set_newest({});
    return;
  }
  RecentBatches::Link newest = parts_.segments.newest();
  for_each_written([&](std::int64_t base, std::int64_t next, ByteView head, ByteView rest) {
    newest = log_.environment().recent->add(newest, {base, next, position}, head, rest);
    position += std::ssize(head) + std::ssize(rest);
  });
  parts_.segments.set_newest(newest);
}

void Append::add_to_journal(std::int64_t from) {
  const auto append_batches = [&](Buffer& out) {
    for_each_written([&out](std::int64_t, std::int64_t, ByteView head, ByteView rest) {
      out.insert(out.end(), head.begin(), head.end());
      out.insert(out.end(), rest.begin(), rest.end());
    });
  };
  parts_.journal.add(from, bytes_, append_batches);
}

IoResult<void> Append::note_transactions(Segment& active) {
  {
    const MutexLock state(parts_.locks.state());
    parts_.producers.state().apply(changes_);
  }
  for (const CompletedTransaction& transaction : changes_.completed) {
    if (transaction.aborted) {
      AbortedEntry entry{transaction.producer_id, transaction.first_offset, transaction.last_offset, -1};
      {
        const MutexLock state(parts_.locks.state());
        entry.last_stable_offset = parts_.producers.state().last_stable_offset(transaction);
      }
      if (auto done = active.note_aborted(entry); !done) return done;
    }
    const MutexLock state(parts_.locks.state());
    parts_.producers.state().complete(transaction);
  }
  return {};
}

StorageResult<void> Append::publish() {
  Segment& active = *parts_.segments.for_writer().back();
  ASSERT(active.base_offset() <= info_.first_offset && log_.log_end_offset() <= info_.first_offset);
  parts_.segments.touch();
  std::int64_t position = active.size();
  std::int64_t next = info_.first_offset;
  for (const BatchView& batch : batches_) {
    const auto size = static_cast<std::int64_t>(batch.size_in_bytes());
    const std::int64_t last = (leader_epoch_ ? next : batch.base_offset()) + batch.last_offset_delta();
    const std::int64_t timestamp =
        info_.log_append_time_ms >= 0 ? info_.log_append_time_ms : batch.max_timestamp();
    if (auto done = active.note_batch(position, size, last, timestamp); !done)
      return parts_.folder.fatal_failure(done.error());
    position += size;
    next = last + 1;
  }
  const bool ends_transactions = !changes_.completed.empty();
  if (ends_transactions)
    if (auto done = note_transactions(active); !done) return parts_.folder.fatal_failure(done.error());
  const MutexLock state(parts_.locks.state());
  if (!ends_transactions) parts_.producers.state().apply(changes_);
  parts_.producers.state().set_end_offset(next);
  if (leader_epoch_)
    parts_.epochs.assign(*leader_epoch_, info_.first_offset);
  else
    for (const BatchView& batch : batches_) parts_.epochs.assign(batch.leader_epoch(), batch.base_offset());
  parts_.segments.add_bytes(position - active.size());
  if (log_.environment().recent) keep_recent(active.size());
  active.set_size(position);
  const std::int64_t from = log_.log_end_offset();
  parts_.offsets.advance_log_end(next);
  if (parts_.journal.adds_entries()) add_to_journal(from);
  update_stable_offset(log_);
  parts_.flusher.note_append(log_.clock());
  return {};
}

}  // namespace

StorageResult<AppendInfo> append_to_log(Log& log, std::span<const BatchView> batches,
                                        std::optional<std::int32_t> leader_epoch,
                                        const AppendOptions& options) {
  return Append(log, batches, leader_epoch, options).write();
}

}  // namespace barnabas::storage
