// The max.message.bytes of the upstream's topics, and whether the proxy can read their batches.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "client/sender.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "proxy/filters/filter.h"

namespace barnabas::proxy {

// Any thread. Lookups keep it alive. Topics have their names in the upstream.
class SizeLimits : public std::enable_shared_from_this<SizeLimits> {
 public:
  static constexpr std::size_t kDefaultBytes = 1'048'588;

  explicit SizeLimits(const Clock& clock) : clock_(clock) {}

  // Without an answer: the topic is expected to take the batch that a client sends.
  static std::size_t assumed_for(std::size_t plain_bytes) { return std::max(kDefaultBytes, plain_bytes); }
  // Nullopt if the upstream has not said.
  std::optional<std::size_t> of(const std::string& topic) const;
  // Whether the proxy can tell the pieces of a failed batch from a retry. That needs DescribeProducers and
  // the right to read. Nullopt if the upstream has neither answered nor refused.
  std::optional<bool> allows_checks(const std::string& topic) const;
  bool has_create_time(const std::string& topic) const;  // false if that is unknown
  // Renews the limits that are old. `batches` has the size of the largest batch for each topic. Returns as
  // Filter::waits() does; a topic in steady use never waits.
  bool find(client::Sender& sender, const std::map<std::string, std::size_t>& batches, FilterContext& context,
            const Resume& resume);

 private:
  struct Limit {
    std::optional<std::size_t> bytes;
    std::int64_t asked_ms = 0, answered_ms = 0;
    bool has_warned = false, has_create_time = false;
    std::optional<bool> shows_producers;
  };
  struct Lookup;

  void take(const Lookup& lookup);

  const Clock& clock_;
  mutable Mutex mutex_;
  std::map<std::string, Limit> limits_ GUARDED_BY(mutex_);
  // False while all lookups have failed, as when the proxy has no login of its own.
  std::optional<bool> has_answered_ GUARDED_BY(mutex_);
  bool is_refused_ GUARDED_BY(mutex_) = false;  // the last question about producers, for all its topics
};

}  // namespace barnabas::proxy
