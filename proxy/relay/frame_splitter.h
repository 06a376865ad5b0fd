// Finds the frames in a stream of bytes that is relayed as it arrives.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "common/bytes.h"

namespace barnabas::proxy {

// What happens to a frame, decided by its first bytes.
struct FrameAction {
  enum class Kind : std::uint8_t {
    kNeedMore,  // ask again with `bytes` bytes of the frame
    kPass,      // pass its bytes on as they arrive
    kWhole,     // collect it and call on_whole()
    kSkip,      // drop it
    kPause,     // keep it and all that follows until resume()
    kFail       // the stream is invalid: `reason`
  };
  Kind kind = Kind::kPass;
  std::size_t bytes = 0;
  std::string reason = {};
};

// Frames include their four-byte length. Views are valid during the call.
class FrameVisitor {
 public:
  virtual ~FrameVisitor() = default;
  // `head` holds the first bytes of a frame of `size` bytes: at least kHeadBytes or the whole frame.
  virtual FrameAction on_head(ByteView head, std::size_t size) = 0;
  // The next bytes of a frame that is passed. `lasting`: they stay valid until the caller of feed() has sent
  // them.
  virtual void on_part(ByteView part, bool lasting) = 0;
  // A whole frame. Returns an error that ends the stream, or an empty string.
  virtual std::string on_whole(ByteView frame, bool lasting) = 0;
  // Called after the last byte of each frame.
  virtual void on_end() = 0;
};

// Copies only the first bytes of frames that arrive in parts, and frames that are collected. Single-threaded.
class FrameSplitter {
 public:
  FrameSplitter(FrameVisitor& visitor, std::size_t frame_bytes_max)
      : visitor_(visitor), frame_bytes_max_(frame_bytes_max) {}

  // Takes all of `bytes`. Returns an error that ends the stream, or an empty string.
  std::string feed(ByteView bytes);
  // True if the stream is between two frames.
  bool at_boundary() const { return held_.empty() && left_ == 0; }
  // Ignores all bytes after the current frame; also this frame if nothing of it has been passed on yet.
  void stop_at_boundary() { stopping_ = true; }
  bool stopped() const { return stopping_ && left_ == 0; }
  // After kPause: feed() only keeps its bytes.
  bool paused() const { return paused_; }
  // Ends the pause. Returns what was kept, for the next call of feed().
  Buffer resume() {
    paused_ = false;
    return std::exchange(later_, {});
  }
  // Memory in use for a frame that has arrived in part, and for a pause.
  std::size_t held_bytes() const { return held_.capacity() + later_.capacity(); }
  // The bytes of the current frame that are needed together: all of them while it is collected.
  std::size_t wanted_bytes() const { return wanted_; }
  // Allocates them at once.
  void reserve() { held_.reserve(wanted_); }
  // Those that have arrived.
  ByteView held() const { return held_; }

  // Enough for the length, API key, version and correlation id of a request.
  static constexpr std::size_t kHeadBytes = 12;

 private:
  struct Step {
    std::size_t taken = 0;  // bytes of the view; 0: `wanted_` has grown
    std::string error = {};
  };
  Step advance(ByteView view, bool lasting);
  std::size_t pass_on(ByteView part, bool lasting);

  FrameVisitor& visitor_;
  const std::size_t frame_bytes_max_;
  Buffer held_;                        // the first bytes of the current frame, while they are too few
  std::size_t wanted_ = kLengthBytes;  // bytes of the current frame that the next step needs
  std::size_t left_ = 0;               // bytes of the current frame that are still to pass or to skip
  bool skipping_ = false;
  bool stopping_ = false;
  bool paused_ = false;
  Buffer later_;  // arrived during the pause, from the first byte of a frame on

  static constexpr std::size_t kLengthBytes = 4;
};

}  // namespace barnabas::proxy
