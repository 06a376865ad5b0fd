#include "storage/damage/salvage.h"

#include <algorithm>
#include <limits>
#include <map>

#include "common/logging.h"
#include "common/strings/text.h"
#include "records/batch_builder.h"
#include "storage/compaction/cleaned_output.h"
#include "storage/compaction/segment_swap.h"
#include "storage/damage/producer_replay.h"
#include "storage/log/log_parts.h"
#include "storage/log/partition_folder.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger salvager_logger("storage.Salvage");

constexpr std::int64_t kCopyBytes = 1 << 20;

// Only this segment is affected, so the log directory stays online.
std::unexpected<StorageError> unreadable(const IoError& error) {
  return fail(StorageErrorCode::kDamaged, error.to_string());
}

struct Hole {
  FileRange range;
  OpenProducers open;  // before the hole
  // The next marker of each of these producers in the segment: true for a commit.
  std::map<std::int64_t, bool> next_commits;
};

// Reads the segment twice: what follows a hole tells which markers were in it.
class Salvager {
 public:
  Salvager(Log& log, LogEnvironment& environment, const CleaningView& view, const SalvagePlan& plan,
           std::shared_ptr<File> file)
      : log_(log),
        environment_(environment),
        view_(view),
        plan_(plan),
        file_(std::move(file)),
        segment_(*plan.segment),
        output_(log, ".salvaged.cleaned") {}

  StorageResult<bool> run() {
    if (auto done = find_holes(); !done) return unreadable(done.error());
    if (auto done = rewrite(); !done) return std::unexpected(done.error());
    file_.reset();  // a shared folder may not rename it while it is open
    const auto replaced = replace_segments(log_, view_, {&plan_.segment, 1}, output_.segments());
    // If the log has gone offline, the next start completes or undoes the replacement.
    if (replaced.value_or(log_.is_offline())) output_.release();
    return replaced;
  }

 private:
  IoResult<std::optional<ProducerState>> producers_at(std::int64_t offset) const {
    return read_producers(environment_.files, log_.directory(), offset);
  }

  // The segment's own snapshot may be lost with it. An earlier one and the batches since then replace it.
  IoResult<void> find_open_at_start(OpenProducers& open) {
    const auto own = std::ranges::find(view_.segments, plan_.segment);
    auto from = own;
    auto known = producers_at((*from)->base_offset());
    while (known && !*known && from != view_.segments.begin()) known = producers_at((*--from)->base_offset());
    if (!known) return std::unexpected(known.error());
    if (*known)
      for (const ProducerEntry& entry : (*known)->entries())
        if (entry.transaction_first_offset >= 0) open[entry.producer_id] = entry.epoch;
    for (; from != own; ++from) {
      const auto file = (*from)->file();
      if (!file) return std::unexpected(file.error());
      SoundBatches batches(**file, {0, (*from)->size(), (*from)->base_offset(), from[1]->base_offset()});
      for (auto batch = batches.next(); !batch || *batch != nullptr; batch = batches.next()) {
        if (!batch) return std::unexpected(batch.error());
        note(**batch, open);
      }
    }
    return {};
  }

  IoResult<void> find_holes() {
    for (const auto& segment : view_.segments) {
      if (!plan_.knows_aborts || segment->base_offset() < segment_.base_offset()) continue;
      const auto entries = segment->aborted();
      if (!entries) return std::unexpected(entries.error());
      aborted_.insert(aborted_.end(), entries->begin(), entries->end());
    }
    OpenProducers open;
    if (auto done = find_open_at_start(open); !done) return done;
    if (plan_.patched != nullptr) open.insert(plan_.patched->open.begin(), plan_.patched->open.end());
    if (plan_.unended != nullptr)
      for (const auto& [producer, entry] : *plan_.unended)
        if (!open.contains(producer)) forgotten_[producer] = entry.epoch;
    auto after = producers_at(plan_.reached_offset);
    if (!after) return std::unexpected(after.error());
    after_ = std::move(*after);
    SoundBatches batches(*file_, plan_.range);
    for (;;) {
      const std::int64_t offset = batches.next_offset();
      const auto batch = batches.next();
      if (!batch) return std::unexpected(batch.error());
      const auto& skipped = batches.skipped();
      if (*batch == nullptr || (skipped && skipped->end_offset > plan_.synced_offset)) {
        const std::int64_t position = skipped ? skipped->position : plan_.range.end_position;
        holes_.push_back(
            {{position, plan_.range.end_position, offset, std::max(offset, plan_.reached_offset)}, open, {}});
        return {};
      }
      if (skipped) holes_.push_back({*skipped, open, {}});
      if (const std::int64_t at = batches.position(); is_hole(**batch))
        holes_.push_back({{at, at, (*batch)->base_offset(), (*batch)->next_offset()}, open, {}});
      note(**batch, open);
    }
  }

