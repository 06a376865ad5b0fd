#include "dispatch/kafka_frames.h"

#include "common/strings/text.h"
#include "dispatch/faults/injector.h"
#include "dispatch/introduction.h"
#include "dispatch/login.h"

namespace barnabas::dispatch {

namespace {

constexpr const char* kStarting = "the node has not started yet";

protocol::ApiKey api_key_in(ByteView frame) {
  return frame.size() < 2 ? protocol::ApiKey::kApiVersions
                          : protocol::ApiKey{load_be<std::int16_t>(frame.data())};
}

// It follows the API key, the version and the correlation id. Empty if the frame has none.
std::string_view client_id_in(ByteView frame) {
  constexpr std::size_t kStart = 10;
  if (frame.size() < kStart) return {};
  const auto length = std::max<std::int16_t>(load_be<std::int16_t>(frame.data() + kStart - 2), 0);
  return as_text(frame).substr(kStart, static_cast<std::size_t>(length));
}

// Reports a connection that the layers below have closed for a mistake of the client. They give only the
// sentence that they log.
void note_closing(const ClientConnection& client, std::string_view reason) {
  using enum ClientEvent::Kind;
  const auto note = [&](ClientEvent::Kind kind, std::string_view detail = {}) {
    client.note({.kind = kind, .subject = client.listener, .detail = std::string(detail)});
  };
  // Before the first request and the login, such a length is more likely another protocol.
  const bool is_admitted = client.client_id && (!client.login || client.login->is_done());
  if (is_admitted && reason.starts_with("Invalid receive (size")) return note(kLargeRequest, reason);
  if (reason.starts_with("TLS handshake on")) return note(kUnexpectedTls);
  if (reason.starts_with("HTTP request on") || reason.ends_with("http request")) return note(kUnexpectedHttp);
  if (reason.contains("the peer does not speak TLS")) return note(kMissingTls);
  // A check of the port closes without a byte.
  const std::size_t failure = reason.find("SSL handshake failed");
  if (failure != std::string_view::npos && !reason.contains("unexpected eof"))
    note(kFailedHandshake, reason.substr(failure));
}

}  // namespace

void KafkaFrames::serve(const Dispatcher& dispatcher) {
  const MutexLock lock(mutex_);
  for (auto& [connection, request] : std::exchange(held_, {})) {
    connection->post([&dispatcher, client = std::static_pointer_cast<ClientConnection>(connection->session),
                      late = std::move(request)]() mutable {
      if (!client->gone) dispatcher.dispatch(client, std::move(late.frame), std::move(late.slot));
    });
  }
  dispatcher_ = &dispatcher;
}

void KafkaFrames::stop_holding() {
  ReleasableLock lock(mutex_);
  holds_ = false;
  Held held = std::exchange(held_, {});
  lock.unlock();
  for (auto& [connection, request] : held) request.slot.close(kStarting);
}

bool KafkaFrames::hold(network::Connection& connection, SharedBytes& frame, network::ResponseSlot& slot) {
  ReleasableLock lock(mutex_);
  if (dispatcher_ != nullptr) return false;
  if (holds_) {
    held_.emplace(&connection, network::Request{std::move(frame), std::move(slot)});
  } else {
    lock.unlock();
    slot.close(kStarting);
  }
  return true;
}

void KafkaFrames::require_login(std::string listener, std::shared_ptr<const security::ListenerLogin> rules,
                                const Clock& clock, Scheduler& scheduler) {
  logins_.try_emplace(std::move(listener), clock, scheduler).first->second.rules = std::move(rules);
}

std::shared_ptr<const security::ListenerLogin> KafkaFrames::login_of(const std::string& listener) const {
  const auto found = logins_.find(listener);
  return found == logins_.end() ? nullptr : found->second.rules.load();
}

void KafkaFrames::replace_login(const std::string& listener,
                                std::shared_ptr<const security::ListenerLogin> rules) {
  logins_.at(listener).rules = std::move(rules);
}

void KafkaFrames::on_open(network::Connection& connection) {
  const network::ConnectionInfo& info = connection.info();
  std::shared_ptr<ClientConnection> client = std::make_shared<ListedClient>();
  client->connection_id = concat(info.local_address, ":", info.local_port, "-", info.peer_address, ":",
                                 info.peer_port, "-", info.id);
  client->listener = info.listener;
  client->peer_address = info.peer_address;
  client->peer_port = info.peer_port;
  client->local_address = info.local_address;
  client->local_port = info.local_port;
  if (const auto found = logins_.find(info.listener); found != logins_.end()) {
    const LoginRules& login = found->second;
    client->login = std::make_shared<Login>(login.rules.load(), login.clock, login.scheduler);
  }
  connection.session = std::move(client);
  if (open_ != nullptr) open_->add(connection);
}

// Waits until the client has named its software, and has logged in.
void KafkaFrames::add_witness(ClientConnection& client, ByteView frame) const {
  if (api_key_in(frame) == protocol::ApiKey::kApiVersions) return;
  client.needs_witness = false;
  if (const auto earlier = std::exchange(client.witness, nullptr)) earlier->note_end();
  const std::string id = client.client_id.value_or("");
  if (follows_ && open_->timeline() && Witness::follows(id))
    client.witness = std::make_shared<Witness>(
        *open_->timeline(),
        Witness::Connection{id, client.peer_address, concat(client.listener, " on port ", client.local_port),
                            client.principal, client.software_name, client.software_version});
}

// Only after the login, so that nobody without one can displace a connection.
bool KafkaFrames::introduce(network::Connection& connection, ListedClient& client,
                            std::string_view client_id) {
  if (client.is_introduced || (client.login && !client.login->is_done())) return true;
  client.is_introduced = true;
  channels_.add(client, client_id, connection.id());
  network::Introduction introduction = introduction_of(client_id);
  introduction.is_essential |= serves_only_nodes_;
  return connection.introduce(introduction);
}

void KafkaFrames::on_frame(network::Connection& connection, SharedBytes frame, network::ResponseSlot slot) {
  auto client = std::static_pointer_cast<ClientConnection>(connection.session);
  if (client->login && client->login->take(connection, *client, frame, slot)) return;
  const std::string_view client_id = client_id_in(frame.view);
  if (!introduce(connection, static_cast<ListedClient&>(*client), client_id)) return;
  if (channels_.is_given_up(*client, client_id, connection.id()))
    return slot.close("its broker has gone over to a new connection");
  client->has_sent(client_id);
  if (client->needs_witness) add_witness(*client, frame.view);
  const Dispatcher* dispatcher = choose_ ? choose_(*client, client_id, api_key_in(frame.view)) : nullptr;
  if (dispatcher == nullptr) {
    if (dispatcher_ == nullptr && hold(connection, frame, slot)) return;
    dispatcher = dispatcher_;
    if (injector_ != nullptr &&
        injector_->take(*dispatcher, std::static_pointer_cast<ListedClient>(client), client_id, frame, slot))
      return;
  }
  dispatcher->dispatch(std::move(client), std::move(frame), std::move(slot), &connection);
}

void KafkaFrames::on_sent(std::int16_t tag, std::int64_t elapsed_ns) {
  if (const Dispatcher* dispatcher = dispatcher_)
    dispatcher->sent(static_cast<protocol::ApiKey>(tag), elapsed_ns);
}

void KafkaFrames::on_close(network::Connection& connection, std::string_view reason) {
  const auto client = std::static_pointer_cast<ClientConnection>(connection.session);
  if (client) client->gone = true;
  if (client) note_closing(*client, reason);
  if (client && client->witness) client->witness->note_end();
  if (open_ != nullptr) open_->remove(connection);
  channels_.forget(connection.id());
  Held::node_type dropped;  // outside the lock
  if (dispatcher_ == nullptr) {
    const MutexLock lock(mutex_);
    dropped = held_.extract(&connection);
  }
  if (client && client->on_close) std::exchange(client->on_close, nullptr)();
}

}  // namespace barnabas::dispatch
