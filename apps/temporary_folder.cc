#include "apps/temporary_folder.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

[[noreturn]] void delete_after_parent(int pipe, const std::string& path) {
  ::setsid();
  // These copies would keep the parent's pipes open after its end.
  for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::close(standard);
  // A signal to all processes of this program must not end this one first.
  for (const int number : {SIGTERM, SIGINT, SIGHUP}) ::signal(number, SIG_IGN);
  char ignored = 0;
  while (::read(pipe, &ignored, 1) < 0 && errno == EINTR) {
  }
  std::error_code error;
  std::filesystem::remove_all(path, error);
  std::_Exit(EXIT_SUCCESS);
}

}  // namespace

Result<std::string, std::string> TemporaryFolder::make() {
  const char* const parent = std::getenv("TMPDIR");
  const std::string base = parent != nullptr && *parent != '\0' ? parent : "/tmp";
  const auto failed = [&base] {
    return unexpected(
        concat("Cannot make a temporary folder in ", base, ": ", std::generic_category().message(errno)));
  };
  std::string path = concat(base, "/barnabas-XXXXXX");
  if (::mkdtemp(path.data()) == nullptr) return failed();
  path_ = path;
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failed();
  pipe_ = ends[1];
  child_ = ::fork();
  if (child_ < 0) return failed();
  if (child_ == 0) {
    ::close(pipe_);
    delete_after_parent(ends[0], path_);
  }
  ::close(ends[0]);
  return path;
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code error;
  if (!path_.empty()) std::filesystem::remove_all(path_, error);
  if (pipe_ >= 0) ::close(pipe_);
  if (child_ > 0) ::waitpid(child_, nullptr, 0);
}

}  // namespace barnabas::apps
