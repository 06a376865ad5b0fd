// The response to a request: given once, from any thread, immediately or later.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <string_view>
#include <utility>

#include "common/assert.h"
#include "common/payload.h"
#include "common/strings/text.h"
#include "dispatch/quotas.h"
#include "dispatch/request_trace.h"
#include "dispatch/timeline/exchange.h"
#include "network/response_slot.h"
#include "protocol/api_list.h"
#include "protocol/header.h"
#include "protocol/messages/response_header.h"
#include "protocol/wire/writer.h"

namespace barnabas::dispatch {

// The key under which observers get the Fetch requests of other nodes. No API has it.
inline constexpr auto kFollowerFetch = static_cast<protocol::ApiKey>(127);

// Notified of every response, on the thread that gives it. Must return quickly.
class ReplyObserver {
 public:
  virtual ~ReplyObserver() = default;
  // Called before a request's handler. handled() follows on the same thread.
  virtual void began(std::int64_t received_ns) = 0;
  // Called during the handler, if the request counts as kFollowerFetch. handled() still gets its real key.
  virtual void from_follower() = 0;
  virtual void replied(protocol::ApiKey key, std::int16_t version, std::int64_t received_ns,
                       std::size_t response_bytes) = 0;
  // Called for the error codes of a response, 0 included, before its replied().
  virtual void answered(protocol::ApiKey key, std::int16_t error_code, std::int64_t times) = 0;
  // Called when the last byte of a response has been sent, `elapsed_ns` after its replied().
  virtual void sent(protocol::ApiKey key, std::int64_t elapsed_ns) = 0;
  // Called when the handler has returned. `requests` is the number of requests it took, usually one.
  virtual void handled(protocol::ApiKey key, std::int64_t received_ns, int requests) = 0;
};

// The response slot of a connection and what the response's header needs. Move-only. Call exactly one of
// send(), send_nothing() and close(). A reply that is destroyed without such a call closes the connection, so
// that the client does not wait forever.
class RawReply {
 public:
  // `observer` may be null and must outlive the reply; `received_ns` is the time at which the request had
  // arrived completely. `trace` is null while the request log is off, `meter` without quotas.
  RawReply(network::ResponseSlot slot, ReplyObserver* observer, const protocol::ApiInfo& api,
           std::int16_t version, std::int32_t correlation_id, std::int64_t received_ns,
           std::unique_ptr<RequestTrace> trace = nullptr, std::shared_ptr<Meter> meter = nullptr,
           std::shared_ptr<Witness> witness = nullptr)
      : slot_(std::move(slot)),
        observer_(observer),
        api_(&api),
        key_(api.key),
        version_(version),
        correlation_id_(correlation_id),
        received_ns_(received_ns),
        trace_(std::move(trace)),
        meter_(std::move(meter)),
        exchange_(std::move(witness)) {}
  RawReply(RawReply&&) noexcept = default;
  RawReply& operator=(RawReply&&) noexcept = default;
  ~RawReply() {
    if (slot_.pending()) [[unlikely]]
      close("the request was dropped without an answer");
  }

  std::int16_t version() const { return version_; }
  const std::shared_ptr<network::ResponseSink>& sink() const { return slot_.sink(); }
  // Shows the decoded request to the request log and the timeline.
  template <class Request>
  void trace_request(const Request& request) {
    if (trace_) trace_->add_topics(request);
    exchange_.asked(Request::kApiKey, &request);
  }
  // The same for one that another server answers.
  void trace_relayed(protocol::Reader& request) { exchange_.relaying(api_->key, version_, request); }

  // Does not count the request against quotas, because another node of the cluster has sent it.
  void exempt() {
    if (const auto meter = std::exchange(meter_, nullptr)) meter->exempt();
  }
  // The same for a Fetch, which the metrics then count as a follower's. Call it during the handler.
  void from_follower() {
    exempt();
    exchange_ = {};
    key_ = kFollowerFetch;
    if (observer_ != nullptr) observer_->from_follower();
  }
  // The size above which a response always makes the client wait.
  std::int64_t largest_response() const {
    return meter_ ? meter_->largest_response() : std::numeric_limits<std::int64_t>::max();
  }
  // Counts a response of this size against the client's quotas now, instead of in send(). If the client must
  // wait, returns for how long; the caller may then respond with less.
  std::chrono::milliseconds charge(std::size_t response_bytes) {
    if (const auto meter = std::exchange(meter_, nullptr)) pause_ = meter->answered(response_bytes);
    return pause_;
  }

