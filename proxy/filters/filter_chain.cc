#include "proxy/filters/filter_chain.h"

#include <algorithm>
#include <utility>

#include "client/versions.h"
#include "common/strings/text.h"
#include "protocol/header.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "proxy/encryption/key_ring.h"
#include "proxy/filters/filters.h"
#include "proxy/frame_layout.h"
#include "proxy/switch/gate_filter.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;

bool has_bit(std::uint32_t bits, std::size_t index) {
  return (bits >> index & 1) != 0;
}

// `head` is the start of a frame, up to the end of its header.
Filtered with_body(Filtered::Kind kind, ByteView head, const Message& message, FilterContext& context) {
  protocol::Writer writer;
  writer.raw(head);
  message.encode(writer);
  if (writer.failed()) {
    context.closes = concat("version ", message.version, " of ", context.api_name(),
                            " cannot express what the filters have made: ", writer.error());
    return {Filtered::Kind::kFails};
  }
  Buffer frame = writer.finish().to_buffer();
  store_be(frame.data(), static_cast<std::int32_t>(frame.size() - kFrameLengthBytes));
  return {kind, std::move(frame)};
}

bool has_items(Message& request) {
  bool found = false;
  visit_names(request, [&found](const Name& name) {
    found |= name.is_of_item() && !name.is_forgotten() && name.list() != "cursor";
    return Fate::kStays;
  });
  return found;
}

// Whether the broker has something to say even if all items are refused.
bool needs_broker(Message& response) {
  return response.api == ApiKey::kMetadata || (response.api != ApiKey::kFetch && response["error_code"]);
}

}  // namespace

FilterChain::FilterChain(const std::string& cluster, FilterSettings settings, dispatch::Faults& faults,
                         const std::atomic<bool>& traces, const Clock& clock, OwnClient own_client,
                         const FilterChain* earlier, SwitchState switch_state)
    : settings_(std::move(settings)),
      switch_state_(std::move(switch_state)),
      faults_(faults),
      traces_(traces),
      audit_(earlier != nullptr ? earlier->audit_ : std::make_shared<Audit>(cluster, settings_.audit, clock)),
      topics_(earlier != nullptr ? earlier->topics_ : std::make_shared<TopicLookup>(std::move(own_client))),
      timeline_(earlier != nullptr ? earlier->timeline_ : std::make_shared<Timeline>()),
      is_configured_(settings_.reads_requests() || !settings_.limits.empty() || switch_state_.gate) {
  const bool has_rules = !settings_.access.empty();
  const bool has_policies = settings_.policies.is_active();
  filters_.push_back(make_timeline_filter(timeline_, topics_, clock));
  filters_.push_back(make_trace_filter(cluster, traces, clock));
  filters_.push_back(make_fault_filter(faults, *topics_));
  if (!settings_.limits.empty()) filters_.push_back(make_limit_filter(settings_.limits, clock));
  observers_ = filters_.size();
  const bool validates = !settings_.validation.empty();
  const bool encrypts = settings_.encryption.is_active();
  const bool guards_fetches = has_rules || encrypts || settings_.has_tenants();
  if (guards_fetches || validates) filters_.push_back(make_topic_id_filter(*topics_));
  if (has_rules) filters_.push_back(make_access_filter(settings_.access, *topics_));
  if (settings_.has_tenants()) filters_.push_back(make_tenant_filter());
  if (has_policies) filters_.push_back(make_policy_filter(settings_.policies));
  filters_.push_back(make_order_filter());
  if (switch_state_.translation)
    filters_.push_back(make_repeat_filter(*switch_state_.translation, *topics_, clock));
  if (validates) filters_.push_back(make_validation_filter(settings_, *topics_));
  if (encrypts) {
    keys_ = std::make_shared<KeyRing>(settings_.encryption.keys_file, clock);
    if (earlier != nullptr) inherit_keys(*earlier);
    filters_.push_back(make_encryption_filter(settings_, *topics_, keys_));
    filters_.push_back(make_size_filter(settings_, *topics_, clock));
    filters_.push_back(make_decryption_filter(settings_, *topics_, keys_));
    filters_.push_back(make_write_count_filter(settings_, *topics_, writes_));
  }
  if (has_rules || has_policies)
    filters_.push_back(make_creation_filter(settings_.access, settings_.policies, *topics_));
  if (guards_fetches) filters_.push_back(make_session_filter());
  if (guards_fetches || switch_state_.translation)
    filters_.push_back(make_fetch_size_filter(encrypts || switch_state_.translation));
  if (settings_.audit == AuditLevel::kAll) filters_.push_back(make_change_filter(settings_.access, *topics_));
  if (switch_state_.gate) filters_.push_back(make_gate_filter(*switch_state_.gate, *topics_));
  if (settings_.has_tenants()) filters_.push_back(make_prefix_filter(*topics_));
  if (switch_state_.translation)
    filters_.push_back(make_translation_filter(*switch_state_.translation, *topics_, clock));
}

