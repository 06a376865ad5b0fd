#include "storage/log/log.h"

#include <array>
#include <cerrno>
#include <limits>

#include "common/assert.h"
#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "storage/log/cut_point.h"
#include "storage/log/partition_folder.h"
#include "storage/log/producer_loader.h"
#include "storage/log/producer_retries.h"
#include "storage/log/read_checks.h"
#include "storage/log/remote_tier.h"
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

// Positions and offsets within a segment have 31 bits.
bool overflows(const Segment& active, std::int64_t bytes, const AppendInfo& info) {
  return std::max(active.size() + bytes, info.last_offset - active.base_offset()) > INT32_MAX;
}

// Passes each batch to `take` as the log holds it: its offsets, its patched head and the rest. Without an
// epoch, the batches are unchanged.
template <class Take>
void for_each_written(std::span<const BatchView> batches, std::optional<std::int32_t> leader_epoch,
                      const AppendInfo& info, const Take& take) {
  std::int64_t next = info.first_offset;
  for (const BatchView& batch : batches) {
    const std::int64_t base = leader_epoch ? next : batch.base_offset();
    next = base + batch.last_offset_delta() + 1;
    Head head;
    const std::size_t patched =
        leader_epoch ? patch_head(batch, base, *leader_epoch, info.log_append_time_ms, head) : 0;
    take(base, next, ByteView(head.data(), patched), batch.bytes().subspan(patched));
  }
}

}  // namespace

thread_local ProducerChanges Log::changes_;

Log::Log(LogEnvironment& environment, LogIdentity identity, std::shared_ptr<const LogConfig> config)
    : config_(std::move(config)), folder_(locks_, environment, std::move(identity)) {}

std::shared_ptr<const LogConfig> Log::config() const {
  const MutexLock lock(locks_.state());
  return config_;
}

void Log::set_config(std::shared_ptr<const LogConfig> config) {
  const MutexLock lock(locks_.state());
  config_ = std::move(config);
  has_new_config_ = true;
  if (!config_->is_tiered) tiering_.forget_copies();
}

std::vector<SegmentInfo> Log::segments() const {
  std::vector<SegmentInfo> all;
  for (const SegmentPtr& segment : segment_list_.copy()) {
    const auto largest = segment->largest_timestamp();
    all.push_back({segment->base_offset(), segment->size(), largest ? largest->timestamp : -1});
  }
  return all;
}

CleaningView Log::cleaning_view() const {
  const MutexLock state(locks_.state());
  return {segment_list_.all(), segment_list_.truncations(), local_start_offset(), log_end_offset(),
          last_stable_offset()};
}

std::int64_t Log::set_high_watermark(std::int64_t offset) {
  const MutexLock state(locks_.state());
  offset = std::clamp(offset, local_start_offset(), std::max(local_start_offset(), log_end_offset()));
  offsets_.set_high_watermark(offset);
  producers_.state().on_high_watermark(offset);
  update_stable_offset();
  return offset;
}

void Log::raise_high_watermark(std::int64_t offset) {
  if (offset <= high_watermark()) return;
  const MutexLock state(locks_.state());
  offset = std::min(offset, log_end_offset());
  if (offset <= high_watermark()) return;
  offsets_.set_high_watermark(offset);
  producers_.state().on_high_watermark(offset);
  update_stable_offset();
}

void Log::update_stable_offset() {
  offsets_.update_last_stable(producers_.state().first_unstable_offset());
}

// --- appends: describe, check, make room, write, publish ---

StorageResult<AppendInfo> Log::append_as_leader(std::span<const BatchView> batches, std::int32_t leader_epoch,
                                                const AppendOptions& options) {
  return append(batches, leader_epoch, options);
}

StorageResult<AppendInfo> Log::append_as_follower(std::span<const BatchView> batches,
                                                  const AppendOptions& options) {
  return append(batches, std::nullopt, options);
}

StorageResult<AppendInfo> Log::append(std::span<const BatchView> batches,
                                      std::optional<std::int32_t> leader_epoch,
                                      const AppendOptions& options) {
  auto info = write(batches, leader_epoch, options);
  if (!info || batches.empty()) return info;
  // A duplicate waits too, because the first copy may not be on disk yet. Without the writer mutex, other
  // appends continue and share the sync.
  if (options.flush ||
      (options.waiting == Waiting::kAllowed && log_end_offset() - durable_end() >= config()->flush_messages))
    if (auto done = flusher_.flush_to(info->last_offset + 1); !done) return std::unexpected(done.error());
  return info;
}

