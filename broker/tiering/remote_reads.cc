#include "broker/tiering/remote_reads.h"

#include "broker/configs/component_settings.h"
#include "storage/files/cached_reads.h"

namespace barnabas::broker {
namespace {

constexpr std::chrono::milliseconds kTidyInterval(50), kSlowTidyInterval(5'000);
constexpr std::string_view kRemoteFetchRate = "remote.log.manager.fetch.max.bytes.per.second";

// Kafka's default is too low for a store with latency. Each thread needs about 1 MiB of a container.
Work remote_reader_threads(const TieringParts& parts, const Work& kind) {
  constexpr std::string_view kKey = "remote.log.reader.threads";
  if (parts.shared.configs.layers()->is_set(kKey)) return kind.with_threads(parts.threads(kKey));
  const std::size_t fitting = shares::kRemoteCache.up_to(shares::kUnlimited).size() >> 20;
  return kind.with_threads(std::clamp<std::size_t>(fitting, 4, kind.threads));
}

// Clients repeat a request after both errors.
std::unexpected<storage::StorageError> as_storage_error(const storage::StoreError& error) {
  using enum storage::StorageErrorCode;
  return storage::fail(error.kind == storage::StoreError::Kind::kUnavailable ? kStoreUnavailable : kDamaged,
                       error.message);
}

}  // namespace

RemoteReads::RemoteReads(TieringParts& parts)
    : parts_(parts),
      quota_(parts.clock, quota_samples(*parts.shared.configs.layers(), "remote.log.manager.fetch")),
      indexes_(parts.clock),
      ahead_(parts.store, parts.clock,
             {[this](Task task) { fast_readers_.run(std::move(task)); },
              [this](std::int64_t bytes) {
                quota_.record(bytes);
                parts_.health.read_bytes.add(bytes);
              }}),
      cache_(parts.clock,
             {[this] { return may_load(); },
              [this](storage::ReadCache::Load wanted) {
                ++running_loads_;
                WorkQueue& queue = wanted.ahead_bytes > 0 ? fast_readers_ : readers_;
                queue.run([this, wanted = std::move(wanted)] { load(wanted); });
              }},
             {}),
      readers_(remote_reader_threads(parts, work::kRemoteReads)),
      searchers_(remote_reader_threads(parts, work::kRemoteSearches)),
      fast_readers_(remote_reader_threads(parts, work::kRemoteReadAhead)) {}

void RemoteReads::stop() {
  tidying_.stop();
  readers_.stop();
  searchers_.stop();
  fast_readers_.stop();
}

std::chrono::milliseconds RemoteReads::fetch_wait() const {
  return std::chrono::milliseconds(parts_.setting("remote.fetch.max.wait.ms"));
}

std::int64_t RemoteReads::remote_bytes(const storage::Log& log) {
  const auto remote = parts_.segments.log_of(remote_name(log));
  storage::align(*remote, log);
  return remote->bytes_below(log.local_start_offset());
}

std::chrono::milliseconds RemoteReads::search_timeout() const {
  return std::chrono::milliseconds(
      std::min<std::int64_t>(parts_.setting("remote.list.offsets.request.timeout.ms"), INT32_MAX));
}

storage::StorageResult<void> RemoteReads::read(const storage::Log& log, const storage::RemoteRead& wanted,
                                               storage::ReadResult& result) {
  if (wanted.max_bytes <= 0 && !wanted.min_one_batch) return {};
  const auto done = cache_.read(remote_name(log), wanted, log.local_start_offset(), result);
  tidying_.within(kTidyInterval);
  return done ? storage::StorageResult<void>() : as_storage_error(done.error());
}

// The quota counts a load only at its end, so a low rate also limits the loads at a time.
bool RemoteReads::may_load() {
  const std::int64_t rate = parts_.setting(kRemoteFetchRate);
  quota_.set_rate(rate);
  return running_loads_ <= rate / shares::kMiB && !quota_.is_exceeded();
}

void RemoteReads::load(const storage::ReadCache::Load& wanted) {
  const storage::RemotePartition& name = wanted.key.partition;
  const auto partition = parts_.partitions.find(name.topic_id, name.name.partition);
  const auto is_wanted = [&] {
    return parts_.is_running && partition && !(*partition)->is_retired() &&
           wanted.key.offset >= (*partition)->log().log_start_offset();
  };
  const auto unwanted = storage::unavailable("The records were deleted");
  auto stretch = is_wanted() ? read_stretch((*partition)->log(), wanted) : unwanted;
  if (is_wanted())
    parts_.health.note(name.name, StoreWork::kRead, without_value(stretch));
  else
    stretch = unwanted;
  --running_loads_;
  cache_.loaded(wanted.key, std::move(stretch));
  wake(name);
}

storage::StoreResult<storage::Stretch> RemoteReads::read_stretch(const storage::Log& log,
                                                                 const storage::ReadCache::Load& wanted) {
  const auto remote = segments_of(log, wanted.key.offset);
  if (!remote) return unexpected(remote.error());
  const storage::RemoteReader reader(parts_.store, **remote, log, {&indexes_, &ahead_});
  reader.read_ahead(wanted.known, std::min(wanted.ahead_bytes, parts_.setting(kRemoteFetchRate)));
  return reader.read(wanted.key.offset, wanted.bytes, wanted.known);
}

storage::StoreResult<std::shared_ptr<storage::RemoteLog>> RemoteReads::segments_of(const storage::Log& log,
                                                                                   std::int64_t offset) {
  const storage::RemotePartition name = remote_name(log);
  auto remote = parts_.segments.log_of(name);
  storage::align(*remote, log);
  if (remote->covered_until(offset) >= log.local_start_offset()) return remote;
  if (auto done = parts_.segments.catch_up(name); !done) return unexpected(done.error());
  return parts_.segments.log_of(name);
}

storage::StorageResult<std::optional<storage::TimestampOffset>> RemoteReads::search(const storage::Log& log,
                                                                                    std::int64_t timestamp) {
  if (auto* const cached = storage::CachedReadsOnly::current()) {
    const auto remote = parts_.segments.log_of(remote_name(log));
    if (!storage::RemoteReader(parts_.store, *remote, log).may_have(timestamp)) return std::nullopt;
    cached->miss();
    return storage::fail(storage::StorageErrorCode::kStoreUnavailable, "The search needs the object store");
  }
  const auto remote = segments_of(log, log.log_start_offset());
  const auto found = remote
                         ? storage::RemoteReader(parts_.store, **remote, log, {&indexes_}).search(timestamp)
                         : unexpected(remote.error());
  tidying_.within(kSlowTidyInterval);
  if (found) return *found;
  parts_.health.note(log.partition(), StoreWork::kRead, without_value(found));
  return as_storage_error(found.error());
}

void RemoteReads::tidy() {
  for (const storage::RemotePartition& partition : cache_.tidy()) wake(partition);
  if (ahead_.tidy()) tidying_.within(kSlowTidyInterval);
  if (indexes_.tidy()) tidying_.within(kSlowTidyInterval);
  if (!cache_.is_empty()) tidying_.within(kTidyInterval);
}

void RemoteReads::wake(const storage::RemotePartition& partition) const {
  if (const auto found = parts_.partitions.find(partition.topic_id, partition.name.partition))
    (*found)->watchers().wake();
}

}  // namespace barnabas::broker
