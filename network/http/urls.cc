#include "network/http/urls.h"

#include <boost/url/encode.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include "common/file_reader.h"
#include "common/letter_case.h"

namespace barnabas::http {

std::string form_encoded(std::string_view text) {
  return boost::urls::encode(text, boost::urls::unreserved_chars);
}

std::optional<std::string> path_of_file_url(std::string_view url) {
  constexpr std::string_view kScheme = "file:", kThisHost = "//localhost/";
  if (lower_case(url.substr(0, kScheme.size())) != kScheme) return std::nullopt;
  url.remove_prefix(kScheme.size());
  if (url.starts_with(kThisHost)) url.remove_prefix(kThisHost.size() - 1);
  while (url.starts_with("//")) url.remove_prefix(1);
  // People also write paths without escapes.
  const auto escaped = boost::urls::make_pct_string_view(url);
  return !escaped || path_exists(std::string(url)) ? std::string(url) : escaped->decode();
}

}  // namespace barnabas::http