StorageResult<AppendInfo> Log::write(std::span<const BatchView> batches,
                                     std::optional<std::int32_t> leader_epoch, const AppendOptions& options) {
  if (!locks_.writer().try_lock_for(lock_time_of(options.waiting))) return would_wait(partition());
  const MutexLock writer(locks_.writer(), std::adopt_lock);
  if (auto done = folder_.check_open(); !done) return std::unexpected(done.error());
  const AppendInfo info = describe(batches, leader_epoch.has_value(), options);
  if (batches.empty()) return info;
  if (!leader_epoch)
    if (auto done = check_given_offsets(batches); !done) return std::unexpected(done.error());
  if (has_new_config_.load(std::memory_order_relaxed) && has_new_config_.exchange(false))
    writer_config_ = this->config();
  const LogConfig& config = *writer_config_;
  if (!is_damaged()) producers_.set_missed_batches(false);
  std::optional<AppendInfo> duplicate;
  auto checked = check_producers(batches, leader_epoch.has_value(), options, duplicate);
  const bool is_out_of_order = !checked && checked.error().code == StorageErrorCode::kOutOfOrderSequence;
  if (options.origin == AppendOrigin::kClient && (is_out_of_order || duplicate || is_damaged())) {
    checked = prepare_for_retries(*this, batches, is_out_of_order);
    if (checked) checked = check_producers(batches, leader_epoch.has_value(), options, duplicate);
  }
  if (!checked) return std::unexpected(checked.error());
  if (duplicate) return *duplicate;
  const std::int64_t bytes = bytes_of(batches);
  // A follower takes what its leader has, also after segment.bytes was lowered.
  if (const auto limit = config.segment_bytes; leader_epoch && bytes > limit)
    return fail(StorageErrorCode::kBatchTooLarge,
                concat("an append of ", bytes, " bytes exceeds the segment size of ", limit));
  if (auto done = make_room(bytes, info, config, options.waiting); !done)
    return std::unexpected(done.error());
  if (auto ready = segment_list_.for_writer().back()->prepare(!changes_.completed.empty()); !ready)
    return folder_.io_failure(ready.error());
  if (auto done = write_batches(batches, leader_epoch, options); !done) return std::unexpected(done.error());
  if (auto done = publish_append(batches, leader_epoch, info); !done) return std::unexpected(done.error());
  return info;
}

AppendInfo Log::describe(std::span<const BatchView> batches, bool assign_offsets,
                         const AppendOptions& options) const {
  AppendInfo info;
  info.log_start_offset = log_start_offset();
  info.log_append_time_ms = options.log_append_time_ms;
  if (batches.empty()) return info;
  info.first_offset = assign_offsets ? log_end_offset() : batches.front().base_offset();
  std::int64_t next = info.first_offset;
  for (const BatchView& batch : batches) {
    ASSERT(batch.is_whole());
    info.max_timestamp =
        std::max(info.max_timestamp,
                 options.log_append_time_ms >= 0 ? options.log_append_time_ms : batch.max_timestamp());
    next = assign_offsets ? next + batch.last_offset_delta() + 1 : batch.next_offset();
  }
  info.last_offset = next - 1;
  return info;
}

StorageResult<void> Log::check_given_offsets(std::span<const BatchView> batches) const {
  std::int64_t next = log_end_offset();
  std::int32_t epoch = leader_epochs_.latest();
  for (const BatchView& batch : batches) {
    if (batch.base_offset() < next || batch.last_offset_delta() < 0)
      return fail(StorageErrorCode::kUnexpectedOffset,
                  concat("a batch at offset ", batch.base_offset(), " does not follow offset ", next - 1,
                         " of ", partition()));
    if (batch.leader_epoch() >= 0 && batch.leader_epoch() < epoch)
      return fail(StorageErrorCode::kInvalidEpoch, concat("a batch of leader epoch ", batch.leader_epoch(),
                                                          " after epoch ", epoch, " in ", partition()));
    next = batch.next_offset();
    epoch = std::max(epoch, batch.leader_epoch());
  }
  return {};
}

std::optional<AppendInfo> Log::find_duplicate(std::span<const BatchView> batches) const {
  for (const BatchView& batch : batches)
    if (const ProducerBatch* known = producers_.state().find_duplicate(batch))
      return AppendInfo{.first_offset = known->first_offset(),
                        .last_offset = known->last_offset,
                        .max_timestamp = known->timestamp,
                        .log_append_time_ms = known->timestamp,
                        .log_start_offset = log_start_offset(),
                        .duplicate = true};
  return std::nullopt;
}

StorageResult<void> Log::check_producers(std::span<const BatchView> batches, bool assign_offsets,
                                         const AppendOptions& options, std::optional<AppendInfo>& duplicate) {
  changes_.clear();
  if (options.origin == AppendOrigin::kRaftLeader ||
      std::ranges::none_of(batches, &BatchView::has_producer_id))
    return {};
  const ProducerCheck how{options.origin, options.guard, options.transaction_version};
  const MutexLock state(locks_.state());
  if (options.origin == AppendOrigin::kClient && (duplicate = find_duplicate(batches))) return {};
  std::int64_t next = log_end_offset();
  for (const BatchView& batch : batches) {
    const std::int64_t base_offset = assign_offsets ? next : batch.base_offset();
    if (auto done = producers_.state().check(batch, base_offset, how, changes_); !done) return done;
    next = base_offset + batch.last_offset_delta() + 1;
  }
  if (options.log_append_time_ms >= 0)
    for (auto& update : changes_.updates) update.updated.last_timestamp = options.log_append_time_ms;
  return {};
}

IoResult<bool> Log::must_roll(const Segment& active, std::int64_t bytes, const AppendInfo& info,
                              const LogConfig& config) const {
  const std::int64_t size = active.size();
  if (size + bytes > config.segment_bytes && size > 0) return true;
  if (overflows(active, bytes, info)) return true;
  const Segment::Fill fill = active.fill(config.segment_index_bytes);
  if (size > 0) {
    const auto first = fill.first_timestamp ? *fill.first_timestamp : active.first_batch_timestamp();
    // A damaged first batch must not prevent the start of the next segment.
    if (!first && first.error().code == EBADMSG) return true;
    if (!first) return std::unexpected(first.error());
    const std::int64_t waited = *first >= 0 && info.max_timestamp >= 0
                                    ? info.max_timestamp - *first
                                    : clock().wall_ms() - active.opened_ms();
    const std::int64_t jitter = spread(partition(), active.base_offset(),
                                       std::min(config.segment_jitter_ms, config.longest_segment_ms()));
    if (waited > config.longest_segment_ms() - jitter) return true;
  }
  return fill.is_index_full;
}

