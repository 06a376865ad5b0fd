// Injects the faults into the requests of connections.
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

class FaultFilter final : public Filter {
 public:
  explicit FaultFilter(Faults& faults) : faults_(faults) {}

  bool begin(Passage& passage) override {
    const Client& client = *passage.client;
    if (!faults_.active() || !client.live || !client.has_logged_in) return false;
    const Fault fault = faults_.next(static_cast<std::int16_t>(passage.api), client.live->names().client_id);
    if (fault.disconnects) passage.closes = "injected fault";
    passage.drops = fault.drops;
    passage.delay = fault.delay;
    if (fault.error_code != 0 || fault.throttle.count() > 0) passage.notes.get<Fault>() = fault;
    return false;
  }
  bool wants_response(Passage& passage) override { return passage.notes.find<Fault>() != nullptr; }
  void on_response(Passage& passage, Message& response) override {
    const Fault& fault = passage.notes.get<Fault>();
    if (fault.error_code != 0) override_errors(response, fault.error_code);
    if (fault.throttle.count() > 0) name_throttle(response, fault.throttle);
    passage.delay = fault.throttle;
  }

 private:
  // Those of the items, or that of the response itself if it has none.
  static void override_errors(Message& response, std::int16_t code) {
    bool has_items = false;
    response.root().for_each([&](const Field& field) {
      for_each_error(field, [&](const Field& error) {
        error.set(code);
        has_items = true;
      });
    });
    if (!has_items) response["error_code"].set(code);
    response.is_changed = true;
  }

  Faults& faults_;
};

}  // namespace

FilterPtr make_fault_filter(Faults& faults) {
  return std::make_unique<FaultFilter>(faults);
}

}  // namespace barnabas::proxy