  bool is_hole(const records::BatchView& batch) const {
    return plan_.patched != nullptr && plan_.patched->fillers.contains(batch.base_offset());
  }

  void note(const records::BatchView& batch, OpenProducers& open) {
    if (!batch.is_transactional()) return;
    if (!batch.is_control()) {
      open[batch.producer_id()] = batch.producer_epoch();
      return;
    }
    open.erase(batch.producer_id());
    for (Hole& hole : holes_)
      if (hole.open.contains(batch.producer_id()))
        hole.next_commits.try_emplace(batch.producer_id(), is_commit(batch));
  }

  struct LostMarker {
    std::int64_t producer_id = -1;
    bool commits = false;
  };

  // The markers to write into the hole, by offset. Aborts come first, in case there is no room for all.
  std::map<std::int64_t, LostMarker> lost_markers(const Hole& hole) const {
    const std::int64_t from = hole.range.offset, to = hole.range.end_offset;
    std::map<std::int64_t, LostMarker> markers;
    std::vector<LostMarker> unplaced;
    for (const auto& [producer, epoch] : hole.open) {
      const auto abort = std::ranges::find_if(aborted_, [&, id = producer](const AbortedEntry& entry) {
        return entry.producer_id == id && entry.first_offset < from && entry.last_offset >= from;
      });
      if (abort != aborted_.end()) {
        if (abort->last_offset < to) markers[abort->last_offset] = {producer, false};
        continue;
      }
      const auto next = hole.next_commits.find(producer);
      const bool has_next = next != hole.next_commits.end();
      if (!plan_.knows_aborts ||
          (plan_.patched != nullptr && plan_.patched->unknown.contains({from, producer}))) {
        if (has_next && !next->second) continue;
        report_abort(producer, from);
        unplaced.push_back({producer, false});
      } else if (has_next ? !next->second : has_ended(producer, from)) {
        unplaced.push_back({producer, true});
      }
    }
    for (std::int64_t offset = from; offset < to && !unplaced.empty(); ++offset)
      if (markers.try_emplace(offset, unplaced.back()).second) unplaced.pop_back();
    return markers;
  }

  // Whether the producer's transaction that was open at `offset` is known to be over at the segment's end.
  bool has_ended(std::int64_t producer, std::int64_t offset) const {
    if (!after_) return false;
    const ProducerEntry* entry = after_->find(producer);
    return entry == nullptr || entry->transaction_first_offset < 0 ||
           entry->transaction_first_offset >= offset;
  }

  StorageResult<void> rewrite() {
    if (auto done = output_.begin(segment_.base_offset()); !done) return done;
    FileRange kept = plan_.range;
    kept.end_position = holes_.back().range.position;
    SoundBatches batches(*file_, kept);
    for (auto hole = holes_.begin();;) {
      const auto batch = batches.next();
      if (!batch) return std::unexpected(log_.parts().folder.report_io_error(batch.error()));
      for (; hole != holes_.end() && (*batch == nullptr || hole->range.position < batches.position()); ++hole)
        if (auto done = bridge(*hole); !done) return done;
      if (*batch == nullptr) break;
      if (is_hole(**batch)) continue;
      Buffer bytes((*batch)->bytes().begin(), (*batch)->bytes().end());
      last_epoch_ = (*batch)->leader_epoch();
      if ((*batch)->base_offset() < plan_.synced_offset)
        last_epoch_ = batches.corrected_epoch(plan_.epochs).value_or(last_epoch_);
      last_timestamp_ = (*batch)->max_timestamp();
      records::set_leader_epoch(bytes, last_epoch_);
      const records::BatchView& sound = **batch;
      // An earlier salvage, at the start of the broker, knew nothing of the object store.
      const bool fills_again =
          is_filler(sound) && (sound.base_offset() < plan_.split_offset || !forgotten_.empty());
      if (auto done = fills_again ? fill(sound.base_offset(), sound.next_offset()) : add(std::move(bytes));
          !done)
        return done;
    }
    if (auto done = output_.write(); !done) return done;
    return output_.finish(segment_.files().modified_ms().value_or(log_.clock().wall_ms()));
  }

