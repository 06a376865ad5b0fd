// The interface of an object store. node/object_stores has S3 and a folder.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "common/function_ref.h"
#include "common/result.h"

namespace barnabas::storage {

// Its objects are replaced every few seconds, so a store should not keep their former versions.
inline constexpr std::string_view kHeartbeatFolder = "barnabas-brokers/";
// The objects of storage/backup.
inline constexpr std::string_view kBackups = "barnabas-backups/";

struct StoreError {
  enum class Kind : std::uint8_t {
    kMissing,      // the store works, and has no such object; not for a missing bucket
    kUnavailable,  // it is slow, away or overloaded, refuses the request, or has cut a reply
    kCorrupt,      // the bytes are not those that were written
  };
  Kind kind = Kind::kUnavailable;
  std::string message;  // names the object and the cause, and has no secret
};

template <class T>
using StoreResult = Result<T, StoreError>;

inline std::unexpected<StoreError> unavailable(std::string message) {
  return std::unexpected(StoreError{StoreError::Kind::kUnavailable, std::move(message)});
}
inline std::unexpected<StoreError> corrupt(std::string message) {
  return std::unexpected(StoreError{StoreError::Kind::kCorrupt, std::move(message)});
}

// Fills `into` with the bytes from `position` on. A store may ask for the same bytes several times.
using ObjectSource = FunctionRef<StoreResult<void>(std::int64_t position, std::span<std::uint8_t> into)>;

// Any thread. All calls block for a limited time, and need little memory for objects of any size. Keys are
// relative to the configured prefix, with "/" between their parts.
class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  // Creates or replaces an object durably. Readers see all of it or nothing.
  virtual StoreResult<void> put(const std::string& key, std::int64_t size, ObjectSource source) = 0;
  // True if the store has shown that put() fails when other bytes arrive. May write to the store.
  virtual bool verifies_uploads() { return false; }
  // Reads from `position` on. Returns fewer bytes than `into` holds only at the end of the object.
  virtual StoreResult<std::size_t> get(const std::string& key, std::int64_t position,
                                       std::span<std::uint8_t> into) = 0;
  // Also removes what an interrupted put() has left. Succeeds if the object does not exist.
  virtual StoreResult<void> remove(const std::string& key) = 0;
  // Visits the keys in `folder` and below, in no particular order. `folder` is empty or ends with "/".
  virtual StoreResult<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) = 0;
  // Lets the running and all later calls fail at once, for a stop of the broker.
  virtual void cancel() = 0;
};

}  // namespace barnabas::storage
