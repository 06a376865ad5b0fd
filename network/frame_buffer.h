// Splits the bytes received on a connection into frames: a four-byte big-endian length, then that many bytes.
#pragma once

#include <sys/uio.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <span>
#include <string>

#include "common/bytes.h"
#include "network/memory_budget.h"
#include "network/slab_pool.h"

namespace barnabas::network {

// The slab that all connections of one thread receive into. Once no frame in it is held any more, it is
// refilled from the start, so light traffic touches the same few pages. Single-threaded.
class ReceiveArena {
 public:
  explicit ReceiveArena(std::shared_ptr<SlabPool> pool) : pool_(std::move(pool)) {}

  // Free space of at least kMinRoom bytes, valid until the next call of room() or claim().
  std::span<std::uint8_t> room();
  void fill(std::size_t bytes) { filled_ += bytes; }
  // Another reference to the slab that room() returned space in.
  SlabRef share() const { return slab_; }
  // True if the next bytes received would go to offset `end` of `slab`.
  bool ends_at(const SlabRef& slab, std::size_t end) const;
  // Transfers the slab to the caller; the arena continues in another one.
  SlabRef claim() { return std::exchange(slab_, {}); }
  SlabRef take_slab() { return pool_->take(); }

  static constexpr std::size_t kMinRoom = 64 * 1024;

 private:
  const std::shared_ptr<SlabPool> pool_;
  SlabRef slab_;
  std::size_t filled_ = 0;
};

// Uninitialized memory that grows by realloc.
class RawBuffer {
 public:
  std::uint8_t* data() const { return data_.get(); }
  std::size_t capacity() const { return capacity_; }
  void grow(std::size_t capacity);
  void clear() {
    data_.reset();
    capacity_ = 0;
  }

 private:
  struct Free {
    void operator()(std::uint8_t* memory) const { std::free(memory); }
  };
  std::unique_ptr<std::uint8_t, Free> data_;
  std::size_t capacity_ = 0;
};

// The received, undelivered bytes of one connection. One pass is: prepare(), receive, received(), next()
// until it returns no frame, settle(). Between passes an idle connection holds no memory. A partial frame
// holds at most twice the bytes that have arrived, whatever length it declares; once kClaimBytes have
// arrived, it gets its own slab if it fits in one. Single-threaded.
class FrameBuffer {
 public:
  // Who sends the frames. Selects the explanations of invalid ones.
  enum class Peer : std::uint8_t { kClient, kServer };

  FrameBuffer(ReceiveArena& arena, std::shared_ptr<MemoryBudget> budget, std::int32_t max_frame_bytes,
              Peer peer = Peer::kClient)
      : arena_(arena),
        budget_(std::move(budget)),
        held_(budget_, 0),
        max_frame_bytes_(max_frame_bytes),
        peer_(peer) {}

  void set_max_frame_bytes(std::int32_t bytes) { max_frame_bytes_ = bytes; }

  // The buffers to receive into, in order. Call only when ready() is false.
  std::span<iovec> prepare();
  void received(std::size_t bytes);

  enum class Next : std::uint8_t { kFrame, kNeedMore, kBad };
  // Takes the next frame if it is complete. Returns kBad and sets `reason` if the bytes are not a valid
  // frame.
  Next next(SharedBytes& frame, std::string& reason);
  // The frame that next() would return, without taking it; empty if there is none. Valid until next().
  ByteView peek() const;
  // True if a complete frame or a negative length is buffered.
  bool ready() const;
  // Moves remaining bytes out of the shared arena. Call before the thread serves another connection.
  void settle();
  // Drops undelivered bytes and releases their memory.
  void discard();

  // Bytes received and not yet delivered.
  std::size_t buffered() const { return rest() + overflow_bytes_; }
  bool empty() const { return buffered() == 0; }
  // Bytes that the first frame lacks; 0 while its length is unknown.
  std::size_t missing() const;

  static constexpr std::size_t kCopyBytes = 2 * 1024;    // frames up to this are copied and pin no slab
  static constexpr std::size_t kClaimBytes = 64 * 1024;  // partial frames from this size on own their slab

 private:
  enum class Place : std::uint8_t { kNone, kArena, kSlab, kStash };

  std::size_t rest() const { return end_ - begin_; }
  std::uint8_t* base() const;
  // Size of the first frame including its length field; 4 while the length is unknown.
  std::size_t wanted() const;
  bool check(std::int32_t size, const std::uint8_t* start, std::string& reason) const;
  SharedBytes deliver(std::size_t size);
  void enter_overflow();
  void drop_memory();
  void move_to_slab();
  void move_to_stash();
  void make_room();

  ReceiveArena& arena_;
  const std::shared_ptr<MemoryBudget> budget_;
  BudgetCharge held_;  // the capacity of the stash and of owned slabs
  std::int32_t max_frame_bytes_;
  const Peer peer_;
  bool first_frame_ = true;

  Place place_ = Place::kNone;
  SlabRef slab_;     // kSlab: owned by this connection; kArena: shared with the arena
  RawBuffer stash_;  // kStash
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  // Bytes that arrived after a stashed frame; they stay in the arena.
  SlabRef overflow_slab_;
  std::size_t overflow_begin_ = 0;
  std::size_t overflow_bytes_ = 0;

  std::size_t arrived_in_pass_ = 0;

  std::array<iovec, 2> targets_{};
  std::size_t stash_target_ = 0;  // bytes of the next receive that go to place_; the rest goes to the arena
};

}  // namespace barnabas::network
