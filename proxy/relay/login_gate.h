// Decides which frames of a client belong to a login, which must wait, and which are relayed.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/bytes.h"
#include "proxy/login/broker_login.h"
#include "proxy/login/client_login.h"
#include "proxy/relay/frame_splitter.h"

namespace barnabas::proxy {

// The state of both logins of a relayed connection: the client's at the proxy, and the proxy's at the broker.
// The upstream is connected when the first request needs it, because the client's principal may choose the
// credentials. Belongs to the connection's thread. Frames include their length.
class LoginGate {
 public:
  // `ends_sasl`: clients cannot log in to the brokers.
  LoginGate(std::shared_ptr<ClientLogin> client, bool ends_sasl)
      : client_(std::move(client)), ends_sasl_(ends_sasl) {}

  const ClientLogin& client() const { return *client_; }

  // For the relay of requests. nullopt: relays the frame; otherwise as FrameVisitor::on_head().
  std::optional<FrameAction> on_head(ByteView head, std::size_t size);
  struct Taken {
    bool passes = false;  // the relay handles the frame
    Buffer answer = {};   // for the client, if there is one already
  };
  // For frames that are collected.
  Taken take(ByteView frame);
  // The client has asked for the API versions before its login. The upstream is not connected then, so the
  // versions come from elsewhere.
  bool asks_versions() const { return asks_versions_; }
  void versions_asked() { asks_versions_ = false; }

  // The upstream is connected and needs no login.
  void open() { open_ = was_open_ = true; }
  // Prepare the proxy's login, or its renewal.
  void log_in(std::unique_ptr<BrokerLogin> login, security::LoginBegun done);
  void renew(security::LoginBegun done);
  // Begins the login that has been prepared. Returns its first request.
  Result<Buffer, std::string> begin_login(security::NewLogin exchange) {
    return broker_->begin(std::move(exchange));
  }
  // Takes the broker's response. Returns the next request; empty: the login is complete.
  Result<Buffer, std::string> take_response(ByteView frame);
  // The broker has not answered the proxy's login yet.
  bool is_logging_in() const { return broker_ != nullptr && !open_; }
  // The first login to the broker was complete.
  bool was_open() const { return was_open_; }
  // Whether requests may be sent to the upstream now.
  bool is_open() const { return open_ && (!broker_ || !broker_->is_due()); }

 private:
  const std::shared_ptr<ClientLogin> client_;
  const bool ends_sasl_;
  bool asks_versions_ = false;
  std::unique_ptr<BrokerLogin> broker_;
  bool open_ = false;
  bool was_open_ = false;
};

}  // namespace barnabas::proxy
