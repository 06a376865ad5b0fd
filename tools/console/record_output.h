// Standard output of the console consumers.
#pragma once

#include <cstddef>
#include <string>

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

}  // namespace barnabas::tools
