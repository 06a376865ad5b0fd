#include "network/socket_connection.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/logging.h"
#include "network/connection_group.h"
#include "network/connection_limits.h"

namespace barnabas::network {
namespace {

const Logger connection_logger("network.SocketConnection");

// Requests up to this size are read even when the memory budget is exhausted, so that heartbeats and other
// small requests do not wait for large ones.
constexpr std::size_t kAlwaysBytes = 32 * 1024;
// Responses from this size on count against the memory budget until they are sent.
constexpr std::size_t kLargeAnswerBytes = 256 * 1024;
// With more unsent bytes than this, no further requests of the connection are delivered.
constexpr std::size_t kBacklogBytes = 1024 * 1024;
// Frames delivered for one connection before the thread serves the others.
constexpr std::uint64_t kFramesPerTurn = 256;
// A partial frame counts as activity each time it grows by this much. So a peer that sends a byte a second is
// idle.
constexpr std::size_t kProgressBytes = 64 * 1024;
// For the handshake, the login and the first request of a connection beyond a limit.
constexpr std::int64_t kGuestMs = 10'000;

// Reads a slice into the page cache. Ignores errors: sending the slice reports them.
void read_through(const FileSlice& slice) {
  std::array<std::uint8_t, 64 * 1024> buffer;
  for (std::int64_t done = 0; done < slice.length;) {
    const auto wanted = std::min<std::int64_t>(slice.length - done, buffer.size());
    const auto got =
        ::pread(slice.fd, buffer.data(), static_cast<std::size_t>(wanted), slice.position + done);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return;
    done += got;
  }
}

std::size_t bytes_in_memory(const Payload& payload) {
  std::size_t bytes = 0;
  for (const Payload::Piece& piece : payload.pieces()) bytes += piece.is_file() ? 0 : piece.size();
  return bytes;
}

// Limits `targets` to their first `bytes` bytes.
std::span<iovec> shortened(std::span<iovec> targets, std::size_t bytes) {
  for (std::size_t i = 0; i < targets.size(); ++i) {
    if (targets[i].iov_len >= bytes) {
      targets[i].iov_len = bytes;
      return targets.first(i + 1);
    }
    bytes -= targets[i].iov_len;
  }
  return targets;
}

std::unique_ptr<Transport> make_transport(const ListenerOptions& options, int socket) {
  return options.make_transport ? options.make_transport(socket) : std::make_unique<PlainTransport>(socket);
}

}  // namespace

SocketConnection::SocketConnection(std::shared_ptr<ConnectionGroup> group, int socket, ConnectionInfo info,
                                   Admission admission, FrameHandler& handler)
    : group_(std::move(group)),
      handler_(handler),
      info_(std::move(info)),
      admission_(std::move(admission)),
      watch_(std::make_unique<Watch>(group_->loop(), socket)),
      transport_(make_transport(group_->options(), socket)),
      input_(group_->arena(), group_->budget(), group_->options().max_frame_bytes),
      logged_in_(group_->options().login_timeout_ms <= 0) {
  max_in_flight_ = std::max(1, group_->options().max_in_flight);
}

void SocketConnection::open() {
  group_->add_socket(watch_->fd());
  phase_ = Phase::kServing;
  opened_at_ns_ = active_at_ns_ = group_->now_ns();
  admission_->note_request(opened_at_ns_);
  admission_->on_dismissal([weak = weak_from_this(), loop = &group_->loop()] {
    loop->post([weak] {
      if (const auto self = weak.lock()) self->end(End::kLimit, "it makes room at a limit of connections");
    });
  });
  in_pump_ = true;  // prevents a pump within on_open, which may close the connection
  handler_.on_open(*this);
  in_pump_ = false;
  if (is_open()) arm_read();
}

bool SocketConnection::introduce(const Introduction& client) {
  if (is_open() && !admission_->introduce(client)) end(End::kLimit, "a limit of connections is reached");
  return is_open();
}

void SocketConnection::drain() {
  if (!is_open()) return;
  phase_ = Phase::kDraining;
  pump();
}

void SocketConnection::post(Task task) {
  group_->loop().post(std::move(task));
}

void SocketConnection::close(std::string_view reason) {
  end(End::kOurs, reason);
}

void SocketConnection::complete(std::uint64_t sequence, ResponseOutcome&& outcome) {
  if (!group_->loop().in_loop()) {
    group_->loop().post([self = shared_from_this(), sequence, outcome = std::move(outcome)]() mutable {
      self->settle(sequence, std::move(outcome));
      self->pump();
    });
    return;
  }
  settle(sequence, std::move(outcome));
  // Answered while another connection's request is handled: send after that callback.
  if (!in_pump_) schedule_pump();
}

void SocketConnection::resume(Task task) {
  group_->loop().post([self = shared_from_this(), task = std::move(task)]() mutable {
    // So that a response does not schedule a further turn.
    const bool was_scheduled = std::exchange(self->pump_scheduled_, true);
    task();
    self->pump_scheduled_ = was_scheduled;
    self->pump();
  });
}

void SocketConnection::schedule_pump() {
  if (pump_scheduled_ || !is_open()) return;
  pump_scheduled_ = true;
  group_->loop().post([self = shared_from_this()] {
    self->pump_scheduled_ = false;
    self->pump();
  });
}

void SocketConnection::settle(std::uint64_t sequence, ResponseOutcome&& outcome) {
  if (!is_open() || sequence < first_pending_) return;
  ASSERT(sequence - first_pending_ < pending_.size());
  if (sequence > first_pending_) {
    pending_[sequence - first_pending_].outcome = std::make_unique<ResponseOutcome>(std::move(outcome));
    return;
  }
  settle_first(std::move(outcome));
  while (!pending_.empty() && pending_.front().outcome)
    settle_first(std::move(*std::exchange(pending_.front().outcome, nullptr)));
}

void SocketConnection::settle_first(ResponseOutcome&& outcome) {
  pending_.pop_front();
  ++first_pending_;
  if (admission_) admission_->set_awaits_answer(!pending_.empty());
  if (outcome.pause.count() > 0) pause_requests(outcome.pause);
  if (outcome.kind == ResponseOutcome::Kind::kNothing) return;
  if (outcome.kind == ResponseOutcome::Kind::kSend) {
    if (std::string refusal = queue_answer(outcome); !refusal.empty()) outcome.reason = std::move(refusal);
    if (outcome.reason.empty()) return;
  }
  close_when_sent_ = outcome.reason.empty() ? "closed by the handler" : std::move(outcome.reason);
  // Later requests get no response.
  first_pending_ += pending_.size();
  pending_.clear();
}

// Returns the reason to close the connection if the response cannot be queued, otherwise an empty string.
std::string SocketConnection::queue_answer(ResponseOutcome& answer) {
  SendQueue::Note note{answer.tag, group_->now_ns(), std::move(answer.observer)};
  const std::size_t bytes = answer.payload.size() < kLargeAnswerBytes ? 0 : bytes_in_memory(answer.payload);
  if (bytes < kLargeAnswerBytes) {
    output_.push(std::move(answer.payload), std::move(note));
    return {};
  }
  const auto& budget = group_->budget();
  if (budget->exhausted_for_begun_frames())
    return concat("request memory exhausted: cannot queue a response of ", bytes, " bytes");
  output_.push(std::move(answer.payload), std::move(note),
               BudgetCharge(budget, static_cast<std::int64_t>(bytes)));
  group_->trim_soon();
  return {};
}

void SocketConnection::pause_requests(std::chrono::milliseconds time) {
  ++pauses_;
  group_->loop().after(time, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    --self->pauses_;
    self->pump();
  });
}

