// Measures for how long an event loop does not look at its sockets.
#pragma once

#include <memory>

namespace barnabas {
class Summary;
}  // namespace barnabas

namespace barnabas::network {

class EventLoop;

// Returns the microseconds of each later round of `loop`, scaled to seconds. A loop reads the clock only
// after this call, and fills only the latest summary. Any thread.
std::shared_ptr<const Summary> measure_pauses(EventLoop& loop);

}  // namespace barnabas::network
