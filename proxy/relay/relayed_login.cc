// The part of RelayedConnection for clients that the proxy identifies.
#include <algorithm>
#include <chrono>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "proxy/message_frame.h"
#include "proxy/relay/relayed_connection.h"

namespace barnabas::proxy {
namespace {

const Logger login_logger("proxy.Login");

using Versions = Result<protocol::ApiVersionsResponse, client::Error>;

constexpr std::chrono::seconds kClientTimeout(60);  // as on a broker
constexpr std::chrono::seconds kBrokerTimeout(10);
constexpr std::int64_t kBetweenLinesNs = 60'000'000'000;

}  // namespace

void RelayedConnection::open_gate() {
  const LoginContext& login = *route_.context.login;
  auto client = std::make_shared<ClientLogin>(
      login.rules->current(),
      ClientLogin::Environment{
          .clock = route_.context.clock,
          .scheduler = group_->threads(),
          .subject = [this] { return client_.transport->peer_name(); },  // called while a frame is relayed
          .answer =
              [weak = weak_from_this()](network::ResponseOutcome outcome, bool is_late) {
                if (const auto self = weak.lock()) self->answer_login(std::move(outcome), is_late);
              },
          .ended =
              [weak = weak_from_this()](const std::string& principal, std::string_view refusal) {
                const auto self = weak.lock();
                if (!self) return;
                self->route_.context.filters.get()->audit().write(
                    {self->exchange_.live->names().client_id, self->exchange_.client_address, principal},
                    {.event = "login",
                     .result = refusal.empty() ? "accepted" : "refused",
                     .detail = refusal});
              }});
  exchange_.gate = std::make_unique<LoginGate>(std::move(client), login.ends_sasl);
  group_->loop().after(kClientTimeout, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && !self->exchange_.gate->client().was_done()) self->end("the client has not logged in", true);
  });
}

void RelayedConnection::answer_login(network::ResponseOutcome outcome, bool is_late) {
  if (!open_) return;
  if (outcome.kind == network::ResponseOutcome::Kind::kSend) {
    Buffer frame(kFrameLengthBytes);
    const Buffer body = outcome.payload.to_buffer();
    store_be(frame.data(), static_cast<std::int32_t>(body.size()));
    frame.insert(frame.end(), body.begin(), body.end());
    exchange_.answer({.answer = std::move(frame)});
  }
  if (farewell_.empty()) farewell_ = std::move(outcome.reason);
  if (is_late && flush(client_)) close_if_done();
}

// The answer passes the relay as if the upstream had sent it.
void RelayedConnection::ask_versions(bool may_ask_again) {
  exchange_.gate->versions_asked();
  const BrokerDirectory& brokers = route_.upstreams.brokers();
  const std::vector<Address> servers = route_.upstreams.addresses_for(broker(), route_.port);
  const auto known =
      std::ranges::find_if(servers, [&](const Address& one) { return brokers.broker_at(one) >= 0; });
  const Address server = known == servers.end() ? servers.front() : *known;
  expect_answer(server);
  auto take = [weak = weak_from_this(), server, may_ask_again](Versions versions) {
    const auto self = weak.lock();
    if (!self || !self->open_) return;
    const bool is_away = !versions && versions.error().kind != client::Error::Kind::kNotAuthenticated;
    if (is_away && may_ask_again && self->avoid(server)) return self->ask_versions(false);
    self->take_versions(std::move(versions));
  };
  route_.context.login->ask_versions(
      brokers.broker_at(server), [take = std::move(take), loop = group_->shared_loop()](Versions versions) {
        loop->post([take, versions = std::move(versions)]() mutable { take(std::move(versions)); });
      });
}

// Clients connect again if their connection is closed without an answer.
void RelayedConnection::take_versions(Result<protocol::ApiVersionsResponse, client::Error> versions) {
  stop_expecting();
  if (!versions) return end(concat("the API versions are not known: ", versions.error().message), false);
  const PendingRequest& request = exchange_.pending.front();
  protocol::ResponseHeader header;
  header.correlation_id = request.correlation_id;
  const auto frame = encode_frame(header, *versions, request.version);
  if (!frame) return end(frame.error(), true);
  relay(server_, *frame);
}

// Connects to the upstream, or renews the login there, if the next request waits for that.
void RelayedConnection::prepare_upstream() {
  if (exchange_.gate->asks_versions()) ask_versions(true);
  if (!open_ || !client_.splitter.paused() || exchange_.request_waits) return;
  if (exchange_.gate->is_open()) return resume_client();
  if (std::exchange(prepares_, true)) return;
  if (server_.watch) return log_in({});
  const LoginContext& login = *route_.context.login;
  const std::string& principal = exchange_.gate->client().principal();
  exchange_.live->set_principal(principal);
  if (login.ends_sasl) {
    credentials_ = login.credentials_of(principal);
    if (!credentials_) return end(concat("upstream_identities has no credentials for ", principal), true);
  }
  connect();
}

// `host` is empty for a renewal.
void RelayedConnection::log_in(const std::string& host) {
  if (!credentials_ || !credentials_->security || !credentials_->security->begin_login) {
    exchange_.gate->open();
    return resume_client();
  }
  auto begin = [weak = weak_from_this(), loop = group_->shared_loop()](security::NewLogin exchange) {
    loop->post([weak, exchange = std::move(exchange)]() mutable {
      const auto self = weak.lock();
      if (self && self->open_) self->begin_login(std::move(exchange));
    });
  };
  if (host.empty()) return exchange_.gate->renew(std::move(begin));
  exchange_.gate->log_in(std::make_unique<BrokerLogin>(credentials_->security, host, route_.context.clock),
                         std::move(begin));
}

void RelayedConnection::begin_login(security::NewLogin exchange) {
  const auto request = exchange_.gate->begin_login(std::move(exchange));
  if (!request) return fail_login(request.error());
  exchange_.send_for_login(*request);
  if (!flush(server_) || exchange_.gate->was_open()) return;
  group_->loop().after(kBrokerTimeout, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && self->open_ && !self->exchange_.gate->was_open())
      self->fail_login("the broker does not answer");
  });
}

// Clients connect again, so that this would be many lines.
void RelayedConnection::fail_login(std::string_view reason) {
  const std::int64_t now = group_->now_ns();
  std::int64_t logged = credentials_->failure_logged_ns;
  if ((logged == 0 || now - logged > kBetweenLinesNs) &&
      credentials_->failure_logged_ns.compare_exchange_strong(logged, now)) {
    login_logger.error("The proxy cannot log in to ", upstream_, " of ", route_.context.cluster, " with ",
                       credentials_->file, ": ", reason, ". Its clients are disconnected and try again");
  }
  end("the proxy cannot log in to the broker", false);
}

void RelayedConnection::resume_client() {
  prepares_ = false;
  const Buffer waiting = client_.splitter.resume();
  if (!relay(client_, waiting)) return;
  pass_end_on();
  read_from(client_);
}

}  // namespace barnabas::proxy
