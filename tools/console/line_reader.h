// Turns lines of text into records, as the console producer does.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "common/settings/properties.h"
#include "tools/clients/producer.h"

namespace barnabas::tools {

// Reads the lines of a file descriptor. They end with \n, \r or \r\n, which are not part of them.
class LineSource {
 public:
  explicit LineSource(int fd) : fd_(fd) {}
  // Nullopt at the end, and after a signal to stop. Waits for input. Throws Failure if it cannot be read, or
  // for a line over 256 MiB.
  std::optional<std::string> next();
  // The same without the byte order mark that editors put before the text of a file. Throws Failure for
  // UTF-16.
  std::optional<std::string> next_text();

 private:
  bool fill();

  const int fd_;
  std::string buffer_;
  std::size_t start_ = 0;
  bool is_first_ = true;
  bool skips_newline_ = false;  // the last line has ended with \r
};

// Properties: parse.key, key.separator, parse.headers, headers.delimiter, headers.separator,
// headers.key.separator, null.marker, ignore.error.
class LineParser {
 public:
  // Throws Failure if two separators are the same.
  explicit LineParser(const Properties& properties);
  // Throws Failure if a separator is missing, unless ignore.error is set.
  OutgoingRecord parse(std::string_view line);

 private:
  std::optional<std::string_view> cut(std::string_view& rest, std::string_view line,
                                      std::string_view separator, std::string_view name) const;
  void parse_headers(std::string_view text, OutgoingRecord& record) const;
  std::optional<std::string> unless_null(std::string_view text) const;

  const bool has_key_;
  const bool has_headers_;
  const bool ignores_errors_;
  const std::string key_separator_;
  const std::string headers_delimiter_;
  const std::string headers_separator_;
  const std::string header_key_separator_;
  std::optional<std::string> null_marker_;
  std::size_t line_number_ = 0;
};

}  // namespace barnabas::tools
