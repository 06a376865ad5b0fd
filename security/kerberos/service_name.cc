#include "security/kerberos/service_name.h"

#include <netdb.h>
#include <sys/socket.h>

#include <array>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::security {
namespace {

// The name that the DNS or /etc/hosts has for the first address of a host; empty: none.
std::string canonical_name(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
  std::array<char, NI_MAXHOST> name{};
  const int code =
      ::getnameinfo(found->ai_addr, found->ai_addrlen, name.data(), name.size(), nullptr, 0, NI_NAMEREQD);
  ::freeaddrinfo(found);
  return code == 0 ? lower_case(name.data()) : std::string();
}

// An address gets its name, and a short name its domain: "broker" becomes "broker.example.com". Other names
// stay, whatever the DNS has for them.
std::string host_of_service(std::string_view given) {
  std::string host = lower_case(given);
  if (host.ends_with('.')) host.pop_back();
  if (const std::string name = canonical_name(host, AI_NUMERICHOST); !name.empty()) return name;
  const std::string name = canonical_name(host, 0);
  return name.starts_with(concat(host, ".")) ? name : host;
}

}  // namespace

std::string service_principal(const KerberosLibrary& library, const std::string& service,
                              const std::string& host) {
  const std::string name = host_of_service(host);
  std::string realm;
  with_krb5(library, [&](krb5_context context) {
    char** realms = nullptr;
    if (library.get_host_realm(context, name.c_str(), &realms) != 0) return;
    if (realms != nullptr && realms[0] != nullptr) realm = realms[0];
    library.free_host_realm(context, realms);
  });
  return concat(service, "/", name, "@", realm);
}

}  // namespace barnabas::security
