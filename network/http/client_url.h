// The addresses of the HTTP client. Only for this folder, because Boost.URL is heavy.
#pragma once

#include <boost/url/url.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas::http {

using Url = boost::urls::url;

// Resolves `text` against `base`, which may be null. Escapes blanks and the like, as browsers do.
Result<Url, std::string> address_of(std::string_view text, const Url* base);
bool is_secure(const Url& url);
std::uint16_t port_of(const Url& url);
// "https://host:443"
std::string origin_of(const Url& url);

}  // namespace barnabas::http
