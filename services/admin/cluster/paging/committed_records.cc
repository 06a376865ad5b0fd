#include "services/admin/cluster/paging/committed_records.h"

#include <algorithm>

#include "common/text.h"
#include "records/batch.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/paging/readable_log.h"

namespace barnabas::admin::cluster {
namespace {

// Small at first: a merge of many partitions may need only one record from each.
constexpr std::int64_t kFirstReadBytes = 1 << 14;
constexpr std::int64_t kReadBytesMax = 1 << 18;

// The state of one walk_committed() call.
class CommittedWalk {
 public:
  using Show = std::function<WalkOn(const CommittedRecord&)>;
  CommittedWalk(std::int64_t from, std::int64_t end, bool shows_aborted, const Show& show)
      : next_offset_(from), end_(end), shows_aborted_(shows_aborted), show_(show) {}

  bool is_done() const { return done_ || next_offset_ >= end_; }
  std::int64_t next_offset() const { return std::min(next_offset_, end_); }
  void skip_to(std::int64_t offset) { next_offset_ = std::max(next_offset_, offset); }

  std::optional<BackendError> add_batches(ByteView bytes, client::HiddenBatches aborted) {
    records::BatchSplitter splitter(bytes);
    records::BatchView batch;
    for (auto outcome = splitter.next(batch); !is_done(); outcome = splitter.next(batch)) {
      if (outcome == records::SplitOutcome::kLegacy) continue;
      if (outcome != records::SplitOutcome::kBatch) break;
      if (batch.next_offset() <= next_offset_) continue;
      const bool is_hidden = aborted.contains(batch);
      if (!is_hidden || (shows_aborted_ && !batch.is_control())) {
        if (auto failure = add_records(batch, is_hidden)) return failure;
      }
      if (!done_) next_offset_ = batch.next_offset();
    }
    return std::nullopt;
  }

 private:
  std::optional<BackendError> add_records(const records::BatchView& batch, bool is_aborted) {
    const bool log_append_time = batch.timestamp_type() == records::TimestampType::kLogAppendTime;
    records::BatchRecords walk(batch);
    while (const records::RecordView* view = walk.next()) {
      if (walk.offset() < next_offset_) continue;
      if (walk.offset() >= end_) return std::nullopt;
      const WalkOn on = show_({walk.offset(), walk.timestamp(), log_append_time, *view, is_aborted});
      next_offset_ = on == WalkOn::kEndBefore ? walk.offset() : walk.offset() + 1;
      done_ = on != WalkOn::kNext;
      if (done_) return std::nullopt;
    }
    if (walk.fault() == records::RecordFault::kNone) return std::nullopt;
    return backend_error(protocol::ErrorCode::kCorruptMessage,
                         concat("The batch at offset ", batch.base_offset(),
                                " cannot be read: ", records::record_fault_name(walk.fault())));
  }

  std::int64_t next_offset_;
  const std::int64_t end_;
  const bool shows_aborted_;
  const Show& show_;
  bool done_ = false;
};

}  // namespace

Result<std::int64_t, BackendError> walk_committed(const ReadableLog& log, std::int64_t from, std::int64_t end,
                                                  std::int64_t& bytes_left,
                                                  const std::function<WalkOn(const CommittedRecord&)>& show) {
  CommittedWalk walk(from, end, log.shows_aborted(), show);
  std::int64_t read_bytes = kFirstReadBytes;
  for (bool first = true; !walk.is_done() && (first || bytes_left > 0); first = false) {
    walk.skip_to(log.start_offset());  // retention may delete segments meanwhile
    if (walk.is_done()) break;
    auto part = log.read(walk.next_offset(), read_bytes);
    if (!part) return unexpected(std::move(part.error()));
    if (part->records.empty()) return end;  // compaction removed the rest
    bytes_left -= static_cast<std::int64_t>(part->records.size());
    if (auto failure = walk.add_batches(part->records, client::HiddenBatches(std::move(part->aborted))))
      return unexpected(std::move(*failure));
    read_bytes = std::min(read_bytes * 4, kReadBytesMax);
  }
  return walk.next_offset();
}

}  // namespace barnabas::admin::cluster
