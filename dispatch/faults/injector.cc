#include "dispatch/faults/injector.h"

#include <algorithm>
#include <system_error>

#include "dispatch/fields/message.h"

namespace barnabas::dispatch {
namespace {

// Changes one response on its way to the connection. Lives as long as the slot of its request.
class FaultyResponse final : public network::ResponseSink {
 public:
  FaultyResponse(network::ResponseSlot slot, const protocol::ApiInfo& api, std::int16_t version, Fault fault)
      : slot_(std::move(slot)), api_(api), version_(version), fault_(fault) {}

  void complete(std::uint64_t, network::ResponseOutcome outcome) override {
    using Kind = network::ResponseOutcome::Kind;
    const auto pause = std::max(outcome.pause, fault_.throttle);
    if (outcome.kind == Kind::kClose) return slot_.close(std::move(outcome.reason));
    if (outcome.kind == Kind::kNothing) return slot_.send_nothing(pause);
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
    fault_.apply(*response);
    protocol::Writer writer;
    header.encode(writer, header_version);
    response->encode(writer);
    return writer.finish();
  }

  network::ResponseSlot slot_;
  const protocol::ApiInfo& api_;
  const std::int16_t version_;
  const Fault fault_;
};

}  // namespace

// Dispatches without the connection, so that no handler takes later requests past the rules.
bool FaultInjector::take(const Dispatcher& dispatcher, const std::shared_ptr<ListedClient>& client,
                         std::string_view client_id, SharedBytes& frame, network::ResponseSlot& slot) const {
  constexpr std::size_t kKeyAndVersionBytes = 4;
  if (!client->is_dropped && (!faults_.active() || is_of_node_(client_id))) return false;
  if (frame.size() < kKeyAndVersionBytes) return false;
  const auto key = load_be<std::int16_t>(frame.view.data());
  const protocol::ApiInfo* api = protocol::find_api(key);
  if (api == nullptr) return false;
  const Fault fault = client->is_dropped ? Fault{.drops = true} : faults_.next(key, client_id);
  if (fault.disconnects) {
    slot.close("injected fault");
    return true;
  }
  if (fault.drops) {
    client->is_dropped = true;
    slot.send_nothing();
    return true;
  }
  if (fault.changes_response()) {
    const auto version = load_be<std::int16_t>(frame.view.data() + 2);
    auto faulty = std::make_shared<FaultyResponse>(std::move(slot), *api, version, fault);
    slot = network::ResponseSlot(std::move(faulty), 0);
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
