#include "client/message_json.h"

#include <nlohmann/json.hpp>

#include "common/encoding/json.h"

namespace barnabas::client {

void JsonWriter::write_string(std::string_view text) {
  out_ += json::print(text);
}

}  // namespace barnabas::client
