#include "tools/framework/json_text.h"

#include <nlohmann/json.hpp>
#include "common/encoding/json.h"

namespace barnabas::tools {

std::string json_text(std::string_view text) {
  return json::print(text);
}

}  // namespace barnabas::tools
