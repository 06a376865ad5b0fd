// The name that Docker has given this container.
#pragma once

#include <string>

namespace barnabas::apps {

// Asks Docker's own name server, and no other. Empty if the container has none, or if it does not know.
std::string find_container_name();

}  // namespace barnabas::apps
