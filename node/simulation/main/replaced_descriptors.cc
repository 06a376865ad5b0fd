// The C library's sockets and events, in memory. A node reaches neither the network nor real files.
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/uio.h>

#include <cerrno>
#include <cstdio>

#include "common/assert.h"
#include "node/simulation/main/replaced.h"
#include "node/simulation/report.h"
#include "node/simulation/system/sockets.h"
#include "node/simulation/system/stalls.h"

namespace barnabas::node::simulation {
namespace {

constexpr int kFirstDescriptor = 1'000'000;  // A function that is not replaced fails with such a number.
constexpr std::uint32_t kSubnet = 10U << 24;

int add(std::shared_ptr<Descriptor> descriptor) {
  auto& all = scheduler().process().descriptors;
  if (all.size() >= scheduler().process().most_descriptors)
    violate("nodes_keep_running", "the connections have left no descriptor for files");
  int number = kFirstDescriptor;
  for (auto at = all.begin(); at != all.end() && at->first == number; ++at) ++number;
  all[number] = std::move(descriptor);
  return number;
}

template <class Kind>
Kind& find(int number) {
  scheduler().maybe_interrupt();
  return dynamic_cast<Kind&>(*scheduler().process().descriptors.at(number));
}

template <class Number>
Number with_errno(Number result) {
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return -1;
}

Time deadline_after(int ms) {
  return ms < 0 ? kNever : scheduler().now() + ms * 1ms;
}

int tell(Endpoint endpoint, sockaddr_in* address, socklen_t* size) {
  *address = {AF_INET,
              htons(static_cast<std::uint16_t>(endpoint.port)),
              {htonl(kSubnet | static_cast<std::uint32_t>(endpoint.host))},
              {}};
  *size = sizeof *address;
  return 0;
}

// Addresses outside of the subnet, such as the loopback address, stand for the own host.
Endpoint endpoint_of(const sockaddr_in& address) {
  const std::uint32_t host = ntohl(address.sin_addr.s_addr) - kSubnet;
  return {host < Network::kHosts ? static_cast<int>(host) : scheduler().process().host,
          ntohs(address.sin_port)};
}

std::span<std::uint8_t> bytes_of(const iovec& piece) {
  return {static_cast<std::uint8_t*>(piece.iov_base), piece.iov_len};
}

}  // namespace

REPLACE(int, open, const char*, int) {
  return with_errno(-ENOENT);
}
REPLACE(int, stat, const char*, void*) {
  return with_errno(-ENOENT);
}
REPLACE(void*, fopen64, const char*, const char*) {
  errno = ENOENT;
  return nullptr;
}
REPLACE(void*, opendir, const char*) {
  errno = ENOENT;
  return nullptr;
}
REPLACE(int, close, int number) {
  if (number < kFirstDescriptor) return original<int(int)>("close")(number);
  find<Descriptor>(number).close();
  scheduler().process().descriptors.erase(number);
  return 0;
}

REPLACE(int, epoll_create1, int) {
  return add(std::make_shared<Poller>());
}
REPLACE(int, epoll_ctl, int poller, int operation, int number, epoll_event* event) {
  if (operation == EPOLL_CTL_DEL)
    find<Poller>(poller).forget(number);
  else
    find<Poller>(poller).watch(number, find<Descriptor>(number), *event);
  return 0;
}
REPLACE(int, epoll_wait, int poller, epoll_event* events, int most, int ms) {
  note_serving_sockets();
  return find<Poller>(poller).collect({events, static_cast<std::size_t>(most)}, deadline_after(ms));
}
REPLACE(int, poll, pollfd* wanted, nfds_t count, int ms) {
  ASSERT(count == 1);
  wanted->revents = static_cast<short>(
      find<Descriptor>(wanted->fd).await(static_cast<std::uint32_t>(wanted->events), deadline_after(ms)));
  return wanted->revents != 0 ? 1 : 0;
}
REPLACE(int, eventfd, unsigned, int) {
  return add(std::make_shared<Bell>());
}
REPLACE(int, eventfd_write, int number, std::uint64_t) {
  find<Bell>(number).ring();
  return 0;
}
REPLACE(int, timerfd_create, int, int) {
  return add(std::make_shared<Bell>());
}
REPLACE(int, timerfd_settime, int number, int is_absolute, const itimerspec* time, itimerspec*) {
  ASSERT(is_absolute);
  find<Bell>(number).ring_at(time_of(time->it_value) - kUptime);
  return 0;
}

REPLACE(int, gethostname, char* name, std::size_t size) {
  return std::snprintf(name, size, "10.0.0.%d", scheduler().process().host) > 0 ? 0 : -1;
}
REPLACE(int, getaddrinfo, const char* host, const char* service, const addrinfo*, addrinfo** found) {
  static const auto parse = original<decltype(::getaddrinfo)>("getaddrinfo");
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  return parse(host, service, &hints, found);
}

REPLACE(int, socket, int family, int, int) {
  if (family != AF_INET) return with_errno(-EAFNOSUPPORT);
  if (scheduler().process().shortages > 0) return with_errno(-EMFILE);
  return add(std::make_shared<Socket>(scheduler().process().host));
}
REPLACE(int, bind, int number, const sockaddr_in* address, socklen_t) {
  const Endpoint wanted = endpoint_of(*address);
  if (wanted.host != scheduler().process().host) return with_errno(-EADDRNOTAVAIL);
  if (wanted.port != 0) find<Socket>(number).bind(wanted.port);
  return 0;
}
REPLACE(int, listen, int number, int) {
  return with_errno(find<Socket>(number).listen());
}
REPLACE(int, accept4, int number, sockaddr_in* address, socklen_t* size, int) {
  if (scheduler().process().shortages > 0) return with_errno(-EMFILE);
  const auto accepted = find<Socket>(number).accept();
  if (!accepted) return with_errno(-EAGAIN);
  tell(accepted->remote(), address, size);
  return add(accepted);
}
REPLACE(int, connect, int number, const sockaddr_in* address, socklen_t) {
  find<Socket>(number).connect(endpoint_of(*address));
  return with_errno(-EINPROGRESS);
}
REPLACE(int, shutdown, int number, int) {
  find<Socket>(number).sever();
  return 0;
}
REPLACE(int, getsockname, int number, sockaddr_in* address, socklen_t* size) {
  return tell(find<Socket>(number).local(), address, size);
}
REPLACE(int, getpeername, int number, sockaddr_in* address, socklen_t* size) {
  const Socket& socket = find<Socket>(number);
  return socket.is_connected() ? tell(socket.remote(), address, size) : with_errno(-ENOTCONN);
}
REPLACE(int, setsockopt, int, int, int, const void*, socklen_t) {
  return 0;
}
REPLACE(int, getsockopt, int number, int level, int option, int* value, socklen_t*) {
  if (level != SOL_SOCKET || option != SO_ERROR) return with_errno(-ENOPROTOOPT);
  *value = find<Socket>(number).error();
  return 0;
}

REPLACE(ssize_t, recv, int number, std::uint8_t* into, std::size_t size, int flags) {
  return with_errno(find<Socket>(number).receive({into, size}, (flags & MSG_PEEK) != 0));
}
REPLACE(ssize_t, readv, int number, const iovec* pieces, int count) {
  Socket& socket = find<Socket>(number);
  ssize_t total = 0;
  for (const iovec& piece : std::span(pieces, static_cast<std::size_t>(count))) {
    const ssize_t got = socket.receive(bytes_of(piece));
    if (got < 0) return total > 0 ? total : with_errno(got);
    total += got;
  }
  return total;
}
REPLACE(ssize_t, sendmsg, int number, const msghdr* message, int) {
  Buffer bytes;
  for (const iovec& piece : std::span(message->msg_iov, message->msg_iovlen))
    bytes.insert(bytes.end(), bytes_of(piece).begin(), bytes_of(piece).end());
  return with_errno(find<Socket>(number).send(bytes));
}

}  // namespace barnabas::node::simulation
