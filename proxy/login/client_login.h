// Authenticates the client of one relayed connection by the rules of a broker's listener.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/scheduler.h"
#include "dispatch/login.h"
#include "network/connection.h"
#include "network/response_slot.h"
#include "security/listener_login.h"

namespace barnabas::proxy {

// Lets dispatch::Login, which is made for the connections of brokers, work on a relayed one. Belongs to the
// connection's thread. Held by shared_ptr, since a refusal may come after the connection's end.
class ClientLogin final : public network::ResponseSink,
                          public std::enable_shared_from_this<ClientLogin>,
                          private network::Connection {
 public:
  // Gets the answers to the client. `is_late`: not within a call of take().
  using Answer = std::function<void(network::ResponseOutcome outcome, bool is_late)>;
  struct Environment {
    const Clock& clock;
    Scheduler& scheduler;  // runs a timer on the thread that sets it, as IoThreads do
    std::function<std::optional<std::string>()> subject;  // as Transport::peer_name
    Answer answer;
    // For each login and each renewal. `refusal` is empty if it has succeeded.
    std::function<void(const std::string& principal, std::string_view refusal)> ended = {};
  };
  ClientLogin(std::shared_ptr<const security::ListenerLogin> rules, Environment environment);

  // Takes a frame without its length, in the order of their arrival. Returns false if the relay should handle
  // it: requests of an authenticated client, and one ApiVersions before that.
  bool take(ByteView frame);

  // False while the client has to log in, also again.
  bool is_done() const { return done_; }
  bool was_done() const { return was_done_; }
  bool has_begun() const { return sequence_ > 0; }
  // No further frame counts.
  bool is_refused() const { return refused_; }
  // Whether the client has to use SASL. Otherwise its certificate says who it is.
  bool uses_sasl() const { return !rules_->mechanisms.empty(); }
  std::size_t frame_bytes_max() const { return static_cast<std::size_t>(rules_->message_bytes_max); }
  // "User:ANONYMOUS" before the login.
  const std::string& principal() const { return client_.principal; }

  void complete(std::uint64_t sequence, network::ResponseOutcome&& outcome) override;

 private:
  const network::ConnectionInfo& info() const override { return info_; }
  void set_max_frame_bytes(std::int32_t) override {}
  ByteView peek_next() const override { return {}; }
  network::Request take_next() override { return {}; }
  void close(std::string_view reason) override;
  void post(Task task) override { task(); }
  std::uint64_t bytes_in() const override { return 0; }
  std::uint64_t bytes_out() const override { return 0; }
  std::optional<std::string> peer_name() const override { return environment_.subject(); }
  void logged_in() override;

  const std::shared_ptr<const security::ListenerLogin> rules_;
  const Environment environment_;
  const network::ConnectionInfo info_;
  dispatch::ClientConnection client_;
  dispatch::Login login_;
  std::uint64_t sequence_ = 0;  // of the last frame
  bool taking_ = false;
  bool answered_ = false;  // the last frame
  bool done_ = false;
  bool was_done_ = false;
  bool refused_ = false;
};

}  // namespace barnabas::proxy
