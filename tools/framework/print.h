// The tools' output.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/strings/joined.h"
#include "common/strings/text.h"

namespace barnabas::tools {

void print(std::string_view text);        // to standard output
void print_error(std::string_view text);  // to standard error

template <class... Parts>
void print_line(const Parts&... parts) {
  print(concat(parts..., '\n'));
}
// Prints an error to standard output, in the form of Kafka's tools for groups.
void print_group_error(std::string_view message);
template <class... Parts>
void print_error_line(const Parts&... parts) {
  print_error(concat(parts..., '\n'));
}

// "12.35" with 2 digits after the point.
std::string decimal(double value, int digits);

// The number of characters.
std::size_t width_of(std::string_view text);
// `text` with spaces after it up to `width` characters, as Java's "%-10s".
std::string padded(std::string_view text, std::size_t width);

using Row = std::vector<std::string>;
// Cells of these widths with a space between them. A width of 0 adds no spaces after the text.
std::string aligned(const Row& cells, const std::vector<std::size_t>& widths);
// The widths of the columns: those of the longest cells, and at least `least`.
std::vector<std::size_t> column_widths(const std::vector<Row>& rows, std::vector<std::size_t> least);

// Prints an empty line and the rows. Columns are as wide as `least` or as their longest cells; the last one
// has no spaces after it.
void print_table(const std::vector<Row>& rows, std::vector<std::size_t> least);

// Lines in which each cell is as wide as its column and is followed by a tab.
std::string tabbed_table(const std::vector<Row>& rows);

}  // namespace barnabas::tools
