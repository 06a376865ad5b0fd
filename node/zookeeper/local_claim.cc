#include "node/zookeeper/local_claim.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <set>

#include "common/hashing/xxhash.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/socket_address.h"

namespace barnabas::node {
namespace {

bool is_on_loopback(const client::Address& server) {
  const auto address = network::numeric_address(server.host, server.port);
  if (!address) return lower_case(server.host) == "localhost";
  const std::string host = address->host();
  return host.starts_with("127.") || host == "::1" || host == "0.0.0.0";
}

// Calls bind or connect with a new socket and the abstract name. Returns no socket after a failure.
network::UniqueSocket with_abstract_name(int (*call)(int, const sockaddr*, socklen_t),
                                         const std::string& name) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::size_t size =
      offsetof(sockaddr_un, sun_path) + 1 + name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  network::UniqueSocket socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (call(socket.get(), reinterpret_cast<const sockaddr*>(&address), static_cast<socklen_t>(size)) != 0)
    return network::UniqueSocket(-1);
  return socket;
}

}  // namespace

LocalClaim::LocalClaim(const client::zookeeper::Ensemble& ensemble) {
  std::set<std::uint16_t> ports;
  for (const client::Address& server : ensemble.servers) {
    if (!is_on_loopback(server)) return;
    ports.insert(server.port);
  }
  name_ = concat("barnabas-zookeeper-", xxh3_64(as_bytes(concat(joined(ports, ","), ensemble.root))));
}

bool LocalClaim::take() {
  if (!name_.empty() && socket_.get() < 0) socket_ = with_abstract_name(::bind, name_);
  return socket_.get() >= 0;
}

bool LocalClaim::is_held_by_another() const {
  return !name_.empty() && socket_.get() < 0 && with_abstract_name(::connect, name_).get() >= 0;
}

}  // namespace barnabas::node
