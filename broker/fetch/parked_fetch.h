// A fetch request from its first read until its response.
#pragma once

#include <memory>
#include <optional>

#include "broker/fetch/fetch_plan.h"
#include "broker/fetch/fetch_reader.h"
#include "broker/fetch/fetch_service.h"
#include "common/mutex.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/fetch_response.h"

namespace barnabas::broker {

// The response is sent by the handler, after new records, after the FollowerHurry or by the timer,
// whichever is first. If the client has disconnected by then, the fetch is dropped. While it waits, the timer
// owns it and, without a session, the watch lists.
class ParkedFetch final : public DataWatcher, public std::enable_shared_from_this<ParkedFetch> {
 public:
  struct Wants {
    FetchLimits limits;
    std::int32_t min_bytes = 0;
    std::int32_t max_wait_ms = 0;
    bool wants_leaders = false;  // in errors (KIP-951)
  };
  ParkedFetch(FetchService& service, FetchPlan plan, const Wants& wants,
              std::shared_ptr<const dispatch::ClientConnection> client,
              dispatch::Reply<protocol::FetchResponse> reply)
      : service_(service),
        plan_(std::move(plan)),
        wants_(wants),
        client_(std::move(client)),
        left_ms_(wants.max_wait_ms),
        reply_(std::move(reply)) {}

  // Reads the partitions, then responds or waits. Call once.
  void begin();
  // Reads again on the connection's thread. By then, the caller has usually finished all partitions of its
  // own request, so that they share one response.
  void data_changed(WatchList& list) override;

 private:
  // Returns nullopt if the first read would wait for the disk.
  std::optional<FetchPass> read_first() REQUIRES(mutex_);
  // Reads the partitions on the pool for blocking work, which fills the page cache, and begins again there.
  void begin_on_pool() REQUIRES(mutex_);
  bool enough(const FetchPass& pass) const REQUIRES(mutex_);
  // Whether a follower knows a leader epoch that this broker will probably learn in a moment.
  bool is_early(const FetchPass& pass) const REQUIRES(mutex_);
  // These two are for a fetch without a session.
  void watch(const FetchPass& pass) REQUIRES(mutex_);
  bool moved_since(const FetchPass& pass) const REQUIRES(mutex_);
  bool is_follower() const { return wants_.limits.bound == storage::ReadBound::kLogEnd; }
  WatchList& list_of(Partition& partition) const {
    return is_follower() ? partition.followers() : partition.watchers();
  }
  FollowerHurry* hurry() const { return is_follower() ? service_.hurry : nullptr; }
  void start_timer() REQUIRES(mutex_);
  void time_out();
  void look_after_wake();
  // Reads again. Responds if there are enough records or if `now` is true. Returns true after a response.
  bool look(bool now) REQUIRES(mutex_);
  void answer(FetchPass&& pass) REQUIRES(mutex_);
  void stop_waiting() REQUIRES(mutex_);
  // For the doctor.
  void note_deleted_offset(const FetchedPartition& fetched) const;
  protocol::FetchResponse empty_response() REQUIRES(mutex_);
  protocol::FetchResponse response(FetchPass&& pass) REQUIRES(mutex_);

  FetchService& service_;
  FetchPlan plan_ GUARDED_BY(mutex_);
  const Wants wants_;
  const std::shared_ptr<const dispatch::ClientConnection> client_;
  Mutex mutex_;
  std::int32_t left_ms_ GUARDED_BY(mutex_);  // remaining wait time after the current timer expires
  std::optional<dispatch::Reply<protocol::FetchResponse>> reply_
      GUARDED_BY(mutex_);  // empty after the response
  TimerId timer_ GUARDED_BY(mutex_) = 0;
  bool may_block_ GUARDED_BY(mutex_) = false;
  bool waits_ GUARDED_BY(mutex_) = false;
  bool is_woken_ GUARDED_BY(mutex_) = false;  // look_after_wake() will run
  bool is_hurried_ GUARDED_BY(mutex_) = false;
  std::vector<std::shared_ptr<Partition>> watched_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
