// The handle for answering one request; keeps the responses of a connection in request order.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/payload.h"
#include "common/scheduler.h"

namespace barnabas::network {

// Attached to a response. Destroyed without a call if the connection closes before the last byte is sent.
class SentObserver {
 public:
  virtual ~SentObserver() = default;
  // Called on the connection's thread when the last byte has been sent. `elapsed_ns`: see
  // FrameHandler::on_sent.
  virtual void sent(std::int64_t elapsed_ns) = 0;
};

// The outcome of a request: a response, no response, or closing the connection.
struct ResponseOutcome {
  enum class Kind : std::uint8_t { kSend, kNothing, kClose };
  Kind kind = Kind::kNothing;
  Payload payload = {};
  std::string reason = {};  // kClose, or kSend if it is the last response: why the connection closes
  std::int16_t tag = 0;     // for FrameHandler::on_sent
  std::unique_ptr<SentObserver> observer = {};
  std::chrono::milliseconds pause{0};  // no further request is delivered for this time
};

// Receives the outcome of each slot. Implemented by connections and by tests of the layers above. Any thread.
class ResponseSink {
 public:
  virtual ~ResponseSink() = default;
  virtual void complete(std::uint64_t sequence, ResponseOutcome&& outcome) = 0;
  // Continues a waiting request on the thread of its connection, after that thread's current work. A sink
  // without a thread runs the task at once, so the caller must hold no lock.
  virtual void resume(Task task) { task(); }
};

// Move-only; answer it once, from any thread. Only the first of the calls below has an effect. After the
// connection has closed, every call is a no-op. A slot destroyed without an answer closes the connection,
// since the client would wait forever.
class ResponseSlot {
 public:
  ResponseSlot() = default;
  ResponseSlot(std::shared_ptr<ResponseSink> sink, std::uint64_t sequence)
      : sink_(std::move(sink)), sequence_(sequence) {}
  ResponseSlot(ResponseSlot&&) noexcept = default;
  ResponseSlot& operator=(ResponseSlot&& other) noexcept {
    if (this != &other) {
      drop();
      sink_ = std::move(other.sink_);
      sequence_ = other.sequence_;
    }
    return *this;
  }
  ~ResponseSlot() { drop(); }

  // Sends `payload` as one frame and adds its four-byte length. Responses are sent in the order of their
  // requests. File slices are read after this call returns: their owner keeps the file open. `tag` is passed
  // to FrameHandler::on_sent; `observer` may be null. For the time `pause`, the connection's next requests
  // wait.
  void send(Payload payload, std::int16_t tag = 0, std::unique_ptr<SentObserver> observer = nullptr,
            std::chrono::milliseconds pause = {}) {
    finish({.kind = ResponseOutcome::Kind::kSend,
            .payload = std::move(payload),
            .tag = tag,
            .observer = std::move(observer),
            .pause = pause});
  }
  // Sends `payload`, then closes the connection and logs `reason`.
  void send_last(Payload payload, std::string reason) {
    finish(
        {.kind = ResponseOutcome::Kind::kSend, .payload = std::move(payload), .reason = std::move(reason)});
  }
  // The request has no response (Produce with acks=0). `pause`: see send().
  void send_nothing(std::chrono::milliseconds pause = {}) { finish({.pause = pause}); }
  // Sends the responses to earlier requests, then closes the connection and logs `reason`.
  void close(std::string reason) {
    finish({.kind = ResponseOutcome::Kind::kClose, .reason = std::move(reason)});
  }

  bool pending() const { return sink_ != nullptr; }
  const std::shared_ptr<ResponseSink>& sink() const { return sink_; }

 private:
  void finish(ResponseOutcome&& outcome) {
    if (const auto sink = std::exchange(sink_, nullptr)) sink->complete(sequence_, std::move(outcome));
  }
  void drop() {
    if (sink_) [[unlikely]]
      close_as_dropped();
  }
  [[gnu::noinline]] void close_as_dropped() { close("a request was dropped without an answer"); }

  std::shared_ptr<ResponseSink> sink_;
  std::uint64_t sequence_ = 0;
};

}  // namespace barnabas::network
