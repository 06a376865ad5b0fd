#include "network/http/urls.h"

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <ranges>

#include "common/settings/file_reader.h"
#include "common/strings/letter_case.h"

namespace barnabas::http {

std::string percent_encode(std::string_view text) {
  return boost::urls::encode(text, boost::urls::unreserved_chars);
}

std::optional<std::string> percent_decode(std::string_view text) {
  const auto escaped = boost::urls::make_pct_string_view(text);
  return escaped ? std::optional(escaped->decode()) : std::nullopt;
}

std::optional<std::vector<std::pair<std::string, std::string>>> parse_query(std::string_view query) {
  std::string text(query);
  std::ranges::replace(text, '+', ' ');
  std::vector<std::pair<std::string, std::string>> pairs;
  for (const auto range : std::views::split(text, '&')) {
    const std::string_view part(range.begin(), range.end());
    if (part.empty()) continue;
    const std::size_t equals = std::min(part.find('='), part.size());
    auto name = percent_decode(part.substr(0, equals));
    auto value = percent_decode(part.substr(std::min(equals + 1, part.size())));
    if (!name || !value) return std::nullopt;
    pairs.emplace_back(std::move(*name), std::move(*value));
  }
  return pairs;
}

std::optional<std::string> path_of_file_url(std::string_view url) {
  constexpr std::string_view kScheme = "file:", kThisHost = "//localhost/";
  if (lower_case(url.substr(0, kScheme.size())) != kScheme) return std::nullopt;
  url.remove_prefix(kScheme.size());
  if (url.starts_with(kThisHost)) url.remove_prefix(kThisHost.size() - 1);
  while (url.starts_with("//")) url.remove_prefix(1);
  // People also write paths without escapes.
  const auto decoded = percent_decode(url);
  return !decoded || path_exists(std::string(url)) ? std::string(url) : *decoded;
}

}  // namespace barnabas::http