void FilterChain::inherit_keys(const FilterChain& earlier) {
  if (keys_ && earlier.keys_) keys_->inherit(*earlier.keys_);
}

void FilterChain::try_keys() {
  if (keys_) keys_->try_keys(settings_.encryption.rules);
}

void FilterChain::check_key_versions() {
  if (keys_) keys_->check_versions();
}

bool FilterChain::admits(FilterContext& context, ByteView head) const {
  return !switch_state_.gate || gate_admits(*switch_state_.gate, *topics_, context, head);
}

std::shared_ptr<FilterContext> FilterChain::begin(const std::shared_ptr<Client>& client, std::int16_t key,
                                                  std::int16_t version, std::size_t bytes) {
  auto context = std::make_shared<FilterContext>(client, *audit_, static_cast<ApiKey>(key), version, bytes);
  if (client->has_logged_in && !client->prefix) {
    client->prefix = prefix_of(settings_.tenants, settings_.prefix, client->principal);
    if (!client->prefix) {
      context->closes = concat("the setting tenants has no item for ", client->principal);
      context->audit({.event = "connection", .result = "refused", .rule = "tenants"});
      return context;
    }
  }
  for (std::size_t index = 0; index < filters_.size(); ++index)
    if (filters_[index]->begin(*context)) context->want_request_ |= 1U << index;
  return context;
}

bool FilterChain::waits(FilterContext& context, Message& message, std::uint32_t wanting,
                        const Resume& resume) {
  for (std::size_t index = 0; index < filters_.size(); ++index) {
    if (!has_bit(wanting & ~context.have_waited_, index)) continue;
    if (!filters_[index]->waits_in_steps()) context.have_waited_ |= 1U << index;
    if (filters_[index]->waits(context, message, resume)) return true;
  }
  context.have_waited_ = 0;
  return false;
}

// What only observers want passes, so that they change nothing for the client.
Filtered FilterChain::unreadable(FilterContext& context, bool is_needed, std::string_view what,
                                 std::string_view reason) const {
  if (!is_needed) return {};
  context.closes =
      concat("malformed ", context.api_name(), what, ", version ", context.sent_version_, ": ", reason);
  return {Filtered::Kind::kFails};
}

Filtered FilterChain::pass_request(FilterContext& context, ByteView frame, const Resume& resume) {
  if (context.is_waiting) return {Filtered::Kind::kWaits};
  context.sent_version_ = load_be<std::int16_t>(frame.data() + kApiVersionAt);
  if (!wants_request(context)) return {};
  const bool is_guarded = context.want_request_ >> observers_ != 0;
  const auto request = Message::make_request(context.api, context.sent_version_);
  if (!request) return unreadable(context, is_guarded, "Request", "the proxy does not know it");
  const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(context.api));
  protocol::Reader reader(frame.subspan(kFrameLengthBytes));
  protocol::RequestHeader header;
  const bool has_header = header.decode(reader, protocol::request_header_version(api, request->version));
  const ByteView head = frame.first(frame.size() - reader.remaining());
  if (!has_header || !request->decode(reader))
    return unreadable(context, is_guarded, "Request", reader.error());
  context.who.client_id = header.client_id.value_or("");

  context.frame = frame;
  if (waits(context, *request, context.want_request_, resume)) return {Filtered::Kind::kWaits};
  for (std::size_t index = 0; index < filters_.size() && !context.of_all_; ++index)
    if (has_bit(context.want_request_, index)) filters_[index]->on_request(context, *request);
  if (context.of_all_) context.has_room_for(request->root());
  if (!context.closes.empty()) return {Filtered::Kind::kFails};
  context.has_no_items_ = context.refused_ && !has_items(*request);
  const bool is_answered = context.of_all_ || (context.has_no_items_ && !needs_broker(*context.refused_));
  // A broker has no other way to report an error to such a producer.
  if ((is_answered || context.refused_) && context.api == ApiKey::kProduce &&
      (*request)["acks"].number() == 0) {
    context.closes = "refused a Produce request with acks=0";
    if (is_answered) return {Filtered::Kind::kFails};
  }
  if (is_answered) return answer(context, *request, header.correlation_id);
  return request->is_changed ? with_body(Filtered::Kind::kPasses, head, *request, context) : Filtered();
}

