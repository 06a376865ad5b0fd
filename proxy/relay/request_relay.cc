#include "proxy/relay/request_relay.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/strings/text.h"
#include "protocol/api_list.h"
#include "protocol/error_code.h"
#include "protocol/header.h"
#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/api_versions_response.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "proxy/filters/filters.h"
#include "proxy/frame_layout.h"
#include "proxy/rewrite/versions.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kUnreachable = "the broker that the client asks cannot be reached";

using protocol::ApiKey;

constexpr std::int16_t kFirstProduceWithTransactionalId = 3;
constexpr std::int16_t kFirstApiVersionsWithSoftware = 3;
constexpr std::size_t kMaxApiVersions = 64 * 1024;
constexpr std::size_t kHeldHeadBytes = 1024;  // they include the transactional id
// Clients are not expected to give up sooner. Watching for that costs memory and copies.
constexpr std::chrono::milliseconds kMinTimeout(250);
// Each pause copies the bytes behind its request. The limit credits the extra time.
constexpr std::chrono::milliseconds kMinThrottle(10);

std::int16_t key_of(ByteView head) {
  return load_be<std::int16_t>(head.data() + kApiKeyAt);
}
std::int16_t version_of(ByteView head) {
  return load_be<std::int16_t>(head.data() + kApiVersionAt);
}

// Also for APIs and versions that are newer than the proxy, which would pass the filters as SASL tokens. No
// token begins like this.
bool may_be_request(std::int16_t key, std::int16_t version) {
  return key >= 0 && key < 256 && version >= 0 && version < 32;
}

bool precedes_login(std::int16_t key) {
  const auto api = static_cast<ApiKey>(key);
  return api == ApiKey::kApiVersions || api == ApiKey::kSaslHandshake || api == ApiKey::kSaslAuthenticate;
}

// The acks field of a Produce request; nullopt if `head` does not reach that far.
std::optional<std::int16_t> acks_of(ByteView head, std::int16_t version) {
  const bool flexible = version >= protocol::find_api(key_of(head))->first_flexible_version;
  protocol::Reader reader(head.subspan(kClientIdAt));
  const std::int16_t client_id_bytes = reader.int16();
  if (client_id_bytes > 0) reader.view(static_cast<std::size_t>(client_id_bytes));
  if (flexible) reader.skip_tagged_fields();
  if (version >= kFirstProduceWithTransactionalId) {
    const std::int64_t bytes = flexible ? std::int64_t{reader.unsigned_varint()} - 1 : reader.int16();
    if (bytes > 0) reader.view(static_cast<std::size_t>(bytes));
  }
  const std::int16_t acks = reader.int16();
  return reader.failed() ? std::nullopt : std::optional(acks);
}

// False for Produce with acks=0; nullopt if `head` does not reach as far as acks.
std::optional<bool> has_response(ByteView head) {
  if (key_of(head) != static_cast<std::int16_t>(ApiKey::kProduce)) return true;
  const auto acks = acks_of(head, version_of(head));
  return acks ? std::optional(*acks != 0) : std::nullopt;
}

}  // namespace

