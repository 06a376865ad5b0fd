// Tells the retry of a batch from other records that reuse its sequences.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/payload.h"
#include "proxy/encryption/key_ring.h"

namespace barnabas::proxy {

enum class Likeness : std::uint8_t {
  kSameWrite,    // the log has this very ciphertext, so the broker has appended it
  kSameRecords,  // an earlier attempt has stored them
  kSameBytes,    // either of these, because the records have no values
  kOther,
  kUnknown,    // a key is not available at the moment
  kGone,       // a compaction has removed all stored records
  kUnreadable  // the stored records have a key that this proxy lacks
};

// Any thread. Its comparisons keep it alive.
class RetryCheck : public std::enable_shared_from_this<RetryCheck> {
 public:
  explicit RetryCheck(std::weak_ptr<KeyRing> ring) : ring_(std::move(ring)) {}

  // Compares keys, values and headers by their sequences. Timestamps do not count, because KafkaJS renews
  // them. `sent` owns an encrypted batch whose sequences include those of the `stored` ones.
  // Calls `done` once, on any thread.
  void compare(Payload sent, std::vector<Buffer> stored, std::function<void(Likeness)> done);

 private:
  static constexpr std::size_t kMaxRefuted = 100'000;

  // An epoch stays refuted after a difference. Otherwise a writer could guess the values of other producers.
  Likeness judge(const records::BatchView& sent, Likeness found);

  const std::weak_ptr<KeyRing> ring_;  // weak, because it must not end in one of its own tasks
  Mutex mutex_;
  std::set<std::pair<std::int64_t, std::int16_t>> refuted_ GUARDED_BY(mutex_);  // producer and epoch
};

}  // namespace barnabas::proxy
