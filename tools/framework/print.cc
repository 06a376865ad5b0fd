#include "tools/framework/print.h"

#include <algorithm>
#include <charconv>
#include <cstdio>

#include "common/strings/url_logins.h"

namespace barnabas::tools {

void print(std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
}

// Standard output first, so that the lines of a terminal have the order in which they were written.
void print_error(std::string_view text) {
  std::fflush(stdout);
  const std::string shown = without_url_logins(text);  // Errors repeat misplaced arguments.
  std::fwrite(shown.data(), 1, shown.size(), stderr);
}

void print_group_error(std::string_view message) {
  print_line("\nError: ", message);
}

std::string decimal(double value, int digits) {
  char text[400];
  return {text, std::to_chars(text, text + sizeof text, value, std::chars_format::fixed, digits).ptr};
}

std::size_t width_of(std::string_view text) {
  const auto is_first_byte = [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0) != 0x80; };
  return static_cast<std::size_t>(std::ranges::count_if(text, is_first_byte));
}

std::string padded(std::string_view text, std::size_t width) {
  std::string out(text);
  const std::size_t used = width_of(text);
  if (used < width) out.append(width - used, ' ');
  return out;
}

std::string aligned(const Row& cells, const std::vector<std::size_t>& widths) {
  std::string out;
  for (std::size_t column = 0; column < cells.size(); ++column)
    out += concat(column == 0 ? "" : " ", padded(cells[column], widths[column]));
  return out;
}

std::vector<std::size_t> column_widths(const std::vector<Row>& rows, std::vector<std::size_t> least) {
  for (const Row& row : rows)
    for (std::size_t column = 0; column < row.size(); ++column)
      least[column] = std::max(least[column], width_of(row[column]));
  return least;
}

void print_table(const std::vector<Row>& rows, std::vector<std::size_t> least) {
  std::vector<std::size_t> widths = column_widths(rows, std::move(least));
  widths.back() = 0;
  for (const Row& row : rows) print(concat("\n", aligned(row, widths)));
  print("\n");
}

std::string tabbed_table(const std::vector<Row>& rows) {
  const auto widths = column_widths(rows, std::vector<std::size_t>(rows.front().size()));
  std::string out;
  for (const Row& row : rows) {
    for (std::size_t column = 0; column < row.size(); ++column)
      out += padded(row[column], widths[column]) + '\t';
    out += '\n';
  }
  return out;
}

}  // namespace barnabas::tools
