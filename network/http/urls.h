// Small conversions of URLs.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace barnabas::http {

// Escapes everything but letters, digits and -._~, for a value in a form or a segment of a path.
std::string form_encoded(std::string_view text);

// The path of "file:/a", "file:///a" or "file://localhost/a", without escapes; nullopt for other texts.
std::optional<std::string> path_of_file_url(std::string_view url);

}  // namespace barnabas::http
