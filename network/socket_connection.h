// A connection over a socket: reads, splits into frames, delivers, writes responses in order.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "network/connection.h"
#include "network/event_loop.h"
#include "network/frame_buffer.h"
#include "network/group_member.h"
#include "network/read_coalescing.h"
#include "network/send_queue.h"
#include "network/transport.h"
#include "network/wake_threshold.h"

namespace barnabas::network {

// Belongs to its group's thread; any thread may call complete(), resume() and post(). The group keeps it
// alive while it is open; unanswered slots and pending callbacks may do so longer. Once closed, only posted
// tasks still run.
class SocketConnection final : public Connection,
                               public GroupMember,
                               public ResponseSink,
                               public Watcher,
                               public std::enable_shared_from_this<SocketConnection> {
 public:
  SocketConnection(std::shared_ptr<ConnectionGroup> group, int socket, ConnectionInfo info,
                   Admission admission, FrameHandler& handler);

  void open() override;
  void drain() override;
  void check_timeouts(std::int64_t now_ns, bool memory_short) override;

  const ConnectionInfo& info() const override { return info_; }
  void set_max_frame_bytes(std::int32_t bytes) override { input_.set_max_frame_bytes(bytes); }
  ByteView peek_next() const override;
  Request take_next() override;
  void close(std::string_view reason) override;
  void post(Task task) override;
  std::uint64_t bytes_in() const override { return bytes_in_; }
  std::uint64_t bytes_out() const override { return output_.bytes_sent(); }
  std::optional<std::string> peer_name() const override {
    return transport_ ? transport_->peer_name() : std::nullopt;
  }
  void logged_in() override { logged_in_ = true; }
  bool introduce(const Introduction& client) override;

  void complete(std::uint64_t sequence, ResponseOutcome&& outcome) override;
  void resume(Task task) override;
  void on_readable() override;
  void on_writable() override;

 private:
  enum class End : std::uint8_t { kPeer, kOurs, kIdle, kError, kLimit };
  enum class Phase : std::uint8_t {
    kClosed,  // also before open()
    kServing,
    kDraining,  // takes no further requests, and closes after the last response
  };
  enum class Reading : std::uint8_t {
    kIdle,         // the end of the turn arms the socket
    kArmed,        // waits for on_readable or for the end of a pause
    kReady,        // the socket was reported readable and has not been read since
    kNeedsMemory,  // the same, but the read waits for the budget
    kEnded,        // the peer sends no more
  };
  enum class Sending : std::uint8_t {
    kReady,
    kNeedsRead,  // TLS must receive first
    kNeedsFile,  // the executor is reading a slice into the page cache
  };
  struct Pending {
    std::unique_ptr<ResponseOutcome> outcome;  // if it has overtaken an earlier one
  };

  bool is_open() const { return phase_ != Phase::kClosed; }
  bool is_readable() const { return reading_ == Reading::kReady || reading_ == Reading::kNeedsMemory; }
  void pump();
  void schedule_pump();
  bool may_deliver() const { return wants_frames() && !is_full(); }
  bool wants_frames() const;
  bool is_full() const { return pending_.size() >= static_cast<std::size_t>(max_in_flight_); }
  bool peer_reset() const;
  bool peer_left() const;
  bool deliver();
  ResponseSlot begin_request();
  std::uint64_t next_request() const { return first_pending_ + pending_.size(); }  // its sequence
  void settle(std::uint64_t sequence, ResponseOutcome&& outcome);
  void settle_first(ResponseOutcome&& outcome);
  std::string queue_answer(ResponseOutcome& answer);
  void pause_requests(std::chrono::milliseconds time);
  bool flush();
  void fetch_cold_slice();
  void read_once();
  void count_arrival(std::size_t bytes);
  bool wait_for_budget();
  bool next_is_small();
  bool finish_if_done();
  void pause();
  void arm_read();
  void arm_write();
  void end(End how, std::string_view reason);
  std::string describe() const;

  const std::shared_ptr<ConnectionGroup> group_;
  FrameHandler& handler_;  // not called after the group has closed all connections
  const ConnectionInfo info_;
  std::optional<Admission> admission_;
  std::unique_ptr<Watch> watch_;  // null when closed
  std::unique_ptr<Transport> transport_;
  FrameBuffer input_;
  SendQueue output_;

  int max_in_flight_ = 1;
  std::deque<Pending> pending_;      // delivered requests, oldest first
  std::uint64_t first_pending_ = 0;  // the sequence of pending_.front()
  std::string close_when_sent_;      // if not empty: close for this reason once output_ is sent

  Phase phase_ = Phase::kClosed;
  Reading reading_ = Reading::kIdle;
  Sending sending_ = Sending::kReady;
  bool write_armed_ = false;  // in any state of sending, because a read of TLS may have to write
  bool in_pump_ = false;
  bool pump_scheduled_ = false;
  bool logged_in_;
  int pauses_ = 0;  // of requests that have not ended

  WakeThreshold wake_threshold_;
  ReadCoalescing coalescing_;
  std::uint64_t bytes_in_ = 0;
  std::size_t progress_bytes_ = 0;  // received since the last update of active_at_ns_ by input
  std::int64_t active_at_ns_ = 0;
  std::int64_t opened_at_ns_ = 0;
  std::int64_t behind_since_ns_ = 0;    // when is_full() became true with bytes left in input_
  std::int64_t frame_began_at_ns_ = 0;  // when the current partial frame began; 0: there is none
};

}  // namespace barnabas::network
