// Opens connections to other servers without blocking an I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/result.h"
#include "network/dialing.h"
#include "network/event_loop.h"
#include "network/io_threads.h"
#include "network/socket_address.h"
#include "network/unique_socket.h"

namespace barnabas::network {

struct OutgoingOptions {
  std::string host;  // a name, an IPv4 address or an IPv6 address without brackets
  std::uint16_t port = 0;
  std::chrono::milliseconds timeout{10'000};  // for all addresses of `host` together, without resolving it
  int send_buffer_bytes = -1;                 // -1: system default
  int receive_buffer_bytes = -1;              // -1: system default
  // Returns the reason not to connect to an address of `host`, or an empty string. Called on the loop's
  // thread, and not with a tunnel.
  std::function<std::string(const SocketAddress&)> check = {};
  std::shared_ptr<const Dialing> dialing = {};  // null: connects to `host` and `port` directly
  std::string greeting = {};                    // the first bytes for the server; up to 1 KiB
};

// Receives a connected, non-blocking socket, or the reason of the failure with the address.
using Connected = std::move_only_function<void(Result<UniqueSocket, std::string>)>;

// Resolves a name on the executor and tries its addresses in turn. Calls `done` once on the thread of
// `loop`, never before returning; destroys it without a call if the loop stops first. Any thread may call.
void connect_to(IoThreads& threads, std::shared_ptr<EventLoop> loop, OutgoingOptions options, Connected done);

}  // namespace barnabas::network
