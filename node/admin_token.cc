#include "node/admin_token.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string_view>

#include "common/encoding/hex.h"
#include "common/strings/text.h"

namespace barnabas::node {

AdminToken::AdminToken(Random& random) : text_(to_hex(random.next()) + to_hex(random.next())) {}

AdminToken::~AdminToken() {
  if (!path_.empty()) (void)::unlink(path_.c_str());
}

std::string AdminToken::path_in(const std::string& directory) {
  return concat(directory, "/admin.token");
}

Result<void, std::string> AdminToken::publish(const std::string& directory) {
  const std::string path = path_in(directory);
  const std::string line = text_ + "\n";
  // A file left by a killed broker may belong to another user, so it is replaced instead of written to.
  (void)::unlink(path.c_str());
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  const bool written = fd >= 0 && ::write(fd, line.data(), line.size()) == static_cast<ssize_t>(line.size());
  const int code = errno;
  if (fd >= 0) {
    path_ = path;
    ::close(fd);
  }
  if (!written) return unexpected(concat("Cannot write ", path, ": ", std::string_view(std::strerror(code))));
  return {};
}

}  // namespace barnabas::node
