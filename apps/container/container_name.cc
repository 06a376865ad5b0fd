#include "apps/container/container_name.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netinet/in.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "network/socket_address.h"
#include "node/machine_name.h"

namespace barnabas::apps {
namespace {

constexpr std::uint32_t kDockersNameServer = 0x7f00000b;  // 127.0.0.11

// getnameinfo() would find the container's id in /etc/hosts.
std::string name_of_address(struct __res_state& resolver, const std::string& address) {
  std::vector<std::string> numbers = split(address, '.');
  if (numbers.size() != 4 || numbers.front() == "127") return {};
  std::ranges::reverse(numbers);
  std::array<unsigned char, NS_PACKETSZ> answer{};
  const int size = res_nquery(&resolver, concat(joined(numbers, "."), ".in-addr.arpa").c_str(), ns_c_in,
                              ns_t_ptr, answer.data(), answer.size());
  if (size <= NS_HFIXEDSZ || size > NS_PACKETSZ) return {};
  const unsigned char* const end = answer.data() + size;
  const unsigned char* at = answer.data() + NS_HFIXEDSZ;
  // The question, and the first answer up to its data.
  for (const int fixed : {NS_QFIXEDSZ, NS_RRFIXEDSZ}) {
    const int name = dn_skipname(at, end);
    if (name < 0 || name + fixed >= end - at) return {};
    at += name + fixed;
  }
  std::array<char, NS_MAXDNAME> name{};
  return dn_expand(answer.data(), end, at, name.data(), name.size()) > 0 ? name.data() : "";
}

}  // namespace

std::string find_container_name() {
  struct __res_state resolver{};
  if (res_ninit(&resolver) != 0) return {};
  std::string name;
  if (resolver.nscount > 0 && ntohl(resolver.nsaddr_list[0].sin_addr.s_addr) == kDockersNameServer) {
    resolver.nscount = resolver.retry = resolver.retrans = 1;
    if (const auto own = network::resolve_for_connecting(node::machine_name(), 0))
      for (const network::SocketAddress& address : *own)
        if (name.empty()) name = name_of_address(resolver, address.host());
  }
  res_nclose(&resolver);
  return name;
}

}  // namespace barnabas::apps
