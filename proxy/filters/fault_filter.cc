// Injects the faults into the requests of connections.
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

class FaultFilter final : public Filter {
 public:
  explicit FaultFilter(dispatch::Faults& faults) : faults_(faults) {}

  bool begin(FilterContext& context) override {
    const Client& client = *context.client;
    if (!faults_.active() || !client.live || !client.has_logged_in) return false;
    const dispatch::Fault fault =
        faults_.next(static_cast<std::int16_t>(context.api), client.live->names().client_id);
    if (fault.disconnects) context.closes = "injected fault";
    context.drops = fault.drops;
    context.delay = fault.delay;
    if (fault.changes_response()) context.notes.get<dispatch::Fault>() = fault;
    return false;
  }
  bool wants_response(FilterContext& context) override {
    return context.notes.find<dispatch::Fault>() != nullptr;
  }
  void on_response(FilterContext& context, Message& response) override {
    const dispatch::Fault& fault = context.notes.get<dispatch::Fault>();
    fault.apply(response);
    context.delay = fault.throttle;
  }

 private:
  dispatch::Faults& faults_;
};

}  // namespace

FilterPtr make_fault_filter(dispatch::Faults& faults) {
  return std::make_unique<FaultFilter>(faults);
}

}  // namespace barnabas::proxy
