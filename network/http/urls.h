// Small conversions of URLs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace barnabas::http {

// Escapes everything but letters, digits and -._~, for a value in a form or a segment of a path.
std::string percent_encode(std::string_view text);
// Decodes "%2F" to "/"; nullopt for an invalid escape.
std::optional<std::string> percent_decode(std::string_view text);
// The names and values of "a=1&b=x+y", in their order; nullopt for an invalid escape.
std::optional<std::vector<std::pair<std::string, std::string>>> parse_query(std::string_view query);
// The path of "file:/a", "file:///a" or "file://localhost/a", without escapes; nullopt for other texts.
std::optional<std::string> path_of_file_url(std::string_view url);

}  // namespace barnabas::http
