// Limits of what a client may use: the interface between the dispatcher, the handlers and client quotas.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace barnabas::dispatch {

struct RequestContext;

// Measures one request from its arrival to its response.
class Meter {
 public:
  virtual ~Meter() = default;
  // The size above which a response always leads to a wait.
  virtual std::int64_t largest_response() const = 0;
  // Counts the request with its response of this size. Returns for how long the client must wait. Called at
  // most once, on the thread that responds. The records of a Fetch then do not count, because Kafka responds
  // without them.
  virtual std::chrono::milliseconds answered(std::size_t response_bytes) = 0;
  // Counts the time that the handler has taken, on its thread.
  virtual void handled(std::chrono::nanoseconds time) = 0;
  // Counts nothing from now on. Called by the handler before it returns or responds.
  virtual void exempt() = 0;
};

// Any thread. The contexts are only valid during the calls.
class Quotas {
 public:
  virtual ~Quotas() = default;
  // For a request of this size; null if no quota applies to its client.
  virtual std::shared_ptr<Meter> meter(const RequestContext& context, std::size_t request_bytes) = 0;
  // Counts partitions that a request creates or deletes. Returns for how long the client must wait. With
  // `refuses`, it must wait before the change, and the partitions do not count; otherwise afterwards.
  virtual std::chrono::milliseconds change_partitions(const RequestContext& context, double count,
                                                      bool refuses) = 0;
};

}  // namespace barnabas::dispatch
