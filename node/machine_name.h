// The name under which other machines know this one.
#pragma once

#include <string>
#include <string_view>

namespace barnabas::node {

// The name of this machine or container, which stands for listeners without an advertised host. Asks no name
// server.
std::string machine_name();

// Adds the domain that `hosts`, the content of /etc/hosts, gives the name at an address other than loopback.
// Other pods of Kubernetes can only resolve this form, and certificates have it.
std::string with_domain(const std::string& name, std::string_view hosts);

}  // namespace barnabas::node
