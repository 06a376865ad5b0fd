#include "proxy/compare/shadow_connection.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/admin/configs.h"
#include "client/versions.h"
#include "common/logging.h"
#include "protocol/header.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "proxy/compare/differences.h"
#include "proxy/frame_layout.h"

namespace barnabas::proxy::compare {
namespace {

using protocol::ApiKey;

constexpr std::chrono::seconds kResponseTimeout(60);
constexpr std::chrono::seconds kRebalanceTimeout(330);  // Kafka's clients wait for 5 minutes
constexpr std::chrono::seconds kReconnectDelay(1);      // after a failed attempt to connect

std::chrono::milliseconds timeout_of(ApiKey api) {
  return api == ApiKey::kJoinGroup || api == ApiKey::kSyncGroup ? kRebalanceTimeout : kResponseTimeout;
}

const Logger shadow_logger("proxy.compare");

// Whether the request or its response can have a password, a token or a private key.
bool may_have_credentials(ApiKey api, Message& request) {
  if (api == ApiKey::kAlterConfigs || api == ApiKey::kIncrementalAlterConfigs) {
    bool is_for_broker = false;  // the secrets of plugins can have any name
    request["resources"].for_each([&](const Field& resource) {
      is_for_broker |= resource["resource_type"].number() == std::to_underlying(client::ConfigType::kBroker);
    });
    return is_for_broker;
  }
  // After a handshake, the second cluster would accept only the login.
  return api == ApiKey::kSaslHandshake || api == ApiKey::kSaslAuthenticate ||
         api == ApiKey::kAlterUserScramCredentials || api == ApiKey::kCreateDelegationToken ||
         api == ApiKey::kRenewDelegationToken || api == ApiKey::kExpireDelegationToken ||
         api == ApiKey::kDescribeDelegationToken;
}

}  // namespace

// The request on its way to the second cluster, in the version that the client chose.
class ShadowConnection::RepeatedCall final : public client::Call {
 public:
  RepeatedCall(std::shared_ptr<ShadowConnection> owner, ExchangePtr exchange)
      : Call(exchange->api,
             {.timeout = timeout_of(exchange->api.key),
              .max_version = exchange->version,
              .no_response = !exchange->has_response},
             std::chrono::steady_clock::now() + timeout_of(exchange->api.key)),
        owner_(std::move(owner)),
        exchange_(std::move(exchange)) {}

  void encode(protocol::Writer& writer, std::int16_t version) override {
    if (version != exchange_->version) return writer.fail("the second cluster does not serve this version");
    exchange_->request->encode(writer);
    exchange_->request.reset();
  }
  bool decode(protocol::Reader& reader, std::int16_t version) override {
    exchange_->charges.emplace_back(owner_->context_->budget, static_cast<std::int64_t>(reader.remaining()));
    exchange_->second = Message::make_response(exchange_->api.key, version);
    return exchange_->second->decode(reader);
  }
  void for_each_error(FunctionRef<void(std::int16_t)>) const override {}
  void succeed() override { owner_->answered(exchange_); }
  void fail(client::Error error) override { owner_->failed(exchange_, error); }

