#include "dispatch/faults/injector.h"

#include <algorithm>
#include <system_error>

#include "dispatch/faults/batch_order.h"
#include "dispatch/fields/refusals.h"
#include "protocol/messages/request_header.h"

namespace barnabas::dispatch {
namespace {

// A producer with acks=0 learns of an error only by the end of its connection.
constexpr const char* kInjectedFault = "injected fault";

template <class Header>
Payload with_its_header(const Header& header, std::int16_t header_version, const Message& message) {
  protocol::Writer writer;
  header.encode(writer, header_version);
  message.encode(writer);
  return writer.finish();
}

// A request that a rule needs decoded.
struct FaultyRequest {
  protocol::RequestHeader header;
  std::unique_ptr<Message> body;
  std::shared_ptr<Message> refused;  // the response to what is refused
  bool has_rest = true;              // something is not refused

  // The dispatcher deals with a request that cannot be decoded.
  bool decode(const protocol::ApiInfo& api, std::int16_t version, const SharedBytes& frame) {
    protocol::Reader reader(frame);
    body = Message::make_request(api.key, version);
    if (body &&
        !(header.decode(reader, protocol::request_header_version(api, version)) && body->decode(reader)))
      body.reset();
    return body != nullptr;
  }

  void refuse(const Fault& fault, BatchOrder& order) {
    const RefusalError why{protocol::error_from_wire(fault.refusal_code)};
    visit_names(*body, [&](const Name& name) {
      if (!fault.hits(name)) return Fate::kStays;
      name.item["partition_data"].for_each([&](const Field& one) { order.await(name, one); });
      if (fault.topics.empty()) return Fate::kStays;
      add_refused_item(refusals(), name, why);
      return Fate::kLeaves;
    });
    if (fault.topics.empty()) refuse_whole(refusals(), *body, why);
    // A response to Metadata needs the list of brokers.
    has_rest = !fault.topics.empty() && (body->api == protocol::ApiKey::kMetadata || has_topics());
  }

  // Of Produce.
  void keep_order(BatchOrder& order) {
    visit_names(*body, [&](const Name& name) {
      const Field partitions = name.item["partition_data"];
      std::set<std::int64_t> held;
      partitions.for_each([&](const Field& one) {
        if (order.holds_back(name, one)) held.insert(one["index"].number());
      });
      if (held.empty()) return Fate::kStays;
      const Field topic = add_refused_item(
          refusals(), name,
          {protocol::ErrorCode::kNotEnoughReplicas, "The broker waits for an earlier batch."});
      topic["partition_responses"].keep_if(
          [&](const Field& one) { return held.contains(one["index"].number()); });
      partitions.keep_if([&](const Field& one) { return !held.contains(one["index"].number()); });
      body->is_changed = true;
      return partitions.size() == 0 ? Fate::kLeaves : Fate::kStays;
    });
    has_rest = !refused || has_topics();
  }

  Message& refusals() {
    if (!refused) refused = Message::make_response(body->api, body->version);
    return *refused;
  }

  bool has_topics() const {
    bool found = false;
    visit_names(*body, [&found](const Name& name) {
      found |= name.entity == protocol::Entity::kTopic;
      return Fate::kStays;
    });
    return found;
  }

  void answer(const protocol::ApiInfo& api, network::ResponseSlot& slot) const {
    if (api.key == protocol::ApiKey::kProduce && (*body)["acks"].number() == 0)
      return slot.close(kInjectedFault);
    protocol::ResponseHeader own;
    own.correlation_id = header.correlation_id;
    slot.send(with_its_header(own, protocol::response_header_version(api, body->version), *refused),
              static_cast<std::int16_t>(api.key));
  }
};

// Changes one response on its way to the connection. Lives as long as the slot of its request.
class FaultyResponse final : public network::ResponseSink {
 public:
  // `refused` has the items that the handler does not get, or is null.
  FaultyResponse(network::ResponseSlot slot, const protocol::ApiInfo& api, std::int16_t version, Fault fault,
                 std::shared_ptr<Message> refused)
      : slot_(std::move(slot)),
        api_(api),
        version_(version),
        fault_(std::move(fault)),
        refused_(std::move(refused)) {}

