#include "proxy/relay/response_relay.h"

#include <utility>

#include "common/strings/text.h"
#include "proxy/frame_layout.h"

namespace barnabas::proxy {

FrameAction ResponseRelay::on_head(ByteView head, std::size_t size) {
  if (exchange_.pending.empty()) return {FrameAction::Kind::kFail, 0, "response without a request"};
  const PendingRequest& request = exchange_.pending.front();
  if (request.is_of_passed_login) {
    if (head.size() < size) return {FrameAction::Kind::kNeedMore, size};
    if (std::string error = exchange_.passed_login->take_response(head); !error.empty())
      return {FrameAction::Kind::kFail, 0, std::move(error)};
    exchange_.live->set_principal(std::string(exchange_.principal()));
    if (exchange_.request_waits) exchange_.resume();
  }
  if (request.is_raw_token) return {FrameAction::Kind::kPass};
  if (request.is_of_proxy) return {FrameAction::Kind::kWhole};
  if (size < kResponseBodyAt) return {FrameAction::Kind::kFail, 0, "response without a correlation id"};
  const auto id = load_be<std::int32_t>(head.data() + kResponseCorrelationIdAt);
  if (id != request.correlation_id) {
    return {FrameAction::Kind::kFail, 0,
            concat("response with correlation id ", id, " instead of ", request.correlation_id)};
  }
  const bool is_filtered =
      request.filter_context && request.filters->wants_response(*request.filter_context, size);
  if (is_filtered || request.conversion) return collect(head, size, is_filtered);
  const auto key = static_cast<protocol::ApiKey>(request.key);
  if (!may_change(key, request.version)) return {FrameAction::Kind::kPass};
  if (key != protocol::ApiKey::kFetch || size <= kCollectedFetchBytes) return collect(head, size, false);
  hider_ = std::make_unique<EndpointHider>();
  return {FrameAction::Kind::kPass};
}

// Changes the response once it is whole. This cannot wait for on_whole(), which cannot pause.
FrameAction ResponseRelay::collect(ByteView head, std::size_t size, bool is_filtered) {
  if (head.size() < size) return {FrameAction::Kind::kWhole};
  if (conversion_.has_begun()) return take_converted(conversion_.take());
  const PendingRequest& request = exchange_.pending.front();
  auto rewritten =
      rewrite_response(static_cast<protocol::ApiKey>(request.key), request.version, head, context_.rules);
  if (!rewritten) return {FrameAction::Kind::kFail, 0, std::move(rewritten.error())};
  Buffer changed = std::move(*rewritten).value_or(Buffer());
  if (is_filtered) {
    FilterContext& filter_context = *request.filter_context;
    Filtered filtered =
        request.filters->pass_response(filter_context, changed.empty() ? head : changed, exchange_.resume);
    if (filtered.kind == Filtered::Kind::kWaits) return {FrameAction::Kind::kPause};
    if (filtered.kind == Filtered::Kind::kFails) return {FrameAction::Kind::kFail, 0, filter_context.closes};
    if (!filtered.frame.empty()) changed = std::move(filtered.frame);
    exchange_.take_delay(filter_context);
  }
  if (const auto& rules = request.conversion) {
    return take_converted(conversion_.begin(
        context_.conversions.get(), changed.empty() ? head : changed, exchange_.resume,
        [rules](ByteView frame, Allowance allowance) { return rules->fits(frame, allowance); },
        [rules](ByteView frame) { return rules->convert(frame); }));
  }
  changed_ = std::move(changed);
  return {FrameAction::Kind::kWhole};
}

FrameAction ResponseRelay::take_converted(OldConversion<Buffer>::Outcome outcome) {
  if (!outcome) return {FrameAction::Kind::kPause};
  if (!*outcome) return {FrameAction::Kind::kFail, 0, std::move(outcome->error())};
  changed_ = std::move(**outcome);
  return {FrameAction::Kind::kWhole};
}

void ResponseRelay::on_part(ByteView part, bool lasting) {
  if (exchange_.tap) exchange_.tap->add_response(part);
  // The bytes are in a receive buffer, which only this connection uses during the call.
  if (hider_) hider_->feed({const_cast<std::uint8_t*>(part.data()), part.size()});
  if (lasting) {
    exchange_.to_client.add(part);
  } else {
    exchange_.to_client.add_copy(part);
  }
}

std::string ResponseRelay::on_whole(ByteView frame, bool lasting) {
  const PendingRequest& request = exchange_.pending.front();
  if (request.is_of_proxy) {
    auto next = exchange_.gate->take_response(frame);
    if (!next) return std::move(next.error());
    if (!next->empty()) exchange_.send_for_login(*next);
    return {};
  }
  if (!changed_.empty()) {
    if (exchange_.tap) exchange_.tap->add_response(frame);
    exchange_.to_client.add_owned(std::exchange(changed_, {}));
  } else {
    on_part(frame, lasting);
  }
  return {};
}

void ResponseRelay::on_end() {
  hider_.reset();
  if (exchange_.tap) exchange_.tap->end_response();
  const PendingRequest request = exchange_.pending.pop();
  if (!request.is_raw_token && !request.is_of_proxy) {
    const std::int64_t elapsed_ns = context_.clock.monotonic_ns() - request.received_ns;
    context_.metrics.of(request.key).latency.record(elapsed_ns / 1000);
    exchange_.live->record_latency(request.key, elapsed_ns / 1000);
    if (request.filter_context) request.filters->end(*request.filter_context);
  }
  while (!exchange_.pending.empty() && !exchange_.pending.front().answer.empty())
    exchange_.to_client.add_copy(exchange_.pending.pop().answer);
}

}  // namespace barnabas::proxy
