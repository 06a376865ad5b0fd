#include "tools/console/line_reader.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "common/encoding/text_encoding.h"
#include "common/strings/text.h"
#include "tools/framework/property_options.h"
#include "tools/framework/stop_signal.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kKafkaException = "org.apache.kafka.common.KafkaException";
constexpr std::size_t kReadBytes = std::size_t{64} << 10;
constexpr std::size_t kMaxLineBytes = std::size_t{256} << 20;

}  // namespace

bool LineSource::fill() {
  buffer_.erase(0, start_);
  start_ = 0;
  if (buffer_.size() > kMaxLineBytes)
    throw Failure(std::string(kKafkaException), concat("A line is longer than ", kMaxLineBytes, " bytes"));
  const std::size_t old_size = buffer_.size();
  buffer_.resize(old_size + kReadBytes);
  ssize_t count;
  do {
    count = stop_signal() != 0 ? 0 : ::read(fd_, buffer_.data() + old_size, kReadBytes);
  } while (count < 0 && errno == EINTR);
  buffer_.resize(old_size + static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  if (count < 0) throw Failure("java.io.IOException", std::strerror(errno));
  return count > 0;
}

std::optional<std::string> LineSource::next() {
  std::size_t searched = 0;
  for (;;) {
    if (skips_newline_ && start_ < buffer_.size()) {
      if (buffer_[start_] == '\n') ++start_;
      skips_newline_ = false;
    }
    const std::size_t end = buffer_.find_first_of("\r\n", start_ + searched);
    if (end != std::string::npos) {
      std::string line = buffer_.substr(start_, end - start_);
      skips_newline_ = buffer_[end] == '\r';
      start_ = end + 1;
      return line;
    }
    searched = buffer_.size() - start_;
    if (fill()) continue;
    if (searched == 0 || stop_signal() != 0) return std::nullopt;  // a signal may cut a line short
    start_ = buffer_.size();
    return buffer_.substr(buffer_.size() - searched);
  }
}

std::optional<std::string> LineSource::next_text() {
  auto line = next();
  if (!line) return line;
  if (std::exchange(is_first_, false) && (line->starts_with("\xff\xfe") || line->starts_with("\xfe\xff")))
    throw Failure("java.io.IOException", "The input is UTF-16; save it as UTF-8");
  if (!line->starts_with("\xef\xbb\xbf")) return line;  // All other bytes are data.
  auto text = text_of_file(std::move(*line));
  if (!text) throw Failure("java.io.IOException", "The input " + text.error());
  return std::move(*text);
}

LineParser::LineParser(const Properties& properties)
    : has_key_(flag_property(properties, "parse.key", false)),
      has_headers_(flag_property(properties, "parse.headers", false)),
      ignores_errors_(flag_property(properties, "ignore.error", false)),
      key_separator_(text_property(properties, "key.separator", "\t")),
      headers_delimiter_(text_property(properties, "headers.delimiter", "\t")),
      headers_separator_(text_property(properties, "headers.separator", ",")),
      header_key_separator_(text_property(properties, "headers.key.separator", ":")) {
  if (const std::string* marker = find_property(properties, "null.marker")) null_marker_ = *marker;

  struct Separator {
    std::string_view name;
    std::optional<std::string> text;
  };
  const std::array separators{Separator{"null.marker", null_marker_},
                              Separator{"headers.delimiter", headers_delimiter_},
                              Separator{"headers.separator", headers_separator_},
                              Separator{"headers.key.separator", header_key_separator_}};
  for (std::size_t i = 0; i < separators.size(); ++i) {
    for (std::size_t j = i + 1; j < separators.size(); ++j) {
      if (separators[i].text && separators[i].text == separators[j].text) {
        throw Failure(std::string(kKafkaException),
                      concat(separators[i].name, " and ", separators[j].name, " may not be equal"));
      }
    }
  }
  if (null_marker_ == key_separator_)
    throw Failure(std::string(kKafkaException), "null.marker must differ from key.separator");
}

// The text up to the separator, which is removed from `rest` with it.
std::optional<std::string_view> LineParser::cut(std::string_view& rest, std::string_view line,
                                                std::string_view separator, std::string_view name) const {
  const std::size_t end = rest.find(separator);
  if (end == std::string_view::npos) {
    if (ignores_errors_) return std::nullopt;
    throw Failure(std::string(kKafkaException),
                  concat("No ", name, " found on line number ", line_number_, ": '", line, "'"));
  }
  const std::string_view found = rest.substr(0, end);
  rest.remove_prefix(end + separator.size());
  return found;
}

std::optional<std::string> LineParser::unless_null(std::string_view text) const {
  if (text == null_marker_) return std::nullopt;
  return std::string(text);
}

void LineParser::parse_headers(std::string_view text, OutgoingRecord& record) const {
  while (!text.empty()) {
    const std::size_t end = text.find(headers_separator_);
    const std::string_view pair = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + headers_separator_.size());
    const std::size_t middle = pair.find(header_key_separator_);
    if (middle == std::string_view::npos) {
      if (!ignores_errors_) {
        throw Failure(std::string(kKafkaException),
                      concat("headers.key.separator is missing from the header '", pair, "' on line number ",
                             line_number_));
      }
      record.headers.emplace_back(pair, std::nullopt);
      continue;
    }
    const std::string_view key = pair.substr(0, middle);
    if (key == null_marker_) {
      throw Failure(std::string(kKafkaException),
                    concat("A header's key is the null marker '", key, "', but only values can be null"));
    }
    record.headers.emplace_back(key, unless_null(pair.substr(middle + header_key_separator_.size())));
  }
}

OutgoingRecord LineParser::parse(std::string_view line) {
  ++line_number_;
  OutgoingRecord record;
  std::string_view rest = line;
  if (has_headers_) {
    const auto headers = cut(rest, line, headers_delimiter_, "headers delimiter");
    if (headers && headers != null_marker_) parse_headers(*headers, record);
  }
  if (has_key_) {
    if (const auto key = cut(rest, line, key_separator_, "key separator")) record.key = unless_null(*key);
  }
  record.value = unless_null(rest);
  return record;
}

}  // namespace barnabas::tools