FrameAction RequestRelay::on_head(ByteView head, std::size_t size) {
  if (drops_) return {FrameAction::Kind::kSkip};
  if (!context_.filters.is_current(filters_.get())) {
    // Nothing of this request was passed on yet. Its fetch session, too, must begin again under the new
    // rules.
    is_new_ = !filters_ || (client_ && !client_->has_logged_in);
    filter_context_.reset();
    waiting_.reset();
    client_.reset();
    filters_ = context_.filters.get();
  }
  if (exchange_.gate) {
    if (auto action = exchange_.gate->on_head(head, size)) return std::move(*action);
  }
  if (auto action = follow_login(head, size)) return std::move(*action);
  if (size < FrameSplitter::kHeadBytes)
    return takes_tokens_ ? pass_token()
                         : FrameAction{FrameAction::Kind::kFail, 0, "request without a header"};
  const std::int16_t key = key_of(head);
  const std::int16_t version = version_of(head);
  const protocol::ApiInfo* api = protocol::find_api(key);
  if (takes_tokens_ && !may_be_request(key, version)) return pass_token();

  if (key == static_cast<std::int16_t>(ApiKey::kApiVersions) && version > api->max_version)
    return refuse_api_versions(load_be<std::int32_t>(head.data() + kRequestCorrelationIdAt));
  if (!is_forwarded(key, version, context_.rules.newer) || (context_.rules.ends_sasl && is_for_logins(key))) {
    const std::string name = api == nullptr ? concat("API key ", key) : std::string(api->name);
    return {FrameAction::Kind::kFail, 0,
            concat("the proxy does not forward ", name, " requests of version ", version)};
  }
  if (exchange_.stands_in && is_about_its_broker(key) && exchange_.stands_in(/*is_named=*/false))
    return {FrameAction::Kind::kFail, 0, std::string(kUnreachable)};
  if (context_.comparison)
    context_.comparison->attend(exchange_.tap, *exchange_.live, exchange_.pending.empty());
  if (!filter_context_ && (filters_->is_active() || (lasting_notes_ && awaits_batch(*lasting_notes_))))
    make_filter_context(head, size);
  if (filter_context_ && !filter_context_->closes.empty())
    return {FrameAction::Kind::kFail, 0, filter_context_->closes};
  if (filter_context_ && filter_context_->drops) {
    drops_ = true;
    filter_context_.reset();
    return {FrameAction::Kind::kSkip};
  }
  if (filter_context_ && filter_context_->throttle.count() == 0 &&
      !filters_->admits(*filter_context_, head)) {
    if (head.size() < std::min(size, kHeldHeadBytes)) return {FrameAction::Kind::kNeedMore, kHeldHeadBytes};
    if (filter_context_->throttle.count() == 0) filter_context_->throttle = kMinTimeout;
  }
  if (filter_context_ && filter_context_->throttle.count() > 0) return throttle(head, size);
  if (key == static_cast<std::int16_t>(ApiKey::kApiVersions) && version >= kFirstApiVersionsWithSoftware) {
    if (size > kMaxApiVersions) return {FrameAction::Kind::kFail, 0, "ApiVersions request is too long"};
    return collect(head, size);
  }
  takes_tokens_ = key == static_cast<std::int16_t>(ApiKey::kSaslHandshake) && version == 0;
  if (needs_conversion(key, version) || (filter_context_ && FilterChain::wants_request(*filter_context_)))
    return collect(head, size);
  const auto responds = has_response(head);
  if (!responds) return {FrameAction::Kind::kNeedMore, head.size() * 2};
  if (*responds) {
    expect_response(head, version);
  } else {
    count_request(key);
  }
  return {FrameAction::Kind::kPass};
}

// Shows the frame to the PassedLogin. nullopt: the frame takes its usual way.
std::optional<FrameAction> RequestRelay::follow_login(ByteView head, std::size_t size) {
  PassedLogin* const login = exchange_.passed_login.get();
  if (login == nullptr || login->has_ended()) return std::nullopt;
  if (login->awaits_answer()) {
    exchange_.request_waits = true;
    return FrameAction{FrameAction::Kind::kPause};
  }
  const bool is_token =
      takes_tokens_ && (size < FrameSplitter::kHeadBytes || !may_be_request(key_of(head), version_of(head)));
  if (head.size() < size && login->wants(head, is_token)) {
    if (size <= PassedLogin::kMaxFrameBytes) return FrameAction{FrameAction::Kind::kNeedMore, size};
    return FrameAction{FrameAction::Kind::kFail, 0, concat("a frame of ", size, " bytes in a login")};
  }
  std::string error = login->take_request(
      head, is_token, exchange_.has_own_name() ? std::string_view() : filters_->rule_for_logins());
  if (error.empty()) return std::nullopt;
  return FrameAction{FrameAction::Kind::kFail, 0, std::move(error)};
}

bool RequestRelay::note_login_sent() {
  return exchange_.passed_login && exchange_.passed_login->note_sent();
}

void RequestRelay::make_filter_context(ByteView head, std::size_t size) {
  const PassedLogin* const login = exchange_.passed_login.get();
  // The filters may have answered requests before the login, which the broker has never seen.
  if (login != nullptr && client_ && client_->principal != exchange_.principal()) client_.reset();
  if (!client_) {
    if (!lasting_notes_) lasting_notes_ = std::make_shared<Notes>();
    client_ = std::make_shared<Client>(Client{.address = exchange_.client_address,
                                              .has_logged_in = false,
                                              .live = exchange_.live,
                                              .is_new = is_new_,
                                              .lasting_notes = lasting_notes_});
  }
  if (!client_->has_logged_in) {
    client_->principal = exchange_.principal();
    client_->has_logged_in = !exchange_.gate || exchange_.gate->client().was_done();
    if (login != nullptr && !login->has_ended() && !exchange_.has_own_name() && precedes_login(key_of(head)))
      client_->has_logged_in = false;
  }
  if (login != nullptr && client_->login.empty()) client_->login = login->principal();
  note_client_id(head);
  filter_context_ = filters_->begin(client_, key_of(head), version_of(head), size);
  exchange_.take_delay(*filter_context_);
}

