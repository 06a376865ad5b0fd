// Keeps a State up to date with the topic, and writes changes to it.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <thread>

#include "common/function_ref.h"
#include "common/mutex.h"
#include "services/registry/routes/routes.h"
#include "services/registry/topic.h"

namespace barnabas::registry {

// Any number of stores may write to one topic, without a leader. All use the same producer id, and a batch
// has the sequence number after the last one that its writer has read. The partition's leader appends only
// one batch with that number. A writer that does not find its own batch there decides again.
//
// Any thread may call. A thread of its own reads the topic: on request, and once a second.
class Store {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // Called with the state locked.
  using Decide = FunctionRef<Outcome<Reply>(const State& state, std::string_view cluster_id)>;

  // Both outlive the object.
  Store(client::Sender& sender, const Options& options);
  ~Store() { stop(); }
  Store(const Store&) = delete;

  // Waits until the state has all that was written before the call. False at the deadline.
  bool catch_up(Time deadline);
  // Whether the topic has been read once. Until then read() fails.
  bool is_loaded() const;
  // Why the last attempt to read the topic failed, as a sentence; empty if it did not.
  std::string trouble() const;

  // Answers from the state as it is; does not wait for the cluster.
  Outcome<Reply> read(Decide decide) const;
  // Returns when the records of the reply are committed and are in the state. May call `decide` again.
  Outcome<Reply> change(Decide decide, Time deadline);

  // Later calls fail. Idempotent.
  void stop();

 private:
  // The topic up to an offset.
  struct Copy {
    State state;
    Place place;
    client::Position next;
    std::int32_t next_sequence = 0;
    std::uint64_t batch_count = 0;      // of those with our producer id
    std::deque<std::uint64_t> digests;  // of the last of them

    Result<void, client::Error> add(ByteView batches, const std::string& topic);
  };
  enum class Race : std::uint8_t { kOpen, kWon, kLost };

  void follow();
  Result<void, client::Error> read_to_end(bool looks_again);
  Result<void, client::Error> load(const Place& place);
  Outcome<Race> write(const Records& records, std::int32_t sequence, std::uint64_t batch_count,
                      Time deadline);
  Race race_after(std::uint64_t batch_count, std::uint64_t digest) const;
  bool pause(Time deadline);
  unexpected<Failure> timed_out() const;

  const Options& options_;
  const Topic topic_;
  Mutex writing_;  // one change at a time
  mutable SharedMutex copy_mutex_;
  std::unique_ptr<Copy> copy_ GUARDED_BY(copy_mutex_);  // null until it is loaded
  mutable Mutex mutex_;
  Condition wanted_, progress_;
  std::uint64_t rounds_begun_ GUARDED_BY(mutex_) = 0;
  std::uint64_t last_good_round_ GUARDED_BY(mutex_) = 0;
  bool is_wanted_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::string trouble_ GUARDED_BY(mutex_);
  std::atomic<bool> reloads_ = true;  // the copy may differ from the topic
  std::thread follower_;
};

}  // namespace barnabas::registry
