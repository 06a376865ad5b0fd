#include "client/listens.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <algorithm>

#include "network/socket_address.h"
#include "network/unique_socket.h"

namespace barnabas::client {

bool listens(const Address& address) {
  const auto found = network::resolve_for_connecting(address.host, address.port);
  return found && std::ranges::any_of(*found, [](const network::SocketAddress& one) {
           const network::UniqueSocket socket(
               ::socket(one.family(), SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_TCP));
           const timeval timeout{0, 500'000};
           ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
           return socket.get() >= 0 && ::connect(socket.get(), one.get(), one.size) == 0;
         });
}

}  // namespace barnabas::client
