// The interface between a connection and the layers above it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/scheduler.h"
#include "network/response_slot.h"

namespace barnabas::network {

// The two ends of a connection. Constant for the life of the connection.
struct ConnectionInfo {
  std::uint64_t id = 0;  // ascends in the process, from 1
  std::string listener;
  std::string peer_address;  // "127.0.0.1", "::1"; IPv4 mapped into IPv6 is shown as IPv4
  std::uint16_t peer_port = 0;
  std::string local_address;
  std::uint16_t local_port = 0;
};

// Who a client says that it is. It decides who gets a connection at a limit; see ConnectionLimits.
struct Introduction {
  std::string client_id;
  std::string family;         // the same for the client ids of one application
  bool is_essential = false;  // a node or an operator
};

// A frame without its four-byte length, and the slot for its response.
struct Request {
  SharedBytes frame;
  ResponseSlot slot;
};

// One client connection. Stays on one I/O thread for its whole life. Call methods on that thread (the one
// that calls FrameHandler) unless noted otherwise. Abstract so that handlers can be tested without sockets.
class Connection {
 public:
  virtual ~Connection() = default;

  // Any thread while the connection lives.
  virtual const ConnectionInfo& info() const = 0;
  std::uint64_t id() const { return info().id; }

  // Longer frames close the connection. The initial value comes from the listener's options; it can be small
  // before authentication and raised afterwards.
  virtual void set_max_frame_bytes(std::int32_t bytes) = 0;
  // The next complete frame after the one passed to on_frame; empty if none has arrived. Valid until
  // take_next().
  virtual ByteView peek_next() const = 0;
  // Returns that frame at once, regardless of the in-flight limit, so that the handler can process several
  // requests together. Call only within on_frame and only if peek_next() returned a frame.
  virtual Request take_next() = 0;
  // Closes immediately and drops outstanding requests and responses. `reason` is logged.
  virtual void close(std::string_view reason) = 0;
  // Queues `task` on the connection's thread; drops it if that thread has ended. Any thread.
  virtual void post(Task task) = 0;

  virtual std::uint64_t bytes_in() const = 0;   // received, frame lengths included
  virtual std::uint64_t bytes_out() const = 0;  // sent, frame lengths included

  // As Transport::peer_name. Known when the first frame arrives.
  virtual std::optional<std::string> peer_name() const { return {}; }
  // The client is authenticated: ListenerOptions::login_timeout_ms does not apply any more.
  virtual void logged_in() {}
  // Call once, before the first request is served. False: a limit refuses the client, and the connection is
  // closed.
  virtual bool introduce(const Introduction&) { return true; }

  // State of the layer above. May be set from on_open on; released after on_close.
  std::shared_ptr<void> session;
};

// Handles the frames of a listener. One object serves all threads: each method is called on the connection's
// thread and must not block.
class FrameHandler {
 public:
  virtual ~FrameHandler() = default;
  virtual void on_open(Connection&) {}
  // `frame` is a request without its four-byte length. The handler may keep it: its memory counts against the
  // MemoryBudget until the last copy of `frame` is destroyed.
  virtual void on_frame(Connection& connection, SharedBytes frame, ResponseSlot slot) = 0;
  // Called when the last byte of a response has been sent. `elapsed_ns` counts from the moment when the
  // response and all earlier ones of the connection were complete.
  virtual void on_sent(std::int16_t /*tag*/, std::int64_t /*elapsed_ns*/) {}
  // Called once per on_open. Slots that are still held become no-ops.
  virtual void on_close(Connection&, std::string_view /*reason*/) {}
};

}  // namespace barnabas::network
