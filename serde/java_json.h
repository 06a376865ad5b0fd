// JSON as Jackson prints it. Stored texts and their GUIDs depend on every byte.
#pragma once

#include <string>
#include <string_view>

#include "common/encoding/json.h"

namespace barnabas::serde {

// `text` is UTF-8.
void append_quoted(std::string& out, std::string_view text);

struct JsonStyle {
  bool sorts_members = false;
  bool rewrites_fractions = false;  // 1.50 becomes 1.5, and 1e7 becomes 1.0E7
  bool escapes_pairs = false;       // a character above U+FFFF becomes two escapes, as in Jackson's bytes
  // After org.json's objects: members are in the order of Java's HashMap, and 1e7 becomes 1.0E+7.
  bool hashes_members = false;
};
void append_json(std::string& out, const json::Value& value, JsonStyle style = {});

}  // namespace barnabas::serde
