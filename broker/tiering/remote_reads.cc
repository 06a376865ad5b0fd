#include "broker/tiering/remote_reads.h"

#include "broker/configs/component_settings.h"
#include "storage/files/cached_reads.h"

namespace barnabas::broker {
namespace {

constexpr std::chrono::milliseconds kTidyInterval(50);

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
      cache_(parts.clock,
             {[this] {
                quota_.set_rate(parts_.setting("remote.log.manager.fetch.max.bytes.per.second"));
                return !quota_.is_exceeded();
              },
              [this](storage::ReadCache::Load wanted) {
                readers_.run([this, wanted = std::move(wanted)] { load(wanted); });
              }},
             {}),
      readers_(work::kRemoteReads.with_threads(parts.threads("remote.log.reader.threads"))),
      searchers_(work::kRemoteSearches.with_threads(parts.threads("remote.log.reader.threads"))) {}

void RemoteReads::stop() {
  tidying_.stop();
  readers_.stop();
  searchers_.stop();
}

std::chrono::milliseconds RemoteReads::fetch_wait() const {
  return std::chrono::milliseconds(parts_.setting("remote.fetch.max.wait.ms"));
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
  if (stretch) {
    quota_.record(stretch->memory_bytes);
    parts_.health.read_bytes.add(stretch->memory_bytes);
  }
  cache_.loaded(wanted.key, std::move(stretch));
  wake(name);
}

storage::StoreResult<storage::Stretch> RemoteReads::read_stretch(const storage::Log& log,
                                                                 const storage::ReadCache::Load& wanted) {
  const auto remote = segments_of(log, wanted.key.offset);
  if (!remote) return unexpected(remote.error());
  return storage::RemoteReader(parts_.store, **remote, log)
      .read(wanted.key.offset, wanted.bytes, wanted.known);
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
  const auto found = remote ? storage::RemoteReader(parts_.store, **remote, log).search(timestamp)
                            : unexpected(remote.error());
  if (found) return *found;
  parts_.health.note(log.partition(), StoreWork::kRead, without_value(found));
  return as_storage_error(found.error());
}

void RemoteReads::tidy() {
  for (const storage::RemotePartition& partition : cache_.tidy()) wake(partition);
  if (!cache_.is_empty()) tidying_.within(kTidyInterval);
}

void RemoteReads::wake(const storage::RemotePartition& partition) const {
  if (const auto found = parts_.partitions.find(partition.topic_id, partition.name.partition))
    (*found)->watchers().wake();
}

}  // namespace barnabas::broker
