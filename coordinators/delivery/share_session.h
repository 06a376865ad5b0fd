// Share sessions (KIP-932): the first request of a member lists its partitions, later requests only the
// changes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/mutex.h"
#include "common/result.h"
#include "common/uuid.h"
#include "protocol/error_code.h"

namespace barnabas::share {

// A partition of a session. `topic` is the name at the time when the partition was added, or empty if no
// topic had the id.
struct SessionPartition {
  Uuid topic_id;
  std::string topic;
  std::int32_t partition = 0;
};

// The partitions of a request after its session is applied.
struct SharePlan {
  bool is_first = false;  // first request of the session: the response contains every partition
  bool is_final = false;  // last request: reads no records and closes the session
  std::vector<SessionPartition> partitions = {};  // in the order in which they are served
  bool has_untold = false;  // must_tell() may be true for a partition without records and without an error
};

// A waiting fetch that can outlive its session.
class SessionFetch {
 public:
  virtual ~SessionFetch() = default;
  // After this call the fetch acquires no more records. May be called after the fetch is complete.
  virtual void stop() = 0;
};

inline constexpr std::int32_t kFirstShareEpoch = 0;
inline constexpr std::int32_t kFinalShareEpoch = -1;

// The share sessions of a broker, limited in number and in the total of their partitions. Thread-safe.
class ShareSessions {
 public:
  explicit ShareSessions(std::size_t most_sessions, std::size_t most_partitions = SIZE_MAX)
      : most_sessions_(most_sessions), most_partitions_(most_partitions) {}

  struct Request {
    std::string group_id;
    std::string member_id;
    std::int32_t epoch = 0;
    std::vector<SessionPartition> wanted = {};
    std::vector<SessionPartition> forgotten = {};
    bool has_acknowledgements = false;
  };
  // For ShareFetch: creates a session (epoch 0), continues it, or looks up one that ends (epoch -1). Errors:
  // SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED, and INVALID_REQUEST
  // for acknowledgements in the first request.
  Result<SharePlan, protocol::ErrorCode> open(Request&& request);
  // For ShareAcknowledge: requires a session and increments its epoch.
  protocol::ErrorCode acknowledge(const std::string& group_id, const std::string& member_id,
                                  std::int32_t epoch);

  // Returns whether the response must include the partition, and records that it was included. Moves a
  // partition with records to the end of the order, so that the others are served first next time.
  bool must_tell(const std::string& group_id, const std::string& member_id, const SessionPartition& partition,
                 bool has_records, bool has_error);

  // Sets the current fetch of the session. The fetch is stopped when the session closes, or immediately if it
  // is already closed.
  void attach(const std::string& group_id, const std::string& member_id,
              const std::shared_ptr<SessionFetch>& fetch);

  // Closes the session, stops its fetch and returns the session's partitions. Nullopt if there is no session.
  std::optional<std::vector<SessionPartition>> close(const std::string& group_id,
                                                     const std::string& member_id);
  // Called when the connection that opened a session closes. Closes the session only if it still has the
  // serial number `serial` from serial_of().
  std::optional<std::vector<SessionPartition>> close_if(const std::string& group_id,
                                                        const std::string& member_id, std::uint64_t serial);
  // 0 if there is no session.
  std::uint64_t serial_of(const std::string& group_id, const std::string& member_id) const;
  bool has_members(const std::string& group_id) const;

  struct Numbers {
    std::size_t sessions = 0;
    std::size_t partitions = 0;
  };
  Numbers numbers() const;
  std::int64_t evictions() const;

 private:
  using Key = std::pair<std::string, std::string>;
  struct PartitionHash {
    std::size_t operator()(const std::pair<Uuid, std::int32_t>& key) const {
      return std::hash<Uuid>()(key.first) * 31 + static_cast<std::size_t>(key.second);
    }
  };
  struct Entry {
    SessionPartition partition;
    bool must_tell = false;
  };
  struct Session {
    std::uint64_t serial = 0;
    std::int32_t next_epoch = 1;
    std::uint64_t last_place = 0;
    std::map<std::uint64_t, Entry> order;
    std::unordered_map<std::pair<Uuid, std::int32_t>, std::uint64_t, PartitionHash> places;
    std::weak_ptr<SessionFetch> fetch;  // the newest; a member has one fetch at a time

    void put(SessionPartition partition, bool must_tell);
    void remove(const SessionPartition& partition);
  };

  // Stops a fetch at the end of the scope. Declare it before locking the mutex, so that the mutex is unlocked
  // first.
  struct Stop {
    std::shared_ptr<SessionFetch> fetch;
    ~Stop() {
      if (fetch) fetch->stop();
    }
  };

  Result<SharePlan, protocol::ErrorCode> begin(Request&& request, Stop& old) REQUIRES(mutex_);
  std::vector<SessionPartition> erase(std::map<Key, Session>::iterator found, Stop& stop) REQUIRES(mutex_);

  bool has_room(std::size_t partitions) const REQUIRES(mutex_) {
    return partitions_ + long_ids_ + partitions <= most_partitions_;
  }

  const std::size_t most_sessions_;
  const std::size_t most_partitions_;
  mutable Mutex mutex_;
  std::map<Key, Session> sessions_ GUARDED_BY(mutex_);
  std::size_t partitions_ GUARDED_BY(mutex_) = 0;
  std::size_t long_ids_ GUARDED_BY(mutex_) = 0;  // the memory of long group ids, in partitions
  std::uint64_t last_serial_ GUARDED_BY(mutex_) = 0;
  std::int64_t evictions_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::share