StorageResult<void> Log::make_room(std::int64_t bytes, const AppendInfo& info, const LogConfig& config,
                                   Waiting waiting) {
  const auto& segments = segment_list_.for_writer();
  if (segments.empty()) return add_segment(log_end_offset());
  const auto roll = must_roll(*segments.back(), bytes, info, config);
  if (!roll) return folder_.io_failure(roll.error());
  if (!*roll) return {};
  // These are the cases in which roll_to() syncs.
  if (waiting != Waiting::kAllowed &&
      (segments.size() == 1 || inventory_.may_hide_gap_at(log_end_offset()) || journal_.may_have_records() ||
       lacks_appends(files(), *segments.back()))) {
    if (waiting == Waiting::kRefused) return would_wait(partition());
    flusher_.postpone_roll();
    return overflows(*segments.back(), bytes, info) ? would_wait(partition()) : StorageResult<void>();
  }
  // If the batches follow a gap, the new segment begins with it. Between segments, it would need a sync.
  const bool fits = info.last_offset - log_end_offset() <= std::numeric_limits<std::int32_t>::max();
  return roll_to(fits ? log_end_offset() : info.first_offset);
}

SegmentPtr Log::new_segment(std::int64_t base_offset, std::string_view suffix) const {
  const MutexLock state(locks_.state());
  return std::make_shared<Segment>(files(), environment().descriptors, folder_.shared_directory(),
                                   base_offset, config_->index_interval_bytes, clock().wall_ms(), suffix);
}

StorageResult<void> Log::add_segment(std::int64_t base_offset) {
  SegmentPtr segment = new_segment(base_offset);
  segment->start_empty();
  if (auto file = segment->files().create_log(); !file) return folder_.io_failure(file.error());
  segment_list_.touch();
  folder_.note_new_names();
  segment_list_.push_back(std::move(segment));
  return {};
}

StorageResult<void> Log::roll_to(std::int64_t base_offset, bool is_prepared) {
  Segment& active = *segment_list_.for_writer().back();
  if (active.size() == 0 && active.base_offset() == base_offset) {
    active.reset_indexes();
    return {};
  }
  ASSERT(base_offset > active.base_offset());
  if (auto done = put_back_active(*this); !done) return done;
  // The journal restores only the end of a log.
  if (!is_prepared && journal_.may_have_records())
    if (auto done = flusher_.flush_to(log_end_offset()); !done) return done;
  if (auto done = active.store_indexes(); !done) return folder_.io_failure(done.error());
  if (inventory_.may_hide_gap_at(base_offset)) {
    auto done = active.files().sync_log();
    if (done) done = files().sync_directory(directory());
    if (!done) return folder_.sync_failure(done.error());
  }
  if (!is_prepared && segment_list_.for_writer().size() == 1 && !inventory_.is_missing())
    if (auto done = inventory_.begin(); !done) return done;
  producers_.set_end_offset(base_offset);
  if (auto done = producers_.take_snapshot(base_offset); !done) return done;
  auto added = add_segment(base_offset);
  // Set after the new segment is added. Otherwise a flush that still sees the old segment as the active one
  // could clear the flag.
  if (added) flusher_.note_roll();
  return added;
}

StorageResult<std::int64_t> Log::roll() {
  const MutexLock writer(locks_.writer());
  if (auto done = folder_.check_open(); !done) return std::unexpected(done.error());
  const auto& segments = segment_list_.for_writer();
  auto done = segments.empty() ? add_segment(log_end_offset()) : StorageResult<void>();
  if (done && segments.back()->size() > 0) done = roll_to(log_end_offset());
  if (!done) return std::unexpected(done.error());
  return segments.back()->base_offset();
}

StorageResult<void> Log::write_batches(std::span<const BatchView> batches,
                                       std::optional<std::int32_t> leader_epoch,
                                       const AppendOptions& options) {
  Segment& active = *segment_list_.for_writer().back();
  auto file = active.file();
  if (!file) return folder_.io_failure(file.error());
  std::array<Head, kBatchesPerWrite> heads;
  std::array<ByteView, 2 * kBatchesPerWrite> pieces;
  std::int64_t position = active.size();
  std::int64_t next = log_end_offset();
  while (!batches.empty()) {
    const auto now = batches.first(std::min(batches.size(), kBatchesPerWrite));
    batches = batches.subspan(now.size());
    std::size_t count = 0;
    std::int64_t bytes = 0;
    for (std::size_t i = 0; i < now.size(); ++i) {
      const ByteView whole = now[i].bytes();
      bytes += static_cast<std::int64_t>(whole.size());
      if (!leader_epoch) {
        const bool adjoins = count > 0 && pieces[count - 1].data() + pieces[count - 1].size() == whole.data();
        if (adjoins)
          pieces[count - 1] = ByteView(pieces[count - 1].data(), pieces[count - 1].size() + whole.size());
        else
          pieces[count++] = whole;
        continue;
      }
      const std::size_t head = patch_head(now[i], next, *leader_epoch, options.log_append_time_ms, heads[i]);
      pieces[count++] = ByteView(heads[i]).first(head);
      pieces[count++] = whole.subspan(head);
      next += now[i].last_offset_delta() + 1;
    }
    if (auto done = (*file)->write_at(position, std::span<const ByteView>(pieces).first(count)); !done) {
      // The written bytes are beyond the published end; after a full disk the log is thus unchanged.
      if (auto undone = (*file)->truncate(active.size()); !undone) return folder_.io_failure(undone.error());
      return folder_.io_failure(done.error());
    }
    position += bytes;
  }
  return {};
}

