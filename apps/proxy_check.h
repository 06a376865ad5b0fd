// `barnabas proxy --check`: finds what would stop a start, while another proxy may be running.
#pragma once

#include <string>
#include <vector>

#include "proxy/settings.h"

namespace barnabas::apps {

// Reads all files and opens all listeners, on ports that the system chooses. Returns the errors.
std::vector<std::string> check_proxy(const proxy::ProxySettings& settings);

}  // namespace barnabas::apps
