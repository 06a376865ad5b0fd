// The token for changes over HTTP if admin.token is not set. Everybody who can read the data directory can
// use it.
#pragma once

#include <string>
#include <utility>

#include "common/random.h"
#include "common/result.h"

namespace barnabas::node {

// Generates a new token at every start. The destructor deletes the file. Not thread-safe.
class AdminToken {
 public:
  explicit AdminToken(Random& random);
  // With the text of an earlier start in this process.
  explicit AdminToken(std::string text) : text_(std::move(text)) {}
  ~AdminToken();
  AdminToken(const AdminToken&) = delete;

  const std::string& text() const { return text_; }  // 32 hexadecimal digits
  // Writes the token to the file "admin.token" in `directory`, readable only by its owner. The error is a
  // sentence for the operator.
  Result<void, std::string> publish(const std::string& directory);
  static std::string path_in(const std::string& directory);

 private:
  std::string text_;
  std::string path_;
};

}  // namespace barnabas::node