void SocketConnection::on_readable() {
  if (!is_open()) return;
  reading_ = Reading::kReady;
  if (!pending_.empty() && peer_reset()) return end(End::kPeer, "the peer reset the connection");
  if (transport_->is_slow()) return group_->loop().post_slow([self = shared_from_this()] { self->pump(); });
  pump();
}

// Checked while a request waits, so that a reset closes the connection before the response is ready.
bool SocketConnection::peer_reset() const {
  std::uint8_t byte;
  const auto got = ::recv(watch_->fd(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return got < 0 && errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR;
}

// True if the peer has closed its sending side, even with unread bytes. It may still wait for a response.
bool SocketConnection::peer_left() const {
  pollfd look{watch_->fd(), POLLRDHUP, 0};
  return ::poll(&look, 1, 0) > 0;
}

void SocketConnection::on_writable() {
  write_armed_ = false;
  if (is_open()) pump();
}

bool SocketConnection::wants_frames() const {
  return phase_ == Phase::kServing && pauses_ == 0 && close_when_sent_.empty() &&
         output_.pending_bytes() < kBacklogBytes;
}

ByteView SocketConnection::peek_next() const {
  return wants_frames() ? input_.peek() : ByteView();
}

Request SocketConnection::take_next() {
  SharedBytes frame;
  std::string reason;
  const auto next = input_.next(frame, reason);
  ASSERT(next == FrameBuffer::Next::kFrame);
  return {std::move(frame), begin_request()};
}

// Registers a request after its frame was taken from the input. Returns the slot for its response.
ResponseSlot SocketConnection::begin_request() {
  frame_began_at_ns_ = 0;
  progress_bytes_ = 0;
  group_->frames_in.add(1);
  admission_->note_request(active_at_ns_);
  admission_->set_awaits_answer(true);
  const std::uint64_t sequence = next_request();
  pending_.emplace_back();
  return {shared_from_this(), sequence};
}

// One turn of the connection: delivers buffered frames, sends responses, and reads once if more requests may
// be delivered.
void SocketConnection::pump() {
  if (!is_open() || in_pump_) return;
  in_pump_ = true;
  const auto keep = shared_from_this();
  if (sending_ == Sending::kNeedsRead && is_readable()) sending_ = Sending::kReady;
  const std::uint64_t had = bytes_in_, first = next_request();
  bool read = false;
  for (;;) {
    const std::uint64_t next = next_request();
    const bool delivered = deliver();
    coalescing_.took(next_request() - next);
    if (!is_open() || !flush()) break;
    // Sending may have ended the backlog that held back the buffered frames. No event announces them again.
    if ((delivered || !pump_scheduled_) && may_deliver() && input_.ready()) continue;
    if (read || reading_ != Reading::kReady || !may_deliver() || input_.ready()) break;
    if (wait_for_budget()) break;
    read = true;
    read_once();
    if (!is_open()) break;
  }
  in_pump_ = false;
  if (!is_open() || finish_if_done()) return;
  input_.settle();
  // Only with TLS: the transport has further bytes.
  if (read && is_readable() && !write_armed_ && may_deliver()) return schedule_pump();
  if (reading_ != Reading::kIdle) return;
  if (next_request() != first && coalescing_.pauses_after(bytes_in_ - had, group_->now_ns()))
    pause();
  else
    arm_read();
}

void SocketConnection::pause() {
  reading_ = Reading::kArmed;
  group_->loop().after(ReadCoalescing::kPause, [self = shared_from_this()] {
    if (!self->is_open()) return;
    // While a request waits, only on_readable detects a reset by the peer.
    if (!self->pending_.empty()) return self->arm_read();
    self->reading_ = Reading::kReady;
    self->pump();
  });
}

bool SocketConnection::deliver() {
  bool any = false;
  const std::uint64_t first = next_request();
  while (may_deliver()) {
    if (next_request() - first >= kFramesPerTurn) {
      schedule_pump();
      return false;
    }
    SharedBytes frame;
    std::string reason;
    const auto next = input_.next(frame, reason);
    if (next == FrameBuffer::Next::kBad) {
      end(End::kError, reason);
      return any;
    }
    if (next == FrameBuffer::Next::kNeedMore) {
      if (frame_began_at_ns_ == 0 && !input_.empty()) frame_began_at_ns_ = group_->now_ns();
      break;
    }
    any = true;
    handler_.on_frame(*this, std::move(frame), begin_request());
  }
  if (any && is_full() && !input_.empty()) behind_since_ns_ = group_->now_ns();
  return any;
}

// Returns false if the connection has closed.
bool SocketConnection::flush() {
  if (output_.empty() || write_armed_ || sending_ != Sending::kReady) return true;
  const std::uint64_t sent_before = output_.bytes_sent();
  const auto progress = output_.flush(*transport_);
  if (output_.bytes_sent() != sent_before) {
    active_at_ns_ = group_->now_ns();
    group_->bytes_out.add(static_cast<std::int64_t>(output_.bytes_sent() - sent_before));
    group_->frames_out.add(static_cast<std::int64_t>(output_.just_sent().size()));
    for (const SendQueue::Note& note : output_.just_sent()) {
      const std::int64_t elapsed_ns = active_at_ns_ - note.queued_ns;
      handler_.on_sent(note.tag, elapsed_ns);
      if (note.observer) note.observer->sent(elapsed_ns);
    }
  }
  switch (progress) {
    case SendQueue::Progress::kDrained:
      break;
    case SendQueue::Progress::kWantRead:
      sending_ = Sending::kNeedsRead;
      break;
    case SendQueue::Progress::kWantWrite:
      arm_write();
      break;
    case SendQueue::Progress::kColdFile:
      fetch_cold_slice();
      break;
    case SendQueue::Progress::kFailed:
      end(output_.peer_gone() ? End::kPeer : End::kError, output_.error());
      return false;
  }
  return true;
}

void SocketConnection::fetch_cold_slice() {
  sending_ = Sending::kNeedsFile;
  group_->threads().run_blocking(work::kDiskReads, [self = shared_from_this(), slice = output_.cold_slice()] {
    read_through(slice);
    self->group_->loop().post([self] {
      self->sending_ = Sending::kReady;
      self->pump();
    });
  });
}

// Returns true if the connection must wait until memory is released.
bool SocketConnection::wait_for_budget() {
  MemoryBudget& budget = *group_->budget();
  // A large request either stays in the socket or is read to its end. Half of one would only occupy memory,
  // and the frame timeout would close the connection.
  const bool is_short = input_.empty()
                            ? budget.exhausted() && !next_is_small()
                            : input_.buffered() >= kAlwaysBytes && budget.exhausted_for_begun_frames();
  if (!is_short) return false;
  const auto resume = [weak = weak_from_this(), loop = group_->shared_loop()] {
    loop->post([weak] {
      const auto self = weak.lock();
      if (!self) return;
      self->reading_ = Reading::kReady;
      self->pump();
    });
  };
  const bool waits = budget.wait(resume, /*is_begun=*/!input_.empty());
  if (waits) reading_ = Reading::kNeedsMemory;
  return waits;
}

bool SocketConnection::next_is_small() {
  std::array<std::uint8_t, 4> length;
  return transport_->peek(length) < length.size() ||
         load_be<std::int32_t>(length.data()) <= static_cast<std::int32_t>(kAlwaysBytes);
}

void SocketConnection::read_once() {
  reading_ = Reading::kIdle;
  std::span<iovec> targets = input_.prepare();
  if (group_->budget()->exhausted() && input_.buffered() < kAlwaysBytes)
    targets = shortened(targets, kAlwaysBytes);
  const auto result = transport_->receive(targets);
  switch (result.status) {
    case IoResult::Status::kOk:
      input_.received(result.bytes);
      count_arrival(result.bytes);
      if (transport_->has_more()) reading_ = Reading::kReady;
      break;
    case IoResult::Status::kWantRead:
      break;
    case IoResult::Status::kWantWrite:
      reading_ = Reading::kReady;
      arm_write();
      break;
    case IoResult::Status::kEnd:
      reading_ = Reading::kEnded;
      break;
    case IoResult::Status::kFailed:
      end(result.error == ECONNRESET ? End::kPeer : End::kError,
          concat("receiving failed: ", transport_->explain(result.error)));
      break;
  }
}

void SocketConnection::count_arrival(std::size_t bytes) {
  bytes_in_ += bytes;
  group_->bytes_in.add(static_cast<std::int64_t>(bytes));
  const std::int64_t now = group_->now_ns();
  progress_bytes_ += bytes;
  if (input_.ready() || progress_bytes_ >= kProgressBytes) {
    active_at_ns_ = now;
    progress_bytes_ = 0;
  }
}

bool SocketConnection::finish_if_done() {
  if (!pending_.empty() || !output_.empty()) return false;
  if (!close_when_sent_.empty()) {
    end(End::kError, close_when_sent_);
  } else if (phase_ == Phase::kDraining) {
    end(End::kOurs, "the listener is closing");
  } else if (reading_ == Reading::kEnded && !input_.ready()) {
    end(End::kPeer, input_.empty() ? "closed by the peer" : "closed by the peer in the middle of a frame");
  } else {
    return false;
  }
  return true;
}

void SocketConnection::check_timeouts(std::int64_t now_ns, bool memory_short) {
  if (!is_open()) return;
  const ListenerOptions& options = group_->options();
  const std::int64_t opened_ms = (now_ns - opened_at_ns_) / 1'000'000;
  if (opened_ms > kGuestMs && admission_->is_stranger())
    return end(End::kLimit, "it is beyond a limit of connections, and has sent no request");
  if (!logged_in_ && opened_ms > options.login_timeout_ms)
    return end(End::kIdle, concat("not authenticated after ", opened_ms, " ms"));
  // The client decides how long its request may wait (long poll), and so how long the bytes after it are
  // held.
  const std::int64_t behind_ms = (now_ns - behind_since_ns_) / 1'000'000;
  if (memory_short && is_full() && !input_.empty() && behind_ms > options.frame_timeout_under_pressure_ms)
    return end(End::kIdle, concat("request memory exhausted: bytes after an unanswered request held for ",
                                  behind_ms, " ms"));
  const bool unfinished = !input_.empty() && !input_.ready() && !is_full();
  if (unfinished && frame_began_at_ns_ != 0) {
    const std::int64_t frame_ms = (now_ns - frame_began_at_ns_) / 1'000'000;
    if (options.frame_timeout_ms > 0 && frame_ms > options.frame_timeout_ms)
      return end(End::kIdle, concat("frame incomplete after ", frame_ms, " ms"));
    if (memory_short && frame_ms > options.frame_timeout_under_pressure_ms)
      return end(End::kIdle, concat("request memory exhausted: frame incomplete after ", frame_ms, " ms"));
  }
  const std::int64_t idle_ms = (now_ns - active_at_ns_) / 1'000'000;
  // Unsent responses also hold up reads from tiered storage while the process is short of memory.
  if (output_.charged_bytes() > 0 && idle_ms > options.frame_timeout_under_pressure_ms &&
      (memory_short || is_memory_short()))
    return end(End::kIdle, concat("request memory exhausted: response not read for ", idle_ms, " ms"));
  if (options.idle_timeout_ms < 0 || idle_ms <= options.idle_timeout_ms) return;
  // A client that waits for its response is not idle, unless it has closed the connection.
  const bool handling = (!pending_.empty() && output_.empty()) || reading_ == Reading::kNeedsMemory;
  if (!handling || peer_left()) end(End::kIdle, concat("idle for ", idle_ms, " ms"));
}

void SocketConnection::arm_read() {
  reading_ = Reading::kArmed;
  wake_threshold_.set(watch_->fd(), input_.missing());
  watch_->wait_readable(shared_from_this());
}

void SocketConnection::arm_write() {
  if (write_armed_) return;
  write_armed_ = true;
  watch_->wait_writable(shared_from_this());
}

std::string SocketConnection::describe() const {
  return concat(info_.peer_address, ":", info_.peer_port, " on ", info_.listener);
}

void SocketConnection::end(End how, std::string_view reason) {
  if (!is_open()) return;
  phase_ = Phase::kClosed;
  const auto keep = shared_from_this();
  switch (how) {
    case End::kLimit:
      group_->refused.add(1);
      [[fallthrough]];
    case End::kPeer:
    case End::kOurs:
      connection_logger.debug("Closed ", describe(), ": ", reason);
      break;
    case End::kIdle:
      group_->closed_idle.add(1);
      connection_logger.info("Closed ", describe(), ": ", reason);
      break;
    case End::kError:
      group_->closed_on_error.add(1);
      connection_logger.info("Closed ", describe(), ": ", reason);
      break;
  }
  admission_.reset();  // before the peer can notice the close
  transport_.reset();  // before its socket is closed: TLS says goodbye
  group_->remove_socket(watch_->fd());
  watch_.reset();
  pending_.clear();
  // An unanswered request may keep this object alive for long; free the buffered input now.
  input_.discard();
  handler_.on_close(*this, reason);
  output_.discard();
  session.reset();
  group_->closed(keep);
}

}  // namespace barnabas::network
