// Finds Java classes in settings. Barnabas loads none, and implements only some of Kafka's own.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace barnabas::broker {

// Returns a sentence that names the classes in this broker setting that have no effect; nullopt without any.
// The key may have a listener prefix.
std::optional<std::string> foreign_classes(std::string_view key, std::string_view value);

}  // namespace barnabas::broker