 private:
  const std::shared_ptr<ShadowConnection> owner_;
  const ExchangePtr exchange_;
};

void ShadowConnection::take_request(CopiedFrame frame) {
  if (!std::exchange(registered_, true)) {
    auto& all = context_->connections;
    std::erase_if(all, [](const auto& each) { return each.expired(); });
    all.push_back(weak_from_this());
  }
  const ExchangePtr exchange = context_->is_on && !gave_up_ ? read_request(frame) : nullptr;
  if (!exchange) return context_->counters.skipped.add();
  exchange->charges.push_back(std::move(frame.charge));
  exchange->subjects = context_->identifiers.subjects_of(exchange->request->root());
  exchange->needs = context_->order.needed_by(exchange->api, exchange->subjects);
  context_->order.arrive(exchange->number, exchange->api, exchange->subjects);
  unsent_.push_back(exchange);
  open_.push_back(exchange);
  advance();
}

// Null if the request cannot be repeated.
ShadowConnection::ExchangePtr ShadowConnection::read_request(const CopiedFrame& frame) {
  const ByteView bytes = frame.bytes.view;
  const auto* api = protocol::find_api(load_be<std::int16_t>(bytes.data() + kApiKeyAt));
  const auto version = load_be<std::int16_t>(bytes.data() + kApiVersionAt);
  if (api == nullptr || !api->knows(version)) return nullptr;
  // Tokens without a header follow.
  if (api->key == ApiKey::kSaslHandshake && version == 0) gave_up_ = true;
  auto request = Message::make_request(api->key, version);
  protocol::Reader reader(frame.bytes.slice(kFrameLengthBytes, bytes.size() - kFrameLengthBytes));
  protocol::RequestHeader header;
  if (gave_up_ || !request || !header.decode(reader, protocol::request_header_version(*api, version)) ||
      !request->decode(reader))
    return nullptr;
  // The second cluster would tell a client that names the first one to bootstrap again.
  if (api->key == ApiKey::kApiVersions && (*request)["node_id"] && (*request)["node_id"].number() != -1)
    return nullptr;
  if (header.client_id && client_id_.empty()) client_id_ = *header.client_id;
  auto exchange = std::make_shared<Exchange>(
      Exchange{.api = *api, .version = version, .correlation_id = header.correlation_id});
  exchange->number = ++context_->last_exchange;
  if (api->key == ApiKey::kProduce) exchange->has_response = (*request)["acks"].number() != 0;
  exchange->request = std::move(request);
  return exchange;
}

void ShadowConnection::advance() {
  while (!unsent_.empty() && !waits_) {
    const ExchangePtr next = unsent_.front();
    const auto awaited = std::ranges::find_if(
        next->needs, [this](ExchangeNumber exchange) { return context_->order.is_open(exchange); });
    if (awaited != next->needs.end()) {
      waits_ = true;
      context_->waiting.emplace(*awaited, shared_from_this());
      return;
    }
    unsent_.pop_front();
    if (context_->withholds_credentials && may_have_credentials(next->api.key, *next->request)) {
      if (!std::exchange(context_->has_withheld, true))
        shadow_logger.warn(
            "compare_with has no TLS, so it gets no logins or other credentials; give it a listener without "
            "a login");
      skip(next);
      continue;
    }
    authenticated_ = authenticated_ || next->api.key == ApiKey::kSaslAuthenticate;
    if (context_->identifiers.translate(next->request->root()) && open()) {
      connection_->send(std::make_unique<RepeatedCall>(shared_from_this(), next));
    } else {
      skip(next);
    }
  }
}

// False if the second cluster cannot be reached at present.
bool ShadowConnection::open() {
  if (connection_ && !connection_->closed()) return true;
  if (connection_) {
    if (authenticated_) gave_up_ = true;
    if (gave_up_) return false;
    if (!connection_->was_ready()) {
      if (std::chrono::steady_clock::now() < connection_->last_active() + kReconnectDelay) return false;
      ++context_->turn;
    }
  }
  const client::Address to = context_->address_of(broker_);
  connection_ =
      client::Connection::open(context_->thread, {.host = to.host, .port = to.port, .client_id = client_id_});
  return true;
}

void ShadowConnection::take_response(const CopiedFrame& frame) {
  const ByteView bytes = frame.bytes.view;
  const auto id = load_be<std::int32_t>(bytes.data() + kResponseCorrelationIdAt);
  const auto found = std::ranges::find_if(open_, [id](const ExchangePtr& each) {
    return each->has_response && !each->first && each->correlation_id == id;
  });
  if (found == open_.end()) return;  // its request was skipped
  const ExchangePtr exchange = *found;
  protocol::Reader reader(frame.bytes.slice(kFrameLengthBytes, bytes.size() - kFrameLengthBytes));
  protocol::ResponseHeader header;
  if (!frame.is_whole ||
      !header.decode(reader, protocol::response_header_version(exchange->api, exchange->version)))
    return skip(exchange);
  auto response = Message::make_response(
      exchange->api.key, client::response_version(exchange->api, exchange->version, reader.rest()));
  if (!response->decode(reader)) return skip(exchange);
  exchange->first = std::move(response);
  if (exchange->second) return answered(exchange);
  context_->order.begin(exchange->number, exchange->api, std::move(exchange->subjects),
                        context_->identifiers.news_in(exchange->first->root()));
}

void ShadowConnection::answered(const ExchangePtr& exchange) {
  if (!exchange->has_response) return end(exchange);
  if (exchange->first && !exchange->ended) {
    compare(*exchange);
    end(exchange);
  }
}

void ShadowConnection::failed(const ExchangePtr& exchange, const client::Error& error) {
  if (error.kind == client::Error::Kind::kMalformedResponse) {
    context_->log.add(exchange->api.name, exchange->version, {"", "valid", error.message});
    context_->counters.different.add();
    context_->counters.compared.add();
    return end(exchange);
  }
  skip(exchange);
}

void ShadowConnection::compare(Exchange& exchange) {
  const std::vector<Difference> differences = find_differences(
      exchange.api.key, exchange.first->root(), exchange.second->root(), context_->identifiers);
  for (const Difference& each : differences) context_->log.add(exchange.api.name, exchange.version, each);
  if (!differences.empty()) context_->counters.different.add();
  context_->counters.compared.add();  // last, for those who wait for it
}

void ShadowConnection::skip(const ExchangePtr& exchange) {
  if (exchange->ended) return;
  context_->counters.skipped.add();
  end(exchange);
}

// Forgets an exchange, and lets requests go on that have waited for it.
void ShadowConnection::end(const ExchangePtr& exchange) {
  exchange->ended = true;
  std::erase(open_, exchange);
  std::erase(unsent_, exchange);
  context_->order.end(exchange->number);
  const auto [from, to] = context_->waiting.equal_range(exchange->number);
  std::vector<std::shared_ptr<ShadowConnection>> ready;
  for (auto each = from; each != to; ++each) ready.push_back(std::move(each->second));
  context_->waiting.erase(from, to);
  for (const auto& each : ready) {
    each->waits_ = false;
    each->advance();
  }
  if (finished_ && open_.empty() && connection_) connection_->close();
}

void ShadowConnection::finish() {
  finished_ = true;
  // Their first response will not come any more.
  for (const ExchangePtr& each : std::deque(open_)) {
    if (!each->first && each->has_response) skip(each);
  }
  if (open_.empty() && connection_) connection_->close();
}

void ShadowConnection::close() {
  registered_ = false;
  waits_ = false;
  unsent_.clear();
  if (connection_) connection_->close();
  open_.clear();
}

}  // namespace barnabas::proxy::compare
