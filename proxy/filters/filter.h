// The interface of all filters.
#pragma once

#include <functional>

#include "proxy/filters/filter_context.h"
#include "proxy/filters/message.h"

namespace barnabas::proxy {

// Lets a message that waits go on. Any thread may call it.
using Resume = std::function<void()>;

// One object serves all connections of a cluster, on their threads. It keeps its state for a request or a
// connection in their notes. The functions are called in this order.
class Filter {
 public:
  virtual ~Filter() = default;

  // Sees the API, the version and the size of each request. Returns whether it wants the request decoded.
  virtual bool begin(FilterContext& context) = 0;
  // Called once for each message that the filter wants, before any filter changes it. Returns true if it has
  // begun a lookup: it then sets is_waiting, and at the end clears that and calls `resume`. The messages
  // behind this one wait, too.
  virtual bool waits(FilterContext&, Message&, const Resume&) { return false; }
  // If so, waits() is called again after each wait of the message, and notes how far it has come.
  virtual bool waits_in_steps() const { return false; }
  // May refuse the request or its items, or change it and set is_changed.
  virtual void on_request(FilterContext&, Message&) {}
  // Called when the size of the response is known.
  virtual bool wants_response(FilterContext&) { return false; }
  virtual void on_response(FilterContext&, Message&) {}
  // The response has passed, or the request if it has none.
  virtual void end(FilterContext&) {}
};

}  // namespace barnabas::proxy
