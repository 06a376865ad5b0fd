// Decides which batches of a log the backup needs, and keeps the runs that have them.
#pragma once

#include "storage/backup/packs.h"
#include "storage/log/log.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

// For one leader epoch. It makes no request: PackWriter takes its chunks, and tells it where they are. One
// thread at a time, which may block. The log outlives the object.
class LogBackup {
 public:
  // The log is read in two places: where it grows, and where runs are replaced.
  enum class Side : std::uint8_t { kNews, kRewrite };
  struct Limits {
    std::int64_t pack_bytes = 0;
    std::int64_t merge_ms = 0;  // the age at which shared runs become runs of this log alone
    std::int64_t history_ms = 0;
  };
  struct Place {
    Series series;
    std::uint32_t pack = 0;
    std::int64_t shared_ms = -1;
  };

  // `stored` is what the newest point has.
  LogBackup(const Log& log, std::int32_t broker, std::int32_t leader_epoch,
            std::optional<BackedUpLog> stored);

  const Log& log() const { return log_; }
  // Takes the log's start and end as the aim. True if they have changed. `remote` is null without tiered
  // storage.
  StoreResult<bool> look(const RemoteLog* remote = nullptr);
  bool has_grown() const { return log_.high_watermark() > looked_end_; }
  // Call it after the look() of all logs, with values of Report::news: the current one, and the last that a
  // point has wholly. `is_still`: no log has grown meanwhile.
  void count_news(std::int64_t news, bool is_still, std::int64_t included);
  bool has_news() const { return target_ >= 0 && !is_complete_; }
  // The runs have the end of each transaction that begins below this offset.
  std::int64_t stable_end() const { return stable_end_; }
  bool uses(const Series& series) const { return std::ranges::count(draft_.runs, series, &Run::series) > 0; }
  // Begins to replace runs if that is due. True until the rewrite has ended.
  bool rewrites(const Limits& limits);

  // Nullopt if the side has nothing more. `is_shared`: for a pack of several logs.
  StoreResult<std::optional<Chunk>> read(Side side, std::int64_t max_bytes, bool is_shared);
  bool reaches_aim(const Chunk& chunk) const;
  // Where the side's next chunk can continue a run of this log alone. Each place is given once.
  std::optional<Place> next_place(Side side, const Chunk& chunk);
  // Call it when the store has the side's last chunk.
  void add(Side side, const Chunk& chunk, const Place& place);

  // Nullopt before the first successful look().
  std::optional<BackedUpLog> state() const;

 private:
  struct Rewrite {
    std::int64_t from = 0, next = 0, until = 0;  // It replaces the runs that begin in [from, until).
    std::vector<Run> runs = {};
    OpenTransactions open = {};  // at `from`
    std::int64_t begun_ms = 0;
    bool is_front = false;     // No run comes before it.
    bool is_whole = false;     // and none came after it
    bool was_cleaned = false;  // since `begun_ms`
  };

  StoreResult<void> drop_foreign_runs();
  StoreResult<bool> ends_like_log(const Run& run) const;
  void restart();
  void note_cleaning();
  void note_progress(bool has_no_more);
  void begin_rewrite(std::size_t first, std::size_t end);
  void end_rewrite();
  std::vector<Run>& runs_of(Side side) { return side == Side::kNews ? draft_.runs : rewrite_->runs; }
  std::int64_t end_of_run(std::int64_t start) const;
  Run* growing_run(Side side, std::int64_t offset);

  const Log& log_;
  BackedUpLog draft_;
  // While the draft is behind what the store had, state() goes on naming that.
  std::optional<BackedUpLog> former_;
  std::optional<Rewrite> rewrite_;
  std::vector<std::weak_ptr<Segment>> segments_;  // at the last look for a cleaning
  bool is_checked_ = false;                       // The draft's runs belong to this log.
  bool was_cleaned_ = true;                       // perhaps, since `draft_.whole_ms`
  bool is_complete_ = false;
  std::int64_t as_of_ms_ = 0;  // The draft gets it only with other changes, so an idle log needs no point.
  // As of the last look().
  std::int64_t target_ = -1, looked_end_ = -1, looked_stable_ = -1, looked_ms_ = 0;
  std::int64_t stable_end_ = -1;
  std::int64_t news_ = 1, next_news_ = 1;  // of commit markers below `looked_end_`, and of later ones
};

}  // namespace barnabas::storage
