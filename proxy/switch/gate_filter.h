// Applies a WriteGate to requests and responses, and keeps clients away from the switch topic.
#pragma once

#include "proxy/filters/filters.h"
#include "proxy/switch/write_gate.h"

namespace barnabas::proxy {

// False if the request must wait; it may then have a short `throttle`. `head` is the start of its frame.
bool gate_admits(WriteGate& gate, const TopicLookup& topics, FilterContext& context, ByteView head);
// It comes before the prefix filter.
FilterPtr make_gate_filter(WriteGate& gate, const TopicLookup& topics);

}  // namespace barnabas::proxy
