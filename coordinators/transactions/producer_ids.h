// Hands out producer ids from blocks that the controller assigns to this broker (KIP-730).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "common/mutex.h"
#include "common/result.h"
#include "protocol/error_code.h"

namespace barnabas {

// Thread-safe. A request only waits while a new block is being allocated.
class ProducerIds {
 public:
  struct Block {
    std::int64_t first = 0;
    std::int32_t size = 0;
  };
  using BlockResult = Result<Block, protocol::ErrorCode>;
  using Allocate = std::function<void(std::move_only_function<void(BlockResult)>)>;
  using Taken = std::move_only_function<void(Result<std::int64_t, protocol::ErrorCode>)>;

  // `allocate` requests a block from the controller; it may call back at once or later, from any thread.
  explicit ProducerIds(Allocate allocate) : allocate_(std::move(allocate)) {}

  // Passes a new, unique producer id to `taken`. If no block can be allocated, `taken` gets
  // COORDINATOR_LOAD_IN_PROGRESS, which producers retry.
  void take(Taken taken);
  // Gives up the ids of the current block that restored records may have.
  void skip_to(std::int64_t id);

 private:
  void arrived(BlockResult block);

  const Allocate allocate_;
  Mutex mutex_;
  std::int64_t next_ GUARDED_BY(mutex_) = 0;
  std::int64_t end_ GUARDED_BY(mutex_) = 0;
  bool asked_ GUARDED_BY(mutex_) = false;
  std::deque<Taken> waiting_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