  StorageResult<void> bridge(const Hole& hole) {
    const FileRange& range = hole.range;
    if (auto done = set_aside(environment_.files, log_.directory(), range.offset, *file_, range.position,
                              range.end_position);
        !done)
      return std::unexpected(log_.parts().folder.report_io_error(done.error()));
    if (range.end_offset > range.offset)
      salvager_logger.warn(segment_.path(".log"), " has lost the offsets from ", range.offset, " to ",
                           range.end_offset - 1, ". The intact records are kept");
    std::int64_t offset = range.offset;
    for (const auto& [at, marker] : lost_markers(hole)) {
      if (auto done = fill(offset, at); !done) return done;
      if (auto done = add_marker(at, marker, hole.open.at(marker.producer_id)); !done) return done;
      offset = at + 1;
    }
    return fill(offset, range.end_offset);
  }

  StorageResult<void> add_marker(std::int64_t offset, const LostMarker& marker, std::int16_t producer_epoch) {
    records::BatchOptions options;
    options.base_offset = offset;
    options.leader_epoch = epoch_at(offset);
    options.producer_id = marker.producer_id;
    options.producer_epoch = producer_epoch;
    return add(records::end_transaction_batch(options, last_timestamp_, {marker.commits, 0}));
  }

  void report_abort(std::int64_t producer, std::int64_t offset) const {
    salvager_logger.error("Aborting the transaction of producer ", producer, " that was open at offset ",
                          offset, " of ", log_.partition(),
                          ", because its end is unknown. It may have been committed");
  }

  std::int32_t epoch_at(std::int64_t offset) const {
    return plan_.epochs.epoch_of(offset).value_or(last_epoch_);
  }

  StorageResult<void> fill(std::int64_t from, std::int64_t to) {
    for (; from < to && !forgotten_.empty(); ++from) {
      const auto [producer, epoch] = *forgotten_.begin();
      if (!plan_.lost_no_abort) report_abort(producer, from);
      if (auto done = add_marker(from, {producer, plan_.lost_no_abort}, epoch); !done) return done;
    }
    while (from < to) {
      std::int64_t end = from < plan_.split_offset ? std::min(to, plan_.split_offset) : to;
      // A copy takes its epochs from the batches, and would differ from this log after a filler across two.
      if (const auto epoch = plan_.epochs.epoch_of(from))
        end = std::clamp(plan_.epochs.end_offset_for(*epoch, end).end_offset, from + 1, end);
      const std::int64_t next =
          from + std::min<std::int64_t>(end - from, std::numeric_limits<std::int32_t>::max());
      if (auto done = add(filler_batch(from, next, epoch_at(from))); !done) return done;
      from = next;
    }
    return {};
  }

  // An entry of the transaction index stays only with its marker. Without the marker, consumers would take
  // the producer's later records for aborted ones.
  std::optional<AbortedEntry> take_abort(const records::BatchView& marker) {
    forgotten_.erase(marker.producer_id());
    if (plan_.unended != nullptr)
      if (const auto lost = plan_.unended->extract(marker.producer_id()); lost && !is_commit(marker))
        return AbortedEntry{lost.key(), lost.mapped().transaction_first_offset, marker.base_offset(), 0};
    const auto found =
        std::ranges::lower_bound(aborted_, marker.base_offset(), {}, &AbortedEntry::last_offset);
    if (found == aborted_.end() || found->last_offset != marker.base_offset() ||
        found->producer_id != marker.producer_id())
      return std::nullopt;
    AbortedEntry entry = *found;
    // A recovery may not have known that older transactions were still open.
    if (plan_.unended != nullptr && !plan_.unended->empty()) entry.last_stable_offset = 0;
    return entry;
  }

