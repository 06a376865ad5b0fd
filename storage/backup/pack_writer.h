// Uploads the batches of a broker's logs. It lists nothing and deletes nothing.
#pragma once

#include <atomic>
#include <functional>

#include "storage/backup/log_backup.h"

namespace barnabas::storage {

// For one Writer. One thread at a time, which may block; it starts further ones. The store outlives it.
class PackWriter {
 public:
  struct Work {
    std::vector<LogBackup*> logs;
    LogBackup::Limits limits;
    std::size_t threads = 1;
    // Any thread calls these. A log that is no longer led may have been truncated.
    std::function<bool(const LogBackup&)> is_led;
    std::function<bool()> has_time;
    std::function<void(const StoreError&)> on_failure;
  };

  PackWriter(ObjectStore& store, std::string root, Writer writer)
      : store_(store), root_(std::move(root)), writer_(writer) {}

  // Small news share packs. Each log with more gets packs of its own, at least one.
  void upload_news(const Work& work);
  // Merges shared runs, and replaces those with deleted records.
  void rewrite(const Work& work);

  const Writer& writer() const { return writer_; }
  std::uint32_t next_series() const { return next_series_; }
  std::int64_t take_uploaded_bytes() { return uploaded_bytes_.exchange(0); }

 private:
  StoreResult<void> put(const LogBackup::Place& place, std::span<const Chunk> chunks);
  StoreResult<void> put_shared(std::span<const Chunk> chunks, std::span<LogBackup* const> logs,
                               const LogBackup::Limits& limits);
  void upload_alone(const Work& work, LogBackup& log, LogBackup::Side side);

  ObjectStore& store_;
  const std::string root_;
  const Writer writer_;
  std::atomic<std::uint32_t> next_series_ = 0;
  std::optional<LogBackup::Place> shared_;  // of the last shared pack, if its series may grow
  std::atomic<std::int64_t> uploaded_bytes_ = 0;
};

}  // namespace barnabas::storage
