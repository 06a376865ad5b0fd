// Reads JSON of identity providers, which may have any form.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include "common/encoding/json.h"

namespace barnabas::security {

using Json = json::Value;

// The member if it is a text, else an empty string.
inline std::string json_text(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace barnabas::security