void Log::keep_recent(std::span<const BatchView> batches, std::optional<std::int32_t> leader_epoch,
                      const AppendInfo& info, std::int64_t position) {
  // Large appends bypass the cache of recent batches, where they would displace those of other logs.
  if (bytes_of(batches) > std::int64_t{RecentBatches::kMaxBatchBytes}) {
    segment_list_.set_newest({});
    return;
  }
  RecentBatches::Link newest = segment_list_.newest();
  for_each_written(batches, leader_epoch, info,
                   [&](std::int64_t base, std::int64_t next, ByteView head, ByteView rest) {
                     newest = environment().recent->add(newest, {base, next, position}, head, rest);
                     position += std::ssize(head) + std::ssize(rest);
                   });
  segment_list_.set_newest(newest);
}

void Log::add_to_journal(std::span<const BatchView> batches, std::optional<std::int32_t> leader_epoch,
                         const AppendInfo& info, std::int64_t from) {
  const auto append_batches = [&](Buffer& out) {
    for_each_written(batches, leader_epoch, info,
                     [&out](std::int64_t, std::int64_t, ByteView head, ByteView rest) {
                       out.insert(out.end(), head.begin(), head.end());
                       out.insert(out.end(), rest.begin(), rest.end());
                     });
  };
  journal_.add(from, bytes_of(batches), append_batches);
}

IoResult<void> Log::note_transactions(Segment& active) {
  {
    const MutexLock state(locks_.state());
    producers_.state().apply(changes_);
  }
  for (const CompletedTransaction& transaction : changes_.completed) {
    if (transaction.aborted) {
      AbortedEntry entry{transaction.producer_id, transaction.first_offset, transaction.last_offset, -1};
      {
        const MutexLock state(locks_.state());
        entry.last_stable_offset = producers_.state().last_stable_offset(transaction);
      }
      if (auto done = active.note_aborted(entry); !done) return done;
    }
    const MutexLock state(locks_.state());
    producers_.state().complete(transaction);
  }
  return {};
}

StorageResult<void> Log::publish_append(std::span<const BatchView> batches,
                                        std::optional<std::int32_t> leader_epoch, const AppendInfo& info) {
  Segment& active = *segment_list_.for_writer().back();
  ASSERT(active.base_offset() <= info.first_offset && log_end_offset() <= info.first_offset);
  segment_list_.touch();
  std::int64_t position = active.size();
  std::int64_t next = info.first_offset;
  for (const BatchView& batch : batches) {
    const auto size = static_cast<std::int64_t>(batch.size_in_bytes());
    const std::int64_t last = (leader_epoch ? next : batch.base_offset()) + batch.last_offset_delta();
    const std::int64_t timestamp =
        info.log_append_time_ms >= 0 ? info.log_append_time_ms : batch.max_timestamp();
    if (auto done = active.note_batch(position, size, last, timestamp); !done)
      return folder_.fatal_failure(done.error());
    position += size;
    next = last + 1;
  }
  const bool ends_transactions = !changes_.completed.empty();
  if (ends_transactions)
    if (auto done = note_transactions(active); !done) return folder_.fatal_failure(done.error());
  const MutexLock state(locks_.state());
  if (!ends_transactions) producers_.state().apply(changes_);
  producers_.state().set_end_offset(next);
  if (leader_epoch)
    leader_epochs_.assign(*leader_epoch, info.first_offset);
  else
    for (const BatchView& batch : batches) leader_epochs_.assign(batch.leader_epoch(), batch.base_offset());
  segment_list_.add_bytes(position - active.size());
  if (environment().recent) keep_recent(batches, leader_epoch, info, active.size());
  active.set_size(position);
  const std::int64_t from = log_end_offset();
  offsets_.advance_log_end(next);
  if (journal_.adds_entries()) add_to_journal(batches, leader_epoch, info, from);
  update_stable_offset();
  flusher_.note_append(clock());
  return {};
}

StorageResult<void> Log::assign_epoch(std::int32_t epoch) {
  // Epochs go back after a restore of older metadata. Among unsynced records, a recovery could take the last
  // batch of the higher epoch for a damaged one.
  const bool goes_back = epoch < leader_epochs_.latest();
  if (goes_back) {
    if (auto done = flusher_.flush(); !done) return done;
    if (auto done = inventory_.store(); !done) return done;
  }
  const MutexLock writer(locks_.writer());
  if (auto done = folder_.check_open(); !done) return done;
  if (goes_back) {  // a replay does not continue the log with a lower epoch
    const MutexLock flusher(locks_.flusher());
    journal_.suspend();
  }
  const MutexLock state(locks_.state());
  leader_epochs_.assign(epoch, log_end_offset());
  return {};
}

// --- reads: find the segment, the position and the end; recent small batches come from memory ---

