// The queue of unsent responses of one connection.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/payload.h"
#include "network/memory_budget.h"
#include "network/response_slot.h"
#include "network/transport.h"

namespace barnabas::network {

// Sends frames in FIFO order. Consecutive memory pieces go out in one system call; file slices are sent
// without a copy through user space. Single-threaded.
class SendQueue {
 public:
  // The owner's data about a frame, returned by just_sent().
  struct Note {
    std::int16_t tag = 0;
    std::int64_t queued_ns = 0;
    std::unique_ptr<SentObserver> observer = {};
  };
  // Adds the four-byte length. `charge` is released once the frame is sent.
  void push(Payload&& frame, Note&& note, BudgetCharge charge = {});
  // Drops unsent frames and releases their memory and files.
  void discard();
  bool empty() const { return head_ == frames_.size(); }
  std::size_t pending_bytes() const { return pending_bytes_; }
  // Bytes that the unsent frames charge to the memory budget.
  std::int64_t charged_bytes() const;

  enum class Progress : std::uint8_t {
    kDrained,
    kWantRead,   // continue when the socket is readable
    kWantWrite,  // continue when the socket is writable
    kColdFile,   // the next bytes are not in the page cache: see cold_slice()
    kFailed      // see error()
  };
  // Sends as much as the socket accepts, at most about kTurnBytes so that one connection does not occupy its
  // thread.
  Progress flush(Transport& transport);

  // After kColdFile: the slice to read on a thread that may block, before the next flush(). flush() does not
  // check the same slice again.
  FileSlice cold_slice() const;
  const std::string& error() const { return error_; }
  // With kFailed: true if the peer closed or reset the connection. That is normal and not logged as an error.
  bool peer_gone() const { return peer_gone_; }
  // Total bytes sent by all flushes.
  std::uint64_t bytes_sent() const { return bytes_sent_; }
  // The frames completed by the last flush.
  const std::vector<Note>& just_sent() const { return just_sent_; }

  static constexpr std::size_t kTurnBytes = 4 * 1024 * 1024;

 private:
  struct Frame {
    std::array<std::uint8_t, 4> length{};
    Payload payload;
    Note note;
    BudgetCharge charge;
  };
  // The position of the next byte: in the length (piece -1) or in a piece.
  struct Position {
    std::ptrdiff_t piece = -1;
    std::size_t offset = 0;
  };
  std::size_t gather(bool& more);
  void advance(std::size_t bytes);
  Progress outcome(const IoResult& result, const Transport& transport);
  const Payload::Piece* file_piece() const;

  std::vector<Frame> frames_;
  std::size_t head_ = 0;
  Position at_;
  std::size_t pending_bytes_ = 0;
  std::uint64_t bytes_sent_ = 0;
  std::vector<Note> just_sent_;
  std::int64_t warm_until_ = -1;  // file position up to which the front piece was checked for the page cache
  std::vector<iovec> gathered_;
  std::string error_;
  bool peer_gone_ = false;
};

// True if a few sample pages of this range are in the page cache, or if the file system cannot tell.
bool in_page_cache(int file, std::int64_t position, std::size_t bytes);

}  // namespace barnabas::network
