// Injects the faults into the requests of connections.
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

class FaultFilter final : public Filter {
 public:
  explicit FaultFilter(dispatch::Faults& faults) : faults_(faults) {}

  bool begin(Passage& passage) override {
    const Client& client = *passage.client;
    if (!faults_.active() || !client.live || !client.has_logged_in) return false;
    const dispatch::Fault fault =
        faults_.next(static_cast<std::int16_t>(passage.api), client.live->names().client_id);
    if (fault.disconnects) passage.closes = "injected fault";
    passage.drops = fault.drops;
    passage.delay = fault.delay;
    if (fault.changes_response()) passage.notes.get<dispatch::Fault>() = fault;
    return false;
  }
  bool wants_response(Passage& passage) override { return passage.notes.find<dispatch::Fault>() != nullptr; }
  void on_response(Passage& passage, Message& response) override {
    const dispatch::Fault& fault = passage.notes.get<dispatch::Fault>();
    fault.apply(response);
    passage.delay = fault.throttle;
  }

 private:
  dispatch::Faults& faults_;
};

}  // namespace

FilterPtr make_fault_filter(dispatch::Faults& faults) {
  return std::make_unique<FaultFilter>(faults);
}

}  // namespace barnabas::proxy