Filtered FilterChain::answer(FilterContext& context, Message& request, std::int32_t correlation_id) {
  auto response = Message::make_response(request.api, request.version);
  if (context.refused_) merge_refused_items(*context.refused_, *response);
  if (context.of_all_) refuse_whole(*response, request, {context.of_all_->code, context.of_all_->message});
  const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(request.api));
  protocol::ResponseHeader header;
  header.correlation_id = correlation_id;
  protocol::Writer writer;
  writer.int32(0);  // the length
  header.encode(writer, protocol::response_header_version(api, request.version));
  const Buffer head = writer.finish_buffer();
  Filtered made = with_body(Filtered::Kind::kAnswered, head, *response, context);
  if (made.kind != Filtered::Kind::kAnswered || !wants_response(context, made.frame.size())) return made;
  response->is_changed = false;
  show_response(context, *response, 0, observers_);
  return response->is_changed ? with_body(Filtered::Kind::kAnswered, head, *response, context) : made;
}

bool FilterChain::wants_response(FilterContext& context, std::size_t bytes) {
  if (!context.want_response_) {
    context.response_bytes = bytes;
    context.want_response_ = 0;
    for (std::size_t index = 0; index < filters_.size(); ++index)
      if (filters_[index]->wants_response(context)) *context.want_response_ |= 1U << index;
  }
  return *context.want_response_ != 0 || context.refused_;
}

void FilterChain::show_response(FilterContext& context, Message& response, std::size_t first,
                                std::size_t last) {
  for (std::size_t index = last; index-- > first;)
    if (has_bit(context.want_response_.value_or(0), index)) filters_[index]->on_response(context, response);
}

Filtered FilterChain::pass_response(FilterContext& context, ByteView frame, const Resume& resume) {
  if (context.is_waiting) return {Filtered::Kind::kWaits};
  const std::uint32_t wanting = context.want_response_.value_or(0);
  const bool is_guarded = wanting >> observers_ != 0 || context.refused_;
  const protocol::ApiInfo* api = protocol::find_api(static_cast<std::int16_t>(context.api));
  if (api == nullptr) return unreadable(context, is_guarded, "Response", "the proxy does not know it");
  const std::int16_t version =
      client::response_version(*api, context.sent_version_, frame.subspan(kResponseBodyAt));
  auto response = Message::make_response(context.api, version);
  protocol::Reader reader(frame.subspan(kFrameLengthBytes));
  const bool has_header =
      protocol::ResponseHeader().decode(reader, protocol::response_header_version(*api, version));
  const ByteView head = frame.first(frame.size() - reader.remaining());
  if (!response || !has_header || !response->decode(reader))
    return unreadable(context, is_guarded, "Response", reader.error());

  const std::size_t translator = filters_.size() - (switch_state_.translation ? 1 : 0);
  Filtered translated;
  if (has_bit(wanting, translator)) {
    filters_[translator]->on_response(context, *response);
    translated = with_body(Filtered::Kind::kPasses, head, *response, context);
    if (translated.kind == Filtered::Kind::kFails || (wanting == 1U << translator && !context.refused_))
      return translated;
    // The other filters need the records within the frame.
    frame = translated.frame;
    protocol::Reader body(frame.subspan(head.size()));
    response = Message::make_response(context.api, version);
    if (!response->decode(body)) return unreadable(context, true, "Response", body.error());
  }
  context.frame = frame;
  if (waits(context, *response, wanting, resume)) return {Filtered::Kind::kWaits};
  // In version 0, a request without topics asks for all.
  if (context.has_no_items_ && context.api == ApiKey::kMetadata) (*response)["topics"].reset();
  show_response(context, *response, observers_, translator);
  if (context.refused_) merge_refused_items(*context.refused_, *response);
  show_response(context, *response, 0, observers_);
  if (!context.closes.empty()) return {Filtered::Kind::kFails};
  if (!response->is_changed) return translated;
  return with_body(Filtered::Kind::kPasses, head, *response, context);
}

void FilterChain::end(FilterContext& context) {
  for (const auto& filter : filters_) filter->end(context);
  if (auto* ticket = switch_state_.gate ? context.notes.find<WriteGate::Ticket>() : nullptr) ticket->reset();
}

}  // namespace barnabas::proxy