struct Log::ReadPlan {
  SegmentPtr segment;            // null if there is nothing to read
  std::int64_t offset = 0;       // requested
  std::int64_t bound = 0;        // exclusive end of what may be read
  std::int64_t segment_end = 0;  // bytes
  std::int64_t next_base = 0;    // offset after the segment's last record
  bool last = true;              // no segment follows
  // For read_committed only: `segment` and all segments after it. A compaction that replaces them meanwhile
  // may write the abort entries of this segment's transactions to a segment with a lower base offset.
  std::vector<SegmentPtr> from_here = {};
  std::uint32_t forgotten = 0;
  RecentBatches::Link newest = {};  // if `last`
  bool is_damaged = false;          // The segment has known damage, which `bound` leaves out.
  bool is_remote = false;
  std::uint64_t truncations = 0;

  bool lost_a_segment() const {
    const auto is_deleted = [](const SegmentPtr& one) { return one->files().are_deleted(); };
    return segment->files().are_deleted() || std::any_of(from_here.begin(), from_here.end(), is_deleted);
  }
  SegmentRead for_checks(const Log& log) const {
    return {log, *segment, offset, segment_end, next_base, last, is_damaged};
  }
};

StorageResult<Log::ReadPlan> Log::plan_read(std::int64_t offset, ReadBound bound) const {
  const MutexLock state(locks_.state());
  const auto& segments = segment_list_.all();
  const auto& damage = health_.damage_locked();
  ReadPlan plan{.segment = nullptr, .offset = offset, .bound = log_end_offset()};
  if (offset < log_start_offset() || offset > plan.bound)
    return fail(StorageErrorCode::kOffsetOutOfRange,
                concat("offset ", offset, " is outside [", log_start_offset(), ", ", plan.bound, "] of ",
                       partition()));
  if (bound == ReadBound::kHighWatermark) plan.bound = high_watermark();
  if (bound == ReadBound::kLastStable) plan.bound = last_stable_offset();
  if (damage && !damage->copying && damage->from < damage->to &&
      offset < std::min(damage->to, log_end_offset())) {
    if (offset >= damage->from)
      return fail(StorageErrorCode::kDamaged,
                  concat("offset ", offset, " of ", partition(), " is damaged here"));
    plan.bound = std::min(plan.bound, damage->from);
  }
  if (offset >= plan.bound || (bound == ReadBound::kLastStable && segment_list_.is_being_cut())) return plan;
  plan.truncations = segment_list_.truncations();
  if (offset < local_start_offset()) {
    if (bound == ReadBound::kLogEnd || environment().remote == nullptr)
      return fail(
          bound == ReadBound::kLogEnd ? StorageErrorCode::kOnlyRemote : StorageErrorCode::kOffsetOutOfRange,
          concat("offset ", offset, " of ", partition(), " is only in the object store"));
    plan.is_remote = true;
    return plan;
  }
  const auto above = std::upper_bound(
      segments.begin(), segments.end(), offset,
      [](std::int64_t at, const SegmentPtr& segment) { return at < segment->base_offset(); });
  if (above == segments.begin()) return plan;
  plan.segment = *std::prev(above);
  plan.segment_end = plan.segment->size();
  plan.last = above == segments.end();
  plan.forgotten = segment_list_.forgotten();
  if (plan.last) plan.newest = segment_list_.newest();
  plan.next_base = plan.last ? log_end_offset() : (*above)->base_offset();
  plan.is_damaged = damage && !damage->copying && damage->from <= plan.next_base &&
                    damage->to >= plan.segment->base_offset();
  if (bound == ReadBound::kLastStable) plan.from_here.assign(std::prev(above), segments.end());
  return plan;
}

StorageResult<ReadResult> Log::read(std::int64_t offset, std::int64_t max_bytes, bool min_one_batch,
                                    ReadBound bound, Waiting waiting) const {
  if (is_offline()) return fail(StorageErrorCode::kDirectoryOffline, partition().to_string());
  ReadResult result;
  result.first_offset = result.next_offset = offset;
  result.log_start_offset = log_start_offset();
  result.high_watermark = high_watermark();
  result.last_stable_offset = last_stable_offset();
  // Half of all reads only find that the reader has everything.
  if (offset == log_end_offset()) return result;
  for (std::int64_t from = offset;;) {
    const std::uint32_t renames = folder_.renames();
    auto plan = plan_read(from, bound);
    if (!plan) return std::unexpected(plan.error());
    // A truncation may have removed an abort marker of these records.
    const auto may_lack_aborts = [&] {
      if (bound != ReadBound::kLastStable) return false;
      const MutexLock state(locks_.state());
      return plan->truncations != segment_list_.truncations();
    };
    const auto discard = [&] {
      result.records = {};
      result.aborted.clear();
      result.next_offset = from;
    };
    if (plan->is_remote) {
      const RemoteRead wanted{
          from, plan->bound, max_bytes, min_one_batch, bound == ReadBound::kLastStable, plan->truncations};
      if (auto done = environment().remote->read(*this, wanted, result); !done)
        return std::unexpected(done.error());
      if (may_lack_aborts()) {
        discard();
        continue;
      }
      if (!result.records.empty() || result.next_offset <= from) return result;
      from = result.next_offset;  // after a gap that a compaction has left
      continue;
    }
    if (!plan->segment) return result;
    IoResult<void> done;
    if (!read_recent(*plan, max_bytes, result)) done = read_segment(*plan, max_bytes, min_one_batch, result);
    if (done && bound == ReadBound::kLastStable && !result.records.empty()) done = add_aborted(*plan, result);
    const bool lacks_file = !done && done.error().is_not_found();
    std::optional<bool> has_moved = lacks_file && plan->lost_a_segment();
    if (lacks_file && !*has_moved) has_moved = folder_.try_moved_since(renames, waiting);
    if (has_moved != false || may_lack_aborts()) {
      // If retention deleted the segment, the next plan reports it. If a compaction replaced it, another
      // segment has the remaining records.
      discard();
      if (!has_moved) return result;
      continue;
    }
    // The check finds out whether a segment was removed, or the whole directory is gone.
    if (!done && done.error().is_not_found() && !folder_.is_closed() && environment().on_suspicion) {
      suspect(from);
      return fail(StorageErrorCode::kDamaged, concat(partition(), ": ", done.error().to_string()));
    }
    if (!done && done.error().code == EILSEQ)
      return fail(StorageErrorCode::kDamaged, concat(partition(), ": ", done.error().what));
    if (!done && done.error().code == EBADMSG) {
      suspect(from);
      return fail(is_damaged() ? StorageErrorCode::kDamaged : StorageErrorCode::kCorruptRecord,
                  concat(partition(), ": ", done.error().to_string()));
    }
    if (!done) return folder_.io_failure(done.error());
    // A compacted segment may have no records from here on; continue with the next segment.
    if (!result.records.empty() || plan->last || result.next_offset < plan->next_base) return result;
    from = plan->next_base;
  }
}

