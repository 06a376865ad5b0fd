// Test helper: sends requests to a dispatcher as bytes and decodes the responses, without a network.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dispatch/dispatcher.h"
#include "protocol/header.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::dispatch::testing {

// The outcome of one request.
struct Outcome {
  std::optional<Buffer> response;
  bool nothing = false;
  std::optional<std::string> closed;
  std::chrono::milliseconds pause{0};
  bool answered() const { return response || nothing || closed; }
};

class OutcomeSink final : public network::ResponseSink {
 public:
  explicit OutcomeSink(std::shared_ptr<Outcome> outcome) : outcome_(std::move(outcome)) {}
  void complete(std::uint64_t, network::ResponseOutcome&& end) override {
    using Kind = network::ResponseOutcome::Kind;
    outcome_->pause = end.pause;
    if (end.kind == Kind::kSend) outcome_->response = end.payload.to_buffer();
    if (end.kind == Kind::kNothing) outcome_->nothing = true;
    if (end.kind == Kind::kClose) outcome_->closed = std::move(end.reason);
    if (end.observer) end.observer->sent(0);
  }

 private:
  std::shared_ptr<Outcome> outcome_;
};

inline network::ResponseSlot slot_for(std::shared_ptr<Outcome> outcome) {
  return {std::make_shared<OutcomeSink>(std::move(outcome)), 0};
}

// A connection with received frames that are not dispatched yet.
class Arrived final : public network::Connection {
 public:
  explicit Arrived(std::vector<Buffer> frames) : frames_(std::move(frames)) {}
  ByteView peek_next() const override {
    return outcomes.size() < frames_.size() ? ByteView(frames_[outcomes.size()]) : ByteView();
  }
  network::Request take_next() override {
    Buffer& next = frames_.at(outcomes.size());
    outcomes.push_back(std::make_shared<Outcome>());
    return {SharedBytes::own(std::move(next)), slot_for(outcomes.back())};
  }
  const network::ConnectionInfo& info() const override { return info_; }
  void set_max_frame_bytes(std::int32_t) override {}
  void close(std::string_view) override {}
  void post(Task task) override { task(); }
  std::uint64_t bytes_in() const override { return 0; }
  std::uint64_t bytes_out() const override { return 0; }
  std::optional<std::string> peer_name() const override { return name; }

  std::vector<std::shared_ptr<Outcome>> outcomes;  // of the frames taken
  std::optional<std::string> name;                 // in the certificate

 private:
  std::vector<Buffer> frames_;
  network::ConnectionInfo info_;
};

// Calls a dispatcher as a client's connection would.
class Caller {
 public:
  explicit Caller(const Dispatcher& dispatcher)
      : dispatcher_(dispatcher), client_(std::make_shared<ClientConnection>()) {
    client_->listener = "PLAINTEXT";
    client_->peer_address = "127.0.0.1";
  }

  ClientConnection& client() { return *client_; }

  std::shared_ptr<Outcome> send_bytes(Buffer frame) {
    auto outcome = std::make_shared<Outcome>();
    dispatcher_.dispatch(client_, SharedBytes::own(std::move(frame)), slot_for(outcome));
    return outcome;
  }

  // Dispatches frames that have all arrived before the first of them is handled.
  std::vector<std::shared_ptr<Outcome>> send_together(std::vector<Buffer> frames) {
    Arrived connection(std::move(frames));
    while (!connection.peek_next().empty()) {
      network::Request next = connection.take_next();
      dispatcher_.dispatch(client_, std::move(next.frame), std::move(next.slot), &connection);
    }
    return connection.outcomes;
  }

  template <class Request>
  static Buffer frame(const Request& request, std::int16_t version, std::int32_t correlation_id = 7,
                      const char* client_id = "tester") {
    const auto& api = *protocol::find_api(static_cast<std::int16_t>(Request::kApiKey));
    protocol::Writer writer;
    protocol::RequestHeader header;
    header.request_api_key = static_cast<std::int16_t>(Request::kApiKey);
    header.request_api_version = version;
    header.correlation_id = correlation_id;
    header.client_id = client_id;
    header.encode(writer, protocol::request_header_version(api, version));
    request.encode(writer, version);
    EXPECT_FALSE(writer.failed()) << writer.error();
    return writer.finish().to_buffer();
  }

  template <class Request>
  std::shared_ptr<Outcome> send(const Request& request, std::int16_t version) {
    return send_bytes(frame(request, version));
  }

  // Decodes a response; fails the test if there is none or if bytes are left over.
  template <class Response>
  static Response decode(const Outcome& outcome, std::int16_t version) {
    Response response;
    if (!outcome.response) {
      ADD_FAILURE() << "no response: " << outcome.closed.value_or("still waiting");
      return response;
    }
    const auto& api = *protocol::find_api(static_cast<std::int16_t>(Response::kApiKey));
    protocol::Reader reader(*outcome.response);
    protocol::ResponseHeader header;
    EXPECT_TRUE(header.decode(reader, protocol::response_header_version(api, version)));
    EXPECT_EQ(header.correlation_id, 7);
    EXPECT_TRUE(response.decode(reader, version)) << reader.error();
    EXPECT_EQ(reader.remaining(), 0u);
    // Records refer to the response's bytes, which the outcome keeps alive.
    return response;
  }

  template <class Response, class Request>
  Response call(const Request& request, std::int16_t version) {
    last_ = send(request, version);
    return decode<Response>(*last_, version);
  }

 private:
  const Dispatcher& dispatcher_;
  std::shared_ptr<ClientConnection> client_;
  std::shared_ptr<Outcome> last_;  // keeps the bytes that the last response refers to
};

}  // namespace barnabas::dispatch::testing