// A client that times out repeats its request, so the first one must not be written later. A producer with
// acks=0 repeats nothing.
FrameAction RequestRelay::throttle(ByteView head, std::size_t size) {
  const auto responds = has_response(head);
  if (!responds) return {FrameAction::Kind::kNeedMore, head.size() * 2};
  const auto time = std::max(std::exchange(filter_context_->throttle, {}), kMinThrottle);
  // Enough for the five requests that a Java producer has in flight, in a buffer that grows by doubling.
  const std::size_t read_ahead = std::clamp<std::size_t>(12 * size, 1 << 20, 12 << 20);
  exchange_.throttle = {time, *responds && time >= kMinTimeout ? read_ahead : 0,
                        std::move(filter_context_->abandon)};
  exchange_.request_waits = true;
  return {FrameAction::Kind::kPause};
}

// Converts and filters the request once it is whole. This cannot wait for on_whole(), which cannot pause.
FrameAction RequestRelay::collect(ByteView head, std::size_t size) {
  if (head.size() < size) return {FrameAction::Kind::kWhole};
  Prepared prepared;
  if (const auto waited = std::exchange(waiting_, nullptr)) {
    prepared = std::move(*waited);
  } else if (needs_conversion(key_of(head), version_of(head))) {
    auto outcome = conversion_.has_begun()
                       ? conversion_.take()
                       : conversion_.begin(context_.conversions.get(), head, exchange_.resume,
                                           conversion_fits, convert_request);
    exchange_.request_waits = !outcome;
    if (!outcome) return {FrameAction::Kind::kPause};
    auto& converted = *outcome;
    if (!converted) return {FrameAction::Kind::kFail, 0, std::move(converted.error())};
    prepared.converted = std::move(*converted);
  }
  if (filter_context_) {
    const Buffer& converted = prepared.converted.frame;
    prepared.filtered =
        filters_->pass_request(*filter_context_, converted.empty() ? head : converted, exchange_.resume);
    exchange_.take_delay(*filter_context_);
    exchange_.request_waits = prepared.filtered.kind == Filtered::Kind::kWaits;
    if (exchange_.request_waits) {
      waiting_ = std::make_unique<Prepared>(std::move(prepared));
      return {FrameAction::Kind::kPause};
    }
    if (prepared.filtered.kind == Filtered::Kind::kFails)
      return {FrameAction::Kind::kFail, 0, filter_context_->closes};
  }
  prepared_ = std::make_unique<Prepared>(std::move(prepared));
  return {FrameAction::Kind::kWhole};
}

void RequestRelay::on_end() {
  if (exchange_.tap) exchange_.tap->end_request();
  if (filter_context_)
    filters_->end(*std::exchange(filter_context_, nullptr));  // the upstream does not respond
}

void RequestRelay::on_part(ByteView part, bool lasting) {
  if (exchange_.tap) exchange_.tap->add_request(part);
  if (lasting) {
    exchange_.to_server.add(part);
  } else {
    exchange_.to_server.add_copy(part);
  }
}

std::string RequestRelay::on_whole(ByteView frame, bool lasting) {
  if (exchange_.gate) {
    LoginGate::Taken taken = exchange_.gate->take(frame);
    if (!taken.answer.empty()) exchange_.answer({.answer = std::move(taken.answer)});
    if (!taken.passes) return {};
  }
  const std::int16_t key = key_of(frame);
  const std::int16_t version = version_of(frame);
  if (!prepared_) {  // ApiVersions before the login
    if (filters_->is_active()) make_filter_context(frame, frame.size());
    if (FrameAction action = collect(frame, frame.size()); !prepared_) return std::move(action.reason);
  }
  auto [converted, filtered] = std::move(*std::exchange(prepared_, nullptr));
  if (filter_context_ && filter_context_->drops) {  // for what the request names
    drops_ = true;
    filter_context_.reset();
    return {};
  }
  if (key == static_cast<std::int16_t>(ApiKey::kApiVersions))
    if (std::string error = take_api_versions(frame); !error.empty()) return error;
  const auto responds = has_response(frame);
  if (!responds) return "malformed Produce request";
  if (filtered.kind == Filtered::Kind::kAnswered)
    return refuse(frame, std::move(filtered.frame), converted.response.get());
  if (*responds) {
    expect_response(frame, converted.frame.empty() ? version : converted.version,
                    std::move(converted.response));
  } else {
    count_request(key);
    note_client_id(frame);
  }
  if (exchange_.gate && exchange_.gate->asks_versions()) return {};
  Buffer& changed = filtered.frame.empty() ? converted.frame : filtered.frame;
  if (changed.empty()) {
    on_part(frame, lasting);
  } else {
    if (exchange_.tap) exchange_.tap->add_request(changed);
    exchange_.to_server.add_owned(std::move(changed));
  }
  return filter_context_ ? filter_context_->closes : std::string();
}