bool Log::read_recent(const ReadPlan& plan, std::int64_t max_bytes, ReadResult& result) const {
  if (!environment().recent) return false;
  auto found = environment().recent->read(plan.newest, plan.offset, plan.bound, max_bytes);
  if (!found) return false;
  result.records.append(std::move(found->bytes));
  result.next_offset = found->next_offset;
  segment_list_.remember_position(*plan.segment, plan.forgotten, found->next_offset, found->next_position);
  return true;
}

IoResult<void> Log::read_segment(ReadPlan& plan, std::int64_t max_bytes, bool min_one_batch,
                                 ReadResult& result) const {
  const Segment& segment = *plan.segment;
  std::int64_t end = plan.segment_end;
  std::int64_t next_at_end = plan.next_base;
  if (plan.bound < plan.next_base) {
    const auto beyond = segment.find(plan.bound, end);
    if (!beyond) return std::unexpected(beyond.error());
    if (*beyond) end = (*beyond)->position;
    next_at_end = plan.bound;
  }
  std::int64_t start = 0;
  if (const auto hint = segment_list_.hinted_position(segment, plan.offset)) {
    start = *hint;
  } else {
    const auto first = segment.find(plan.offset, end);
    if (!first) return std::unexpected(first.error());
    start = *first ? (*first)->position : end;
  }
  if (start >= end) {
    result.next_offset = std::max(result.next_offset, next_at_end);
    return check_read(plan.for_checks(*this), end, end);
  }
  std::int64_t stop = end, next = next_at_end;
  const std::int64_t limit = max_bytes < end - start ? start + std::max<std::int64_t>(0, max_bytes) : end;
  if (limit < end) {
    const auto beyond = segment.first_beyond(start, limit, end);
    if (!beyond) return std::unexpected(beyond.error());
    if (*beyond) {
      const bool nothing_fits = (*beyond)->position == start;
      if (nothing_fits && !min_one_batch) return {};
      stop = nothing_fits ? start + (*beyond)->size : (*beyond)->position;
      next = nothing_fits ? (*beyond)->next_offset : (*beyond)->base_offset;
    }
  }
  if (auto done = check_read(plan.for_checks(*this), start, stop); !done) return done;
  auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  if ((*file)->can_be_sent()) {
    result.records.append(FileSlice{*file, (*file)->descriptor(), start, stop - start});
  } else {
    Buffer bytes(static_cast<std::size_t>(stop - start));
    const auto got = (*file)->read_at(start, bytes);
    if (!got) return std::unexpected(got.error());
    bytes.resize(*got);
    result.records.append(SharedBytes::own(std::move(bytes)));
  }
  result.next_offset = next;
  segment_list_.remember_position(*plan.segment, plan.forgotten, next, stop);
  return {};
}

// KIP-98: all aborted transactions that end at or above the first offset and begin below the next one.
IoResult<void> Log::add_aborted(const ReadPlan& plan, ReadResult& result) const {
  for (const SegmentPtr& segment : plan.from_here) {
    const auto entries = segment->aborted(plan.offset, result.next_offset);
    if (!entries) return std::unexpected(entries.error());
    for (const AbortedEntry& entry : *entries) {
      if (entry.last_offset >= plan.offset && entry.first_offset < result.next_offset)
        result.aborted.push_back({entry.producer_id, entry.first_offset});
      // Transactions that end later begin at or above this offset.
      if (entry.last_stable_offset >= result.next_offset) return {};
    }
  }
  return {};
}

void Log::suspect(std::int64_t offset) const {
  if (environment().on_suspicion && (!is_damaged() || lacks_only_oldest(*this)))
    environment().on_suspicion(partition(), offset);
}

// --- truncation ---

void Log::advance_log_start(std::int64_t offset) {
  const MutexLock state(locks_.state());
  if (offset <= log_start_offset()) return;
  offsets_.advance_log_start(offset);
  leader_epochs_.truncate_from_start(offset);
  producers_.state().on_log_start_offset(offset);
  update_stable_offset();
  folder_.report_change();
}

