#include "storage/backup/pack_writer.h"

#include <algorithm>

#include "common/resources/side_by_side.h"

namespace barnabas::storage {

StoreResult<void> PackWriter::put(const LogBackup::Place& place, std::span<const Chunk> chunks) {
  const Buffer pack = build_pack(chunks);
  auto done = put_verified(store_, root_ + place.series.key(place.pack), pack);
  if (done) uploaded_bytes_ += std::ssize(pack);
  return done;
}

StoreResult<void> PackWriter::put_shared(std::span<const Chunk> chunks, std::span<LogBackup* const> logs,
                                         const LogBackup::Limits& limits) {
  const std::int64_t now_ms = logs.front()->log().clock().wall_ms();
  // A series has no hole, so it ends with a failure.
  auto place = std::exchange(shared_, std::nullopt);
  if (place && now_ms - place->shared_ms < limits.merge_ms)
    ++place->pack;
  else
    place = LogBackup::Place{{writer_, next_series_++}, 0, now_ms};
  if (auto done = put(*place, chunks); !done) return done;
  for (std::size_t i = 0; i < chunks.size(); ++i) logs[i]->add(LogBackup::Side::kNews, chunks[i], *place);
  shared_ = place;
  return {};
}

void PackWriter::upload_alone(const Work& work, LogBackup& log, LogBackup::Side side) {
  do {
    const auto chunk = log.read(side, work.limits.pack_bytes, false);
    if (!work.is_led(log)) return;
    if (!chunk) return work.on_failure(chunk.error());
    if (!*chunk) return;
    auto place = log.next_place(side, **chunk);
    if (!place) place = LogBackup::Place{{writer_, next_series_++}};
    if (const auto done = put(*place, {&**chunk, 1}); !done) return work.on_failure(done.error());
    log.add(side, **chunk, *place);
  } while ((side == LogBackup::Side::kRewrite || log.has_news()) && work.has_time());
}

void PackWriter::upload_news(const Work& work) {
  // A series that no point names may be gone.
  if (shared_ &&
      std::ranges::none_of(work.logs, [this](const LogBackup* log) { return log->uses(shared_->series); }))
    shared_.reset();
  std::vector<LogBackup*> small, large;
  std::vector<Chunk> chunks;
  std::int64_t bytes = 0;
  const auto flush = [&] {
    const auto done = chunks.empty() ? StoreResult<void>() : put_shared(chunks, small, work.limits);
    if (!done) work.on_failure(done.error());
    chunks.clear();
    small.clear();
    bytes = 0;
    return done.has_value();
  };
  for (LogBackup* log : work.logs) {
    if (!log->has_news()) continue;
    auto chunk = log->read(LogBackup::Side::kNews, work.limits.pack_bytes / 8, true);
    if (!work.is_led(*log)) continue;
    if (!chunk) work.on_failure(chunk.error());
    if (!chunk || !*chunk) continue;
    if (!log->reaches_aim(**chunk)) {
      large.push_back(log);
      continue;
    }
    bytes += std::ssize((*chunk)->batches);
    small.push_back(log);
    chunks.push_back(std::move(**chunk));
    if (bytes >= work.limits.pack_bytes && !flush()) return;
  }
  if (!flush()) return;
  for_each_side_by_side(large.size(), work.threads,
                        [&](std::size_t i) { upload_alone(work, *large[i], LogBackup::Side::kNews); });
}

void PackWriter::rewrite(const Work& work) {
  std::vector<LogBackup*> due;
  for (LogBackup* log : work.logs)
    if (work.is_led(*log) && log->rewrites(work.limits)) due.push_back(log);
  for_each_side_by_side(due.size(), work.threads, [&](std::size_t i) {
    if (i < work.threads || work.has_time()) upload_alone(work, *due[i], LogBackup::Side::kRewrite);
  });
}

}  // namespace barnabas::storage