// Sends the filters' answer to a request that is not forwarded. Returns an error or an empty string.
std::string RequestRelay::refuse(ByteView frame, Buffer answer, ChangedResponse* conversion) {
  if (conversion != nullptr) {
    auto converted = conversion->convert(answer);
    if (!converted) return std::move(converted.error());
    answer = std::move(*converted);
  }
  count_request(key_of(frame));
  note_client_id(frame);
  exchange_.answer({.answer = std::move(answer)});
  return {};
}

// Notes the client's software. Returns an error or an empty string.
std::string RequestRelay::take_api_versions(ByteView frame) {
  const protocol::ApiInfo& api = *protocol::find_api(key_of(frame));
  const std::int16_t version = version_of(frame);
  protocol::Reader reader(frame.subspan(kFrameLengthBytes));
  protocol::RequestHeader header;
  protocol::ApiVersionsRequest request;
  if (!header.decode(reader, protocol::request_header_version(api, version)) ||
      !request.decode(reader, version))
    return "malformed ApiVersions request";
  // Another broker would tell the client to bootstrap again, which can end a consumer of Kafka 4.4.0.
  if (request.node_id != -1 && exchange_.stands_in && exchange_.stands_in(/*is_named=*/true))
    return std::string(kUnreachable);
  if (version >= kFirstApiVersionsWithSoftware)
    exchange_.live->set_software(std::move(request.client_software_name),
                                 std::move(request.client_software_version));
  return {};
}

FrameAction RequestRelay::pass_token() {
  exchange_.pending.push({.received_ns = context_.clock.monotonic_ns(),
                          .is_raw_token = true,
                          .is_of_passed_login = note_login_sent()});
  return {FrameAction::Kind::kPass};
}

// Answers a version that is newer than the codec, so that the client tries an older one (KIP-511).
FrameAction RequestRelay::refuse_api_versions(std::int32_t correlation_id) {
  const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(ApiKey::kApiVersions));
  protocol::ResponseHeader header;
  header.correlation_id = correlation_id;
  protocol::ApiVersionsResponse response;
  response.error_code = protocol::wire(protocol::ErrorCode::kUnsupportedVersion);
  auto& own = response.api_keys.emplace_back();
  own.api_key = static_cast<std::int16_t>(api.key);
  own.max_version = api.max_version;
  protocol::Writer writer;
  writer.int32(0);  // the length
  header.encode(writer, 0);
  response.encode(writer, 0);
  PendingRequest answered{.answer = writer.finish().to_buffer()};
  store_be(answered.answer.data(), static_cast<std::int32_t>(answered.answer.size() - kFrameLengthBytes));
  exchange_.answer(std::move(answered));
  return {FrameAction::Kind::kSkip};
}

void RequestRelay::count_request(std::int16_t key) {
  context_.metrics.of(key).requests.add();
  exchange_.live->requests.add();
}

void RequestRelay::expect_response(ByteView head, std::int16_t version,
                                   std::unique_ptr<ChangedResponse> conversion) {
  const std::int16_t key = key_of(head);
  exchange_.pending.push({.key = key,
                          .version = version,
                          .correlation_id = load_be<std::int32_t>(head.data() + kRequestCorrelationIdAt),
                          .received_ns = context_.clock.monotonic_ns(),
                          .is_of_passed_login = note_login_sent(),
                          .filters = filter_context_ ? filters_ : nullptr,
                          .filter_context = std::move(filter_context_),
                          .conversion = std::move(conversion)});
  count_request(key);
  note_client_id(head);
}

void RequestRelay::note_client_id(ByteView head) {
  if (exchange_.live->has_client_id() || head.size() < kClientIdAt + 2) return;
  const auto bytes = load_be<std::int16_t>(head.data() + kClientIdAt);
  if (bytes > 0 && head.size() >= kClientIdAt + 2 + static_cast<std::size_t>(bytes))
    exchange_.live->set_client_id(as_text(head.subspan(kClientIdAt + 2, static_cast<std::size_t>(bytes))));
}

}  // namespace barnabas::proxy