StorageResult<std::int64_t> Log::delete_records_before(std::int64_t offset) {
  // The flush below then has nothing to do, so appends do not wait for it.
  if (offset <= high_watermark() && !folder_.is_closed() && journal_.may_have_records())
    if (auto done = flusher_.flush_to(offset); !done) return std::unexpected(done.error());
  const MutexLock writer(locks_.writer());
  if (auto done = folder_.check_open(); !done) return std::unexpected(done.error());
  if (offset < 0 || offset > high_watermark())
    return fail(
        StorageErrorCode::kOffsetOutOfRange,
        concat("offset ", offset, " is above the high watermark ", high_watermark(), " of ", partition()));
  // The new start raises the recovery point, which must not pass records that only the journal has.
  if (journal_.may_have_records())
    if (auto done = flusher_.flush_to(offset); !done) return std::unexpected(done.error());
  advance_log_start(offset);
  return log_start_offset();
}

// Invalidates the view of a compaction in progress.
void Log::note_truncation(std::int64_t offset) {
  const MutexLock state(locks_.state());
  segment_list_.note_truncation(offset);
  inventory_.distrust_checkpoints_to(log_end_offset());
  tiering_.forget_copies();
}

StorageResult<void> Log::truncate_to(std::int64_t offset) {
  const MutexLock swap(locks_.swap());
  const MutexLock writer(locks_.writer());
  if (auto done = folder_.check_open(); !done) return done;
  if (offset < 0) return fail(StorageErrorCode::kOffsetOutOfRange, "truncation to a negative offset");
  return truncate_locked(offset);
}

StorageResult<void> Log::truncate_locked(std::int64_t offset) {
  if (offset >= log_end_offset()) {
    // A leader that has written nothing leaves an epoch at the end, which the next leader does not know.
    const MutexLock state(locks_.state());
    leader_epochs_.truncate_from_end(log_end_offset());
    return {};
  }
  if (auto done = journal_.leave(); !done) return done;
  const MutexLock flusher(locks_.flusher());
  journal_.suspend();
  segment_list_.touch();
  note_truncation(offset);
  const auto& segments = segment_list_.for_writer();
  // The log start must not rise, because a leader deletes the objects below it.
  if (tiering_.has_remote_part() && offset < local_start_offset())
    return restart_at(std::min(offset, log_start_offset()));
  if (segments.empty() || offset < segments.front()->base_offset()) return restart_at(offset);
  segment_list_.set_being_cut(true);
  auto cut = truncate_segments(offset);
  segment_list_.set_being_cut(false);
  folder_.report_change();
  if (!cut) return cut;
  // For Apache Kafka, whose recovery keeps the epochs in the file.
  if (auto done = leader_epochs_.write(true); !done && done.error().code != StorageErrorCode::kNoSpace)
    return done;
  // Without an intact inventory, a recovery would trust the recovery point from before the truncation.
  return inventory_.write(INT64_MAX, {}, true);
}

StorageResult<void> Log::truncate_segments(std::int64_t offset) {
  const auto& segments = segment_list_.for_writer();
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  Segment& active = **std::prev(above);
  if (inventory_.listed().end > offset)
    if (auto done = inventory_.unlist_from(active.base_offset()); !done) return done;
  if (auto done = segment_list_.remove(std::vector<SegmentPtr>(above, segments.end()), *config()); !done)
    return done;
  active.set_durable(false);
  const auto cut = find_cut_point(active, offset, log_end_offset());
  if (!cut) return folder_.fatal_failure(cut.error());
  const std::int64_t before = active.size();
  // Without a batch to remove, the indexes may still have entries of records that were lost.
  if (auto done = active.truncate(cut->offset, cut->position); !done)
    return folder_.fatal_failure(done.error());
  segment_list_.subtract_bytes(before - active.size());
  const auto found_end = active.find_end();
  if (!found_end) return folder_.fatal_failure(found_end.error());
  const std::int64_t records_end = cut->damage ? offset : std::min(found_end->value_or(offset), offset);
  {
    const MutexLock state(locks_.state());
    segment_list_.forget_positions();
    segment_list_.note_truncation(offset);  // again, for a move that has begun to read meanwhile
    offsets_.truncate(offset, records_end);
    leader_epochs_.truncate_from_end(offset);
  }
  // Without its producers, the log would take open transactions for committed ones.
  if (auto done = reload_producers(*this, offset); !done)
    return is_offline() ? done : folder_.fatal_failure({EIO, done.error().message});
  {
    const MutexLock state(locks_.state());
    // The replay has marked every ended transaction as unreplicated.
    producers_.state().on_high_watermark(high_watermark());
    update_stable_offset();
  }
  if (cut->damage) suspect(*cut->damage);
  // After a power loss, the removed records must not return beside those that follow.
  if (auto done = folder_.sync_metadata_locked(); !done) return done;
  if (auto done = active.files().sync_log(); !done) return folder_.sync_failure(done.error());
  // The offset lies in a gap, or was inside a batch. The name of a new segment preserves it.
  if (records_end >= offset) return {};
  if (auto done = roll_to(offset); !done) return done;
  return flusher_.sync_gap();
}

StorageResult<void> Log::truncate_fully_and_start_at(std::int64_t offset) {
  const MutexLock swap(locks_.swap());
  const MutexLock writer(locks_.writer());
  return truncate_fully_locked(offset);
}

