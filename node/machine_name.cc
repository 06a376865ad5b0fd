#include "node/machine_name.h"

#include <unistd.h>

#include <array>
#include <sstream>

#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "network/http/gate.h"

namespace barnabas::node {

std::string machine_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0 || name[0] == '\0') return "localhost";
  return with_domain(name.data(), read_file_bytes("/etc/hosts").value_or(""));
}

std::string with_domain(const std::string& name, std::string_view hosts) {
  for (const std::string& line : split(hosts, '\n')) {
    std::string address, full, alias;
    std::istringstream(line.substr(0, line.find('#'))) >> address >> full >> alias;
    if (alias == name && full.starts_with(name + ".") && !http::is_loopback_address(address)) return full;
  }
  return name;
}

}  // namespace barnabas::node
