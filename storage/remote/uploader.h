// The leader's work in the object store: it copies segments and deletes them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "common/random.h"
#include "storage/log/log.h"
#include "storage/remote/ordered_uploads.h"
#include "storage/remote/partition_objects.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

// Stores events in the metadata. On success, the RemoteLog has them and all earlier ones. After an error
// they may still arrive.
using PublishSegments = std::function<StoreResult<void>(std::span<const RemoteSegment>)>;

// Deletes the objects, between the events that begin and end the deletion. With `keeps_history`, a deletion
// only begins, or only ends.
StoreResult<void> delete_segments(const PartitionObjects& objects, std::vector<RemoteSegment> segments,
                                  const PublishSegments& publish, bool keeps_history = false);

// For one partition in one leader epoch. Used by one thread at a time, which may block.
class Uploader {
 public:
  struct Environment {
    ObjectStore& store;
    Random& random;
    std::int32_t broker_id = 0;
    PublishSegments publish;
    std::function<bool()> is_leader;
  };
  Uploader(Environment environment, std::shared_ptr<RemoteLog> remote)
      : environment_(std::move(environment)),
        remote_(std::move(remote)),
        objects_(environment_.store, remote_->partition()) {}

  // Copies the oldest segment that is due, and returns its bytes. Nullopt if none is due. Threads that take
  // an `offer` copy the next large segments at the same time.
  StoreResult<std::optional<std::int64_t>> copy_next(Log& log, const OfferTask& offer = {});
  // Copies the offsets of a segment whose objects are missing or damaged again, and then gives it up. Returns
  // the bytes; nullopt unless the log has all these offsets in segments that are due.
  StoreResult<std::optional<std::int64_t>> replace(Log& log, const RemoteSegment& lost);
  // Some of the segments that the log does not need; with tiering switched off, of all.
  std::vector<RemoteSegment> garbage(const Log& log, Released released = {}) const;
  // Writes the state if it has changed in more than its end, or if a copy was attempted since.
  StoreResult<void> store_state(LogState state);
  // A former leader may have finished an upload after its deletion. This removes such objects again: those
  // of the segments that were known at the previous call.
  StoreResult<void> remove_late_objects();

  const PartitionObjects& objects() const { return objects_; }
  const std::shared_ptr<RemoteLog>& remote() const { return remote_; }

 private:
  StoreResult<void> upload(Log& log, const CleaningView& view, std::size_t index,
                           std::optional<RemoteSegment>& attempt,
                           const std::function<bool()>& may_finish = {}) const;
  // Uploads `attempt_`. Returns the segments after it that were uploaded, too.
  StoreResult<std::vector<RemoteSegment>> upload_from(Log& log, const CleaningView& view, std::size_t first,
                                                      const OfferTask& offer);

  const Environment environment_;
  const std::shared_ptr<RemoteLog> remote_;
  const PartitionObjects objects_;
  // A repetition keeps the id, so that an outage leaves one unfinished segment. kCopied: only the event is
  // missing.
  std::optional<RemoteSegment> attempt_;
  std::optional<LogState> stored_state_;
  std::vector<RemoteSegment> abandoned_;
};

}  // namespace barnabas::storage
