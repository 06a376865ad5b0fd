// Reads values from the XML that the services of AWS return.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace barnabas::security::aws {

// The text of the next element with this name and without attributes. Advances `rest` beyond it. Resolves the
// escapes of ASCII characters.
std::optional<std::string> next_xml_text(std::string_view& rest, std::string_view name);
// That of the first such element, trimmed; empty if there is none.
std::string xml_text(std::string_view document, std::string_view name);

}  // namespace barnabas::security::aws
