// The filter chain of a virtual cluster, which a reload can replace while connections stay open.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "proxy/filters/filter_chain.h"

namespace barnabas::proxy {

// Any thread. A request and its response pass the same chain.
class CurrentFilters {
 public:
  explicit CurrentFilters(std::shared_ptr<FilterChain> first)
      : current_(first.get()), chains_{std::move(first)} {}

  std::shared_ptr<FilterChain> get() const {
    const MutexLock lock(mutex_);
    return chains_.back();
  }
  // Takes no lock.
  bool is_current(const FilterChain* chain) const { return chain == current_; }
  std::int64_t replaced_ns() const { return replaced_ns_; }

  // Returns the earlier chains that are no longer in use. Destroying one waits for its lookups, so the I/O
  // threads must not be their last owners.
  std::vector<std::shared_ptr<FilterChain>> replace(std::shared_ptr<FilterChain> chain, std::int64_t now_ns) {
    std::vector<std::shared_ptr<FilterChain>> unused;
    const MutexLock lock(mutex_);
    for (auto& old : std::exchange(chains_, {})) {
      auto& list = old.use_count() == 1 ? unused : chains_;
      list.push_back(std::move(old));
    }
    current_ = chains_.emplace_back(std::move(chain)).get();
    replaced_ns_ = now_ns;
    return unused;
  }

 private:
  std::atomic<const FilterChain*> current_;
  std::atomic<std::int64_t> replaced_ns_ = INT64_MIN;
  mutable Mutex mutex_;
  std::vector<std::shared_ptr<FilterChain>> chains_ GUARDED_BY(mutex_);  // the current one is last
};

}  // namespace barnabas::proxy
