// Serves the console with the port, the paths and the rights of the one that it replaces.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/container/consoles/settings.h"

namespace barnabas::apps::consoles {

// The kind of change that a route of services/admin makes; 0 if it has none of the kinds.
Changes change_of(std::string_view method, std::string_view path);

// Runs until a signal stops it, and returns the exit code. Needs no broker to start. `on_ready` gets the
// addresses of the console.
int serve(const Settings& settings, const std::function<void(const std::vector<std::string>&)>& on_ready);

}  // namespace barnabas::apps::consoles
