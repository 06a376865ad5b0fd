#include "security/tls/pem.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kEnd = "-----END ";
constexpr std::string_view kDashes = "-----";
constexpr std::size_t kLineLength = 64;

// Old encrypted keys begin with headers such as "DEK-Info: AES-256-CBC,...", which end at an empty line.
std::string take_headers(std::string_view& body) {
  std::string headers;
  while (true) {
    const std::size_t end = body.find('\n');
    const std::string_view line = trim(body.substr(0, end));
    if (end == std::string_view::npos || (!line.empty() && !line.contains(':'))) break;
    if (!line.empty()) headers += concat(line, "\n");
    body.remove_prefix(end + 1);
  }
  return headers.empty() ? headers : headers + "\n";
}

std::string in_lines(std::string_view body) {
  std::string letters;
  std::ranges::copy_if(body, std::back_inserter(letters),
                       [](char letter) { return !std::string_view(" \t\r\n").contains(letter); });
  std::string lines;
  for (std::size_t at = 0; at < letters.size(); at += kLineLength)
    lines += concat(std::string_view(letters).substr(at, kLineLength), "\n");
  return lines;
}

}  // namespace

std::vector<PemBlock> parse_pem(std::string_view text) {
  std::vector<PemBlock> blocks;
  for (;;) {
    const std::size_t begin = text.find(kBegin);
    if (begin == std::string_view::npos) return blocks;
    text.remove_prefix(begin + kBegin.size());
    const std::size_t label_end = text.find(kDashes);
    if (label_end == std::string_view::npos) return blocks;
    const std::string_view label = text.substr(0, label_end);
    text.remove_prefix(label_end + kDashes.size());
    const std::size_t end = text.find(concat(kEnd, label, kDashes));
    if (end == std::string_view::npos) return blocks;
    std::string_view body = text.substr(0, end);
    text.remove_prefix(end);
    const std::string headers = take_headers(body);
    blocks.push_back({std::string(label), concat(kBegin, label, kDashes, "\n", headers, in_lines(body), kEnd,
                                                 label, kDashes, "\n")});
  }
}

}  // namespace barnabas::security
