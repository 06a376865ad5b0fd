#include "network/http/client_url.h"

#include <boost/url/parse.hpp>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/http/urls.h"

namespace barnabas::http {

bool is_secure(const Url& url) {
  return url.scheme_id() == boost::urls::scheme::https;
}

std::uint16_t port_of(const Url& url) {
  if (!url.port().empty()) return parse_number<std::uint16_t>(std::string_view(url.port())).value_or(0);
  return is_secure(url) ? 443 : 80;
}

std::string origin_of(const Url& url) {
  return concat(is_secure(url) ? "https://" : "http://", lower_case(url.encoded_host()), ":", port_of(url));
}

Result<Url, std::string> address_of(std::string_view text, const Url* base) {
  std::string escaped;
  for (const char letter : trim(text)) {
    const bool is_allowed = std::string_view(":/?#[]@!$&'()*+,;=%").contains(letter);
    escaped += is_allowed ? std::string(1, letter) : percent_encode({&letter, 1});
  }
  const auto parsed = boost::urls::parse_uri_reference(escaped);
  if (!parsed) return unexpected(std::string("the address is malformed"));
  Url url(*parsed);
  if (base != nullptr && !boost::urls::resolve(*base, *parsed, url))
    return unexpected(std::string("the address is malformed"));
  if (!is_secure(url) && url.scheme_id() != boost::urls::scheme::http)
    return unexpected(std::string("the address does not begin with https:// or http://"));
  if (url.encoded_host().empty()) return unexpected(std::string("the address has no host"));
  if (port_of(url) == 0) return unexpected(std::string("the port in the address is invalid"));
  return url;
}

}  // namespace barnabas::http
