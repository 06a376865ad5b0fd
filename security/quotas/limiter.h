// Measures clients against their quotas.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "security/quotas/client_rules.h"
#include "security/quotas/recent_sum.h"

namespace barnabas::security {

// The use of one kind by all clients that have a quota for it. `Measure` is RecentSum or TokenBucket. Any
// thread. Forgets clients as soon as that changes nothing, and the longest idle ones above `most` clients.
template <class Measure>
class Limiter {
 public:
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::size_t kMax = 50'000;  // up to about 40 MB

  Limiter(const Clock& clock, const SampleWindow& window, std::size_t most = kMax)
      : clock_(clock), window_(window), most_(most) {}

  // Counts the amount for the owner, whose quota is `limit` per second. Returns for how long the client must
  // wait; 0: the quota is not exceeded. With `refuses`, an amount that leads to a wait does not count.
  Milliseconds charge(const QuotaOwner& owner, double limit, double amount, bool refuses = false) {
    const MutexLock lock(mutex_);
    const std::int64_t now_ms = clock_.monotonic_ms();
    return Milliseconds(client(owner, now_ms).measure.charge(limit, amount, refuses, now_ms, window_));
  }
  // Notes for recent() that the client waits.
  void waits(const QuotaOwner& owner, Milliseconds time) {
    const MutexLock lock(mutex_);
    const std::int64_t now_ms = clock_.monotonic_ms();
    client(owner, now_ms).waits.add(static_cast<double>(time.count()), now_ms, window_);
  }
  const SampleWindow& window() const { return window_; }

  struct Use {
    QuotaOwner owner;
    double per_second = 0;
    double mean_wait_ms = 0;
  };
  // The clients that were measured last, at most `most`.
  std::vector<Use> recent(std::size_t most) {
    const MutexLock lock(mutex_);
    const std::int64_t now_ms = clock_.monotonic_ms();
    std::vector<Use> uses;
    for (Client& one : clients_) {
      if (uses.size() == most) break;
      uses.push_back({one.owner, one.measure.per_second(now_ms, window_), one.waits.mean(now_ms, window_)});
    }
    return uses;
  }
  std::size_t size() const {
    const MutexLock lock(mutex_);
    return clients_.size();
  }

 private:
  struct Client {
    QuotaOwner owner;
    Measure measure;
    RecentSum waits;
  };
  using Clients = std::list<Client>;                          // most recently used first
  using Key = std::pair<std::string_view, std::string_view>;  // of the owner in the list

  Client& client(const QuotaOwner& owner, std::int64_t now_ms) REQUIRES(mutex_) {
    const auto found = by_owner_.find(Key(owner.user, owner.client_id));
    if (found != by_owner_.end()) {
      clients_.splice(clients_.begin(), clients_, found->second);
      return clients_.front();
    }
    // Two for each new one, so that idle clients disappear without a search for them.
    for (int i = 0; i < 2 && !clients_.empty() && is_spent(clients_.back(), now_ms); ++i) forget_last();
    if (clients_.size() >= most_) forget_last();
    clients_.push_front({owner, {}, {}});
    by_owner_.emplace(Key(clients_.front().owner.user, clients_.front().owner.client_id), clients_.begin());
    return clients_.front();
  }
  bool is_spent(const Client& client, std::int64_t now_ms) const {
    return client.measure.is_spent(now_ms, window_) && client.waits.is_spent(now_ms, window_);
  }
  void forget_last() REQUIRES(mutex_) {
    by_owner_.erase(Key(clients_.back().owner.user, clients_.back().owner.client_id));
    clients_.pop_back();
  }

  const Clock& clock_;
  const SampleWindow window_;
  const std::size_t most_;
  mutable Mutex mutex_;
  Clients clients_ GUARDED_BY(mutex_);
  // A sorted map, because clients choose the keys and could cause collisions in a hash table.
  std::map<Key, typename Clients::iterator> by_owner_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::security