  void complete(std::uint64_t, network::ResponseOutcome&& outcome) override {
    using Kind = network::ResponseOutcome::Kind;
    const auto pause = std::max(outcome.pause, fault_.throttle);
    if (outcome.kind == Kind::kClose) return slot_.close(std::move(outcome.reason));
    if (outcome.kind == Kind::kNothing)
      return refused_ ? slot_.close(kInjectedFault) : slot_.send_nothing(pause);
    try {
      slot_.send(changed(std::move(outcome.payload)), outcome.tag, std::move(outcome.observer), pause);
    } catch (const std::system_error& failure) {  // records that cannot be read from their file
      slot_.close(failure.what());
    }
  }

 private:
  Payload changed(Payload payload) const {
    const auto response = Message::make_response(api_.key, version_);
    const std::int16_t header_version = protocol::response_header_version(api_, version_);
    protocol::Reader reader(SharedBytes::own(payload.to_buffer()));
    protocol::ResponseHeader header;
    if (!response || !header.decode(reader, header_version) || !response->decode(reader)) return payload;
    if (refused_ && api_.key == protocol::ApiKey::kMetadata) {
      // Version 0 of Metadata lists all topics if the request has none left.
      visit_names(*response,
                  [this](const Name& name) { return fault_.hits(name) ? Fate::kLeaves : Fate::kStays; });
    }
    if (refused_) merge_refused_items(*refused_, *response);
    fault_.apply(*response);
    return with_its_header(header, header_version, *response);
  }

  network::ResponseSlot slot_;
  const protocol::ApiInfo& api_;
  const std::int16_t version_;
  const Fault fault_;
  const std::shared_ptr<Message> refused_;
};

}  // namespace

// Dispatches without the connection, so that no handler takes later requests past the rules.
bool FaultInjector::take(const Dispatcher& dispatcher, const std::shared_ptr<ListedClient>& client,
                         std::string_view client_id, SharedBytes& frame, network::ResponseSlot& slot) const {
  constexpr std::size_t kKeyAndVersionBytes = 4;
  std::shared_ptr<BatchOrder>& order = client->batch_order;
  const bool awaits_batch = order && order->awaits();
  if (!client->is_dropped && !awaits_batch && (!faults_.active() || is_of_node_(client_id))) return false;
  if (frame.size() < kKeyAndVersionBytes) return false;
  const auto key = load_be<std::int16_t>(frame.view.data());
  const protocol::ApiInfo* api = protocol::find_api(key);
  if (api == nullptr) return false;
  const auto version = load_be<std::int16_t>(frame.view.data() + 2);
  FaultyRequest request;
  Fault fault;
  if (client->is_dropped)
    fault.drops = true;
  else if (!faults_.reads(key, client_id))
    fault = faults_.next(key, client_id);
  else if (request.decode(*api, version, frame))
    fault =
        faults_.next(*request.body, client_id, [this](const Name& name) { return topic_name_(*name.id); });
  if (client->witness && fault != Fault())
    client->witness->note({.kind = ClientEvent::Kind::kInjectedFault,
                           .detail = api->name,
                           .code = fault.refusal_code != 0 ? fault.refusal_code : fault.error_code});
  if (fault.disconnects) {
    slot.close(kInjectedFault);
    return true;
  }
  if (fault.drops) {
    client->is_dropped = true;
    slot.send_nothing();
    return true;
  }
  if (fault.refusal_code != 0) {
    if (!order) order = std::make_shared<BatchOrder>();
    request.refuse(fault, *order);
  }
  if (awaits_batch && api->key == protocol::ApiKey::kProduce && request.has_rest &&
      (request.body || request.decode(*api, version, frame)))
    request.keep_order(*order);
  if (request.has_rest && request.body && request.body->is_changed)
    frame = SharedBytes::own(
        with_its_header(request.header, protocol::request_header_version(*api, version), *request.body)
            .to_buffer());
  if (const auto merged = request.has_rest ? request.refused : nullptr; merged || fault.changes_response()) {
    auto faulty = std::make_shared<FaultyResponse>(std::move(slot), *api, version, fault, merged);
    slot = network::ResponseSlot(std::move(faulty), 0);
  }
  if (!request.has_rest) {
    request.answer(*api, slot);
    return true;
  }
  auto dispatch = [&dispatcher, client, frame = std::move(frame), slot = std::move(slot)]() mutable {
    if (!client->gone) dispatcher.dispatch(client, std::move(frame), std::move(slot));
  };
  if (fault.delay.count() > 0)
    timers_.after(fault.delay, std::move(dispatch));
  else
    dispatch();
  return true;
}

}  // namespace barnabas::dispatch
