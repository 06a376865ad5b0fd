// For tests of relative log directories, which get a warning in a checkout under /tmp.
#pragma once

#include <filesystem>

namespace barnabas::node {

// While it exists, the working directory is one that no system clears. Nothing may be written there.
class InPermanentDirectory {
 public:
  InPermanentDirectory() { std::filesystem::current_path("/usr"); }
  ~InPermanentDirectory() { std::filesystem::current_path(before_); }
  InPermanentDirectory(const InPermanentDirectory&) = delete;
  InPermanentDirectory& operator=(const InPermanentDirectory&) = delete;

 private:
  const std::filesystem::path before_ = std::filesystem::current_path();
};

}  // namespace barnabas::node