StorageResult<void> Log::truncate_fully_locked(std::int64_t offset) {
  if (auto done = folder_.check_open(); !done) return done;
  if (auto done = journal_.leave(); !done) return done;
  const MutexLock flusher(locks_.flusher());
  journal_.suspend();
  note_truncation(offset);
  const std::int64_t reached = std::min(offset, log_end_offset());
  auto done = restart_at(offset);
  // Until a file has the new offset, a follower must not report it.
  if (!done && segment_list_.for_writer().empty()) {
    const MutexLock state(locks_.state());
    offsets_.reset(reached, reached, reached, reached);
    producers_.state().set_end_offset(reached);
    update_stable_offset();
  }
  return done;
}

StorageResult<void> Log::restart_at(std::int64_t offset) {
  segment_list_.touch();
  if (auto done = inventory_.unlist_from(0); !done) return done;
  if (auto done = segment_list_.remove(segment_list_.copy(), *config()); !done) return done;
  {
    const MutexLock state(locks_.state());
    segment_list_.forget_positions();
    offsets_.reset(offset, offset, offset, offset);
    leader_epochs_.replace({});
    producers_.state().clear();
    producers_.state().set_end_offset(offset);
    update_stable_offset();
  }
  folder_.report_change();
  if (auto done = FolderListing(folder_).delete_snapshots(); !done) return done;
  producers_.set_snapshot_offset(-1);
  // A start would miss the segments between the listed start and the new file.
  if (const auto& listed = inventory_.listed(); listed.start != offset || listed.remote_start)
    if (auto done = inventory_.refresh(); !done) return done;
  // The name of the new file preserves the offset after a crash.
  if (auto done = add_segment(offset); !done) return done;
  return folder_.sync_metadata_locked();
}

// --- lifecycle ---

StorageResult<void> Log::close(bool sync) {
  const MutexLock swap(locks_.swap());
  const MutexLock writer(locks_.writer());
  if (auto done = folder_.check_open(); !done) return done;
  if (segment_list_.is_touched())
    if (auto done = put_back_active(*this); !done) return done;
  const MutexLock flusher(locks_.flusher());
  const std::int64_t end = producers_.end_offset();
  const auto& segments = segment_list_.for_writer();
  const bool had_data = !segments.empty() && end > 0;
  const bool snapshot = had_data && end > producers_.snapshot_offset();
  if (snapshot)
    if (auto done = producers_.take_snapshot(end); !done) return done;
  if (snapshot) inventory_.note_news();
  if (sync) {
    if (snapshot) {
      auto file = files().open(snapshot_path(directory(), end), OpenMode::kReadWrite);
      if (!file) return folder_.io_failure(file.error());
      if (auto done = (*file)->sync(); !done) return folder_.io_failure(done.error());
    }
    // Writing the indexes may create files.
    if (segment_list_.is_touched()) folder_.note_new_names();
    if (segment_list_.is_touched() || flusher_.has_unsynced_data())
      if (auto done = flusher_.flush_locked(FlushExtent::kActiveIndexes); !done) return done;
    if (auto done = inventory_.refresh(); !done) return done;
  } else {
    for (std::size_t i = segments.size();
         segment_list_.is_touched() && i-- > 0 && !segments[i]->is_durable();)
      if (auto done = segments[i]->store_indexes(); !done) return folder_.io_failure(done.error());
    if (auto done = leader_epochs_.write(false); !done) return done;
  }
  folder_.close();
  for (const SegmentPtr& segment : segments) segment->files().close();
  if (sync && !segments.empty()) segments.back()->set_durable(true);
  return {};
}

void Log::close_was_synced() {
  for (const SegmentPtr& segment : segment_list_.copy()) segment->set_durable(true);
  folder_.metadata_was_synced();
  folder_.names_were_synced();
  {
    const MutexLock state(locks_.state());
    leader_epochs_.note_synced(leader_epochs_.changes());
    offsets_.set_recovery_point(log_end_offset());
  }
  const MutexLock swap(locks_.swap());
  (void)inventory_.refresh();  // a failure takes the directory offline, or leaves an older inventory
}

StorageResult<void> Log::rename_directory(const std::string& directory) {
  const MutexLock swap(locks_.swap());
  const MutexLock writer(locks_.writer());
  const MutexLock flusher(locks_.flusher());
  const std::string before = this->directory();
  const FolderFate fate = directory.ends_with("-delete") ? FolderFate::kDiscarded : FolderFate::kNeeded;
  if (fate == FolderFate::kDiscarded)
    if (auto done = folder_.restore(); !done) return done;
  if (auto done = rename_partition_folder(files(), segment_list_.copy(), before, directory, fate); !done)
    return folder_.io_failure(done.error());
  environment().deletions.directory_renamed(before, directory);
  const auto shared = std::make_shared<const std::string>(directory);
  {
    const MutexLock state(locks_.state());
    folder_.set_directory(shared);
    for (const SegmentPtr& segment : segment_list_.all()) segment->files().set_directory(shared);
  }
  folder_.note_rename();
  return {};
}

void Log::abandon() {
  const MutexLock swap(locks_.swap());
  const MutexLock writer(locks_.writer());
  const MutexLock flusher(locks_.flusher());
  folder_.abandon();
  for (const SegmentPtr& segment : segment_list_.copy()) segment->files().close();
}

}  // namespace barnabas::storage
