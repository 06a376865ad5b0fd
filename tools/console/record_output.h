// Standard output of the console consumers.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "common/function_ref.h"

namespace barnabas::tools {

// Writes formatted records in larger pieces.
class RecordOutput {
 public:
  // Ignores SIGPIPE from now on, so that a consumer can leave its group when the reader ends.
  RecordOutput();

  std::string& text() { return text_; }
  // False if the reader of standard output has closed it, or does not read after a stop signal.
  bool flush();
  bool flush_if_large() { return text_.size() < kPieceBytes || flush(); }

 private:
  static constexpr std::size_t kPieceBytes = std::size_t{64} << 10;

  std::string text_;
};

struct PrintLimits {
  std::optional<std::int64_t> most_records;
  std::optional<std::chrono::milliseconds> timeout;  // without a record
};
enum class PrintEnd : std::uint8_t { kDone, kTimedOut, kOutputClosed };
// Prints the records that arrive within `wait`, and returns their number. Stops after a record unless
// `goes_on`.
using PrintArrived =
    FunctionRef<std::size_t(std::chrono::milliseconds wait, std::string& text, FunctionRef<bool()> goes_on)>;
// Calls `poll`, which raises `count`, until the limits, the reader of the output or a signal ends that.
PrintEnd print_until(const PrintLimits& limits, const std::int64_t& count, PrintArrived poll);

}  // namespace barnabas::tools