  // If the client must wait, the response's throttle_time_ms says so, and the connection pauses for that
  // time. The handler may have set a time, too; the longer one applies.
  template <class Response>
  void send(const Response& response) {
    Payload bytes = encode(response);
    charge(bytes.size());
    if constexpr (requires { response.throttle_time_ms; }) {
      if (pause_.count() > response.throttle_time_ms) {
        Response slower = response;
        slower.throttle_time_ms = static_cast<std::int32_t>(pause_.count());
        bytes = encode(slower);
      }
      pause_ = std::max(pause_, std::chrono::milliseconds(response.throttle_time_ms));
    }
    exchange_.answered(Response::kApiKey, &response, observer_ == nullptr || count_errors(response));
    if (pause_.count() > 0) exchange_.throttled(pause_.count());
    if (observer_ != nullptr) observer_->replied(key_, version_, received_ns_, bytes.size());
    if (trace_) trace_response(response, bytes.size());
    slot().send(std::move(bytes), static_cast<std::int16_t>(key_), std::move(trace_), pause_);
  }
  // Sends a response that another server has made, with its header.
  void relay(Payload response) {
    exchange_.relayed(*api_, version_, response);
    if (observer_ != nullptr) observer_->replied(key_, version_, received_ns_, response.size());
    if (trace_) trace_->replied(response.size());
    slot().send(std::move(response), static_cast<std::int16_t>(key_), std::move(trace_));
  }
  void send_nothing() {
    if (observer_ != nullptr) observer_->replied(key_, version_, received_ns_, 0);
    charge(0);
    slot().send_nothing(pause_);
    if (trace_) trace_->replied(0);
    trace_.reset();
  }
  [[gnu::noinline]] void close(std::string_view reason) {
    slot().close(std::string(reason));
    if (trace_) trace_->closed(reason);
    trace_.reset();
  }
  void close_malformed() { close(concat("malformed ", api_->name, " request, version ", version_)); }

 private:
  template <class Response>
  Payload encode(const Response& response) const {
    protocol::Writer writer;
    protocol::ResponseHeader header;
    header.correlation_id = correlation_id_;
    header.encode(writer, protocol::response_header_version(*api_, version_));
    response.encode(writer, version_);
    return writer.finish();
  }
  // Returns whether there are any.
  template <class Response>
  bool count_errors(const Response& response) {
    bool has_errors = false;
    std::int64_t successes = 0;
    const auto count = [&](std::int16_t code) {
      has_errors |= code != 0;
      if (code == 0)
        ++successes;
      else
        observer_->answered(key_, code, 1);
    };
    if constexpr (requires { response.for_each_error(count); }) response.for_each_error(count);
    if (successes > 0) observer_->answered(key_, 0, successes);
    return has_errors;
  }
  template <class Response>
  void trace_response(const Response& response, std::size_t bytes) {
    const auto add = [this](std::int16_t code) { trace_->add_error(code); };
    if constexpr (requires { response.for_each_error(add); }) response.for_each_error(add);
    trace_->add_topics(response);
    trace_->replied(bytes);
  }
  network::ResponseSlot& slot() {
    ASSERT(slot_.pending());
    return slot_;
  }

  network::ResponseSlot slot_;
  ReplyObserver* observer_;
  const protocol::ApiInfo* api_;
  protocol::ApiKey key_;  // for the observer
  std::int16_t version_;
  std::int32_t correlation_id_;
  std::int64_t received_ns_;
  std::unique_ptr<RequestTrace> trace_;
  std::shared_ptr<Meter> meter_;
  Exchange exchange_;
  std::chrono::milliseconds pause_{0};  // of the client
};

// A RawReply that accepts one type of response.
template <class Response>
class Reply {
 public:
  using Message = Response;
  explicit Reply(RawReply&& raw) : raw_(std::move(raw)) {}
  std::int16_t version() const { return raw_.version(); }
  const std::shared_ptr<network::ResponseSink>& sink() const { return raw_.sink(); }
  void exempt() { raw_.exempt(); }
  void from_follower() { raw_.from_follower(); }
  std::int64_t largest_response() const { return raw_.largest_response(); }
  std::chrono::milliseconds charge(std::size_t response_bytes) { return raw_.charge(response_bytes); }
  void send(const Response& response) { raw_.send(response); }
  void send_nothing() { raw_.send_nothing(); }
  void close(std::string_view reason) { raw_.close(reason); }
  // For a response that another server makes.
  RawReply take() && { return std::move(raw_); }

 private:
  RawReply raw_;
};

}  // namespace barnabas::dispatch