  StorageResult<void> add(Buffer bytes) {
    const records::BatchView batch(bytes);
    if (output_.segments().back()->base_offset() < plan_.split_offset &&
        batch.base_offset() >= plan_.split_offset) {
      if (auto done = output_.write(); !done) return done;
      if (auto done = output_.begin(plan_.split_offset); !done) return done;
    }
    const auto abort = batch.is_control() ? take_abort(batch) : std::nullopt;
    unwritten_bytes_ += std::ssize(bytes);
    if (auto done = output_.add(std::move(bytes)); !done) return done;
    if (abort)
      if (auto done = output_.add_aborted(*abort); !done) return done;
    if (unwritten_bytes_ < kCopyBytes) return {};
    unwritten_bytes_ = 0;
    return output_.write();
  }

  Log& log_;
  LogEnvironment& environment_;
  const CleaningView& view_;
  const SalvagePlan& plan_;
  std::shared_ptr<File> file_;
  const Segment& segment_;
  std::vector<AbortedEntry> aborted_;   // of this segment and the later ones
  std::optional<ProducerState> after_;  // at the end of the segment, if a snapshot has it
  std::vector<Hole> holes_;             // the last one reaches to the end of the file, and may be empty
  OpenProducers forgotten_;             // of plan_.unended
  CleanedOutput output_;
  std::int64_t unwritten_bytes_ = 0;
  std::int32_t last_epoch_ = -1;
  std::int64_t last_timestamp_ = 0;
};

}  // namespace

StorageResult<bool> salvage_segment(Log& log, LogEnvironment& environment, const CleaningView& view,
                                    const SalvagePlan& plan) {
  auto file = plan.patched != nullptr ? plan.patched->file : plan.segment->file();
  if (!file) return unreadable(file.error());
  if (auto done = check_room(environment.files, log.directory(), plan.range.end_position); !done)
    return std::unexpected(done.error());
  return Salvager(log, environment, view, plan, std::move(*file)).run();
}

IoResult<void> set_aside(FileSystem& files, const std::string& directory, std::int64_t offset, File& file,
                         std::int64_t position, std::int64_t end_position) {
  const FileRange range{position, end_position, offset, offset};
  return set_aside(files, directory, file, {&range, 1});
}

IoResult<void> set_aside(FileSystem& files, const std::string& directory, File& file,
                         std::span<const FileRange> ranges) {
  std::shared_ptr<File> aside;
  std::int64_t next = 0;  // the position in `aside`
  for (const FileRange& range : ranges)
    for (std::int64_t at = range.position; at < range.end_position; at += kCopyBytes) {
      Buffer bytes(static_cast<std::size_t>(std::min(kCopyBytes, range.end_position - at)));
      if (const auto got = file.read_at(at, bytes); !got) return std::unexpected(got.error());
      next += std::ssize(bytes);
      if (std::ranges::count(bytes, 0) == std::ssize(bytes)) continue;
      if (!aside) {
        const auto opened = files.open(concat(directory, '/', offset_name(ranges.front().offset), ".damaged"),
                                       OpenMode::kCreate);
        if (!opened) return std::unexpected(opened.error());
        aside = *opened;
        const auto size = aside->size();
        if (!size) return std::unexpected(size.error());
        next += *size;
      }
      if (auto done = aside->write_at(next - std::ssize(bytes), bytes); !done) return done;
    }
  return aside ? aside->sync_data() : IoResult<void>();
}

Buffer filler_batch(std::int64_t from, std::int64_t to, std::int32_t leader_epoch) {
  records::BatchOptions options;
  options.base_offset = from;
  options.leader_epoch = leader_epoch;
  return records::BatchBuilder(options).build(static_cast<std::int32_t>(to - from - 1));
}

bool may_be_salvaged_marker(const records::BatchView& batch, std::optional<std::int64_t> last_timestamp) {
  if (!batch.is_control()) return false;
  return batch.max_timestamp() <= 0 ||
         batch.max_timestamp() == last_timestamp.value_or(batch.max_timestamp());
}

bool is_commit(const records::BatchView& batch) {
  records::BatchRecords walk(batch);
  const records::RecordView* record = walk.next();
  const auto marker = record == nullptr ? std::nullopt : records::parse_end_transaction(*record);
  return marker && marker->committed;
}

}  // namespace barnabas::storage
